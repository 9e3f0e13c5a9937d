import { StartError } from '../../errors';

/**
 * For earlier releases: the last Git commit that can read each store format that this version cannot convert.
 * Restoring backups made by these commits with this version was tested. Release 0.1.0 wrote format 3. The
 * other formats before 6 were never released.
 */
const LAST_COMMITS: Readonly<Record<number, string>> = { 1: '139eb7f', 2: '83a2991', 5: 'a0aa368' };

/**
 * DATA_FOREIGN for a marker of an earlier format. The message has all steps that bring the log to this
 * version.
 */
export function earlierFormat(path: string, format: number): StartError {
  const commit = LAST_COMMITS[format];
  const advice =
    commit === undefined
      ? 'start its node once with this version, which converts it, then try again'
      : `this version does not read it, but restores its backup. 1. Check out commit ${commit} of mokka-cluster, run npm ci, start ` +
        'the nodes there with their data, and run npm run backup -- FILE. 2. Stop them, and move their data directories away. ' +
        '3. With this version run npx mokka-cluster restore --same-cluster FILE for each member, then start them all';
  return new StartError(
    'DATA_FOREIGN',
    `${path} has format ${format}, which ${writerOf(format)} wrote: ${advice}`,
  );
}

function writerOf(format: number): string {
  if (format === 3) return 'mokka-cluster 0.1.0';
  return format < 3 ? 'only builds before release 0.1.0' : 'only builds between the releases 0.1.0 and 0.2.0';
}
