import { answerOf, type NodeAnswer } from '../../client/answers/answers';
import { Fault } from '../../client/clientErrors';
import { HttpRequest } from '../../client/transports/HttpRequest';
import { LOCAL_ANSWER_MS_MAX } from '../../limits/prompt';
import { RequestError } from '../../shared/requestErrors';
import { socketTransport } from './socketTransport';
import { whyUnreachable } from './whyUnreachable';

export const PLAIN_GET = { method: 'GET', headers: {}, body: undefined, staysOpen: false } as const;

/**
 * Gets a path that a node of this machine answers at once. It is tried once, and any status is an answer.
 *
 * @throws RequestError NODE_UNREACHABLE
 */
export async function inspectNode(directory: string, path: string): Promise<NodeAnswer> {
  const request = new HttpRequest(socketTransport([directory]), directory, undefined);
  try {
    const head = await request.open(path, PLAIN_GET, LOCAL_ANSWER_MS_MAX);
    return answerOf(directory, head, await request.readAll(() => LOCAL_ANSWER_MS_MAX));
  } catch (thrown) {
    if (!(thrown instanceof Fault)) throw thrown;
    throw new RequestError('NODE_UNREACHABLE', (await whyUnreachable(directory, thrown.error.cause)).cause);
  } finally {
    request.close();
  }
}
