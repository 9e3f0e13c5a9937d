import { randomBytes } from 'node:crypto';
import { CONSUMER_CHANGES_MAX } from '../../limits/consumers';
import { PUSH_DEADLINE_MS } from '../../limits/pushes';
import type { ConsumerNode } from '../../mokka/requests/ConsumerNode';
import type { ChangeAction, ChangeRequests, ChangeResults } from '../../shared/consumers/changes';
import { noSuchConsumer, theConsumer } from '../../shared/consumers/consumerWords';
import { formatRecord, recordKeysOf, recordPrefixOf } from '../../shared/consumers/records';
import { badArgument, ConditionFailedError, RequestError, TrimmedError } from '../../shared/requestErrors';
import { readConsumers } from '../records/readConsumers';
import { Change } from './Change';
import { retry } from './retries';
import { skip } from './skips';

type Actions = {
  readonly [Action in ChangeAction]: (
    change: Change,
    request: ChangeRequests[Action],
  ) => Promise<ChangeResults[Action]>;
};

const ACTIONS: Actions = { retry, skip, reset, remove, pause, resume };

/** Carries out the changes of operators, at any node. Those of one consumer take turns. */
export class ConsumerChanges {
  /** By the consumers' names: settles when the last change has ended. */
  private readonly turns = new Map<string, Promise<unknown>>();
  private count = 0;

  constructor(
    private readonly node: ConsumerNode,
    /** Lets the leader delete the records that no consumer has any more. It never rejects. */
    private readonly sweep: () => Promise<void>,
  ) {}

  async change<Action extends ChangeAction>(
    action: Action,
    request: ChangeRequests[Action],
    prefixes?: readonly string[],
  ): Promise<ChangeResults[Action]> {
    const { name } = request;
    if (this.count >= CONSUMER_CHANGES_MAX)
      throw new RequestError('BUSY', `${CONSUMER_CHANGES_MAX} changes of consumers are in flight: try again`);
    const endsAt = performance.now() + PUSH_DEADLINE_MS;
    const run = (): Promise<ChangeResults[Action]> => this.run(action, request, prefixes, endsAt);
    const turn = (this.turns.get(name) ?? Promise.resolve()).then(run, run);
    this.turns.set(name, turn);
    this.count++;
    const result = await turn.finally(() => {
      this.count--;
      if (this.turns.get(name) === turn) this.turns.delete(name);
    });
    if (action === 'reset' || action === 'remove') await this.sweep();
    return result;
  }

  /** Begins again if the control pair changes meanwhile. */
  private async run<Action extends ChangeAction>(
    action: Action,
    request: ChangeRequests[Action],
    prefixes: readonly string[] | undefined,
    endsAt: number,
  ): Promise<ChangeResults[Action]> {
    const { node } = this;
    while (performance.now() < endsAt)
      try {
        const [consumer] = await Array.fromAsync(readConsumers(node.reads, recordPrefixOf(request.name)));
        if (consumer !== undefined)
          return await ACTIONS[action](new Change(node, consumer, prefixes), request);
        if (action === 'remove') return { removed: false } as ChangeResults[Action];
        throw noSuchConsumer(request.name);
      } catch (thrown) {
        if (!(thrown instanceof ConditionFailedError)) throw thrown;
      }
    throw new RequestError(
      'BUSY',
      `${theConsumer(request)} has too many changes at once, and this one was not made: try again`,
    );
  }
}

async function reset(change: Change, request: ChangeRequests['reset']): Promise<ChangeResults['reset']> {
  const { name, node, consumer } = change;
  const { keyPrefix, order, pausedAt } = change.control;
  const floor = node.reads.floor.logNumber;
  const end = node.reads.committedLogNumber + 1;
  const from = request.from === 'end' ? end : request.from;
  const generation = request.id ?? randomBytes(8).toString('hex');
  if (generation === change.control.generation) return { from };
  const refusal = `${theConsumer(change)} cannot begin at log ${from}, and was not changed: give an index from ${floor + 1} to ${end}, or end`;
  if (from <= floor) throw new TrimmedError(floor, refusal);
  if (from > end) throw badArgument(refusal);
  const progress = {
    generation,
    next: from,
    behind: {},
    marksFrom: end,
    needed: from,
    minAgeMs: consumer.progress?.minAgeMs,
  };
  await change.put({ generation, keyPrefix, order, pausedAt }, [
    { key: recordKeysOf(name).progress, value: formatRecord(progress), kv: 'put' },
  ]);
  return { from };
}

/** Full disks take a delete, but no transaction. Without the control pair, all other records are void. */
async function remove({ name, node, consumer }: Change): Promise<ChangeResults['remove']> {
  if (consumer.instance !== null)
    throw new RequestError(
      'CHANGE_REFUSED',
      `${theConsumer({ name })} is in use, and was not removed: stop its instances, and try again; after a crash, its lock lasts for ttlMs`,
    );
  const options = { kv: 'delete', ifIndex: consumer.controlIndex, deadline: PUSH_DEADLINE_MS } as const;
  await node.logApi.push(recordKeysOf(name).control, { value: '' }, options);
  return { removed: true };
}

async function pause(change: Change): Promise<ChangeResults['pause']> {
  const { control } = change;
  const { pausedAt = Date.now() } = control;
  if (control.pausedAt === undefined) await change.put({ ...control, pausedAt });
  return { pausedAt };
}

async function resume(change: Change): Promise<ChangeResults['resume']> {
  const { pausedAt, ...control } = change.control;
  if (pausedAt !== undefined) await change.put(control);
  return { wasPaused: pausedAt !== undefined };
}
