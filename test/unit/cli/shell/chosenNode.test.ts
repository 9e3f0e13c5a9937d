import { join } from 'node:path';
import { chosenNode, type NodeChoice } from '../../../../src/cli/shell/chosenNode';

const local = (node: number): object => ({ endpoints: [join('data', `node-${node}`)], isLocal: true });
const remote = (url: string): object => ({ endpoints: [url] });

test.each<[NodeChoice, NodeJS.ProcessEnv, object]>([
  [{}, {}, local(0)],
  [{}, { INDEX: '1' }, local(1)],
  [{ node: '99999' }, { INDEX: '1' }, local(99_999)],
  [{}, { MOKKA_URL: ' ', MOKKA_TOKEN: 'no token' }, local(0)],
  [{ node: '2' }, { MOKKA_URL: 'no address' }, local(2)],
  [{}, { MOKKA_URL: 'http://a', INDEX: 'x' }, remote('http://a')],
  [{ url: 'http://b' }, { MOKKA_URL: 'http://a' }, remote('http://b')],
])('the options %j in the environment %j choose %j', (choice, env, chosen) => {
  expect(chosenNode(choice, env)).toEqual(chosen);
});

test.each<[NodeChoice, string]>([
  [{ node: 'x' }, 'must be a node number'],
  [{ node: '100000' }, 'must be a node number'],
  [{ node: '../etc' }, 'must be a node number'],
  [{ node: '1', url: 'http://a' }, 'give one of the two'],
  [{ ca: 'ca.pem' }, '--ca only works with --url'],
  [{ 'token-file': 'token' }, '--token-file only works with --url'],
])('the options %j are refused with "%s"', (choice, message) => {
  expect(() => chosenNode(choice, {})).toThrow(message);
});
