import { setTimeout as pause } from 'node:timers/promises';
import { connect } from '../../../../src/client';
import { HTTP_UNREAD_BYTES_MAX } from '../../../../src/limits/http';
import { unless } from '../../../support/processes/disturbances';
import { HttpCluster } from '../../../support/cluster/HttpCluster';
import { missing, PROXIES, ReverseProxy, type ProxyName } from './ReverseProxy';
import { pausing, SENDERS, waiting, type Sender } from './senders';
import { slowLink } from './slowLink';

/** Logs on their way through real proxies. Each stored value is compared with the one that was sent. */

const HANGS_AFTER_MS = 240_000;

let http: HttpCluster;
let nodePort: number;
let sendings = 0;
const started: { stop(): unknown; cutAnswers?: number }[] = [];
beforeAll(async () => {
  http = await HttpCluster.calm();
  nodePort = http.portOf((await http.cluster.leader()).options.index);
});
afterEach(() => Promise.all(started.splice(0).map((each) => each.stop())));
afterAll(() => http.cluster.end());

/** The first port of a way to the node. Each part is a proxy, or the rate of a link in kbit/s. */
async function wayOf(...parts: (ProxyName | number)[]): Promise<number> {
  let port = nodePort;
  for (const part of parts.toReversed()) {
    const next = await (typeof part === 'number' ? slowLink(port, part) : ReverseProxy.start(part, port));
    started.push(next);
    port = next.port;
  }
  return port;
}

/** Whether a sender without retries got half an answer, and a proxy reports that it was the cause. */
const wasCutByProxy = (failure: string): boolean =>
  /^Error: aborted$|curl: \(18\)/.test(failure) && started.some(({ cutAnswers = 0 }) => cutAnswers > 0);

/** Sends logs of a new key. Returns `exact`, or what went wrong. */
async function outcomeOf(send: Sender, port: number, count: number, bytes = 1000): Promise<string> {
  const key = `sending-${++sendings}`;
  const logs = Array.from({ length: count }, (_, at) => ({ key, value: ''.padEnd(bytes, `<${at}>`) }));
  const failure = await Promise.race([
    send(`http://127.0.0.1:${port}`, http.token, logs).then(() => '', String),
    pause(HANGS_AFTER_MS, 'and it hangs', { ref: false }),
  ]);
  let [stored, wrong] = [0, 0];
  for await (const { log } of connect({ endpoints: `http://127.0.0.1:${nodePort}`, token: http.token }).scan({
    key,
  }))
    if (log.value.value !== logs[stored++]?.value) wrong++;
  return (failure === '' || wasCutByProxy(failure)) && stored === count && wrong === 0
    ? 'exact'
    : `${stored} of ${count} stored, ${wrong} wrong ${failure.slice(0, 500)}`;
}

async function expectExact(outcomes: (readonly [name: string, outcome: Promise<string>])[]): Promise<void> {
  const all = await Promise.all(outcomes.map(async ([name, outcome]) => `${name}: ${await outcome}`));
  expect(all).toEqual(outcomes.map(([name]) => `${name}: exact`));
}

function allSenders(way: string, port: number, count: number) {
  return Object.entries(SENDERS).map(
    ([name, send]) => [`${name}, ${way}`, outcomeOf(send, port, count)] as const,
  );
}

const withProxies = (...names: ProxyName[]): jest.It => unless(names.map(missing).find(Boolean) ?? null);

for (const proxy of PROXIES)
  withProxies(proxy)(
    `through ${proxy}, each sender stores exactly its logs, on fast and slow links`,
    async () => {
      const [fast, uplink, toNode] = await Promise.all([
        wayOf(proxy),
        wayOf(4000, proxy),
        wayOf(proxy, 4000),
      ]);
      // By default nginx refuses a body of more than 1 MiB.
      await expectExact(allSenders('fast', fast, proxy === 'nginx' ? 900 : 3000));
      // Afterwards, because a busy node would answer only when these bodies are whole.
      await expectExact([
        ...allSenders('4 Mbit/s to the proxy', uplink, 220),
        ...allSenders('4 Mbit/s to the node', toNode, 900),
        ['a pause, with a length', outcomeOf(pausing(true), uplink, 220)],
        ['a pause, without a length', outcomeOf(pausing(false), uplink, 220)],
      ]);
    },
  );

withProxies(...PROXIES)(
  'at 128 kbit/s, each sender stores a body that takes longer than clients wait for an answer',
  async () => {
    const names = ['Caddy', 'Traefik', 'nginx', 'nginx with our file', 'HAProxy'] as const;
    const ways = [['no proxy', await wayOf(128)] as [string, number]];
    for (const name of names) ways.push([name, await wayOf(128, name)]);
    await expectExact(
      ways.flatMap(([way, port]) =>
        Object.entries(SENDERS).map(
          ([name, send]) => [`${name}, ${way}`, outcomeOf(send, port, 400)] as const,
        ),
      ),
    );
  },
);

withProxies(...PROXIES)('with answers=early, a program that waits for each answer stores all', async () => {
  const outcomes: [string, Promise<string>][] = [];
  const add = (name: string, send: Sender, port: number, count = 20) =>
    outcomes.push([name, outcomeOf(send, port, count)]);
  for (const way of [[], ['HAProxy'], ['nginx with the file of 0.4.0'], ['Caddy with our file']] as const) {
    const port = await wayOf(...way);
    add(`${way.join()} with a length`, waiting(true), port);
    add(`${way.join()} without a length`, waiting(false), port);
  }
  for (const proxy of ['Caddy', 'Traefik'] as const)
    add(`${proxy} with Expect`, waiting(false, { expect: '100-continue' }), await wayOf(proxy));
  await expectExact(outcomes);
});

withProxies('Traefik', 'Caddy')(
  'with another proxy in Go before or after our Caddyfile, no line is spliced',
  async () => {
    const outcomes: [string, Promise<string>][] = [];
    for (const way of [
      ['Traefik', 'Caddy with our file'],
      ['Caddy with our file', 'Traefik'],
      ['Caddy with our file', 'Caddy'],
    ] as const)
      outcomes.push([way.join(), outcomeOf(pausing(false), await wayOf(2000, ...way), 400)]);
    await expectExact(outcomes);
  },
);

for (const [proxy, send] of [
  ['nginx with our file', SENDERS['curl --data-binary']],
  ['Caddy', pausing(false)],
] as const)
  withProxies(proxy)(
    `through ${proxy}, a body larger than the memory for answers is stored and answered`,
    async () => {
      const bytes = 8192;
      expect(await outcomeOf(send, await wayOf(proxy), (1.125 * HTTP_UNREAD_BYTES_MAX) / bytes, bytes)).toBe(
        'exact',
      );
    },
  );
