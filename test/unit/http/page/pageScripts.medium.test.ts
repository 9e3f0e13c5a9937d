import { loadScript } from './loadScript';

test('a key with a control character looks different from one with the text of its escape', () => {
  const { keyWords } = loadScript('words.js') as { keyWords: (key: string) => string };
  const shown = ['a\0', 'a\\x00', ' \0', ' \\x00'].map((key) => keyWords(key));
  expect(shown).toEqual(['a\\x00', '"a\\\\x00"', '" \\x00"', '" \\\\x00"']);
});

describe('the text by which a value is edited', () => {
  const { textOf, valueOf } = loadScript('pairText.js') as {
    textOf: (value: string) => { text: string; hasEscapes: boolean };
    valueOf: (text: string, hasEscapes: boolean) => string | null;
  };

  test('gives back every sequence of awkward parts, and has nothing that a text area changes', () => {
    const parts = ['', '\\', '\r', '\n', '\0', 'x0d', 'u{41}', '1', '\u202e', '\u{e0001}', '😀', '$&'];
    for (const value of parts.flatMap((a) => parts.flatMap((b) => parts.map((c) => a + b + c)))) {
      const { text, hasEscapes } = textOf(value);
      expect([valueOf(text, hasEscapes), /[\r\0\u202e]/.test(text)]).toEqual([value, false]);
    }
  });

  test('is the value itself if that has nothing invisible', () => {
    expect(textOf('{"a":"\\n"}\n\t')).toEqual({ text: '{"a":"\\n"}\n\t', hasEscapes: false });
  });

  test.each(['\\', '\\n', '\\x4', '\\u12', '\\u{110000}', '\\\\\\'])(
    'is refused with the escape %s',
    (text) => {
      expect(valueOf(text, true)).toBeNull();
    },
  );
});

describe('the search for the last logs of a prefix', () => {
  const { searchLast } = loadScript('prefixSearch.js') as {
    searchLast: (
      range: { first: number; last: number; count: number },
      pageFrom: (from: number) => Promise<{ logs: number[]; next: number }>,
    ) => Promise<{ from: number; isComplete: boolean }>;
  };
  const [last, count] = [1_000_000, 50];
  const spaced = (length: number, step: number, end: number): number[] =>
    Array.from({ length }, (_, at) => end - step * (length - 1 - at));

  async function search(indexes: number[], first = 1, fitting = count): Promise<object> {
    let requests = 0;
    const { from, isComplete } = await searchLast({ first, last, count }, (at) => {
      requests++;
      expect(at).toBeGreaterThanOrEqual(Math.max(first, last - 100_000));
      const logs = indexes.filter((index) => index >= at).slice(0, fitting);
      return Promise.resolve({ logs, next: (logs[fitting - 1] ?? last) + 1 });
    });
    const found = indexes.filter((index) => index >= from).length;
    expect(requests).toBeLessThanOrEqual(12);
    expect(found).toBeLessThanOrEqual(2 * count);
    return { found: Math.min(found, count), isComplete };
  }

  test.each([
    ['all logs have it', spaced(100_000, 1, last)],
    ['its logs are far apart', spaced(900, 1000, last)],
    ['its logs came long ago, all at once', spaced(5000, 1, last - 90_000)],
  ])('finds a full list in twelve requests if %s', async (_, indexes) => {
    expect(await search(indexes)).toEqual({ found: count, isComplete: true });
  });

  test('says that it ended early, unless it reached the beginning of the log', async () => {
    const indexes = [5, last - 10];
    expect(await search(indexes)).toEqual({ found: 1, isComplete: false });
    expect(await search(indexes, last - 5000)).toEqual({ found: 1, isComplete: true });
  });

  test('takes few logs if they are so large that each fills a page', async () => {
    expect(await search(spaced(500, 100, last - 1), 1, 1)).toMatchObject({ isComplete: false });
  });
});

test.each([
  [{ waiting: 0 }, { events: 'all keys', 'runs on': 'nobody', waiting: '0', oldest: '–' }],
  [
    { waiting: null, keyPrefix: null },
    { events: 'unknown', waiting: 'unknown', oldest: 'unknown' },
  ],
  [
    { waiting: 10_000, hasMoreWaiting: true, oldest: { ageMs: 750_000 } },
    { waiting: '10,000+', oldest: '12 min' },
  ],
])('a consumer with %j has the cells %j', (fields, cells) => {
  const { consumerCells } = loadScript('consumerWords.js') as { consumerCells: (consumer: object) => object };
  expect(
    consumerCells({ keyPrefix: '', instance: null, oldest: null, failingKeys: 0, ...fields }),
  ).toMatchObject(cells);
});
