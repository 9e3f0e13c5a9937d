import { randomBytes } from 'node:crypto';
import type { StoredWork, WorkCall } from '../api';
import type { ConsumerNode } from '../mokka/requests/ConsumerNode';
import type { Reply } from '../mokka/requests/LeaderCalls';
import { recordKeysOf } from '../shared/consumers/records';
import { isPlain, type Reached, type Ticket, type WorkRequest } from '../shared/consumers/work';
import { formatWorker } from '../shared/consumers/workerPairs';
import { RequestError } from '../shared/requestErrors';
import {
  throwIfRefused,
  type ConsumerCall,
  type LoadsReply,
  type ReachedReply,
} from './leader/consumerCalls';
import { LeaderConsumers } from './leader/LeaderConsumers';
import { silentWorker } from './records/workErrors';
import { SWEEP_WAIT_MS } from '../limits/consumers';
import { nullIfRefused } from './records/BackgroundRead';

/** A request that renews a pair waits for at most this share of its TTL. The rest is for the next job. */
const WAIT_SHARE_OF_TTL = 1 / 3;

/**
 * Passes the requests of workers on to the leader, at any node. Our client holds its own pair. For any other
 * worker, this class puts the pair, renews it with each request, and deletes it at the stop.
 */
export class WorkRequests {
  constructor(private readonly node: ConsumerNode) {
    let leading: LeaderConsumers | null = null;
    node.calls.newService = () => (leading = new LeaderConsumers(node));
    node.onErased((order) => leading?.erased(order));
  }

  async work({ pair, worker, ...request }: WorkCall, signal: AbortSignal): Promise<StoredWork> {
    if (worker !== undefined && !isPlain(worker)) return this.pass({ ...request, worker }, signal);
    const identity = this.node.identity() ?? '';
    if (worker !== undefined)
      try {
        await this.renew(request.name, worker);
        return await this.passForPair({ ...request, worker }, signal);
      } catch (thrown) {
        if (!isLoss(thrown)) throw thrown;
        // A restored cluster may have that pair, and would wait for it.
        if (thrown.code === 'POSITION_FOREIGN') await this.deletePair(request.name, { ...worker, identity });
      }
    // The events of a lost pair are no longer this worker's.
    const first = { ...request, done: [], results: [], running: [], outlived: worker?.index };
    const { content, entries } = await this.join(first, pair, signal);
    const hadEvents = request.running.length + request.results.length > 0;
    const notices = hadEvents ? [silentWorker(request.name), ...content.notices] : content.notices;
    return { content: { ...content, abort: request.running, notices }, entries };
  }

  async reached(name: string, signal: AbortSignal): Promise<Reached | null> {
    return ((await this.call({ kind: 'reached', name }, 0, signal)).content as ReachedReply).reached;
  }

  async loads(signal: AbortSignal): Promise<LoadsReply['loads']> {
    return ((await this.call({ kind: 'loads' }, 0, signal)).content as LoadsReply).loads;
  }

  /** Asks the leader to delete void records. If that fails, the next leader does it. */
  async sweep(): Promise<void> {
    await this.call({ kind: 'sweep' }, SWEEP_WAIT_MS, new AbortController().signal).catch(nullIfRefused);
  }

  private async join(
    request: Omit<WorkRequest, 'worker'>,
    { ttlMs, ...record }: WorkCall['pair'],
    signal: AbortSignal,
  ): Promise<StoredWork> {
    const id = randomBytes(8).toString('hex');
    const key = recordKeysOf(request.name).worker + id;
    const { index } = await this.node.logApi.push(key, { value: formatWorker(record) }, { kv: 'put', ttlMs });
    const worker = {
      id,
      index,
      identity: this.node.identity() ?? '',
      generation: '',
      epoch: 0,
      number: 1,
      ttlMs,
    };
    try {
      let answer = await this.passForPair({ ...request, stop: false, worker }, signal);
      const { worker: next } = answer.content;
      if (next.epoch > 0 || request.stop)
        answer = await this.passForPair({ ...request, worker: { ...next, heard: 0 } }, signal);
      if (signal.aborted) throw new RequestError('BUSY', 'the sender has closed its side of the connection');
      return answer;
    } catch (thrown) {
      // Nobody knows this pair, and others might wait for it.
      await this.deletePair(request.name, worker);
      if (!isLoss(thrown)) throw thrown;
      throw new RequestError(
        'BUSY',
        'the new pair of this worker has ended before its first answer: try again',
      );
    }
  }

  private async renew(name: string, { id, index, identity }: Ticket): Promise<void> {
    const pairs = [{ key: recordKeysOf(name).worker + id, index }];
    const [result] = await this.node.renewals.renew({ pairs, identity });
    if (result !== 'renewed') throw new RequestError('LOCK_LOST', 'the pair of this worker has ended');
  }

  private async passForPair(request: WorkRequest, signal: AbortSignal): Promise<StoredWork> {
    const { worker, stop } = request;
    const waitMs = Math.min(request.waitMs, Math.floor(WAIT_SHARE_OF_TTL * (worker.ttlMs ?? 0)));
    const from = worker.generation === '' ? (request.from ?? 'first') : undefined;
    let answer = await this.pass({ ...request, from, waitMs }, signal);
    if (!stop) return answer;
    // No later request would confirm these results to a new leader. This worker takes no more events.
    if (answer.content.worker.epoch > worker.epoch) {
      // The number stays, or a retry of this request would be refused as outdated.
      const { epoch } = answer.content.worker;
      answer = await this.pass({ ...request, from, worker: { ...worker, epoch, heard: 0 } }, signal);
    }
    await this.deletePair(request.name, worker);
    return answer;
  }

  /** A pair that cannot be deleted expires. */
  private async deletePair(name: string, { id, index: ifIndex, identity }: Ticket): Promise<void> {
    const key = recordKeysOf(name).worker + id;
    await this.node.logApi.push(key, { value: '' }, { kv: 'delete', ifIndex, identity }).catch(nullIfRefused);
  }

  private async pass(request: WorkRequest, signal: AbortSignal): Promise<StoredWork> {
    return (await this.call({ kind: 'work', request }, request.waitMs, signal)) as StoredWork;
  }

  private async call(call: ConsumerCall, waitMs: number, signal: AbortSignal): Promise<Reply> {
    const reply = await this.node.calls.call(call, waitMs, signal);
    throwIfRefused(reply);
    return reply;
  }
}

function isLoss(thrown: unknown): thrown is RequestError {
  return thrown instanceof RequestError && ['LOCK_LOST', 'POSITION_FOREIGN'].includes(thrown.code);
}
