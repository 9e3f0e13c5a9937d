import type { Control } from './records';

const DIGITS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';

type State = readonly [number, number, number];

/** Odd, so that a multiplication loses no bits. They are the first bits of 1/φ, √3 - 1 and √11 - 3. */
const FACTOR_A = 0x9e3779b9;
const FACTOR_B = 0xbb67ae85;
const FACTOR_C = 0x510e527f;

/**
 * Returns the function that names a key in a consumer's records: 64 bits, as 12 characters. A key itself may
 * be long, or hidden from those who read the records. An index alone would name no key after a trim.
 *
 * The generation is the seed, so that no two keys collide in every consumer. With the order `log`, all keys
 * count as one. The function is part of the records' format. The hashes of Web Crypto would not do, because
 * they are asynchronous.
 */
export function keyHashOf({
  generation,
  order,
}: Pick<Control, 'generation' | 'order'>): (key: string) => string {
  if (order === 'log') return () => 'log';
  const seed = mix([1, 2, 3], generation);
  return (key) => {
    const [, b, c] = mix(seed, key);
    return digitsOf(b) + digitsOf(c);
  };
}

/** Each step can be reversed, so two different states stay different under the same characters. */
function mix([a, b, c]: State, text: string): State {
  for (let at = 0; at < text.length; at++) {
    a = Math.imul((a ^ text.charCodeAt(at)) + c, FACTOR_A);
    a ^= a >>> 15;
    b = Math.imul(b + a, FACTOR_B);
    b ^= b >>> 13;
    c = Math.imul(c + b, FACTOR_C);
    c ^= c >>> 16;
  }
  return [a, b, c];
}

/** 32 bits as six digits, the lowest first. `toString(36)` would take longer than the hash. */
function digitsOf(bits: number): string {
  let digits = '';
  for (let shift = 0; shift < 32; shift += 6) digits += DIGITS.charAt((bits >>> shift) & 63);
  return digits;
}
