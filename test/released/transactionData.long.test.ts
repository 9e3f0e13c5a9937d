import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { LogEntry } from '../../src/client';
import { all } from '../support/all';
import { contentOf } from './httpAnswers';
import { expectWhole, hashed, SampleCluster, sha256, type Entries, type SamplePair } from './SampleCluster';
import { foundersOf, readJson, unpack } from './samples';

/** All data of release 0.6.0, with today's nodes and command line. */

const VERSION = '0.6.0';

interface Range {
  readonly floor: number;
  readonly lastLog: number;
}

const { identity, since, confined, retries, states } = readJson('manifest.json', VERSION) as {
  identity: string;
  since: string;
  confined: { token: string; prefixes: string[] };
  retries: { idempotencyKey: string; body: object; first: number; last: number }[];
  states: Record<'whole' | 'trimmed', Range & Entries> &
    Record<'stopped' | 'killed', Range & { nodes: Entries[] }>;
};

type State = keyof typeof states;

const LOGS = (readJson('logs.json', VERSION) as { value?: string }[]).map(({ value, ...log }) =>
  value === undefined ? log : { ...log, valueSha256: sha256(value) },
);

/** A log in the form of LOGS. */
function flat({ log: { key, value }, ...entry }: LogEntry): object {
  return { ...entry, key, nonce: value.nonce, valueSha256: sha256(value.value) };
}

function pairsOf(state: State): SamplePair[] {
  return readJson(`pairs-${state}.json`, VERSION) as SamplePair[];
}

let nodes: SampleCluster;
afterEach(() => nodes.end());

/** Each node has the logs and pairs of a sample. Its only new logs are the expiries of pairs that are due. */
async function expectHeld(state: State): Promise<void> {
  const { floor, lastLog } = states[state];
  for (const node of nodes.cluster.members.keys()) {
    const logs = await all(nodes.clientOf(node).scan({ from: floor + 1, to: lastLog }));
    expect(logs.map(flat)).toEqual(LOGS.slice(floor, lastLog));
    await nodes.expectPairs(node, pairsOf(state), lastLog);
    expect(await nodes.cluster.node(node).info()).toMatchObject({ level: 3, floor });
  }
}

test.each([
  ['stopped', 'with'],
  ['killed', 'with'],
  ['killed', 'without'],
] as const)(
  '%s directories of 0.6.0 %s their cache of pairs verify, serve their logs and pairs, and store no retry again',
  async (state, cache) => {
    nodes = await SampleCluster.create(VERSION, foundersOf(VERSION));
    const { cluster } = nodes;
    unpack(`${state}.tar.gz`, cluster.dataDirectory, VERSION);
    for (const [node, entries] of states[state].nodes.entries()) {
      if (cache === 'without') rmSync(join(cluster.directoryOf(node), 'pairs'));
      await expectWhole(cluster.directoryOf(node), entries);
    }
    await nodes.start();
    expect(await cluster.identity()).toBe(identity);
    await expectHeld(state);

    for (const node of cluster.members.keys())
      for (const { idempotencyKey, body, first, last } of retries) {
        const headers = { 'idempotency-key': idempotencyKey, 'mokka-since': since };
        const answer = await nodes.send(node, { method: 'POST', path: '/v1/transaction', headers, body });
        expect(answer).toMatchObject({ status: 201 });
        expect((contentOf(answer) as { logs: LogEntry[] }).logs.map(flat)).toEqual(
          LOGS.slice(first - 1, last),
        );
      }
    if (state === 'killed') {
      const next = { key: 'due/short', from: states.killed.lastLog + 1, wait: 120_000 };
      expect((await nodes.clientOf(0).entries(next)).logs).toMatchObject([{ expired: true }]);
    }
    await expectHeld(state);
  },
);

test.each(['whole', 'trimmed'] as const)(
  'the %s backup of 0.6.0 verifies, a restore gives its logs and pairs, and a token keeps its prefixes',
  async (state) => {
    nodes = await SampleCluster.create(VERSION);
    await nodes.restore(`${state}.backup`, states[state]);
    await nodes.start();
    await expectHeld(state);

    const pairs = nodes.clientOf(0, confined.token).kv();
    expect(await pairs.get('café "x"/menu')).toMatchObject({ value: 'thé' });
    await expect(pairs.get('..')).rejects.toMatchObject({ code: 'FORBIDDEN', prefixes: confined.prefixes });
  },
);

test.each(['export.ndjson', 'pairs.ndjson'])(
  '%s of 0.6.0, imported into a new cluster, gives the keys and values of its pairs without a TTL',
  async (name) => {
    nodes = await SampleCluster.create(VERSION);
    await nodes.start();
    await nodes.import(name);
    // Which of the others are left depends on today's date.
    const [imported, exported] = [await nodes.pairsAt(0), pairsOf('trimmed').map(hashed)].map((pairs) =>
      pairs.filter(({ ttlMs }) => ttlMs === undefined).map(({ key, valueSha256 }) => [key, valueSha256]),
    );
    expect(imported).toEqual(exported);
  },
);
