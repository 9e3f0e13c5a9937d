import { TrimmedError } from '../../../../src/client';
import type { Transfer } from '../../../../src/client/transports/Transport';
import type { EventResult, Ticket, WorkAnswer } from '../../../../src/shared/consumers/work';
import type { InstanceChecks } from '../checks/InstanceChecks';
import { TOKEN } from '../network/SimulatedServer';
import type { Program } from '../Program';
import type { Handlers } from './handler';
import { NAME } from './plan';

/** The pause before a request is repeated, ms. */
const RETRY_MS = 50;

interface PlainOptions {
  readonly concurrency: number;
  readonly ttlMs: number;
}

interface Step {
  readonly results?: readonly EventResult[];
  readonly running?: readonly number[];
  readonly limit: number;
  readonly stop?: true;
}

/** A worker as any language would write it: a loop over `POST /v1/work`, without our client. */
export class PlainLoop {
  private worker: Ticket | null = null;
  private tries = 0;

  constructor(
    private readonly program: Program,
    private readonly instance: InstanceChecks,
    private readonly handlers: Handlers,
    private readonly options: PlainOptions,
    private readonly onNotice: (text: string) => void,
  ) {}

  /** Works until its instance is stopped. @throws TrimmedError; Error if a request is refused */
  async run(): Promise<void> {
    let results: EventResult[] = [];
    while (!this.instance.isStopped) {
      const answer = await this.send({ results, limit: this.options.concurrency });
      results = await this.handle(answer);
    }
    if (this.worker !== null) await this.send({ results, limit: 0, stop: true });
  }

  /** Runs the events of one answer side by side, and renews the pair meanwhile. */
  private async handle({ events, attempts }: WorkAnswer): Promise<EventResult[]> {
    if (this.instance.isStopped) return [];
    const calls = new Map(events.map(({ index }) => [index, new AbortController()]));
    const all = Promise.all(
      events.map((entry, at) => {
        const event = {
          index: entry.index,
          key: entry.log.key,
          value: entry.log.value.value,
          id: entry.hash,
          entry,
        };
        const { signal } = calls.get(entry.index) ?? new AbortController();
        return this.handlers.ofPlain(event, { signal, attempt: attempts[at] ?? 1 });
      }),
    );
    for (;;) {
      const results = await Promise.race([all, this.program.process.sleep(this.options.ttlMs / 4)]);
      if (results !== undefined) return results.filter(({ index }) => calls.has(index));
      for (const index of (await this.send({ running: [...calls.keys()], limit: 0 })).abort) {
        calls.get(index)?.abort();
        calls.delete(index);
      }
    }
  }

  private async send(step: Step): Promise<WorkAnswer> {
    const { instance, worker, program } = this;
    const { concurrency: _, ...options } = this.options;
    const body = JSON.stringify({ name: NAME, ...options, worker, ...step });
    const { running = [], stop = false } = step;
    if (worker !== null) instance.sent({ worker, running, stop });
    let answer = await this.post(body);
    for (; answer === null; this.tries++, answer = await this.post(body))
      await program.process.sleep(RETRY_MS);
    if (answer.worker.index !== worker?.index) instance.troubled();
    this.worker = answer.worker;
    instance.sent({ worker: answer.worker, running, stop });
    for (const { message, index } of answer.notices) if (index === undefined) this.onNotice(message);
    return answer;
  }

  /** Returns null if the request should be repeated. */
  private async post(body: string): Promise<WorkAnswer | null> {
    const { network, process } = this.program;
    const headers = { authorization: `Bearer ${TOKEN}`, 'content-type': 'application/json' };
    const url = `${network.urls[this.tries % network.urls.length]}/v1/work`;
    const transfer = network.transport(url, { method: 'POST', headers, body, staysOpen: false });
    const late = process.sleep(2 * this.options.ttlMs).then(() => null);
    const answer = await Promise.race([readAll(transfer).catch(() => null), late]);
    transfer.abort();
    if (answer === null || answer.status === 429 || answer.status >= 500) return null;
    if (answer.status === 200) return JSON.parse(answer.text) as WorkAnswer;
    const { code, floor } = JSON.parse(answer.text) as { readonly code: string; readonly floor: number };
    if (code === 'TRIMMED') throw new TrimmedError(floor, answer.text);
    throw new Error(answer.text);
  }
}

async function readAll(transfer: Transfer): Promise<{ readonly status: number; readonly text: string }> {
  const { status } = await transfer.head;
  let text = '';
  for (let piece = await transfer.read(); piece !== null; piece = await transfer.read()) text += piece;
  return { status, text };
}
