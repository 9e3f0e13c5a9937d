/** A user's program with one consumer. Its argument is JSON, which `Behaviour` in Mailers.ts describes. */
const { appendFileSync, readFileSync, writeSync } = require('node:fs');
const { setTimeout: delay } = require('node:timers/promises');

const { client, name, options, files, ...behaviour } = JSON.parse(process.argv[2]);
const { connect, consume } = require(behaviour.module ?? '../../../dist/client');
const GATE_POLL_MS = 50;
const log = connect(client);
let calls = 0;

const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

async function handle({ id, key, value }, { tx, signal, attempt }) {
  while (value >= Number(readFileSync(files.gate, 'utf8'))) await delay(GATE_POLL_MS, null, { signal });
  if (++calls === behaviour.gets?.atCall) {
    writeSync(process.stdout.fd, `${behaviour.gets.signal}\n`);
    process.kill(process.pid, behaviour.gets.signal);
  }
  if (value === behaviour.crashesAt) return void Promise.reject(new Error('in the background'));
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
  appendFileSync(files.mails, `${JSON.stringify({ pid: process.pid, id, value, attempt })}\n`);
  if (behaviour.waitsMs) await delay(behaviour.waitsMs);
  if (!behaviour.usesTx) return;
  const lists = tx.kv(`${name}/lists/`, JSON);
  lists.put(key, [...((await lists.get(key))?.value ?? []), value]);
}

const mailer = consume(log, name, { ...options, codec: JSON }, handle);
process.once('SIGTERM', () => mailer.stop());
if (behaviour.throwsInCallbackAt !== undefined)
  process.once('uncaughtException', () => mailer.stop({ deadline: 200 }).then(() => process.exit(1)));
mailer.done.catch((error) => {
  console.error(`done: ${error.code}: ${error.message}`);
  process.exitCode = 1;
});
console.log('started');
