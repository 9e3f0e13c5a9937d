import { RequestError, resetConsumer } from '../../../../src/client';
import { awaited, containing, never, outcomeOf, pass, sleep, TestedNode } from './TestedNode';

const node = new TestedNode();

describe('an aborted call that runs on', () => {
  test('is awaited for 4 s from a stop’s first deadline, also if the last save is slow', async () => {
    await node.append('a1');
    const instance = await node.start({}, never);
    node.onSave = (commit) => sleep(2000).then(commit);
    for (const deadline of [0, 1000]) void instance.consumer.stop({ deadline });
    await pass(3900);
    expect(instance.errors).toEqual([]);
    await pass(200);
    expect(instance.errors).toContainEqual(containing('lock expires'));
  });

  test('does not delay the next lock, if its own is lost', async () => {
    await node.append('a1');
    const instance = await node.start({}, never);
    const { runs, errors } = instance;
    await instance.losePair();
    for (let ms = 0; errors.length === 0 && ms < 5000; ms += 50) await pass(50);
    await pass(500);
    expect(runs).toEqual(['a1', 'a1']);
  });
});

test('handled waits after a reset, also if its first poll fails', async () => {
  const last = await node.append('a1');
  const { client, consumer } = await node.start(
    {},
    jest.fn(never).mockImplementationOnce(() => 0 as never),
  );
  await awaited(consumer.handled(last));
  await awaited(resetConsumer(node.log, 'c', { from: 1 }));
  jest.spyOn(client.log.calls, 'read').mockRejectedValueOnce(new RequestError('BUSY', 'no answer'));
  const call = outcomeOf(consumer.handled(last));
  await pass(500);
  expect(call.outcome).toBe('open');
});
