import * as fc from 'fast-check';
import { buildEntry, type Entry } from '../../../../src/entry/Entry';
import { encodePayload } from '../../../../src/entry/payload';
import { READERS_REPORT_VALID_MS } from '../../../../src/limits/replication';
import { decodeFilters, encodeFilters, maySelect } from '../../../../src/mokka/requests/filterHashes';
import { ReaderReports } from '../../../../src/mokka/requests/ReaderReports';
import { ownSeed } from '../../../support/ownSeed';
import { LogBus } from '../replication/LogBus';

const filterOf = (text: string, isPrefix: boolean) => ({ bytes: Buffer.from(text), isPrefix });

function logOf(key: string): Entry {
  const payload = encodePayload({ id: { session: '00000000000000aa', nonce: 1 }, key, value: 'value' });
  return buildEntry({ index: 1, term: 1, logNumber: 1, createdAt: 0 }, payload, null);
}

describe('the hashes of filters', () => {
  test('are FNV-1a, which nodes of other releases compute too', () => {
    const hashes = encodeFilters([filterOf('a', true), filterOf('foobar', true), filterOf('a', false)]);
    expect(hashes.toString('hex')).toBe('e40c292c' + 'bf9cf968' + '2b233d44');
  });

  test('cover the first 128 bytes of a key, as those of other releases do', () => {
    const hashOf = (bytes: number) => encodeFilters([filterOf('a'.repeat(bytes), true)]);
    expect([127, 129].map((bytes) => hashOf(bytes).equals(hashOf(128)))).toEqual([false, true]);
  });

  test('select each log of their key or prefix, however long', async () => {
    const text = fc.string({ unit: fc.constantFrom('a', 'é'), minLength: 1, maxLength: 150, size: 'max' });
    await fc.assert(
      fc.property(text, text, (start, rest) => {
        const ofPrefix = decodeFilters(encodeFilters([filterOf(start, true)]));
        const ofKey = decodeFilters(encodeFilters([filterOf(start, false)]));
        return (
          [start, start + rest].every((key) => maySelect(ofPrefix, logOf(key))) &&
          maySelect(ofKey, logOf(start))
        );
      }),
      { seed: ownSeed() },
    );
  });

  test.each(['config2', 'confi', 'user/', 'user/17/name'])('do not select the log of %s', (key) => {
    const hashes = decodeFilters(encodeFilters([filterOf('config', false), filterOf('user/1/', true)]));
    expect(maySelect(hashes, logOf(key))).toBe(false);
  });
});

describe('a follower whose readers all have filters', () => {
  function follower() {
    const bus = new LogBus(['a', 'b', 'c']);
    bus.elect('a', 1);
    const sent: string[] = [];
    const outbox = { send: (to: string) => sent.push(`${to} ${bus.now}`), supports: () => true };
    const filters = { additions: 1, list: () => [filterOf('rare', false)] };
    const reports = new ReaderReports({ clock: performance, outbox }, bus.log('c'), { count: 1, filters });
    const tickAfter = (ms: number): void => reports.tick((bus.now += ms));
    return { bus, sent, filters, tickAfter };
  }

  test('reports them once in each period, sooner after a new one, and at once to a new leader', () => {
    const { bus, sent, filters, tickAfter } = follower();
    for (const ms of [0, 399, 1]) tickAfter(ms);
    filters.additions++;
    for (const ms of [49, 1]) tickAfter(ms);
    bus.elect('b', 2);
    tickAfter(0);
    expect(sent).toEqual(['a 0', 'a 400', 'a 450', 'b 450']);
  });
});

describe('a leader with the filters of a follower', () => {
  /**
   * Whether the follower counts as one with readers, when logs of these keys are staged this long after its
   * report.
   */
  function hasReaders(keys: readonly string[], afterMs = 0): boolean {
    const bus = new LogBus(['a', 'b', 'c']);
    bus.elect('a', 1);
    const context = { clock: { now: () => bus.now }, outbox: { send: jest.fn(), supports: () => true } };
    const reports = new ReaderReports(context, bus.log('a'), { count: 0, filters: null });
    const noted = jest.spyOn(bus.leader('a'), 'hasReaders');
    reports.receive('c', { type: 'filters', hashes: encodeFilters([filterOf('rare', false)]) });
    reports.tick((bus.now += afterMs));
    for (const [nonce, key] of keys.entries()) bus.propose('a', nonce, 'value', null, null, { key });
    reports.matchStaged();
    return noted.mock.calls.length > 0;
  }

  test('finds a matching log anywhere in a flush', () => {
    expect([hasReaders(['x', 'rare', 'y']), hasReaders(['x', 'y'])]).toEqual([true, false]);
  });

  test('forgets them when no report renews them', () => {
    const times = [READERS_REPORT_VALID_MS, READERS_REPORT_VALID_MS + 1];
    expect(times.map((ms) => hasReaders(['rare'], ms))).toEqual([true, false]);
  });
});
