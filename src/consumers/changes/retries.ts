/** The kinds of `retry`. */
import type { ChangeRequests, Retried } from '../../shared/consumers/changes';
import { commandFor, theConsumer } from '../../shared/consumers/consumerWords';
import { countsIn, isFailing, isRevived } from '../../shared/consumers/eventRecords';
import { RECORD_NUMBER_MAX, REVIVED_MAX } from '../../shared/consumers/recordLimits';
import { RequestError, TrimmedError } from '../../shared/requestErrors';
import type { Change } from './Change';

export async function retry(change: Change, { index, dead }: ChangeRequests['retry']): Promise<Retried> {
  const none = { failingKeys: 0, revived: 0, isRunning: change.consumer.instance !== null };
  if (index !== undefined) return { ...none, revived: await reviveOne(change, index) };
  return dead === true
    ? { ...none, revived: await reviveAll(change) }
    : { ...none, failingKeys: await endPauses(change) };
}

async function endPauses(change: Change): Promise<number> {
  const { consumer, control, progress } = change;
  let count = 0;
  await change.events.eachWaiting((record) => {
    count += Number(isFailing(record) && countsIn(progress, record) && !consumer.isSkipped(record.index));
  });
  await change.put({ ...control, retries: ((control.retries ?? 0) % RECORD_NUMBER_MAX) + 1 });
  return consumer.failures.size || count;
}

async function reviveOne(change: Change, index: number): Promise<number> {
  const { name, control, events } = change;
  const floor = change.node.reads.floor.logNumber;
  const dead = await events.deadAt(index);
  if (dead === null)
    throw new RequestError(
      'NOT_FOUND',
      `log ${index} is no dead event of ${theConsumer(change)}: consumers NAME lists those; a retry without an index ends all pauses`,
    );
  if (index <= floor)
    throw new TrimmedError(
      floor,
      `the dead event ${index} is trimmed: to drop it, run ${commandFor('skip', name, String(index))}`,
    );
  if (isRevived(control, dead)) return 1;
  const listed = await Promise.all(
    Object.keys(control.revived ?? {}).map((each) => events.deadAt(Number(each))),
  );
  const pending = listed.filter((each) => each !== null).filter((each) => isRevived(control, each));
  if (pending.length >= REVIVED_MAX)
    throw new RequestError(
      'TOO_LARGE',
      `${theConsumer(change)} has ${REVIVED_MAX} revived events that have not succeeded yet: wait for those, or run ${commandFor('retry', name, '--dead')}`,
    );
  const revived = Object.fromEntries([...pending, dead].map((each) => [each.index, each.pair]));
  await change.put({ ...control, revived, skipped: control.skipped?.filter((each) => each !== index) });
  return 1;
}

async function reviveAll(change: Change): Promise<number> {
  const { control, consumer, node } = change;
  // An event can die while it is being skipped. That skip must not end its revival.
  const skipped = new Set(consumer.skipped);
  let count = 0;
  let revivedTo = 0;
  await change.events.eachDead(({ index, pair }) => {
    count += Number(index > node.reads.floor.logNumber);
    revivedTo = Math.max(revivedTo, pair);
    skipped.delete(index);
  });
  if (count > 0)
    await change.put({
      ...control,
      revivedTo: Math.max(revivedTo, control.revivedTo ?? 0),
      revived: undefined,
      skipped: [...skipped],
    });
  return count;
}
