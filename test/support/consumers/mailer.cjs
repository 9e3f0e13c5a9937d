/** A user's program with one consumer. Its argument is JSON, which `Behaviour` in Mailers.ts describes. */
const { appendFileSync, readFileSync, writeSync } = require('node:fs');
const { setTimeout: delay } = require('node:timers/promises');

const { client, name, options, files, ...behaviour } = JSON.parse(process.argv[2]);
const { connect, consume, consumeBatches } = require(behaviour.module ?? '../../../dist/client');
const GATE_POLL_MS = 50;
const log = connect(client);
let calls = 0;

const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

async function post({ url, module = '../../../dist/client' }, mail) {
  const { RetryLater } = require(module);
  const answer = await globalThis.fetch(url, { method: 'POST', body: JSON.stringify(mail) });
  if (answer.status === 429)
    throw new RetryLater(1000 * Number(answer.headers.get('retry-after')), { allKeys: true });
}

async function handle({ id, key, value, entry }, { tx, signal, attempt }) {
  const ageMs = Date.now() - entry.createdAt;
  while (value >= Number(readFileSync(files.gate, 'utf8'))) await delay(GATE_POLL_MS, null, { signal });
  if (++calls === behaviour.gets?.atCall) {
    writeSync(process.stdout.fd, `${behaviour.gets.signal}\n`);
    process.kill(process.pid, behaviour.gets.signal);
  }
  if (value === behaviour.crashesAt)
    await new Promise(() => void Promise.reject(new Error('in the background')));
  if (value === behaviour.throwsInCallbackAt)
    await new Promise(() => process.nextTick(() => JSON.parse('no JSON')));
  if (behaviour.computes && value === (behaviour.computes.at ?? value)) {
    await log.kv().get(`${name}/template`);
    block(behaviour.computes.ms);
    signal.throwIfAborted();
  }
  if (value === behaviour.failsAt || value < behaviour.failsBelow)
    throw new Error(`no address at attempt ${attempt}`);
  if (value === behaviour.hangsAt && attempt === 1)
    await new Promise(() => signal.addEventListener('abort', () => console.log('aborted')));
  if (behaviour.blocksMs) block(behaviour.blocksMs);
  if (behaviour.target) await post(behaviour.target, { value, attempt });
  appendFileSync(files.mails, `${JSON.stringify({ pid: process.pid, id, value, attempt, ageMs })}\n`);
  if (behaviour.waitsMs) await delay(behaviour.waitsMs);
  if (behaviour.appendsTo) tx.append(behaviour.appendsTo, String(value));
  if (!behaviour.usesTx) return;
  const lists = tx.kv(`${name}/lists/`, JSON);
  lists.put(key, [...((await lists.get(key))?.value ?? []), value]);
}

async function handleBatch(events, context) {
  const { finishedBefore } = context;
  const batch = { values: events.map(({ value }) => value), lastIndex: events.at(-1).index, finishedBefore };
  appendFileSync(files.batches, `${JSON.stringify(batch)}\n`);
  for (const event of events) await handle(event, context);
}

const onError = behaviour.hasOnError ? (error) => console.error('onError:', error) : undefined;
const allOptions = { ...options, codec: JSON, onError };
const mailer = behaviour.batchesOf
  ? consumeBatches(log, name, { ...allOptions, maxEvents: behaviour.batchesOf }, handleBatch)
  : consume(log, name, allOptions, handle);
process.once('SIGTERM', () => mailer.stop());
if (behaviour.throwsInCallbackAt !== undefined)
  process.once('uncaughtException', () => mailer.stop({ deadline: 200 }).then(() => process.exit(1)));
mailer.done.catch((error) => {
  console.error(`done: ${error.code}: ${error.message}`);
  process.exitCode = 1;
});
console.log('started');
