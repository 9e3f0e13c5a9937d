import { connect } from '../../../src/client';
import { checkPush } from '../../../src/mokka/pushes/checkPush';
import { TestServer } from '../../support/fakes/FakeHttpNode';

let opened: TestServer;
beforeAll(async () => (opened = await TestServer.open()));
afterAll(() => opened.close());

describe.each<[string, unknown, RegExp]>([
  ['an object', { item: 'tea' }, /must be a string, not an object.*JSON\.stringify/],
  ['an array', [1], /must be a string, not an array.*JSON\.stringify/],
  ['a Buffer', Buffer.from('tea'), /must be a string, not binary data.*base64/],
  ['a long Buffer', Buffer.alloc(10_000), /a string.*binary data.*base64/],
])('%s as a value is refused with the way to encode it', (_, value, advice) => {
  test.each(['application/json', 'application/x-ndjson'])('by HTTP as %s', async (type) => {
    const answer = await fetch(`${opened.server.address}/v1/log`, {
      method: 'POST',
      headers: { 'content-type': type, authorization: 'Bearer token-of-admin' },
      body: JSON.stringify({ key: 'order', value }),
    });
    const text = await answer.text();
    expect(text).toContain('"code":"BAD_ARGUMENT"');
    expect(text).toMatch(advice);
  });

  test('by append and appendMany', async () => {
    const log = connect({ endpoints: opened.server.address, token: 'token-of-admin' });
    await expect(log.append('order', value as string)).rejects.toThrow(advice);
    await expect(log.appendMany([{ key: 'order', value: value as string }])).rejects.toThrow(advice);
    await log.close();
  });

  test('by push', () => {
    expect(() => checkPush('order', { value }, {})).toThrow(advice);
    expect(() => checkPush('order', value, {})).toThrow(advice);
  });
});
