/**
 * A whole service. It takes orders over HTTP, mails each one, and reminds of unpaid ones: see
 * docs/recipes.md.
 */
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { connect, consume, RequestError, type ConsumedEvent } from 'mokka-cluster/client';

const { MOKKA_URL = '', MOKKA_TOKEN = '', PORT = '8080', REMIND_MS = '1800000' } = process.env;
if (!MOKKA_URL || !MOKKA_TOKEN) throw new Error('set MOKKA_URL and MOKKA_TOKEN');
if (!/^\d+$/.test(REMIND_MS)) throw new Error('REMIND_MS must be a number of ms');

const ORDERS = 'shop/orders/';
const PAYMENTS = 'shop/payments/';
const BODY_BYTES_MAX = 1024;
const WAIT_MS_MAX = 5000;

type Order = Readonly<{ item: string; customer: number }>;
type Reply = readonly [status: number, text: string];

const log = connect({
  endpoints: MOKKA_URL,
  token: MOKKA_TOKEN,
  deadline: WAIT_MS_MAX,
  trimmedAsMissing: true,
});
const orders = log.events<Order>(ORDERS, JSON);
const payments = log.events(PAYMENTS);

/** The key is also the append's name, so a repeated request stores nothing. */
async function place(id: string, order: Order): Promise<Reply> {
  try {
    await orders.append(id, order, { idempotencyKey: ORDERS + id });
    return [201, 'ordered'];
  } catch (error) {
    if (error instanceof RequestError && error.code === 'NONCE_REUSED')
      return [409, 'another order has this id'];
    throw error;
  }
}

async function pay(id: string): Promise<Reply> {
  if ((await orders.latest(id)) === null) return [404, 'there is no such order'];
  await payments.append(id, '', { idempotencyKey: PAYMENTS + id });
  return [200, 'paid'];
}

function isOrder(body: unknown): body is Order {
  if (typeof body !== 'object' || body === null || !('item' in body && 'customer' in body)) return false;
  const isText = typeof body.item === 'string' && /^[^\uFFFD]+$/.test(body.item); // U+FFFD: it was not UTF-8
  return isText && Number.isSafeInteger(body.customer);
}

async function route(request: IncomingMessage): Promise<Reply> {
  const [, id, payment] = /^\/orders\/([\w-]{1,64})(\/payment)?$/.exec(request.url ?? '') ?? [];
  if (request.method !== 'PUT' || id === undefined) return [404, 'use PUT /orders/ID or /orders/ID/payment'];
  if (payment !== undefined) return pay(id);

  const bytes = Number(request.headers['content-length'] ?? Infinity);
  if (bytes > BODY_BYTES_MAX) return [400, `send a Content-Length of at most ${BODY_BYTES_MAX}`];
  const body = await json(request).catch(() => null);
  if (!isOrder(body)) return [400, 'send JSON in UTF-8, such as {"item":"tea","customer":7}'];
  return place(id, { item: body.item, customer: body.customer });
}

function unavailable(error: unknown): Reply {
  console.error(error);
  return [503, 'the request may have been stored: send it again'];
}

/**
 * Stands for your mail service. A crash can repeat a call, so the service must ignore an id that it knows.
 */
function sendMail(subject: string, { id, key, value }: ConsumedEvent<Order>): void {
  console.log(`${subject} for ${key} to customer ${value.customer}, id ${subject}-${id}`);
}

async function remind(event: ConsumedEvent<Order>): Promise<void> {
  if ((await payments.latest(event.key.slice(ORDERS.length))) === null) sendMail('reminder', event);
}

async function main(): Promise<void> {
  const signals = [once(process, 'SIGTERM'), once(process, 'SIGINT')];
  const ofOrders = { keyPrefix: ORDERS, codec: JSON };
  const consumers = [
    consume<Order>(log, 'shop/mailer', ofOrders, (event) => sendMail('thanks', event)),
    consume<Order>(log, 'shop/reminder', { ...ofOrders, minAgeMs: Number(REMIND_MS) }, remind),
  ];
  const server = createServer((request, response) => {
    const reply = route(request).catch(unavailable);
    void reply.then(([status, text]) => {
      if (!server.listening) response.setHeader('connection', 'close'); // or more requests would come
      response.writeHead(status).end(`${text}\n`);
    });
  });
  await once(server.listen(Number(PORT), '127.0.0.1'), 'listening');
  console.log('listening on', server.address());
  await Promise.race([...signals, ...consumers.map(({ done }) => done)]);

  // Requests and mails in flight get time to end. Another instance then takes over, and repeats no mail.
  setTimeout(() => server.closeAllConnections(), WAIT_MS_MAX).unref();
  const stops = consumers.map(({ stop }) => stop({ deadline: WAIT_MS_MAX }));
  await Promise.all([new Promise((closed) => server.close(closed)), ...stops]);
  await log.close();
}

main().catch((error: unknown) => {
  console.error(error);
  process.exit(1);
});
