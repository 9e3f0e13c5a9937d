import { IDLE_CONSUMER } from '../../../support/consumers/idleConsumer';
import { loadScript } from './loadScript';

test('a key with a control character looks different from one with the text of its escape', () => {
  const { keyWords } = loadScript('words.js') as { keyWords: (key: string) => string };
  const shown = ['a\0', 'a\\x00', ' \0', ' \\x00'].map((key) => keyWords(key));
  expect(shown).toEqual(['a\\x00', '"a\\\\x00"', '" \\x00"', '" \\\\x00"']);
});

describe('a text with joiners', () => {
  const { visible, shortValue } = loadScript('words.js') as Record<
    'visible' | 'shortValue',
    (text: string) => string
  >;

  test.each([
    ['emoji', '👩\u200d💻 👩🏽\u200d💻 🏳\ufe0f\u200d🌈'],
    ['the flag of Wales', '🏴\u{e0067}\u{e0062}\u{e0077}\u{e006c}\u{e0073}\u{e007f}'],
    ['Persian', 'می\u200cخواهم خانهٔ\u200cما'],
    ['Sinhala', 'ශ්\u200dරී'],
  ])('is shown as it is for %s', (_, text) => {
    expect(visible(text)).toBe(text);
  });

  test.each([
    ['ad\u200dmin', 'ad\\u200dmin'],
    ['😀\u200d😀', '😀\\u200d😀'],
    ['🏴\u{e0067}', '🏴\\u{e0067}'],
    ['ی\u200c\u200c\u202e', 'ی\u200c\\u200c\\u202e'],
  ])('that join nothing, %j, is shown with escapes', (text, shown) => {
    expect(visible(text)).toBe(shown);
  });

  test('is not cut inside an emoji', () => {
    const shown = [195, 196, 197, 198, 199].map((length) => shortValue(`${'x'.repeat(length)}👩\u200d💻!`));
    expect(shown.map((text) => text.replaceAll('x', ''))).toEqual(['👩\u200d💻…', '…', '…', '…', '…']);
  });
});

test('the field of a value gives back every sequence of awkward parts, and has no carriage return', () => {
  const fields: Record<string, { value: string }> = {};
  const elements = {
    field: (id: string) => (fields[id] ??= { value: '' }),
    digitsIn: () => '',
    say: () => undefined,
  };
  const { fillFields, enteredFields } = loadScript('pairFields.js', {}, { 'elements.js': elements }) as {
    fillFields: (key: string, pair: object) => void;
    enteredFields: () => object;
  };
  const parts = ['', '\\', '\r', '\n', '\0', 'x0d', '␍', '␎', '\u202e', '😀', '$&'];
  for (const value of parts.flatMap((a) => parts.flatMap((b) => parts.map((c) => a + b + c)))) {
    fillFields('key', { value });
    expect([enteredFields(), fields['pair-value']?.value.includes('\r')]).toEqual([{ value }, false]);
  }
});

describe('a value that is shown whole', () => {
  const { indented } = loadScript('json.js') as { indented: (text: string) => string };
  const long = 'x'.repeat(80);

  test('is indented if it is long JSON, whatever its strings and white space', () => {
    const value = { long, 'a":[': ['\\', ' {,} \u00a0', {}, [], { b: [null, -1.5] }] };
    for (const space of [0, '\t'])
      expect(indented(JSON.stringify(value, null, space))).toBe(JSON.stringify(value, null, 2));
  });

  test('keeps its large numbers, its escapes, and its fields in their order', () => {
    const text = `{"2":12345678901234567890,"1":1.0,"1":"\\u0041${long}"}`;
    expect(indented(text).replace(/\s/g, '')).toBe(text);
  });

  test.each(['{"a":1}', `{"a":"${long}",}`])('stays as it is if it is short or no JSON: %s', (text) => {
    expect(indented(text)).toBe(text);
  });

  test('grows by a fixed factor at most if it is nested deeply', () => {
    const text = '['.repeat(2000) + ']'.repeat(2000);
    expect(indented(text).length).toBeLessThan(30 * text.length);
  });
});

describe('the search for the last logs of a prefix', () => {
  interface Log {
    readonly index: number;
  }
  const { searchLast } = loadScript('prefixSearch.js') as {
    searchLast: (
      range: { first: number; end: number; count: number },
      pageFrom: (from: number) => Promise<{ logs: Log[]; next: number; upToDate: boolean }>,
    ) => Promise<Log[]>;
  };
  const [last, count] = [1_000_000, 50];
  const spaced = (length: number, step: number, end: number): number[] =>
    Array.from({ length }, (_, at) => end - step * (length - 1 - at));

  /** Checks the result, and returns the number of requests. A page has `fitting` logs, among `scanned`. */
  async function search(
    indexes: number[],
    { first = 1, end = last + 1, fitting = count, scanned = last } = {},
  ): Promise<number> {
    let requests = 0;
    const found = await searchLast({ first, end, count }, (from) => {
      requests++;
      expect(from).toBeGreaterThanOrEqual(first);
      const to = Math.min(from + scanned, last + 1);
      const logs = indexes.filter((index) => index >= from && index < to).slice(0, fitting);
      const next = (logs[fitting - 1] ?? to - 1) + 1;
      return Promise.resolve({ logs: logs.map((index) => ({ index })), next, upToDate: next > last });
    });
    const expected = indexes.filter((index) => index >= first && index < end).slice(-count);
    expect(found.map(({ index }) => index)).toEqual(expected);
    return requests;
  }

  describe.each([
    ['all logs have it', 1, spaced(100_000, 1, last)],
    ['no log has it', 2, []],
    ['only the first logs have it', 2, spaced(20, 1, 20)],
    ['its logs are far apart', 12, spaced(900, 1000, last)],
    ['its logs came long ago, all at once', 30, spaced(5000, 1, 90_000)],
  ])('if %s', (_, requestsMax, indexes) => {
    test(`finds them in at most ${requestsMax} requests`, async () => {
      expect(await search(indexes)).toBeLessThanOrEqual(requestsMax);
    });

    test.each([
      ['each log fills a page', { fitting: 1 }],
      ['pages end at a time limit', { scanned: 30_000 }],
      ['the log is trimmed', { first: 89_990 }],
      ['an earlier page is wanted', { end: indexes.at(-10) ?? 1 }],
      ['the log has become shorter', { end: last + 500 }],
    ])('finds them when %s', async (_, options) => {
      await search(indexes, options);
    });
  });
});

test.each([
  [{ waiting: 0 }, { events: 'all keys', 'runs on': 'nobody', waiting: '0', oldest: '–' }],
  [
    { pausedKeys: 500_000, deadEvents: 2 },
    { 'paused keys': '500,000', 'dead events': '2' },
  ],
  [
    { waiting: null, keyPrefix: null },
    { events: 'unknown', waiting: 'unknown', oldest: 'unknown' },
  ],
  [
    { waiting: 10_000, hasMoreWaiting: true, oldest: { ageMs: 750_000 } },
    { waiting: '10,000+', oldest: '12 min' },
  ],
  [
    {
      waiting: 0,
      workers: [
        { instance: 'a:1', events: 1200 },
        { instance: 'b:2', events: null },
        { instance: 'c:3', events: 0, isStandby: true },
      ],
    },
    { 'runs on': 'a:1 (1,200 events)\nb:2\nc:3 (standby)' },
  ],
])('a consumer with %j has the cells %j', (fields, cells) => {
  const { consumerCells } = loadScript('consumerWords.js') as { consumerCells: (consumer: object) => object };
  expect(consumerCells({ ...IDLE_CONSUMER, ...fields })).toMatchObject(cells);
});
