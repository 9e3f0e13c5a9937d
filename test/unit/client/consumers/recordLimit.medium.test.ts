import { GiveUp, RetryLater, skipDeadEvents, skipEvent } from '../../../../src/client';
import { LOG_LIMITS } from '../../../../src/mokka/context';
import { awaited, containing, pass, TestedNode } from './TestedNode';

// The node reads its limits at its start.
beforeEach(() => void jest.replaceProperty(LOG_LIMITS, 'RECORDS_MAX', 400));

const node = new TestedNode();

const appendKeys = (count: number) =>
  node.appendMany(Array.from({ length: count }, (_, at) => ({ key: `bad/${at}`, value: 'bad' })));

describe('at the limit of records', () => {
  test('a consumer takes no new events and says so, while deploys and other consumers go on', async () => {
    await appendKeys(380);
    const pause = ({ value }: { value: string }) =>
      value === 'bad' && Promise.reject(new RetryLater(600_000));
    const first = await node.start({}, pause);
    await pass(2000);
    await node.append('a1');
    await pass(1000);
    expect([first.runs.length, first.errors]).toEqual([380, [containing('records have no room')]]);
    expect(await node.status()).toMatchObject({
      isAtLimit: true,
      problems: [containing('no room for more')],
    });
    expect((await node.start({ name: 'other', keyPrefix: 'a' })).runs).toEqual(['a1']);
    await first.stop();
    const { runs } = await node.start({}, pause);
    for (let index = 1; index <= 20; index++) await awaited(skipEvent(node.log, 'c', index));
    await pass(4000);
    expect([runs.filter((value) => value !== 'bad'), await node.status()]).toMatchObject([
      ['a1'],
      { isAtLimit: false, pausedKeys: 360 },
    ]);
  });

  test('an event dies only when there is room, and its key waits until then', async () => {
    await appendKeys(420);
    await node.appendMany([{ key: 'bad/419', value: 'next' }]);
    const { runs } = await node.start({}, ({ value }) => value === 'bad' && Promise.reject(new GiveUp()));
    await pass(2000);
    expect([runs.includes('next'), await node.status()]).toMatchObject([false, { isAtLimit: true }]);
    const { length } = await awaited(skipDeadEvents(node.log, 'c'));
    await pass(3000);
    expect([runs.length, await node.status()]).toMatchObject([
      421,
      { isAtLimit: false, deadEvents: 420 - length },
    ]);
  });
});
