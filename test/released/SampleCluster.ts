import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Pair, PairPage } from '../../src/api';
import { connect, type LogClient } from '../../src/client';
import { HTTP_PORT_OFFSET, TOKENS_FILE_NAME } from '../../src/config/httpConfig';
import { generateKeyPair, type NodeKeys } from '../../src/config/members/keyPair';
import { all } from '../support/all';
import { CALM, Cluster, SERVES_WITHIN_MS } from '../support/cluster/Cluster';
import { MOKKA_CLUSTER } from '../support/processes/programs';
import { runInProcess } from '../support/processes/runInProcess';
import { runToEnd } from '../support/processes/StartedProgram';
import { ask, contentOf, type RecordedAnswer, type RecordedRequest } from './httpAnswers';
import { gunzipped, readJson, sample, unpack, type Version } from './samples';

/** The result of `verify` for a sample. */
export interface Entries {
  readonly entries: number;
  readonly head: string;
}

/** The samples give a long value by its hash. */
export type SamplePair = Pair | (Omit<Pair, 'value'> & { readonly valueSha256: string });

/** A request with the token that may do all. A body that is no text is sent as JSON. */
export interface SampleRequest extends Omit<RecordedRequest, 'body'> {
  readonly body?: string | object;
}

export function sha256(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

/** A pair of a node or of a sample, in one form. */
export function hashed(pair: SamplePair) {
  const { key, index, createdAt, ttlMs } = pair;
  return {
    key,
    index,
    createdAt,
    ttlMs,
    valueSha256: 'value' in pair ? sha256(pair.value) : pair.valueSha256,
  };
}

/** Whether a key is not one of the records of consumers. */
export function isUsersKey({ key }: { readonly key: string }): boolean {
  return !key.startsWith('_mokka/');
}

export async function expectWhole(path: string, { entries, head }: Entries): Promise<void> {
  const { status, stdout, stderr = '' } = await runInProcess(['verify', path]);
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  expect(stdout).toMatch(new RegExp(`^whole: (a backup of )?${entries} entries`));
  expect(stdout).toContain(`head hash ${head}`);
}

/** The texts of the tokens. The manifests have the second form from 0.8.0 on. */
type Manifest =
  | { readonly token: string; readonly confined: string }
  | { readonly tokens: { readonly admin: string; readonly billing: string } };

/** A TTL up to this long begins again when nodes start, ms. */
const RESTARTED_TTL_MS_MAX = 300_000;

/** Today's nodes, with the tokens of a release's samples. For the releases from 0.5.0 on. */
export class SampleCluster {
  /** A client of node 0. */
  readonly log: LogClient;
  private readonly token: string;

  private constructor(
    readonly cluster: Cluster,
    readonly version: Version,
  ) {
    const { manifest } = this;
    this.token = 'tokens' in manifest ? manifest.tokens.admin : manifest.token;
    this.log = this.clientOf(0);
  }

  /** By default the cluster is new, and has one member. */
  static async create(
    version: Version,
    keys: readonly NodeKeys[] = [generateKeyPair()],
  ): Promise<SampleCluster> {
    const cluster = await Cluster.createWithOwnKeys({}, CALM, keys);
    const tokens = readFileSync(sample('cluster/tokens.json', version));
    writeFileSync(join(cluster.configDirectory, TOKENS_FILE_NAME), tokens, { mode: 0o600 });
    return new SampleCluster(cluster, version);
  }

  /** The token with the prefix `billing/`, of the samples with consumers. */
  get tokenOfBilling(): string {
    const { manifest } = this;
    return 'tokens' in manifest ? manifest.tokens.billing : manifest.confined;
  }

  private get manifest(): Manifest {
    return readJson('manifest.json', this.version) as Manifest;
  }

  async end(): Promise<void> {
    await this.log.close();
    await this.cluster.end();
  }

  async start(): Promise<void> {
    const { cluster } = this;
    for (const node of cluster.members.keys()) cluster.start(node, { HTTP_PORT: String(this.portOf(node)) });
    await cluster.leader();
    await cluster.identity();
  }

  /** Unpacks an archive of data directories, and verifies each. */
  async unpack(name: string, nodes: readonly Entries[]): Promise<void> {
    unpack(name, this.cluster.dataDirectory, this.version);
    for (const [node, entries] of nodes.entries()) await expectWhole(this.cluster.directoryOf(node), entries);
  }

  /** Verifies a compressed backup, and restores node 0 from it. */
  async restore(name: string, entries: Entries): Promise<void> {
    const file = gunzipped(name, this.version);
    await expectWhole(file, entries);
    await this.restoreFrom(file);
  }

  /** Runs `restore` with these words for node 0. */
  async restoreFrom(...words: string[]): Promise<void> {
    await run(['restore', ...words], this.cluster.environmentOf(0));
  }

  /** Imports a compressed export. */
  async import(name: string): Promise<void> {
    await this.shell(['import', gunzipped(name, this.version)]);
  }

  /** Runs a command of `mokka-cluster` over HTTP, and returns its stdout. It must succeed. */
  shell(words: readonly string[]): Promise<string> {
    const env = { ...process.env, MOKKA_URL: this.urlOf(0), MOKKA_TOKEN: this.token };
    return run(words, env);
  }

  clientOf(node: number, token = this.token): LogClient {
    return connect({ endpoints: this.urlOf(node), token, deadline: SERVES_WITHIN_MS });
  }

  /** An answer without end is read until `last` is in it. */
  send(
    node: number,
    { method, path, headers, body }: SampleRequest,
    last: string | null = null,
  ): Promise<RecordedAnswer> {
    const sent = body === undefined ? {} : { body: typeof body === 'string' ? body : JSON.stringify(body) };
    const type = body === undefined ? {} : { 'content-type': 'application/json' };
    const authorization = `Bearer ${this.token}`;
    return ask(
      this.portOf(node),
      { method, path, headers: { authorization, ...type, ...headers }, ...sent },
      last,
    );
  }

  /** All pairs of a node. The client's `list` would leave out `createdAt`. */
  async pairsAt(node: number, after?: string): Promise<ReturnType<typeof hashed>[]> {
    const query = after === undefined ? '' : `?after=${encodeURIComponent(after)}`;
    // The client of 0.8.0 gets the records of consumers too.
    const headers = { 'user-agent': 'mokka-cluster' };
    const answer = await this.send(node, { method: 'GET', path: `/v1/kv${query}`, headers });
    expect(answer.status).toBe(200);
    const { pairs, next } = contentOf(answer) as PairPage;
    return [...pairs.map(hashed), ...(next === null ? [] : await this.pairsAt(node, next))];
  }

  /**
   * A node has these pairs of users. Its only logs after `lastLog` are the expiries of pairs that are due.
   */
  async expectPairs(node: number, saved: readonly SamplePair[], lastLog: number): Promise<void> {
    const pairs = await this.pairsAt(node);
    const later = await all(this.clientOf(node).scan({ from: lastLog + 1 }));
    expect(later.filter(({ expired }) => expired !== true)).toEqual([]);
    for (const { log, createdAt: now } of later.filter((entry) => isUsersKey(entry.log))) {
      const { createdAt = 0, ttlMs = Infinity } = saved.find(({ key }) => key === log.key) ?? {};
      expect([log.key, ttlMs <= RESTARTED_TTL_MS_MAX || createdAt + ttlMs <= now]).toEqual([log.key, true]);
    }
    const isLeft = ({ key }: { key: string }) => later.every(({ log }) => log.key !== key);
    expect(pairs.filter(isUsersKey).filter(isLeft)).toEqual(saved.map(hashed).filter(isLeft));
  }

  urlOf(node: number): string {
    return `http://127.0.0.1:${this.portOf(node)}`;
  }

  private portOf(node: number): number {
    return this.cluster.startPort + HTTP_PORT_OFFSET + node;
  }
}

async function run(words: readonly string[], env: NodeJS.ProcessEnv): Promise<string> {
  const ended = await runToEnd([process.execPath, ...MOKKA_CLUSTER, ...words], { env });
  expect(ended).toMatchObject({ status: 0 });
  return ended.stdout;
}
