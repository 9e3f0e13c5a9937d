import { JSON_PARTS_MAX } from '../../../src/limits/http';
import { HTTP_DETAIL_LENGTH_MAX } from '../../../src/http/answers/problemAnswer';
import { TestServer } from '../../support/fakes/FakeHttpNode';

let opened: TestServer;
beforeEach(async () => (opened = await TestServer.open()));
afterEach(() => {
  jest.restoreAllMocks();
  return opened.close();
});

const NESTED = '['.repeat(1_000_000) + ']'.repeat(1_000_000);
const fields = (count: number): string => Array.from({ length: count }, (_, at) => `"f${at}":0`).join();

describe.each(['application/json', 'application/x-ndjson'])('as %s', (type) => {
  const answerTo = async (body: string): Promise<string> =>
    (await opened.post(body, { 'content-type': type })).text();

  test.each([
    ['nested brackets', NESTED],
    ['nested objects', '{"a":'.repeat(300_000)],
    ['brackets after a string that ends with a backslash', `{"key":"\\\\","value":${NESTED}}`],
    ['150,000 unknown fields', `{${fields(150_000)}}`],
  ])('%s are refused without being parsed', async (_, body) => {
    const parse = jest.spyOn(JSON, 'parse');
    expect(await answerTo(body)).toContain(`more than ${JSON_PARTS_MAX} fields`);
    expect(parse.mock.calls.filter(([text]) => text === body)).toHaveLength(0);
  });

  test.each([
    ['many unknown fields', fields(JSON_PARTS_MAX - 2)],
    ['one long unknown field', `"${'🎉'.repeat(400_000)}":0`],
    ['one long unknown field of odd length', `"a${'🎉'.repeat(400_000)}":0`],
  ])('the error for %s is short, and cuts no character', async (_, unknown) => {
    const answer = await answerTo(`{"key":"k","value":"v",${unknown}}`);
    expect(answer).toContain('Unrecognized key');
    expect(answer.length).toBeLessThan(2 * HTTP_DETAIL_LENGTH_MAX);
    expect(answer).not.toContain('\\ud83c');
  });

  test('a value full of brackets, quotes and backslashes is stored', async () => {
    const value = '[{,"\\"[\\'.repeat(2 * JSON_PARTS_MAX);
    await answerTo(JSON.stringify({ value, key: 'k' }));
    expect(opened.node.log.map(({ log }) => log.value.value)).toEqual([value]);
  });
});
