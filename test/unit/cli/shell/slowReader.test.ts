import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { type AddressInfo, type Server } from 'node:net';
import { runInProcess } from '../../../support/processes/runInProcess';

const IDENTITY = 'a'.repeat(32);
const LOGS = [1, 2].map((index) => ({
  index,
  term: 1,
  hash: 'h',
  createdAt: 1,
  log: { key: 'k', value: { value: 'v', nonce: index } },
}));
const PACED = ['log', 'waits', 'goes on', 'log', 'waits', 'goes on'];

let server: Server;
afterEach(() => {
  server.close();
});

/** Follows both logs, and returns what happened. The reader takes each log when `read` resolves. */
async function follow(env: NodeJS.ProcessEnv, read: () => Promise<unknown>): Promise<string[]> {
  const events: string[] = [];
  const end = new AbortController();
  await runInProcess(['--json', 'tail', '--follow', '--from', '1'], {
    env,
    out: (text) => {
      events.push('log');
      if (text.includes('"index":2')) end.abort();
    },
    err: (text) => events.push(text),
    drained: async () => {
      events.push('waits');
      if (!end.signal.aborted) await read();
      events.push('goes on');
    },
    catchSignals: () => end.signal,
  });
  return events.slice(events.indexOf('log'));
}

test('tail --follow waits for a slow reader', async () => {
  server = createHttpServer((request, response) => {
    response.setHeader('mokka-since', `${IDENTITY}-2`);
    if (request.url === '/readyz') response.end('{"status":"ready"}');
    else
      response
        .setHeader('content-type', 'application/x-ndjson')
        .write(LOGS.map((log) => `${JSON.stringify(log)}\n`).join(''));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  expect(await follow({ MOKKA_URL: url }, () => new Promise(setImmediate))).toEqual(PACED);
});
