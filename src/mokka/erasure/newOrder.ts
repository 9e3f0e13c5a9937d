import type { ErasureRequest } from '../../api';
import type { ErasureOrder } from '../../entry/order';
import { keyTextOf } from '../../entry/payload';
import { KEPT_RECORDS_MAX } from '../../limits/erasure';
import { checkErasable, isReserved, RESERVED_PREFIX } from '../../shared/consumers/records';
import { badArgument, RequestError } from '../../shared/requestErrors';
import { isEntryNumber } from '../messages/shapes';
import type { PairIndex } from '../pairs/PairIndex';
import { wrongArgument } from '../pushes/checkPush';
import { checkObject } from '../requests/checkRead';
import { keyFilterOf, type KeyFilter } from '../requests/keyFilter';

const NOTHING_ERASED = 'nothing was erased';

/** @throws RequestError BAD_ARGUMENT, TOO_LARGE */
export function checkedKeys(request: ErasureRequest): KeyFilter {
  checkObject(request);
  const keys = keyFilterOf(request);
  if (keys === null) throw badArgument('an erasure needs a key, or a keyPrefix that is not empty');
  checkErasable(keys.bytes.toString());
  if (request.to !== undefined && !isEntryNumber(request.to))
    throw wrongArgument('to must be the index of a log', request.to);
  return keys;
}

/**
 * Makes the order for the logs of some keys up to `to`. It covers no put of a present pair. A pair that is
 * replaced or deleted never returns, so the order stays safe however late a leader appends it.
 *
 * @param pairs the committed pairs, as of the log `last`
 * @throws RequestError NOT_FOUND, CHANGE_REFUSED
 */
export function newOrder(keys: KeyFilter, pairs: PairIndex, last: number, to = last): ErasureOrder {
  const { bytes, isPrefix } = keys;
  const key = bytes.toString();
  if (to > last)
    throw new RequestError('NOT_FOUND', {
      cause: `there is no log ${to} yet`,
      outcome: NOTHING_ERASED,
      advice: 'info shows the last index',
    });
  const order = { key, isPrefix, after: 0, to, keepsPuts: false, keptLogs: [], keptPrefixes: [] };
  const text = keyTextOf(bytes);
  if (!isPrefix) {
    const put = pairs.get(text)?.logNumber ?? Infinity;
    return put > to ? order : { ...order, keptLogs: [put] };
  }
  const keptLogs: number[] = [];
  pairs.each(text, (keyText, put) => {
    if (!keyText.startsWith(text)) return false;
    if (put > to || isReserved(keyText) !== isReserved(key)) return true;
    if (!isReserved(key)) throw hasPair(key, Buffer.from(keyText, 'latin1').toString());
    if (keptLogs.push(put) > KEPT_RECORDS_MAX) throw tooManyRecords(key);
    return true;
  });
  const reachesRecords = !isReserved(key) && RESERVED_PREFIX.startsWith(key);
  return { ...order, keptLogs, keptPrefixes: reachesRecords ? [RESERVED_PREFIX] : [] };
}

function hasPair(prefix: string, key: string): RequestError {
  return new RequestError('CHANGE_REFUSED', {
    cause: `the prefix ${JSON.stringify(prefix)} still has the pair ${JSON.stringify(key)}`,
    outcome: NOTHING_ERASED,
    advice: 'first delete its pairs with mokka-cluster kv delete --prefix at a shell',
  });
}

function tooManyRecords(prefix: string): RequestError {
  return new RequestError('CHANGE_REFUSED', {
    cause: `the prefix ${JSON.stringify(prefix)} has more than ${KEPT_RECORDS_MAX} present records`,
    outcome: NOTHING_ERASED,
    advice: 'give a longer prefix, or wait until the consumers have fewer waiting and dead events',
  });
}
