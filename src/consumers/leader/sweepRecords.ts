/** Deletes the records that a `remove` or a `reset` has left. Any leader may do that at any time. */
import type { ConsumerNode } from '../../mokka/requests/ConsumerNode';
import { eventKeysOf } from '../../shared/consumers/eventRecords';
import {
  CONSUMERS_PREFIX,
  EVENTS_PREFIX,
  isControl,
  isLeadersLock,
  isName,
  parseRecord,
  parseRecordKey,
  recordKeysOf,
} from '../../shared/consumers/records';
import { ConditionFailedError } from '../../shared/requestErrors';
import { pairsUnder } from '../records/readConsumers';

/** The deletes in flight. Other clients' writes wait behind no more. */
const DELETES_AT_ONCE = 256;

type Found = readonly [key: string, index: number];

/** @throws RequestError; the signal's reason */
export async function sweepRecords(node: ConsumerNode, signal: AbortSignal): Promise<void> {
  await sweepRemoved(node, signal);
  for (let after = ''; ;) {
    const [first] = (await node.reads.pairs.page({ keyPrefix: EVENTS_PREFIX, after, limit: 1 })).pairs;
    if (first === undefined) return;
    const [prefix = '', name = ''] = /^([^#]*)#[\w-]+\//.exec(first.key.slice(EVENTS_PREFIX.length)) ?? [];
    const all = EVENTS_PREFIX + prefix;
    if (isName(name) && (await isVoid(node, name, all))) await deleteUnder(node, all, signal);
    // `~` sorts after the first letter of each kind of record.
    after = prefix === '' || first.key >= `${all}~` ? first.key : `${all}~`;
  }
}

/** Deletes the other pairs of each name without a control pair. A worker's pair expires by itself. */
async function sweepRemoved(node: ConsumerNode, signal: AbortSignal): Promise<void> {
  const left = new Map<string, Found[]>();
  let present = '';
  for await (const { key, value, index } of pairsUnder(node.reads, CONSUMERS_PREFIX)) {
    const { name = present, kind } = parseRecordKey(key) ?? {};
    // A name's keys begin with control. A worker that is about to begin a consumer has come after its lock.
    if (kind === 'control') present = name;
    else if (kind === 'worker') left.delete(name);
    else if (name !== present && (kind !== 'lock' || isLeadersLock(value)))
      left.getOrInsert(name, []).push([key, index]);
  }
  // The consumer may have begun anew between two pages. After this read, its pairs get other indexes.
  for (const [name, pairs] of left)
    if ((await node.reads.pairs.get(recordKeysOf(name).control)) === null)
      while (pairs.length > 0) await deleteAll(node, pairs.splice(0, DELETES_AT_ONCE), signal);
}

/** No generation ever returns. The records of a control pair that cannot be used are kept. */
async function isVoid({ reads }: ConsumerNode, name: string, prefix: string): Promise<boolean> {
  const pair = await reads.pairs.get(recordKeysOf(name).control);
  const control = pair && parseRecord(pair.value, isControl);
  return (
    control === null || (typeof control === 'object' && eventKeysOf(name, control.generation).all !== prefix)
  );
}

async function deleteUnder(node: ConsumerNode, prefix: string, signal: AbortSignal): Promise<void> {
  for (let deleted = DELETES_AT_ONCE; deleted === DELETES_AT_ONCE;) {
    const pairs: Found[] = [];
    await node.reads.pairs.eachKey(
      prefix,
      (end, index) => pairs.push([prefix + end, index]) < DELETES_AT_ONCE,
    );
    deleted = await deleteAll(node, pairs, signal);
  }
}

/** Returns how many it has deleted. Full disks take single deletes, but no transaction. */
async function deleteAll(
  { logApi }: ConsumerNode,
  pairs: readonly Found[],
  signal: AbortSignal,
): Promise<number> {
  signal.throwIfAborted();
  const deletes = pairs.map(([key, ifIndex]) =>
    logApi.push(key, { value: '' }, { kv: 'delete', ifIndex }).catch((thrown: unknown) => {
      if (!(thrown instanceof ConditionFailedError)) throw thrown;
    }),
  );
  return (await Promise.all(deletes)).filter((entry) => entry !== undefined).length;
}
