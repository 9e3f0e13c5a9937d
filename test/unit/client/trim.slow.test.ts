import type { ServerResponse } from 'node:http';
import { clientOf, errorOf, fake, inOrder, stopFakes } from '../../support/fakes/clientFixture';
import { refuse, respond } from '../../support/fakes/FakeNode';
import { problemOf } from '../../../src/http/answers/problemAnswer';
import { RequestError } from '../../../src/shared/requestErrors';

afterEach(stopFakes);

describe('trim', () => {
  test('sends its index, and returns the floor', async () => {
    const node = await fake((_, answer) => respond(answer, 200, { floor: 17 }));
    expect(await clientOf([node]).trim(17)).toEqual({ floor: 17 });
    const headers = { authorization: 'Bearer secret', 'content-type': 'application/json' };
    expect(node.requests).toMatchObject([{ method: 'POST', url: '/v1/trim', body: '{"index":17}', headers }]);
  });

  test('is retried after 503, 504 and a cut connection, at any node', async () => {
    const serve = inOrder(
      (answer) => refuse(answer, 503, 'NO_LEADER'),
      (answer) => refuse(answer, 504, 'UNKNOWN_OUTCOME'),
      (answer) => answer.destroy(),
      (answer) => respond(answer, 200, { floor: 20 }),
    );
    const both = [await fake(serve), await fake(serve)];
    expect(await clientOf(both).trim(17)).toEqual({ floor: 20 });
    const bodies = both.flatMap(({ requests }) => requests.map(({ body }) => body));
    expect(bodies).toEqual(Array.from({ length: 4 }, () => '{"index":17}'));
  });

  test('succeeds if the node cannot say which consumers it has passed', async () => {
    const node = await fake((_, answer) => respond(answer, 200, { floor: 17, passed: null }));
    expect(await clientOf([node]).trim(17)).toEqual({ floor: 17, passed: null });
  });

  test('is not retried after a refusal', async () => {
    const node = await fake((_, answer) => refuse(answer, 403, 'FORBIDDEN'));
    expect(await errorOf(clientOf([node]).trim(17))).toMatchObject({ code: 'FORBIDDEN' });
    expect(node.requests).toHaveLength(1);
  });

  test('beyond the log fails with NOT_FOUND, or with UNKNOWN_OUTCOME after a lost try', async () => {
    const missing = (answer: ServerResponse): void => refuse(answer, 404, 'NOT_FOUND');
    const refused = await fake(inOrder((answer) => refuse(answer, 503, 'BUSY'), missing));
    expect(await errorOf(clientOf([refused]).trim(17))).toMatchObject({ code: 'NOT_FOUND' });
    const lost = await fake(inOrder((answer) => answer.destroy(), missing));
    const error = await errorOf(clientOf([lost]).trim(17));
    expect(error.code).toBe('UNKNOWN_OUTCOME');
    expect(error.message).toContain('it is safe to try again');
  });

  test('that gets INTERNAL after a lost try fails with UNKNOWN_OUTCOME', async () => {
    const broken = (answer: ServerResponse): void => respond(answer, 500, problemOf(new Error('a bug')));
    const node = await fake(inOrder((answer) => answer.destroy(), broken));
    expect(await errorOf(clientOf([node]).trim(17))).toMatchObject({ code: 'UNKNOWN_OUTCOME' });
  });

  const ofOneTry = { cause: 'this node’s disk is full', outcome: 'nothing was trimmed' };

  test.each([
    ['that trimmed nothing', problemOf(new RequestError('STORE_FULL', ofOneTry)), 'UNKNOWN_OUTCOME'],
    ['that is partly done', problemOf(new RequestError('STORE_FULL', 'its rest is cancelled')), 'STORE_FULL'],
    ['of a node of 0.8.0', { code: 'STORE_FULL', detail: 'the disk is full' }, 'UNKNOWN_OUTCOME'],
  ])('after a lost try, the STORE_FULL of a trim %s has the right code', async (_, problem, code) => {
    const full = (answer: ServerResponse): void => respond(answer, 507, problem);
    const node = await fake(inOrder((answer) => answer.destroy(), full));
    const error = await errorOf(clientOf([node]).trim(17));
    expect([error.code, error.message.includes('nothing was')]).toEqual([code, false]);
  });
});
