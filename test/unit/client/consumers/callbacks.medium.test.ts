import { AsyncLocalStorage } from 'node:async_hooks';
import { keepHolding } from '../../../../src/client';
import { awaited, fail, pass, RECORDS, sleep, TestedNode } from './TestedNode';

const node = new TestedNode();

describe('the context of AsyncLocalStorage', () => {
  const scope = new AsyncLocalStorage<string>();
  afterEach(() => scope.disable());

  test.each([
    ['run', (name: string, work: () => unknown) => scope.run(name, work)],
    ['enterWith', (name: string, work: () => unknown) => (scope.enterWith(name), work())],
  ])(
    'is that of consume in each call, after conflicts and in onError, if handlers use %s',
    async (_, enter) => {
      await node.append('a1 b1 c1 a2 b2 c2');
      const seen: unknown[] = [];
      const onError = () => seen.push(scope.getStore());
      const { runs } = scope.run('consume', () =>
        node.startAtOnce({ onError, retryMs: 10 }, ({ value }, { tx, attempt }) => {
          seen.push(scope.getStore());
          return enter(value, async () => {
            await tx.kv().get('shared');
            tx.kv().put('shared', value);
            if (value === 'a2' && attempt === 1) fail();
          });
        }),
      );
      await pass(1000);
      expect(runs.length).toBeGreaterThan(7);
      expect(seen).toEqual(Array(runs.length + 1).fill('consume'));
    },
  );

  test('is that of keepHolding in each run of its work, and in its onError', async () => {
    const seen: unknown[] = [];
    const stop = new AbortController();
    const options = { ttlMs: 1000, signal: stop.signal, onError: () => seen.push(scope.getStore()) };
    const holding = scope.run('caller', () =>
      keepHolding(node.log.kv(), 'job', '', options, (signal) => {
        seen.push(scope.getStore());
        scope.enterWith('work');
        return new Promise((end) => signal.addEventListener('abort', end));
      }),
    );
    await pass(100);
    await awaited(node.log.kv().delete('job'));
    await pass(1000);
    stop.abort();
    await awaited(holding);
    expect(seen).toEqual(['caller', 'caller', 'caller']);
  });
});

test('a put that comes any number of microtasks after the handler’s end is stored or refused', async () => {
  const delays = Array.from({ length: 16 }, (_, count) => String(count));
  const refused: string[] = [];
  await node.appendMany(delays.map((value) => ({ key: 'a', value })));
  await node.start({ keyPrefix: 'a' }, ({ value }, { tx }) => {
    const pairs = tx.kv('out/');
    const putLate = async () => {
      for (let left = Number(value); left > 0; left--) await Promise.resolve();
      pairs.put(value, value);
    };
    putLate().catch(() => refused.push(value));
  });
  await pass(200);
  expect([...(await node.values('out/')), ...refused]).toEqual(delays);
  expect(await node.values(`${RECORDS}marks`)).toHaveLength(delays.length);
});

describe('an instance beside an earlier one of its own process', () => {
  test('warns once, with the remedy', async () => {
    node.startAtOnce();
    node.startAtOnce();
    await pass(5000);
    expect(node.warnings).toEqual([expect.stringMatching(/"c" still runs in the same process.*\.stop\(\)/)]);
  });

  test('does not warn if the other one is being stopped, or has another name', async () => {
    await node.append('a1');
    const old = await node.start({}, () => sleep(3000));
    await node.start({ name: 'other' });
    await node.start();
    await old.stop();
    await pass(3000);
    expect(node.warnings).toEqual([]);
  });
});

describe('consume', () => {
  test.each([
    ['timeout', 100, 'timeoutMs limits a call'],
    ['key', 'a', 'unless you pass keyPrefix'],
  ])('refuses the option %s, and names the right one', (name, value, advice) => {
    expect(() => node.startAtOnce({ [name]: value })).toThrow(advice);
  });
});
