import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { RequestError } from '../../../../src/shared/requestErrors';
import { Authorizer } from '../../../../src/http/access/Authorizer';
import { Tokens } from '../../../../src/http/access/Tokens';
import { HttpExchange, respondWithinBudget } from '../../../../src/http/answers/HttpExchange';
import { MemoryBudget } from '../../../../src/http/answers/MemoryBudget';

/** Refusals at moments that a real connection cannot choose. */

const REFUSAL = new RequestError('FORBIDDEN', 'no');

function newExchange(): HttpExchange {
  const incoming = new IncomingMessage(new Socket());
  return new HttpExchange(incoming, new ServerResponse(incoming), {}, {}, { logApi: { since: null } });
}

test('a request that needs no token goes on, and the requests after it are still checked', () => {
  const requests = [null, 'read' as const].map((scope) => ({ exchange: newExchange(), scope }));
  new Authorizer(new Tokens(null, null, () => undefined)).checkAgain(requests);
  expect(requests.map(({ exchange }) => exchange.refusal?.code)).toEqual([undefined, 'UNAUTHENTICATED']);
});

test('a request that is refused before it begins to wait gets an aborted signal', () => {
  const exchange = newExchange();
  exchange.refuse(REFUSAL);
  expect(exchange.signal.aborted).toBe(true);
});

test('a request that is refused while its answer is read does not get that answer', async () => {
  const exchange = newExchange();
  const answered = respondWithinBudget(exchange, new MemoryBudget(), () =>
    Promise.resolve({ status: 200, headers: {}, body: 'a log' }),
  );
  exchange.refuse(REFUSAL);
  await expect(answered).rejects.toBe(REFUSAL);
  expect(exchange.outgoing.headersSent).toBe(false);
});

test('a refused request whose body is whole keeps its connection', () => {
  const exchange = newExchange();
  exchange.incoming.complete = true;
  exchange.refuse(REFUSAL);
  exchange.outgoing.emit('finish');
  expect(exchange.incoming.socket).toHaveProperty('writableEnded', false);
});
