import { BEHIND_KEYS_MAX } from '../../shared/consumers/recordLimits';
import type { WorkRequest } from '../../shared/consumers/work';
import type { BehindKey } from '../backlog/BehindKey';
import { Poll } from './Poll';
import type { HandOut, Lease, Worker } from './Worker';
import type { WorkerParts, Workers } from './Workers';
import { ownerOf } from '../backlog/Revivals';

/**
 * Gives the keys of the queue to the requests that wait. Each free slot of any worker comes before an event
 * that another one fetches ahead.
 */
export class HandOuts {
  /** Whether events may be handed out at all. */
  isOpen = false;
  /** The request that has waited longest is first. */
  private readonly polls = new Map<Worker, Poll>();
  /**
   * The keys whose first events must run alone, and the worker that lets its process become idle for them.
   */
  private alone: BehindKey[] = [];
  private drainer: Worker | null = null;
  private dispatchedAt = 0;
  /**
   * A key and its revived events take turns. While there are any, these are the hashes of the log's keys that
   * are taken, and the keys that wait for one of them.
   */
  private taken: Set<string> | null = null;
  private blocked: BehindKey[] = [];

  constructor(
    private readonly parts: WorkerParts,
    private readonly workers: Workers,
  ) {}

  isWaiting(worker: Worker): boolean {
    return this.polls.has(worker);
  }

  isDraining(worker: Worker): boolean {
    return this.drainer === worker;
  }

  /** Resolves when there are events for the request, its time is over, or its worker has other news. */
  async poll(worker: Worker, request: WorkRequest, signal: AbortSignal): Promise<HandOut> {
    const poll = new Poll(worker, request);
    this.answer(worker);
    this.polls.set(worker, poll);
    this.dispatch();
    const end = (): void => {
      if (this.polls.get(worker) === poll) this.answer(worker);
    };
    const drainsInVain =
      (request.alone === 'soon' || request.alone === 'now') && this.drainer !== worker && !worker.runsAlone;
    if (request.waitMs === 0 || drainsInVain || signal.aborted) end();
    if (this.polls.get(worker) !== poll) return poll.handOut;
    const timer = setTimeout(end, poll.restMs > 0 ? Math.min(poll.restMs, request.waitMs) : request.waitMs);
    signal.addEventListener('abort', end);
    await poll.ended.promise;
    clearTimeout(timer);
    return poll.handOut;
  }

  /** Ends the wait of a worker's request, with the events that it has got. */
  answer(worker: Worker): void {
    const poll = this.polls.get(worker);
    if (poll === undefined) return;
    const { backlog, saves } = this.parts;
    this.polls.delete(worker);
    poll.ended.resolve();
    if (poll.leases.length === 0) return;
    worker.handOut = poll.handOut;
    if (!this.workers.isCovered(worker)) poll.handOut.saved = saves.now();
    if (backlog.memory.bytes > backlog.budget() / 2)
      for (const { key, indexes } of poll.leases) key?.forgetTo(indexes.at(-1) ?? 0);
  }

  answerAll(): void {
    for (const worker of this.polls.keys()) this.answer(worker);
  }

  /** Returns the keys that wait to run alone to the queue, since that may no longer be needed. */
  requeue(): void {
    for (const key of this.alone.splice(0).reverse()) this.parts.keys.giveBack(key);
  }

  dispatch(): void {
    const { keys, saves } = this.parts;
    if (this.drainer?.isLost === true || this.drainer?.isStopping === true) this.drainer = null;
    keys.paused.check();
    if (!this.isOpen || this.polls.size === 0 || saves.isStuck || keys.pausesAll) return;
    this.dispatchedAt = performance.now();
    this.unblock();
    const polls = [...this.polls.values()].filter(({ isOpen }) => isOpen);
    if (polls.length === 0) return;
    keys.admit();
    const takers = polls.filter(({ worker }) => worker !== this.drainer);
    const hasMoreKeys = this.fillSlots(takers);
    for (const poll of takers) {
      if (hasMoreKeys) this.addKeys(poll);
      if (this.parts.backlog.isInLogOrder) this.goOn(poll);
      this.addEvents(poll);
    }
    this.giveAlone(polls);
    for (const { worker, leases } of polls) if (leases.length > 0) this.answer(worker);
    keys.admit();
  }

  private unblock(): void {
    const { backlog, keys } = this.parts;
    this.taken = null;
    if (backlog.revivals.keys.size + this.blocked.length === 0) return;
    const leases = [...this.workers.all.values()].flatMap((worker) => worker.leases);
    const taken = (this.taken = new Set([...leases, ...this.alone].map(({ hash }) => ownerOf(hash))));
    const free = this.blocked.filter(({ hash }) => !taken.has(ownerOf(hash)));
    this.blocked = this.blocked.filter(({ hash }) => taken.has(ownerOf(hash)));
    for (const key of free) keys.giveBack(key);
  }

  /** Gives the requests one key each in turn, so that a few jobs spread over all workers. */
  private fillSlots(polls: readonly Poll[]): boolean {
    let hasMoreKeys = true;
    for (let open = polls; open.length > 0;)
      open = open.filter((poll) => {
        if (!poll.hasFreeSlot) return false;
        const key = this.nextKey(poll);
        if (key === undefined) return (hasMoreKeys = false);
        const lease = this.lease(poll, key, this.parts.suspects.isSuspect(key.first) ? 'suspect' : 'plain');
        this.extend(poll, lease, (poll.request.batch ?? 1) - 1);
        return true;
      });
    return hasMoreKeys;
  }

  private addKeys(poll: Poll): void {
    const { keys, suspects } = this.parts;
    // Many quick workers must not bring the consumer to its limit.
    while (poll.ahead > 0 && !poll.isFull && keys.begunCount < BEHIND_KEYS_MAX / 2) {
      const key = this.nextKey(poll);
      if (key === undefined) return;
      if (suspects.isSuspect(key.first)) {
        keys.giveBack(key);
        return;
      }
      this.lease(poll, key, 'plain');
      poll.ahead--;
    }
  }

  /**
   * The log's order is one key. Its worker gets the next events while it still has some, and so never waits.
   */
  private goOn(poll: Poll): void {
    const [lease] = poll.worker.leases;
    if (
      lease?.kind !== 'plain' ||
      poll.leases.length + this.blocked.length > 0 ||
      this.extend(poll, lease, poll.ahead) === 0
    )
      return;
    lease.number = poll.handOut.number;
    poll.leases.push(lease);
    poll.ahead = 0;
  }

  /** Divides the rest of what a request may fetch ahead among its keys. */
  private addEvents(poll: Poll): void {
    const longer = poll.leases.filter(({ kind, key }) => kind === 'plain' && (key?.events.length ?? 0) > 1);
    longer.forEach((lease, at) => {
      poll.ahead -= this.extend(poll, lease, Math.ceil(poll.ahead / (longer.length - at)));
    });
  }

  private giveAlone(polls: readonly Poll[]): void {
    const before = this.drainer;
    for (const poll of polls) {
      const key = poll.isAlone ? this.alone.shift() : undefined;
      if (key !== undefined) this.lease(poll, key, 'alone');
    }
    if (this.alone.length === 0 || before?.runsAlone === true) this.drainer = null;
    if (this.alone.length > 0)
      this.drainer ??=
        polls.find(({ worker, request }) => request.limit > 0 && !worker.runsAlone)?.worker ?? null;
    const { drainer } = this;
    if (before !== null && before !== drainer) this.answer(before);
    if (drainer !== null && this.polls.get(drainer)?.request.alone === 'no') this.answer(drainer);
  }

  private nextKey({ worker }: Poll): BehindKey | undefined {
    const { keys, reported } = this.parts;
    const { taken } = this;
    for (let key = keys.next(worker.pair.index); key !== undefined; key = keys.next(worker.pair.index)) {
      const lease = reported.size === 0 ? undefined : reported.get(key.hash);
      if (lease !== undefined) lease.key = key;
      else if (taken?.has(ownerOf(key.hash)) === true) this.blocked.push(key);
      else if (!keys.diesOfCrash(key)) {
        taken?.add(ownerOf(key.hash));
        if (!keys.runsAlone(key)) return key;
        this.alone.push(key);
      }
    }
    return undefined;
  }

  private lease(poll: Poll, key: BehindKey, kind: Lease['kind']): Lease {
    const { store, keys } = this.parts;
    const { number } = poll.handOut;
    const at = this.dispatchedAt;
    const lease = {
      hash: key.hash,
      kind,
      indexes: [key.first],
      key,
      number,
      at,
      retries: store.control.retries,
    };
    const [event] = key.events;
    if (event !== undefined) poll.add(event, keys.failing.attemptOf(key));
    const dead = key.revived?.at(0);
    if (dead !== undefined) (poll.handOut.revived ??= {})[dead.index] = dead.pair;
    poll.leases.push(lease);
    poll.worker.leases.push(lease);
    return lease;
  }

  /** Adds up to this many further events of a lease's key. Returns their number. */
  private extend(poll: Poll, lease: Lease, most: number): number {
    const { store, options } = this.parts;
    const { key, indexes } = lease;
    if (most <= 0 || key === null || key.attempts > 0) return 0;
    const last = indexes.at(-1) ?? 0;
    let count = 0;
    for (const event of key.events) {
      if (event.logNumber <= last || store.isSkipped(event.logNumber)) continue;
      if (count === most || !poll.fits(event) || options.dueTimes.msUntilDue(event) > 0) break;
      indexes.push(event.logNumber);
      poll.add(event, 1);
      count++;
    }
    return count;
  }
}
