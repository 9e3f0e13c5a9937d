import { randomBytes } from 'node:crypto';

/** Ids begin at a random number, so that a response to an earlier process of this node matches no request. */
export function firstRequestId(): number {
  return randomBytes(6).readUIntBE(0, 6);
}
