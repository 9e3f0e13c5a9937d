import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { HOST } from '../clients/Client';
import { median, rounded } from '../report/percentiles';
import { now } from './Job';
import { JobProcess, type JobRun } from './JobProcess';
import { startSource } from './Source';

const MAILS_MAX = 300;

/** A small run has fewer mails: this share of `--consumers-events`. */
const MAILS_SHARE = 0.03;

const MAILS_A_SECOND = 14;

/** A handler that throws `RetryLater` at each 429. The time is from the target's first call to its last mail. */
export async function measureRateLimit(run: JobRun): Promise<void> {
  const { rounds, consumersEvents } = run.options;
  const mails = Math.min(MAILS_MAX, Math.ceil(MAILS_SHARE * consumersEvents));
  // The target's seconds begin at its first call. The last mail can go at the start of the last second that
  // is needed: 300 mails need 22 of them, so they take at least 21 s.
  const least_seconds = Math.ceil(mails / MAILS_A_SECOND) - 1;
  const source = await startSource(run, { events: mails, keys: mails });
  const all_seconds: number[] = [];
  const refusals: number[] = [];
  let highest_attempt = 0;
  for (let round = 1; round <= rounds; round++) {
    run.progress.show(`round ${round}: rate-limit`);
    const target = new LimitedTarget();
    const job = { kind: 'mails', name: `mails-${round}`, events: mails, url: await target.listen() } as const;
    highest_attempt = Math.max(highest_attempt, await JobProcess.result(run, source.target, job));
    target.close();
    if (target.taken.size !== mails) throw new Error(`the target has ${target.taken.size} of ${mails} mails`);
    all_seconds.push(rounded(target.lastMailMs / 1000));
    refusals.push(target.refused);
  }
  const seconds = median(all_seconds) ?? NaN;
  run.report({
    measure: 'consumers',
    row: 'rate-limit',
    mails,
    seconds,
    least_seconds,
    ratio: rounded(seconds / least_seconds),
    refused_calls: median(refusals),
    highest_attempt,
    all_seconds,
  });
  await source.end();
}

/** An HTTP server that takes some mails in each second since its first call, and answers 429 to the others. */
class LimitedTarget {
  readonly taken = new Set<string>();
  refused = 0;
  /** From the first call to the last mail that it has taken. */
  lastMailMs = NaN;
  private firstCallAt: number | undefined;
  private readonly mailsBySecond = new Map<number, number>();
  private readonly server = createServer((request, response) => {
    void text(request).then((mail) =>
      // The rest of the present second, rounded up to whole seconds, is always 1.
      (this.take(mail) ? response.writeHead(204) : response.writeHead(429, { 'retry-after': '1' })).end(),
    );
  });

  /** Returns its URL. */
  async listen(): Promise<string> {
    await once(this.server.listen(0, HOST), 'listening');
    return `http://${HOST}:${(this.server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.server.close();
  }

  private take(mail: string): boolean {
    const at = now();
    const ms = at - (this.firstCallAt ??= at);
    const second = Math.floor(ms / 1000);
    const count = this.mailsBySecond.get(second) ?? 0;
    if (count === MAILS_A_SECOND) {
      this.refused++;
      return false;
    }
    this.mailsBySecond.set(second, count + 1);
    this.taken.add(mail);
    this.lastMailMs = ms;
    return true;
  }
}
