import { fieldsOf, reasonOf } from '../../client/transports/Transport';
import { StartError } from '../../shared/errors';
import { lockingPid } from '../../storage/directory/DirectoryLock';
import { isEarlierRelease } from './earlierNode';
import { otherNodesAdvice } from './runningNodes';

/** Why an address cannot be used. */
export interface Trouble {
  /** `down`: nothing answers now. `wrong`: another try would fail too. */
  readonly state: 'down' | 'wrong';
  /** The state in words, with advice. */
  readonly cause: string;
}

export const wrong = (cause: string): Trouble => ({ state: 'wrong', cause });
export const down = (cause: string): Trouble => ({ state: 'down', cause });

/** Explains why a request to the node of this data directory has failed. */
export async function whyUnreachable(directory: string, thrown: unknown): Promise<Trouble> {
  const { code = 'ETIMEDOUT' } = fieldsOf(thrown);
  if (thrown instanceof StartError) return wrong(thrown.message);
  if (code === 'EACCES' || code === 'EPERM')
    return wrong(`${directory} belongs to another user: run the command as the user who runs the node`);
  if (code === 'ETIMEDOUT') return down(whySilent(directory));
  if (code === 'ECONNRESET' || code === 'EPIPE')
    return down(
      `the node on ${directory} ended the connection without an answer: see whether it has stopped`,
    );
  if (await isEarlierRelease(directory))
    return wrong(
      `the node on ${directory} runs an earlier release: restart it with this one first, or use --url`,
    );
  const others = await otherNodesAdvice(directory);
  return down(
    `no node runs on ${directory} (${reasonOf(thrown)}): start it, or choose another with DATA_DIR and --node${others}`,
  );
}

function whySilent(directory: string): string {
  const pid = lockingPid(directory);
  return `the process${pid === null ? '' : ` ${pid}`} of the node on ${directory} is running but does not answer; it may be suspended (Ctrl-Z), or its disk may be stuck: see its log`;
}
