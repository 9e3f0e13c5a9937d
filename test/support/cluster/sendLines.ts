import { text } from 'node:stream/consumers';
import { LINE_SOCKET_NAME } from '../../../src/prompt/socket/socketNames';
import { localSockets } from '../../../src/system/localSockets';

/** Sends lines to the line socket of a node, and returns their answers. */
export async function sendLines(
  directory: string,
  ...lines: string[]
): Promise<{ ok: boolean; result?: unknown }[]> {
  const socket = await localSockets.connect(directory, LINE_SOCKET_NAME);
  const answers = await text(socket.end(lines.map((line) => `${line}\n`).join('')));
  return answers
    .split('\n')
    .flatMap((answer) => (answer === '' ? [] : (JSON.parse(answer) as { ok: boolean })));
}
