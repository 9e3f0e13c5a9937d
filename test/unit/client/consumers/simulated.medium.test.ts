/** Faults that the client simulator has found. */
import { RequestError } from '../../../../src/client';
import { pass, TestedNode } from './TestedNode';

const node = new TestedNode();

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
