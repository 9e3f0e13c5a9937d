import { RequestError, resetConsumer } from '../../../../src/client';
import { ConsumerStore } from '../../../../src/client/consumers/ConsumerStore';
import { PairClient } from '../../../../src/client/pairs/PairClient';
import { awaited, containing, never, outcomeOf, pass, RECORDS, sleep, TestedNode } from './TestedNode';

const node = new TestedNode();

describe('an aborted call that runs on', () => {
  test('is awaited for 4 s from a stop’s first deadline, also if the last save is slow', async () => {
    await node.append('a1');
    const instance = await node.start({}, never);
    instance.onSave = (commit) => sleep(2000).then(commit);
    for (const deadline of [0, 1000]) void instance.consumer.stop({ deadline });
    await pass(3900);
    expect(instance.errors).toEqual([]);
    await pass(200);
    expect(instance.errors).toContainEqual(containing('until the lock expires'));
  });

  test('does not delay the next lock, if its own is lost', async () => {
    await node.append('a1');
    const { runs, errors } = await node.start({}, never);
    await awaited(node.log.kv(RECORDS).delete('lock'));
    for (let ms = 0; errors.length === 0 && ms < 5000; ms += 50) await pass(50);
    await pass(500);
    expect(runs).toEqual(['a1', 'a1']);
  });
});

describe('handled at the working instance', () => {
  test('reads the control pair once, however long it waits', async () => {
    const last = await node.append('a1');
    const { consumer } = await node.start({}, () => sleep(1000));
    const get = jest.spyOn(PairClient.prototype, 'get');
    await awaited(consumer.handled(last));
    expect(get.mock.calls.filter(([key]) => key === `${RECORDS}control`)).toHaveLength(1);
  });

  test('waits after a reset, also if its first read of the control pair fails', async () => {
    jest.spyOn(ConsumerStore.prototype, 'watchControl').mockImplementationOnce(never);
    const last = await node.append('a1');
    const { consumer } = await node.start();
    await awaited(consumer.handled(last));
    await awaited(resetConsumer(node.log, 'c', { from: 1 }));
    jest.spyOn(PairClient.prototype, 'get').mockRejectedValueOnce(new RequestError('BUSY', 'no answer'));
    const call = outcomeOf(consumer.handled(last));
    await pass(500);
    expect(call.outcome).toBe('open');
  });
});
