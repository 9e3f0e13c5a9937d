/**
 * The condition of a single push, and its encoding in the two fields of a forwarded push.
 */
import { ENTRY_NUMBER_MAX } from '../../entry/Entry';
import { payloadPairWrite } from '../../entry/payload';
import { ProtocolError } from '../../shared/errors';
import type { ForwardedPush } from './shapes';

/**
 * A push is appended only if its condition holds. The kinds are named as the options of `push`. A log number
 * of 0 requires that there is no such log or pair.
 * - `ifLast`: the last log has this number.
 * - `ifKeyLast`: the last log of the push's key has this number. Only for a plain append.
 * - `ifIndex`: the put of the key's pair has this number. Only for a put or a delete.
 * - `ifPresent`: the key has a pair. Only for a put or a delete.
 */
export type PushCondition =
  { readonly kind: 'ifLast' | 'ifKeyLast'; readonly logNumber: number } | PairCondition;

/** The condition of a put or a delete: see {@link PushCondition}. */
export type PairCondition =
  { readonly kind: 'ifIndex'; readonly logNumber: number } | { readonly kind: 'ifPresent' };

type ConditionFields = Pick<ForwardedPush, 'ifLast' | 'ifKeyLast'>;

const NO_CONDITION: ConditionFields = { ifLast: null, ifKeyLast: null };

/** The number that encodes `ifPresent`. No pair ever has it. */
const PRESENT = ENTRY_NUMBER_MAX;

export function encodeCondition(condition: PushCondition | null): ConditionFields {
  if (condition === null) return NO_CONDITION;
  switch (condition.kind) {
    case 'ifLast':
      return { ifLast: condition.logNumber, ifKeyLast: null };
    case 'ifKeyLast':
      return { ifLast: null, ifKeyLast: condition.logNumber };
    case 'ifIndex':
      // A caller's `ifIndex` must not be decoded as `ifPresent`, so it is capped at PRESENT - 1. No pair
      // reaches that number either, so the condition still fails.
      return { ifLast: null, ifKeyLast: Math.min(condition.logNumber, PRESENT - 1) };
    case 'ifPresent':
      return { ifLast: null, ifKeyLast: PRESENT };
  }
}

/** @throws ProtocolError when both fields are set. No release sends that. */
export function decodeCondition({ ifLast, ifKeyLast, payload }: ForwardedPush): PushCondition | null {
  if (ifKeyLast === null) return ifLast === null ? null : { kind: 'ifLast', logNumber: ifLast };
  if (ifLast !== null) throw new ProtocolError('a forwarded push has two conditions');
  if (payloadPairWrite(payload) === null) return { kind: 'ifKeyLast', logNumber: ifKeyLast };
  return ifKeyLast === PRESENT ? { kind: 'ifPresent' } : { kind: 'ifIndex', logNumber: ifKeyLast };
}
