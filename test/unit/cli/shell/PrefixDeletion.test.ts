import type { Pair } from '../../../../src/api';
import { parsePairLine, type PairWords } from '../../../../src/prompt/commands/pairWords';
import { ProgressLine } from '../../../../src/system/ProgressLine';
import type { ParsedCommand } from '../../../../src/prompt/commands/Command';
import { PrefixDeletion } from '../../../../src/cli/shell/PrefixDeletion';
import { programFailure } from '../../../../src/cli/shell/programFailure';
import { ConditionFailedError, RequestError } from '../../../../src/shared/requestErrors';
import { runInProcess } from '../../../support/processes/runInProcess';

const PAGE = 2;

/** A node with the pairs a to e, in pages of two. */
class PairNode {
  readonly pairs = new Map<string, number>(['a', 'b', 'c', 'd', 'e'].map((key, at) => [key, at + 1]));
  readonly deletes: PairWords[] = [];
  readonly interrupt = new AbortController();
  index = 5;
  identity: string | null = 'a'.repeat(32);
  beforePage: (after: string) => void = () => undefined;
  beforeDelete: (key: string) => Promise<void> | void = () => undefined;

  put(key: string): void {
    this.pairs.set(key, ++this.index);
  }

  run = async ({ command, given }: ParsedCommand) => {
    const { identity, pairs, index } = this;
    if (command.name === 'info') return { identity };
    const words = given as PairWords;
    const { key, after = '', ifIndex } = words;
    if (command.name === 'kv list') {
      this.beforePage(after);
      const rest = [...pairs.keys()].sort().filter((each) => each > after);
      const page = rest.slice(0, PAGE).map((each) => ({ key: each, index: pairs.get(each) }) as Pair);
      return { pairs: page, next: rest.length > PAGE ? rest[PAGE - 1] : null, index };
    }
    this.deletes.push(words);
    await this.beforeDelete(key);
    if (pairs.get(key) !== ifIndex) throw new ConditionFailedError(pairs.get(key) ?? 0, 'changed');
    return pairs.delete(key);
  };

  delete(ask: (question: string) => string = () => 'y') {
    const shell = { progress: new ProgressLine(), ask: (text: string) => Promise.resolve(ask(text)) };
    return new PrefixDeletion(this, 'p', shell, this.interrupt.signal)
      .run({ identity: null })
      .catch(programFailure);
  }
}

let node: PairNode;
beforeEach(() => (node = new PairNode()));
afterEach(() => jest.useRealTimers());

test('a delete by prefix keeps the pairs that are put during the count, the question or the deletes', async () => {
  node.beforePage = (after) => {
    if (after === 'b' && node.index === 5) node.put('cc');
  };
  node.beforeDelete = (key) => {
    if (key === 'd') node.put('d');
    if (key === 'e') node.pairs.delete('e');
  };
  const output = await node.delete((question) => {
    expect(question).toBe('Delete 5 pairs with the prefix "p" ("a" to "e")? [y/N] ');
    for (const key of ['a', 'z']) node.put(key);
    return ' Yes';
  });
  expect(output).toEqual({
    lines: ['2 pairs with the prefix "p" deleted, of 5 that were counted'],
    result: { prefix: 'p', index: 5, counted: 5, deleted: 2, kept: 4 },
    warnings: [expect.stringContaining('4 pairs with this prefix were put after log 5')],
  });
  expect([...node.pairs.keys()].sort()).toEqual(['a', 'cc', 'd', 'z']);
});

test.each(['', 'n', 'yesterday'])(
  'a delete by prefix deletes nothing after the answer %j',
  async (answer) => {
    expect(await node.delete(() => answer)).toMatchObject({ status: 2, counted: 5, deleted: 0 });
    expect(node.deletes).toEqual([]);
  },
);

test('a delete by prefix asks nothing if there is no pair', async () => {
  node.pairs.clear();
  expect(await node.delete(() => 'n')).toMatchObject({ result: { counted: 0 } });
});

test('a delete by prefix sends no delete to a cluster that was restored during the question', async () => {
  const output = await node.delete(() => {
    node.identity = 'b'.repeat(32);
    return 'y';
  });
  expect([output, node.deletes]).toMatchObject([{ code: 'POSITION_FOREIGN' }, []]);
});

test('each delete has the cluster’s identity', async () => {
  await node.delete();
  expect(node.deletes.map((each) => each.identity)).toEqual(Array(5).fill(node.identity));
});

test.each([
  ['NO_LEADER', 0, '3 of 5 pairs deleted: the same'],
  ['UNKNOWN_OUTCOME', 1, '3 of 5 pairs deleted, and perhaps 1 more: the same'],
] as const)(
  'a delete by prefix stops at %s, and says how far it has come',
  async (code, uncertain, words) => {
    node.beforeDelete = (key) => {
      if (key === 'c')
        throw new RequestError(code, {
          cause: 'it failed',
          outcome: uncertain === 0 ? 'nothing was stored' : 'it may be committed',
        });
    };
    const message = expect.stringContaining(`it failed; ${words}`) as string;
    expect(await node.delete()).toMatchObject({ code, message, counted: 5, deleted: 3, uncertain });
  },
);

test('after Ctrl-C, a delete by prefix counts the answers of 2 s, and sends no further page', async () => {
  jest.useFakeTimers();
  node.beforeDelete = (key) => {
    node.interrupt.abort();
    return new Promise((resolve) => setTimeout(resolve, key === 'a' ? 1999 : 3000));
  };
  const output = node.delete();
  await jest.advanceTimersByTimeAsync(2000);
  expect(await output).toMatchObject({ code: 'UNKNOWN_OUTCOME', deleted: 1, uncertain: 1 });
  expect(node.deletes).toHaveLength(PAGE);
});

test('after Ctrl-C, a delete by prefix sends no further page, even if all answers come at once', async () => {
  node.beforeDelete = () => node.interrupt.abort();
  expect(await node.delete()).toMatchObject({ code: 'UNKNOWN_OUTCOME', deleted: PAGE, uncertain: 0 });
});

test.each([
  [1, 0],
  [5, PAGE],
])('a restore during the read of page %i ends a delete by prefix after %i deletes', async (page, deleted) => {
  let pages = 0;
  node.beforePage = () => {
    if (++pages === page) node.identity = 'b'.repeat(32);
  };
  expect(await node.delete()).toMatchObject({ code: 'POSITION_FOREIGN', deleted });
});

test('a delete by prefix goes on at a node that does not know its cluster yet', async () => {
  node.beforePage = () => (node.identity = null);
  expect(await node.delete()).toMatchObject({ result: { deleted: 5 } });
});

test('when the node is lost, only the deletes that were sent are uncertain', async () => {
  node.beforeDelete = (key) =>
    Promise.reject(new RequestError(key === 'a' ? 'UNKNOWN_OUTCOME' : 'NODE_UNREACHABLE', 'lost'));
  expect(await node.delete()).toMatchObject({ code: 'UNKNOWN_OUTCOME', deleted: 0, uncertain: 1 });
});

test('the question of a delete by prefix shows the controls in a key as escapes', async () => {
  node.put('z\u009b\u202e');
  const ask = jest.fn(() => 'n');
  await node.delete(ask);
  expect(ask).toHaveBeenCalledWith(expect.stringMatching(/^[ -~]+202e[ -~]+$/));
});

test.each([
  ['kv delete --yes --prefix=', 'is empty'],
  ['kv delete --yes --base64 --prefix=', 'is empty'],
  ['kv delete --yes --base64 --prefix==', /is empty|base64/],
  ['kv delete --prefix --yes', 'argument'],
  ['kv delete --yes --prefix', 'argument'],
  ['kv delete --prefix a b', 'neither a key'],
  ['kv delete --prefix a --if-index 1', 'neither a key'],
  ['kv delete --prefix a --ttl 1s', '--ttl only works'],
  ['kv delete --prefix a --identity 1', '32 hex digits'],
  ['kv delete --yes a', '--yes only works'],
  ['kv put --prefix a b c', '--prefix only works'],
  ['kv list --prefix a', 'kv list PREFIX'],
  [`kv get a --identity ${'a'.repeat(32)}`, '--identity only works'],
  ['tail --prefix a', '--prefix only works'],
  ['tail --follow --prefix a --key a', 'neither a count nor --key'],
  ['tail 5 --follow --prefix a', 'neither a count'],
  ['export --pairs --from 1', 'leave out --from'],
  ['export --pairs --to 1h', 'leave out --from'],
  ['export --pairs --prefix=', 'is empty'],
  ['export --prefix a --key a', 'either --key or --prefix'],
])('%s is refused before any node is asked', async (line, words) => {
  const { status, stderr } = await runInProcess(line.split(' '), { env: { DATA_DIR: 'nowhere' } });
  expect([status, stderr]).toEqual([2, expect.stringMatching(words)]);
});

test('at a prompt, kv delete --prefix points to the shell, and after -- it is a key', () => {
  expect(() => parsePairLine('kv delete', '--prefix a')).toThrow('npx mokka-cluster kv delete --prefix');
  expect(parsePairLine('kv delete', '-- --prefix')).toMatchObject({ key: '--prefix' });
});
