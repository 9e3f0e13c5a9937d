import { CLIENT_SINCE_MS } from '../../../src/client/clientLimits';
import { LogClient } from '../../../src/client/LogClient';
import { Endpoints } from '../../../src/client/nodes/Endpoints';
import { NodeRequests } from '../../../src/client/nodes/NodeRequests';
import type { OutgoingRequest, Transfer, Transport } from '../../../src/client/transports/Transport';

/** Batches of gets that follow each other closely share a request. */

const [A, B] = ['http://a.test', 'http://b.test'];
const OFFER_MS = 10_000;

const pairOf = (key: string) => ({ key, value: key, index: 1, createdAt: 1 });

/** A request to a node in which each key has a pair. */
class Sent implements Transfer {
  readonly head: Transfer['head'];
  /** The keys of each batch, joined. */
  readonly batches: string[] = [];
  state: 'open' | 'ended' | 'aborted' = 'open';
  private readonly pieces: (string | null)[] = [];
  private wake = (): void => undefined;
  private answers = '';

  constructor(
    readonly url: URL,
    readonly request: OutgoingRequest,
  ) {
    const headers = new Map([
      ['mokka-role', 'leader'],
      ['mokka-since', 'mark'],
      ['mokka-read-keys', '1000'],
      ['mokka-keep-open', offer],
    ]);
    this.head = Promise.resolve({ status: 200, localPort: 1, header: (name) => headers.get(name) ?? null });
    if (request.body !== undefined) this.write(request.body);
    else this.received('pairs', url.searchParams.getAll('key'));
  }

  write(text: string | null): void {
    if (text === null) {
      this.state = 'ended';
      if (!holds(this)) this.send(null);
    } else this.received('results', (JSON.parse(text) as { keys: string[] }).keys);
  }

  /** Sends the answers that were held back. */
  answer(): void {
    this.send(this.answers);
    this.answers = '';
    if (!this.request.staysOpen) this.send(null);
  }

  send(piece: string | null): void {
    this.pieces.push(piece);
    this.wake();
  }

  async read(): Promise<string | null> {
    while (!this.isReadable()) await new Promise<void>((resolve) => (this.wake = resolve));
    return this.pieces.shift() ?? null;
  }

  isReadable(): boolean {
    return this.pieces.length > 0;
  }

  abort(): void {
    this.state = 'aborted';
  }

  private received(field: string, keys: string[]): void {
    this.batches.push(keys.join(''));
    this.answers += `${JSON.stringify({ [field]: keys.map(pairOf), next: null, index: 1 })}\n`;
    if (!holds(this)) this.answer();
  }
}

let sent: Sent[];
let offer: string;
let holds: (request: Sent) => boolean;
beforeEach(() => {
  sent = [];
  offer = `${OFFER_MS}; port=1`;
  holds = () => false;
  jest.useFakeTimers({ doNotFake: ['nextTick', 'queueMicrotask'] });
  jest.spyOn(Math, 'random').mockReturnValue(0);
});
afterEach(() => {
  jest.useRealTimers();
  jest.restoreAllMocks();
});

const pass = (ms = 0) => jest.advanceTimersByTimeAsync(ms);
const streams = () => sent.filter(({ request }) => request.staysOpen);
const batchesOfStreams = () => streams().map(({ batches }) => batches.join());

/** A client that has had its first answer from A. */
async function client(underWay = 64) {
  const transport: Transport = (url, request) => {
    const transfer = new Sent(new URL(url), request);
    sent.push(transfer);
    return transfer;
  };
  const endpoints = new Endpoints([A, B]);
  const requests = new NodeRequests(endpoints, undefined, 60_000, transport);
  const log = new LogClient({ endpoints: [A, B], underWay }, requests);
  const get = async (key: string, options = {}) => (await log.kv().get(key, options))?.value;
  await get('first');
  await pass();
  sent.length = 0;
  return { log, endpoints, get };
}

test('batches of gets share a stream over short pauses, and a long pause ends it', async () => {
  const { get } = await client();
  expect(await Promise.all([get('a'), get('b')])).toEqual(['a', 'b']);
  for (const key of 'cd') {
    await pass(CLIENT_SINCE_MS - 1);
    expect(await get(key)).toBe(key);
  }
  await pass(CLIENT_SINCE_MS);
  expect(sent).toMatchObject([{ batches: ['ab', 'c', 'd'], state: 'ended' }]);
  await get('e');
  expect(sent[1]?.request.method).toBe('GET');
  expect(streams()[0]?.request.headers).toEqual({ 'content-type': 'application/x-ndjson' });
});

test('a stream of gets is replaced when the time that its node has offered is over', async () => {
  const { get } = await client();
  for (let count = 0; count <= 20; count++) {
    await get('a');
    await pass(OFFER_MS / 20);
  }
  expect(streams().map(({ batches }) => batches.length)).toEqual([20, 1]);
});

test('gets use no stream if the offer is for another port', async () => {
  offer = `${OFFER_MS}; port=2`;
  const { get } = await client();
  await Promise.all([get('a'), get('b')]);
  expect(sent).toMatchObject([{ batches: ['ab'], request: { staysOpen: false } }]);
});

test('while a batch waits for its answer in a stream, later gets have requests of their own', async () => {
  const { get } = await client();
  holds = ({ request }) => request.staysOpen;
  const held = get('a');
  await pass();
  for (const keys of [['b', 'c'], ['d', 'e'], ['f']]) {
    void Promise.all(keys.map((key) => get(key)));
    await pass();
  }
  expect(sent.map(({ batches }) => batches.join())).toEqual(['a', 'bc', 'de', 'f']);
  sent[0]?.answer();
  expect(await held).toBe('a');
});

test('the late answer to an aborted get never reaches the next get of its key', async () => {
  const { get } = await client();
  holds = () => true;
  const stop = new AbortController();
  const aborted = get('a', { signal: stop.signal });
  await pass();
  stop.abort('enough');
  await expect(aborted).rejects.toBe('enough');
  await pass();
  const next = get('a');
  await pass();
  expect(sent).toMatchObject([{ batches: ['a'], state: 'aborted' }, { batches: ['a'] }]);
  sent[0]?.answer();
  for (const piece of ['{"pairs":[],"next":null,"index":2}', null]) sent[1]?.send(piece);
  expect(await next).toBeUndefined();
});

test('a stream of gets is replaced if its node has sent something between two batches', async () => {
  const { get } = await client();
  await get('a');
  await pass();
  sent[0]?.send('{"results":[null],"next":null,"index":1}\n');
  expect([await get('b'), batchesOfStreams()]).toEqual(['b', ['a', 'b']]);
});

test('a stream of gets waits for the rest of a line that comes in pieces', async () => {
  const { get } = await client();
  holds = ({ request }) => request.staysOpen;
  const value = get('a');
  for (const piece of ['{"results":[null],', '"next":null,"index":1}', '\n']) {
    await pass();
    sent[0]?.send(piece);
  }
  expect([await value, sent.length]).toEqual([undefined, 1]);
});

test('the timer of a pause does not end a stream whose next batch waits for a slot', async () => {
  const { log, get } = await client(1);
  await get('a');
  await pass(CLIENT_SINCE_MS - 1);
  holds = ({ request }) => !request.staysOpen;
  const page = log.kv().list().next();
  await pass();
  const value = get('b');
  await pass(1);
  sent[1]?.answer();
  await page;
  await pass();
  expect(batchesOfStreams()).toEqual(['a,b']);
  expect(await value).toBe('b');
});

test('a stream that its timer has ended takes no batch, even if the timer came early by the clock', async () => {
  const { get } = await client();
  jest.spyOn(performance, 'now').mockReturnValue(performance.now());
  await get('a');
  holds = ({ state }) => state === 'ended';
  await pass(CLIENT_SINCE_MS);
  void get('b');
  await pass();
  expect(batchesOfStreams()).toEqual(['a', 'b']);
});

test('a stream of gets is left when the client moves to another node', async () => {
  const { endpoints, get } = await client();
  endpoints.prefer(B);
  await get('a');
  await get('b');
  endpoints.prefer(A);
  await get('c');
  expect(streams()).toMatchObject([
    { url: { origin: B }, batches: ['b'], state: 'ended' },
    { url: { origin: A }, batches: ['c'] },
  ]);
});

test('a batch that is late in a stream is sent to another node, and the stream is given up', async () => {
  const { endpoints, get } = await client();
  endpoints.prefer(B);
  await get('a');
  holds = ({ url }) => url.origin === B;
  const value = get('b');
  await pass(CLIENT_SINCE_MS - 1);
  expect(sent.filter(({ request }) => request.method === 'POST')).toMatchObject([
    { url: { origin: B }, batches: ['b'], state: 'aborted' },
    { url: { origin: A }, batches: ['b'], request: { staysOpen: false } },
  ]);
  expect(await value).toBe('b');
});

test('gets are sent alone after a failure of their node, which may come back with another release', async () => {
  const { endpoints, get } = await client();
  endpoints.stateOf(A).role = null;
  await Promise.all([get('a'), get('b')]);
  expect(sent.map(({ request }) => request.method)).toEqual(['GET', 'GET']);
});

test('close ends an idle stream of gets at once', async () => {
  const { log, get } = await client();
  await get('a');
  await pass();
  await log.close();
  expect(sent).toMatchObject([{ state: 'ended' }]);
});

test('close ends a stream of gets only after the answer to its batch', async () => {
  const { log, get } = await client();
  holds = () => true;
  const value = get('a');
  await pass();
  await log.close();
  expect(sent).toMatchObject([{ state: 'open' }]);
  sent[0]?.answer();
  await pass();
  expect([await value, sent]).toMatchObject(['a', [{ state: 'ended' }]]);
});

test('the offer of a stream for gets is not taken as one for appends', async () => {
  const { endpoints, get } = await client();
  await get('a');
  expect([batchesOfStreams(), endpoints.stateOf(A).keepOpenMs]).toEqual([['a'], 0]);
});
