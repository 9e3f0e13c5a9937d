/** The events of the history with which a run begins. */
import { createHash } from 'node:crypto';

/** No consumer of `order/` gets these events, but each has to search past them. */
export const PAST_ORDERS = 'past-order/';

export const PAST_VALUE = 'x'.repeat(200);

/** It looks random, like a UUID, but a program can compute it without reading the log. */
export function pastOrderKey(number: number): string {
  const digits = createHash('sha256').update(String(number)).digest('hex');
  return PAST_ORDERS + digits.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, '$1-$2-$3-$4-$5');
}
