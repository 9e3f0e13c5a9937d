import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { MemoryBudget } from '../../../../src/http/answers/MemoryBudget';
import { UnreadAnswers } from '../../../../src/http/lines/UnreadAnswers';

/** Sends a first answer and then this text. Returns what was written straight to the socket, and what to the response. */
function writesOf(text: string, { chunkedEncoding = true, writableLength = 0 } = {}): unknown[][] {
  const socket = new Socket();
  const outgoing = Object.assign(new ServerResponse(new IncomingMessage(socket)), {
    socket,
    chunkedEncoding,
  });
  Object.defineProperty(outgoing, 'writableLength', { value: writableLength });
  const writes = [
    jest.spyOn(socket, 'write').mockReturnValue(true),
    jest.spyOn(outgoing, 'write').mockReturnValue(true),
  ];
  const answers = new UnreadAnswers(outgoing, new MemoryBudget(), () => undefined);
  for (const each of ['first', text]) answers.send(each, () => undefined);
  return writes.map(({ mock }) => mock.calls.map((call: unknown[]) => call[0]));
}

test('a short answer after the first goes to the socket as one chunk, with its length in bytes', () => {
  expect(writesOf('€€€€')).toEqual([['c\r\n€€€€\r\n'], ['first']]);
});

test.each([
  ['the response has no chunks, as in HTTP/1.0', 'next', { chunkedEncoding: false }],
  ['earlier ones wait', 'next', { writableLength: 1 }],
  ['it is empty, because that chunk would end the response', '', {}],
])('an answer is left to Node.js if %s', (_, text, state) => {
  expect(writesOf(text, state)).toEqual([[], ['first', text]]);
});
