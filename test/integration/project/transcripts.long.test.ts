import { record, type Transcripts } from '../../../scripts/transcripts/record';
import { transcriptsOf, readPages } from '../../../scripts/transcripts/pages';
import { hasTerminals } from '../../../scripts/transcripts/Terminal';
import { freeStartPort } from '../../support/ports';
import { withoutNotices } from '../../support/cluster/notices';

/** The pages show what their commands print today, except for values that differ in each run. */

/** The parts of the output that differ from run to run, each with its placeholder. */
const VARYING: readonly (readonly [RegExp, string])[] = [
  [/\b[0-9a-f]{16,}\b/g, 'HEX'],
  [/(?<!^status )\b\d+(?:\.\d+)?/g, '#'],
  [/\b(?:leader|follower|candidate)\b/g, 'ROLE'],
  [/lag unknown|up to date|# behind/g, 'LAG'],
  [/, holds #/g, ''],
  [/[+-]#/g, '#'],
  [/ {2,}/g, ' '],
];

/** Lines that report changes in the cluster, whenever these happen, also between a command and its answer. */
const NOTES = [/^node # leads, term #$/, /^node # was killed by /];

/** In some elections there is a moment without one, which the prompt may see. */
const SOMETIMES = 'no leader';

/** Three nodes that start may take longer than an add waits, and then it is answered that. */
const LATE = /^\{"command":"add_log","ok":false,"error":\{"code":"(?:NO_LEADER|UNKNOWN_OUTCOME)"/;

/** The last lines of `info` on a busy machine, such as those about a slow disk. */
const PROBLEM = /(?<=^peer 2 .*)\n[^]*/m;

interface Shape {
  readonly lines: readonly string[];
  readonly notes: readonly string[];
}

function shapeOf(transcript: string): Shape {
  const lines = withoutNotices(transcript)
    .replace(PROBLEM, '')
    .split('\n')
    .filter((line) => line !== SOMETIMES)
    .map((line) => VARYING.reduce((masked, [varying, name]) => masked.replace(varying, name), line));
  const isNote = (line: string): boolean => NOTES.some((note) => note.test(line));
  return { lines: lines.filter((line) => !isNote(line)), notes: [...new Set(lines.filter(isNote))].sort() };
}

const named = new Map([...readPages().values()].flatMap((page) => [...transcriptsOf(page)]));
const withTerminals = hasTerminals() ? describe : describe.skip;
if (!hasTerminals())
  process.stdout.write('skipped: the transcripts of the pages, since tmux is not installed\n');

withTerminals('the transcripts of the pages', () => {
  let recorded: Transcripts;
  beforeAll(async () => {
    const [terminals, failover, pipe] = [await freeStartPort(), await freeStartPort(), await freeStartPort()];
    recorded = await record({ terminals, failover, pipe });
  });

  test('are exactly those that the script records', () => {
    expect([...named.keys()].sort()).toEqual([...recorded.keys()].sort());
  });

  test.each([...named])('%s matches the shape of a fresh recording', (name, text) => {
    const shown = shapeOf(text);
    const { lines, notes } = shapeOf(recorded.get(name) ?? '');
    expect({ lines: lines.map((line, at) => (LATE.test(line) ? shown.lines[at] : line)), notes }).toEqual(
      shown,
    );
  });
});
