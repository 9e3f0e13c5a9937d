import { CLIENT_READ_CONFLICTS } from '../../../../src/client/clientLimits';
import type { SimulatedCluster } from '../../simulator/SimulatedCluster';
import { TAGS, type CommittedLogs } from './CommittedLogs';

/** One run of a transaction's function. */
export interface Run {
  /** For each read: whether it has the true result after the log with an index. */
  readonly reads: ((index: number) => boolean)[];
  /** For each pair: the last log when the function first asked for it, and the result. */
  readonly gets: Map<string, { readonly askedAfter: number; readonly isTrue: (index: number) => boolean }>;
  /** Those of its puts and appends. Its first write has one. */
  readonly tags: string[];
}

/** Of each transaction, only the last run is ever stored, and only where its reads are true. */
export class TransactionChecks {
  private readonly calls: Run[][] = [];
  /** The tags that each name was sent with. */
  private readonly contents = new Map<string, string>();

  constructor(
    private readonly cluster: SimulatedCluster,
    private readonly logs: CommittedLogs,
  ) {}

  /** Returns the list for the runs of a new call. */
  newCall(): Run[] {
    const runs: Run[] = [];
    this.calls.push(runs);
    return runs;
  }

  /** A run without writes has given its caller a result or an error. @param from the last log before the call */
  answered(run: Run, from: number): void {
    if (!this.isOfOneState(run, from)) this.violated(`a result is of no state since log ${from}`);
  }

  /** The last run has given its caller its own error. Unless there were many, no get may have missed a write from before that get. */
  threw(runs: readonly Run[]): void {
    if (runs.length > CLIENT_READ_CONFLICTS) return;
    for (const [key, { askedAfter, isTrue }] of runs.at(-1)?.gets ?? [])
      if (!this.logs.hasHad(askedAfter, isTrue))
        this.violated(
          `an error comes from a pair of ${key} that was old at its get, after log ${askedAfter}`,
        );
  }

  isOfOneState({ reads }: Run, from: number): boolean {
    return this.logs.hasHad(from, (index) => reads.every((isTrue) => isTrue(index)));
  }

  /** A node may answer a name with the late refusal of an earlier try. So no two runs may share one. */
  sent(body: string, headers: Readonly<Record<string, string>>): void {
    for (const line of body.split('\n').filter((each) => each.startsWith('{"logs"'))) {
      const { nonce = headers['mokka-nonce'] } = JSON.parse(line) as { nonce?: number };
      const [name, tags] = [`${headers['mokka-session']} ${nonce}`, String(line.match(TAGS))];
      const earlier = this.contents.get(name) ?? tags;
      if (earlier !== tags) this.violated(`${tags} is sent with the name of ${earlier}`);
      this.contents.set(name, tags);
    }
  }

  /** Call it when no request can arrive any more. */
  end(): void {
    for (const runs of this.calls)
      for (const run of runs) {
        const [tag = '<none>'] = run.tags;
        const first = this.logs.indexOf(tag);
        if (first === undefined) continue;
        if (run !== runs.at(-1)) this.violated(`${tag} is stored, although its function ran again`);
        if (!run.reads.every((isTrue) => isTrue(first - 1)))
          this.violated(`${tag} is stored as log ${first}, where its reads are not true`);
      }
  }

  violated(words: string): void {
    this.cluster.violated(`Transactions: ${words}`);
  }
}
