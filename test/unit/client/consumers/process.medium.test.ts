import { upTo } from '../../consumers/backlog/parts';
import { awaited, block, hang, pass, sleep, TestedNode } from './TestedNode';

const node = new TestedNode();

describe('the consumers of one process', () => {
  test('keep their pairs, if twelve have calls that block for 20 ms after an await', async () => {
    const last = await node.appendMany(upTo(60).map((at) => ({ key: `k${at}`, value: '' })));
    const instances = upTo(12).map((at) =>
      node.startAtOnce({ name: `c${at}`, joinsProcess: at > 1, ttlMs: 2000 }, () =>
        sleep(5).then(() => block(20)),
      ),
    );
    await awaited(
      Promise.all(instances.map(({ consumer }) => consumer.handled(last, { deadline: 100_000 }))),
    );
    expect(
      instances.flatMap(({ errors }) => errors.filter((error) => error.startsWith('LOCK_LOST'))),
    ).toEqual([]);
    expect(instances.map(({ runs }) => runs.length)).toEqual(Array(12).fill(60));
  });

  test('run no call beside an event that runs alone, and go on after it', async () => {
    await node.append('a1');
    for (let crash = 0; crash < 2; crash++) await (await node.start({ keyPrefix: 'a' }, hang)).crash();
    await node.append('b1');
    const steps: string[] = [];
    const handler = async ({ value }: { value: string }) => {
      steps.push(`${value} starts`);
      await sleep(500);
      steps.push(`${value} ends`);
    };
    await node.start({ name: 'other', keyPrefix: 'b' }, handler);
    await node.start({ keyPrefix: 'a', joinsProcess: true }, handler);
    await node.appendMany([{ key: 'b/2', value: 'b2' }]);
    await pass(1500);
    expect(steps.join(', ')).toBe('b1 starts, b1 ends, a1 starts, a1 ends, b2 starts, b2 ends');
  });
});
