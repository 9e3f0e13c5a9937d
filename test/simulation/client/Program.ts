import { getEventListeners } from 'node:events';
import { RequestError } from '../../../src/shared/requestErrors';
import { CLIENT_SINCE_MS, CLIENT_IDLE_MS } from '../../../src/client/clientLimits';
import { CLIENT_WAKE_MS_MAX } from '../../../src/client/waits';
import type { RequestOptions } from '../../../src/client/contract';
import { LogClient } from '../../../src/client/LogClient';
import { Endpoints } from '../../../src/client/nodes/Endpoints';
import { NodeRequests } from '../../../src/client/nodes/NodeRequests';
import { Random } from '../../support/Random';
import type { SimulatedCluster } from '../simulator/SimulatedCluster';
import type { AppendChecks } from './checks/AppendChecks';
import type { CommittedLogs } from './checks/CommittedLogs';
import type { LockChecks } from './checks/LockChecks';
import type { TimeChecks } from './checks/TimeChecks';
import type { TransactionChecks } from './checks/TransactionChecks';
import { ClientProcess } from './ClientProcess';
import { ClientNetwork } from './network/ClientNetwork';
import { TOKEN } from './network/SimulatedServer';
import { TRANSACTION_TIME_FACTOR, usesTransactions, type Profile } from './profiles';

/** The parts that all programs of a schedule share. */
export interface World {
  readonly cluster: SimulatedCluster;
  readonly profile: Profile;
  readonly logs: CommittedLogs;
  readonly appends: AppendChecks;
  readonly transactions: TransactionChecks;
  readonly locks: LockChecks;
  readonly times: TimeChecks;
}

/** One use of the client. A program repeats it until its round is over. */
export type Activity = (program: Program) => Promise<unknown>;

/** How a call may end. */
interface Expected {
  /** The codes with which it may fail while a majority is healthy. BAD_COMMAND counts only after `close`. */
  readonly codes?: readonly string[];
  /** ms; by default that of the profile. */
  readonly within?: number;
  /** When its deadline has last begun, ms; by default with the call. */
  readonly deadlineFrom?: () => number;
}

/**
 * After the last call, the end of an open request may take this long, ms, and the time of one more answer.
 */
const LINGER_MS = 200;

/** Node.js warns of more listeners on one signal. */
const LISTENERS_MAX = 10;

/** The codes of a call whose deadline has passed. */
const LATE = ['NODE_UNREACHABLE', 'NO_LEADER', 'BUSY', 'UNKNOWN_OUTCOME'];

/**
 * The codes of an append while the stores are full, and how long a leader may still believe that they are,
 * ms.
 */
const FULL = ['STORE_FULL', 'UNKNOWN_OUTCOME'];
const FULL_KNOWN_MS = 500;

/**
 * A program with the shipped client. It works in rounds. After each one, nothing of the client may be left.
 */
export class Program {
  readonly process: ClientProcess;
  readonly network: ClientNetwork;
  readonly random: Random;
  /** Makes the tag of the next call of `append`. */
  readonly nextTag: () => string;
  longValuesLeft: number;
  /** The number of its calls of `follow`. */
  follows = 0;
  /** Its calls of `append`, `appendMany` and `transaction` without a result. */
  openAppends = 0;
  /** How long the client may go on working for a call of this round that has ended, ms. */
  lingersMs = 0;
  /** Whether the present round ends with `close`. */
  closes = false;
  roundOver = Promise.resolve();
  hasEnded = false;
  private made: LogClient | null = null;
  private round = new AbortController();
  /** Calls share this signal. It is never aborted. */
  private readonly lasting = new AbortController().signal;
  private calls = 0;

  constructor(
    name: string,
    readonly world: World,
  ) {
    const { cluster, profile } = world;
    const randomOf = (part: string): Random => new Random(cluster.settings.seed, `${part} of ${name}`);
    this.process = new ClientProcess(name, cluster, randomOf('process'));
    this.network = new ClientNetwork(this.process, profile, randomOf('network'));
    this.random = randomOf('calls');
    this.nextTag = world.appends.newOrder();
    this.longValuesLeft = profile.longValues;
  }

  get client(): LogClient {
    const { urls, transport } = this.network;
    return (this.made ??= new LogClient(
      { endpoints: urls },
      new NodeRequests(new Endpoints(urls), TOKEN, CLIENT_IDLE_MS, transport),
    ));
  }

  /** Aborted when the present round is over. */
  get roundSignal(): AbortSignal {
    return this.round.signal;
  }

  private get isClosed(): boolean {
    return this.closes && this.roundSignal.aborted;
  }

  /** Works until this time, ms. `choose` returns the activities of a round. */
  start(endsAt: number, choose: (random: Random) => readonly Activity[]): void {
    const { process, random } = this;
    const work = async (): Promise<void> => {
      while (process.now() < endsAt) {
        await this.playRound(choose(random), Math.min(endsAt - process.now(), random.between(500, 15_000)));
      }
      this.hasEnded = true;
    };
    process.handle(() => void work().catch((thrown: unknown) => process.violated(`threw ${String(thrown)}`)));
  }

  /** Options for a call. Among faults, some calls have a signal or a deadline that ends them soon. */
  someOptions(): RequestOptions {
    const { random } = this;
    if (this.world.profile.faults === 'none' || random.perMille(800))
      return random.pick([{}, { signal: this.lasting }]);
    return random.perMille(300)
      ? { signal: this.roundSignal }
      : this.endingAfter(random.pick([3, 100, 500, 1500]));
  }

  /**
   * Repeats a call with a short time limit until it succeeds. The client must not return to a bad node each
   * time.
   */
  async insist(what: string, call: (options: RequestOptions) => Promise<boolean>): Promise<void> {
    const { faults, callWithin } = this.world.profile;
    const ms = faults === 'none' ? callWithin : this.random.pick([100, 250, 1000]);
    await this.call(`${what}, again each ${ms} ms`, {}, { within: callWithin + ms }, async () => {
      while (!(await call(this.endingAfter(ms))) && !this.isClosed);
    });
  }

  private endingAfter(ms: number): RequestOptions {
    if (this.random.perMille(500)) return { deadline: ms };
    const soon = new AbortController();
    this.process.after(ms, () => soon.abort());
    return { signal: soon.signal };
  }

  /**
   * Makes a call, and checks its time and its error. Returns false if its signal or its deadline has ended
   * it.
   */
  async call(
    what: string,
    options: RequestOptions & { readonly wait?: number },
    expected: Expected,
    work: () => Promise<void>,
  ): Promise<boolean> {
    const { process } = this;
    const { times, profile } = this.world;
    const { codes = [], within = profile.callWithin } = expected;
    const { signal, deadline = Infinity, wait = 0 } = options;
    const name = `call ${++this.calls}, ${what},`;
    const begunAt = process.now();
    process.note(`${name} begins`);
    try {
      await times.during(work, () => {
        // An event may crash the process during its stop.
        if (process.hasCrashed) return;
        if (times.since(begunAt) > within)
          process.violated(`In time: ${name} has not ended within ${within} ms`);
        const deadlineFrom = expected.deadlineFrom?.() ?? begunAt;
        if (process.clockRate * times.since(deadlineFrom) > deadline + CLIENT_WAKE_MS_MAX + wait)
          process.violated(`In time: ${name} has passed its deadline`);
        if (signal !== undefined && getEventListeners(signal, 'abort').length > LISTENERS_MAX)
          process.violated(`Nothing left: a signal has more than ${LISTENERS_MAX} listeners`);
      });
      process.note(`${name} ends`);
      return true;
    } catch (thrown) {
      const { code = '', cause } = thrown instanceof RequestError ? thrown : { cause: thrown };
      const isAborted = signal?.aborted === true && cause === signal.reason;
      // A timer drops the fraction of a ms.
      const isLate = LATE.includes(code) && process.now() - begunAt >= deadline - 1;
      const words = `${name} fails with ${code} ${String(thrown)}`;
      const isExpected = codes.includes(code) && (code !== 'BAD_COMMAND' || this.isClosed);
      const isFull = FULL.includes(code) && times.hadOutageWithin(process.now() - begunAt + FULL_KNOWN_MS);
      if (isAborted || isLate || isExpected || isFull) process.note(words);
      else process.violated(`No end: ${words}`);
      return !isAborted && !isLate;
    }
  }

  private async playRound(activities: readonly Activity[], ms: number): Promise<void> {
    const { process, random } = this;
    const round = (this.round = new AbortController());
    this.closes = random.perMille(300);
    const over = (this.roundOver = process.sleep(ms));
    const repeat = async (activity: Activity): Promise<void> => {
      const pauseMax = random.pick([300, 1000, 2500]);
      while (!round.signal.aborted) {
        await activity(this);
        await Promise.race([over, process.sleep(random.between(1, pauseMax))]);
      }
    };
    await Promise.all([over.then(() => this.endRound()), ...activities.map(repeat)]);
    await this.checkNothingLeft();
    if (this.closes) this.made = null;
  }

  private async endRound(): Promise<void> {
    this.round.abort();
    if (!this.closes) return;
    const { cluster, profile } = this.world;
    const factor = usesTransactions(cluster.settings.seed) ? TRANSACTION_TIME_FACTOR : 1;
    await this.call('close', {}, { within: factor * profile.callWithin }, () => this.client.close());
    // The results pass some async functions on their way.
    await this.process.sleep(0);
    if (this.openAppends > 0) this.process.violated('Nothing left: close has not waited for all appends');
  }

  /** Call it after the last call of the client. */
  async checkNothingLeft(): Promise<void> {
    const { process, network } = this;
    const { roundTrip, sync } = this.world.profile;
    process.note('the last call has ended');
    await process.sleep(0);
    // Without `close`, a request may stay open for the next append, unless it keeps the process alive.
    const staysOpen = !this.closes && network.open.some(({ answer }) => answer?.keepsAlive === false);
    const lingerMs = LINGER_MS + this.lingersMs + (staysOpen || this.lingersMs > 0 ? CLIENT_SINCE_MS : 0);
    this.lingersMs = 0;
    // In steps, so that a pause of the process does not use up the time.
    const step = 10;
    for (let leftMs = lingerMs + roundTrip + 2 * sync; leftMs > 0; leftMs -= step) {
      const dueAt = process.now() + step;
      await process.sleep(step);
      // A time limit that has passed during a pause goes on for as long as it is late.
      leftMs += Math.min(CLIENT_WAKE_MS_MAX, Math.max(0, Math.floor(process.now() - dueAt)));
    }
    const left = [
      ...process.liveTimers.map((ms) => `a timer of ${ms} ms`),
      ...network.open.flatMap(({ name, answer }) => (answer === null ? [] : `${answer.request} on ${name}`)),
      ...[this.lasting, this.roundSignal].flatMap((each) =>
        getEventListeners(each, 'abort').map(() => 'a listener'),
      ),
    ];
    if (left.length > 0) process.violated(`Nothing left: after the last call there is ${left.join(', ')}`);
  }
}
