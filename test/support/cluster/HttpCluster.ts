import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { HTTP_PORT_OFFSET, SHARED_TOKEN_NAME, TOKENS_FILE_NAME } from '../../../src/config/httpConfig';
import type { LogEntry } from '../../../src/entry/Entry';
import { SCOPES, randomToken, formatTokenFile, hashToken } from '../../../src/http/access/tokenFile';
import { MOKKA_CLUSTER } from '../processes/programs';
import { runToEnd } from '../processes/StartedProgram';
import { until } from '../until';
import { CALM, Cluster, SERVES_WITHIN_MS, type FileSettings } from './Cluster';
import type { NodeProcess } from './NodeProcess';

/** Three real nodes, asked over HTTP with a token that may do all. */
export class HttpCluster {
  private constructor(
    readonly cluster: Cluster,
    readonly token: string,
  ) {}

  /**
   * With keys of its own: nobody takes over but by what a test does.
   *
   * @param program that of a release, see {@link Cluster.start}
   * @param wrapper see {@link Cluster.wrappedIn}
   */
  static async calm(
    settings: FileSettings = {},
    program?: readonly string[],
    wrapper: readonly string[] = [],
  ): Promise<HttpCluster> {
    const cluster = (await Cluster.createWithOwnKeys({}, { ...CALM, ...settings })).wrappedIn(wrapper);
    return HttpCluster.of(cluster, program);
  }

  /** Starts the nodes of a cluster with keys of its own. */
  static async of(cluster: Cluster, program?: readonly string[]): Promise<HttpCluster> {
    const http = new HttpCluster(cluster, randomToken());
    const tokens = [{ sha256: hashToken(http.token).toString('hex'), scopes: SCOPES }];
    const nodes = cluster.members.length === 0 ? [0, 1, 2] : [...cluster.members.keys()];
    for (const index of nodes) {
      const folder = dirname(cluster.environmentOf(index)['CLUSTER_CONFIG'] ?? '');
      writeFileSync(join(folder, TOKENS_FILE_NAME), formatTokenFile(tokens), { mode: 0o600 });
    }
    for (const index of nodes) http.start(index, program);
    await cluster.leader();
    await cluster.identity();
    return http;
  }

  /** The demo cluster, with the token that its nodes share. */
  static async started(): Promise<HttpCluster> {
    const cluster = await Cluster.started();
    await cluster.identity();
    return new HttpCluster(
      cluster,
      readFileSync(join(cluster.dataDirectory, SHARED_TOKEN_NAME), 'utf8').trim(),
    );
  }

  /** Starts a member of a cluster with keys of its own. */
  start(index: number, program?: readonly string[]): NodeProcess {
    return this.cluster.start(index, { HTTP_PORT: String(this.portOf(index)) }, program);
  }

  /** Runs `token create` with these options. Resolves with the token when the running members accept it. */
  async createToken(...options: string[]): Promise<string> {
    const token = (await this.run(0, 'token', 'create', '--open-ended', ...options)).trim();
    const init = { headers: { authorization: `Bearer ${token}` } };
    for (const {
      options: { index },
    } of this.cluster.running)
      await until(
        SERVES_WITHIN_MS,
        'the token is known',
        async () => (await this.fetch(index, '/v1/info', init)).status !== 401 || undefined,
      );
    return token;
  }

  async backUp(file: string): Promise<void> {
    await this.run(0, 'backup', file);
  }

  /** Kills all members, replaces their data by a backup, and starts them again. */
  async restore(file: string): Promise<void> {
    const { cluster } = this;
    await Promise.all(cluster.running.map((node) => node.kill()));
    for (const index of cluster.members.keys()) {
      rmSync(cluster.directoryOf(index), { recursive: true });
      await this.run(index, 'restore', '--same-cluster', file);
    }
    for (const index of cluster.members.keys()) this.start(index);
    await cluster.leader();
    await cluster.identity();
  }

  portOf(index: number): number {
    return this.cluster.startPort + HTTP_PORT_OFFSET + index;
  }

  fetch(index: number, path: string, { headers, ...init }: RequestInit = {}): Promise<Response> {
    return fetch(`http://127.0.0.1:${this.portOf(index)}${path}`, {
      ...init,
      headers: { authorization: `Bearer ${this.token}`, ...(headers as Record<string, string> | undefined) },
    });
  }

  push(index: number, key: string, value: string, headers: Record<string, string> = {}): Promise<Response> {
    return this.fetch(index, '/v1/log', {
      method: 'POST',
      body: JSON.stringify({ key, value }),
      headers: { 'content-type': 'application/json', ...headers },
    });
  }

  /** Pushes with a name, at one node after the other, until one has stored it. Returns its index. */
  async pushOnce(value: string): Promise<number> {
    for (let at = 0; ; at++) {
      const headers = { 'idempotency-key': value };
      const answer = await this.push(at % 3, 'once', value, headers).catch(() => null);
      if (answer?.status === 201) return ((await answer.json()) as LogEntry).index;
      if (answer !== null && answer.status < 500) throw new Error(`${answer.status}: ${await answer.text()}`);
    }
  }

  /** Follows from an index on, at one node after the other, until `ends` says so. */
  async follow(
    from: number,
    ends: (log: LogEntry) => boolean,
    onLog: (log: LogEntry) => void,
  ): Promise<void> {
    let next = from;
    for (let at = 0; ; at++) {
      try {
        for await (const log of this.logsOf(at % 3, next)) {
          onLog(log);
          next = log.index + 1;
          if (ends(log)) return;
        }
      } catch {
        // It was killed: the next goes on where this one was.
      }
    }
  }

  private async run(index: number, ...words: string[]): Promise<string> {
    const command = [process.execPath, ...MOKKA_CLUSTER, ...words];
    const { status, stdout, stderr } = await runToEnd(command, { env: this.cluster.environmentOf(index) });
    if (status !== 0) throw new Error(`${words.join(' ')} failed: ${stderr}`);
    return stdout;
  }

  private async *logsOf(index: number, from: number): AsyncGenerator<LogEntry> {
    const answer = await this.fetch(index, `/v1/log?from=${from}&follow=ndjson`);
    const decoder = new TextDecoder();
    let text = '';
    for await (const chunk of answer.body ?? []) {
      text += decoder.decode(chunk as Uint8Array, { stream: true });
      const lines = text.split('\n');
      text = lines.pop() ?? '';
      for (const line of lines) if (line !== '') yield JSON.parse(line) as LogEntry;
    }
  }
}
