import { consume, LogClient, resetConsumer, skipTrimmedEvents } from '../../../../src/client';
import { TrimmedError } from '../../../../src/shared/requestErrors';
import { MainReader } from '../../../../src/consumers/backlog/MainReader';
import { Intake } from '../../../../src/consumers/keys/Intake';
import { awaited, containing, fail, never, pass, RECORDS, sleep, TestedNode, hang } from './TestedNode';

const node = new TestedNode();
const trim = async (index?: number) =>
  awaited(node.log.trim(index ?? (await node.lastIndex()), { force: true }));

describe('a new consumer', () => {
  test.each(['an index', 'a date', 'the floor'])('begins at %s, and later ignores from', async (at) => {
    await node.append('a1');
    const date = new Date();
    await node.append('a2');
    if (at === 'the floor') await trim(1);
    const first = await node.start({ from: { 'an index': 2, 'a date': date }[at] });
    await first.stop();
    await node.append('a3');
    expect([first.runs, (await node.start({ from: 'end' })).runs]).toEqual([['a2'], ['a3']]);
  });

  test('from the end, and then reset to there, has a progress that its successors accept', async () => {
    const from = 'end';
    await (await node.start({ from })).crash();
    await node.append('a1');
    const second = await node.start();
    await second.stop();
    await awaited(resetConsumer(node.log, 'c', { from }));
    await node.append('a2');
    expect([second.runs, (await node.start()).runs]).toEqual([['a1'], ['a2']]);
  });

  test('from the end gets the append that its client makes right after the call', async () => {
    await node.append('a1');
    const { client, consumer, runs } = node.startAtOnce({ from: 'end' });
    await awaited(client.log.append('a', 'a2').then(({ index }) => consumer.handled(index)));
    expect(runs).toEqual(['a2']);
  });

  test('from an index beyond the end is refused, and stores no progress', async () => {
    const { done } = await node.start({ from: Date.now() });
    expect([done.outcome, await node.record('control')]).toEqual([
      containing('the log ends at 3'),
      undefined,
    ]);
  });

  test.each(['end', 500] as const)(
    'from %s skips no event since its start, if the cluster is restored',
    async (from) => {
      await node.append('a1');
      const lock = await awaited(node.log.kv(RECORDS).hold('lock', '', { ttlMs: 5000 }));
      jest.spyOn(LogClient.prototype, 'clusterIdentity').mockResolvedValueOnce('0'.repeat(32));
      const { runs } = await node.start({ from });
      await node.append('a2');
      await awaited(lock.release());
      await pass(100);
      expect(runs).toEqual(['a2']);
    },
  );

  test('from a trimmed index is refused, and stores no progress', async () => {
    await trim(await node.append('a1 a2'));
    const { done } = await node.start({ from: 2 });
    expect([done.outcome, await node.record('control')]).toEqual([
      containing('TRIMMED the consumer "c" cannot begin at log 2'),
      undefined,
    ]);
  });

  test.each([
    [undefined, ['a2'], 'open'],
    [1, [], 'TRIMMED'],
  ])('with from %s, and a trim before its first read, handles %j and is %s', async (from, runs, outcome) => {
    await node.append('a1 a2');
    const instance = node.startAtOnce({ from });
    jest.spyOn(MainReader.prototype, 'run').mockImplementationOnce(async function (this: MainReader, taker) {
      await node.log.trim(1, { force: true });
      return this.run(taker);
    });
    await pass(500);
    expect([instance.runs, instance.done.outcome]).toEqual([runs, containing(outcome)]);
  });
});

describe('a trim', () => {
  test('of unread events rejects done and handled, and the way out works', async () => {
    await (await node.start()).stop();
    await trim(await node.append('a1'));
    const from = await node.append('a2');
    const { runs, done, consumer } = await node.start({ from });
    expect([runs, done.outcome]).toEqual([
      [],
      expect.stringMatching(/^TRIMMED .* consumers skip c --trimmed/),
    ]);
    await expect(consumer.handled(from)).rejects.toMatchObject({ code: 'TRIMMED', floor: from - 1 });
    await awaited(skipTrimmedEvents(node.log, 'c'));
    expect((await node.start()).runs).toEqual(['a2']);
  });

  test('of unread events rejects done at a new consumer that has saved once', async () => {
    await node.append('a1');
    const { done } = await node.start();
    jest.spyOn(Intake.prototype, 'take').mockImplementationOnce(() => {
      throw new TrimmedError(50, 'trimmed');
    });
    await node.append('a2');
    await pass(100);
    expect(done.outcome).toMatch(/^TRIMMED .* events may be lost/);
  });

  test('of unread events does not resolve handled at a stopped instance', async () => {
    const old = await node.start();
    await old.stop();
    const index = await node.append('a1');
    await trim();
    await expect(awaited(old.consumer.handled(index, { deadline: 100 }))).rejects.toThrow(
      'a trim has passed',
    );
  });

  test('past the index from which marks count leaves the later marks in force', async () => {
    const old = await node.start({}, (_, { tx }) => tx.kv().put('out', ''));
    const floor = await node.append('a1');
    await pass(100);
    node.onSave = never;
    await node.append('a2');
    await node.crashWith(old);
    await node.change({ progress: { marksFrom: floor } });
    await trim(floor);
    await node.append('a3');
    expect((await node.start()).runs).toEqual(['a3']);
  });

  test('past a failing key stops only that key, at each instance', async () => {
    await node.append('a1 b1');
    const old = await node.start({}, ({ key }) => key === 'a' && fail());
    await trim();
    await pass(1100);
    await node.append('a2 b2');
    await old.stop();
    const next = await node.start();
    await node.append('a3 b3');
    expect([old.runs, old.errors]).toEqual([
      ['a1', 'b1', 'b2'],
      ['down', containing('has stopped the key "a", because its event 1')],
    ]);
    expect([next.runs, next.errors]).toEqual([
      ['b3'],
      [containing('TRIMMED the consumer "c" has stopped a key')],
    ]);
  });

  test('past a call that never ended stops its key at the next instance', async () => {
    await node.append('a1 b1');
    await (await node.start({}, ({ key }) => key === 'a' && never())).crash();
    await trim(2);
    await node.append('a2 b2');
    expect((await node.start()).runs).toEqual(['b2']);
  });

  test('past a failing event rejects done with the order log', async () => {
    await node.append('a1');
    const { done } = await node.start({ order: 'log' }, fail);
    await trim();
    await pass(1100);
    expect(done.outcome).toMatch(/^TRIMMED .* needs the logs from 1 on/);
  });

  test('past events that an instance has read does no harm', async () => {
    await node.append('a1 a2');
    const { runs, errors } = await node.start({}, () => sleep(300));
    await trim();
    await node.append('a3');
    await pass(1000);
    expect([runs, errors]).toEqual([['a1', 'a2', 'a3'], []]);
  });

  test.each(['stop', 'crash'] as const)(
    'past the last save of an idle instance does no harm after a %s',
    async (end) => {
      const old = await node.start({ keyPrefix: 'a' });
      await trim();
      await pass(end === 'stop' ? 200 : 5500);
      await old[end]();
      await node.append('a1');
      expect((await node.start({ keyPrefix: 'a' })).runs).toEqual(['a1']);
    },
  );
});

describe('an instance is refused', () => {
  test.each([{ keyPrefix: 'b' }, { order: 'log' as const }])(
    'with %j, even while another one works',
    async (options) => {
      await node.start();
      expect((await node.start(options)).done.outcome).toMatch(
        /^BAD_ARGUMENT the consumer "c" has the .* or use a new name/,
      );
    },
  );

  test.each([
    [{ control: { version: 3 } }, 'of a later version: upgrade'],
    [{ progress: { version: 3 } }, 'of a later version: upgrade'],
    [{ control: { skipped: 'all' } }, 'malformed'],
    [{ progress: { next: 0 } }, 'malformed'],
    [{ progress: { behind: { x: 'y' } } }, 'malformed'],
    [{ progress: { behind: { x: 1 } } }, 'wrong about log 1'],
    [{ progress: { generation: 'other' } }, 'of another generation'],
    [{ progress: { next: 1000 } }, 'ahead of its own index'],
  ])('with the records %j', async (records, fault) => {
    await node.append('a1');
    await (await node.start()).stop();
    await node.change(records);
    const { done, runs } = await node.start();
    expect([done.outcome, runs]).toEqual([containing(`is ${fault}`), []]);
  });

  test('if its consumer was removed while it waited for the lock', async () => {
    await node.append('a1');
    await node.start();
    const { done, runs } = await node.start();
    await awaited(node.log.kv(RECORDS).delete('control'));
    await pass(3000);
    expect([done.outcome, runs]).toEqual([containing('was removed'), []]);
  });

  test('if its progress names a put as an unfinished event', async () => {
    await awaited(node.log.kv().put('a', ''));
    await node.append('a1');
    await (await node.start({}, hang)).stop(0);
    const [hash = ''] = Object.keys((await node.record('progress'))?.['behind'] ?? {});
    await node.change({ progress: { behind: { [hash]: 1 } } });
    expect((await node.start()).done.outcome).toContain('wrong about log 1');
  });

  test('at once with a wrong argument', () => {
    const call = consume as (...args: unknown[]) => unknown;
    expect(() => call(node.log.kv(), 'c', {}, fail)).toThrow('the first argument of consume must be');
    expect(() => call(node.log, 'c', fail)).toThrow('consume(log, name, options, handler)');
    expect(() =>
      call(node.log, 'c', {}, function* () {
        yield 1;
      }),
    ).toThrow('generator');
    for (const name of [7, '', 'a#b', 'a\n', '\ud800', 'x'.repeat(257)])
      expect(() => call(node.log, name, {}, fail)).toThrow('the name of a consumer must');
    const wrong = {
      keyPrefix: [1, '_mokka/x'],
      order: ['none'],
      from: [0, 'start', new Date(NaN)],
      codec: [JSON.parse],
      source: [{}],
      concurrency: [0, 1.5, 10_001, NaN],
      timeoutMs: [0, '1m'],
      retryMs: [0, [], [2, 1], [1, 2, 3], { max: 5 }],
      ttlMs: [5, 300_001],
      onError: [true],
      onInvalid: ['skip'],
      key: ['a'],
      prefix: ['a'],
      keyprefix: ['a'],
      maxAttempts: [0, 1.5, 'many'],
      attempts: [5],
      onTrouble: [true],
      signal: [new AbortController().signal],
    };
    for (const [option, values] of Object.entries(wrong))
      for (const value of values)
        expect(() => call(node.log, 'c', { [option]: value }, fail)).toThrow(option);
  });
});
