import { LOG_LIMITS } from '../../../../src/mokka/context';
import { awaited, fail, pass, TestedNode } from './TestedNode';

// The node reads its limits at its start.
beforeEach(() => void jest.replaceProperty(LOG_LIMITS, 'PAIRS_MAX', 1));

const node = new TestedNode();

test('a deploy at the users’ limit of pairs works, and failures are still saved', async () => {
  const old = await node.start();
  await old.stop();
  await awaited(node.log.kv().put('first', ''));
  await expect(awaited(node.log.kv().put('second', ''))).rejects.toMatchObject({ code: 'STORE_FULL' });
  const index = await node.append('a1 b1');
  const { runs, errors } = await node.start({ retryMs: 60_000 }, ({ key }) => key === 'b' && fail());
  await pass(1100);
  expect([runs, errors]).toEqual([['a1', 'b1'], ['down']]);
  expect((await node.status()).failing).toMatchObject([{ index, attempts: 1 }]);
});
