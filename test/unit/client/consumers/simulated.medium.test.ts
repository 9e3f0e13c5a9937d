/** Faults that the client simulator has found. */
import {
  GiveUp,
  listConsumers,
  pauseConsumer,
  RequestError,
  resumeConsumer,
  retryConsumer,
  skipDeadEvents,
  skipEvent,
} from '../../../../src/client';
import { RecordStore } from '../../../../src/consumers/records/RecordStore';
import { awaited, pass, sleep, TestedNode } from './TestedNode';

const node = new TestedNode();

const deadEvents = async () => (await awaited(listConsumers(node.log))).consumers[0]?.deadEvents;

function giveUp(): never {
  throw new GiveUp('hopeless');
}

test('a stop whose last save has an unknown outcome reports its results again', async () => {
  const first = await node.start();
  node.onSave = () => {
    node.onSave = null;
    return Promise.reject(new RequestError('UNKNOWN_OUTCOME', 'lost'));
  };
  await node.append('a1');
  await first.stop();
  const second = await node.start();
  await pass(2000);
  expect([first.runs, second.runs]).toEqual([['a1'], []]);
});

test('a revived event that is dropped during its call does not die again', async () => {
  const index = await node.append('a1');
  const { runs } = await node.start({}, () => sleep(50).then(giveUp));
  await pass(100);
  await awaited(retryConsumer(node.log, 'c', { index }));
  await awaited(node.log.trim(index, { force: true }));
  expect([await awaited(skipDeadEvents(node.log, 'c')), runs]).toEqual([[index], ['a1', 'a1']]);
  await pass(200);
  expect(await deadEvents()).toBe(0);
});

test('a revived event does not run after its skip, although a later skip replaces that one', async () => {
  const last = await node.append('a1 a2 a3');
  const { runs } = await node.start({}, giveUp);
  await pass(1200);
  await awaited(pauseConsumer(node.log, 'c'));
  await awaited(retryConsumer(node.log, 'c', { dead: true }));
  for (const index of [last - 1, last]) await awaited(skipEvent(node.log, 'c', index));
  await awaited(resumeConsumer(node.log, 'c'));
  await pass(200);
  expect([runs.slice(3), await deadEvents()]).toEqual([['a1'], 1]);
});

test('with little room, the deaths that fit are stored, and a revived event needs none', async () => {
  const first = await node.append('a1');
  const { runs } = await node.start({}, giveUp);
  // One more dead record fits.
  let countMax: number | undefined;
  jest.spyOn(RecordStore.prototype, 'allRecords', 'get').mockImplementation(function (this: RecordStore) {
    const { records } = this['holder'].node.reads.pairs;
    return { ...records, countMax: (countMax ??= records.count + 2) };
  });
  await node.append('b1 c1 d1');
  await pass(200);
  expect(await deadEvents()).toBe(2);
  await awaited(retryConsumer(node.log, 'c', { index: first }));
  await pass(1200);
  expect(runs).toEqual(['a1', 'b1', 'c1', 'd1', 'a1']);
  expect(await awaited(skipDeadEvents(node.log, 'c'))).toContain(first);
});

test('a request that arrives after a pause has begun hears of it at once, and the next one waits', async () => {
  const instance = await node.start();
  const answers: unknown[] = [];
  instance.onRequest = async (send) => {
    await sleep(100);
    const answer = await send();
    answers.push(answer.isPaused);
    return answer;
  };
  await node.append('a1');
  await awaited(pauseConsumer(node.log, 'c'));
  await pass(1000);
  expect(answers).toEqual([true]);
});
