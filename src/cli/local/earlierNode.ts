/** For 0.8.0: its nodes have only the socket for lines. During an upgrade, `info` and `status` go there. */
import { addAbortSignal } from 'node:stream';
import { LOCAL_ANSWER_MS_MAX } from '../../limits/prompt';
import { LINE_SOCKET_NAME, ROUTE_SOCKET_NAME } from '../../prompt/socket/socketNames';
import { RequestError } from '../../shared/requestErrors';
import { localSockets } from '../../system/localSockets';
import { listens } from './runningNodes';

export async function isEarlierRelease(directory: string): Promise<boolean> {
  const hasLines = (): Promise<boolean> => listens(directory, LINE_SOCKET_NAME);
  // A node of this release may start or stop meanwhile.
  return (await hasLines()) && !(await listens(directory, ROUTE_SOCKET_NAME)) && hasLines();
}

/** The result of a command. @throws RequestError NODE_UNREACHABLE */
export async function inspectEarlierNode(directory: string, command: 'info' | 'status'): Promise<unknown> {
  const { createInterface } = await import('node:readline');
  try {
    const socket = await localSockets.connect(directory, LINE_SOCKET_NAME);
    addAbortSignal(AbortSignal.timeout(LOCAL_ANSWER_MS_MAX), socket).write(`${command}\n`);
    for await (const line of createInterface(socket)) {
      socket.destroy();
      const { result } = JSON.parse(line) as { result?: unknown };
      if (result !== undefined) return result;
    }
  } catch {
    // The error below has the same advice for each cause.
  }
  throw new RequestError(
    'NODE_UNREACHABLE',
    `the node on ${directory} runs an earlier release, and does not answer: see its log`,
  );
}
