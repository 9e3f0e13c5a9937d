import type { Control } from './records';

const DIGITS = new TextEncoder().encode('ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_');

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
    return digitsOf(b, c);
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

/**
 * Twice 32 bits as six digits each, the lowest first. One call makes the text, since joining takes longer
 * than the hash.
 */
function digitsOf(one: number, other: number): string {
  const digit = (bits: number, at: number): number => DIGITS[(bits >>> (6 * at)) & 63] ?? 0;
  // prettier-ignore
  return String.fromCharCode(
    digit(one, 0), digit(one, 1), digit(one, 2), digit(one, 3), digit(one, 4), digit(one, 5),
    digit(other, 0), digit(other, 1), digit(other, 2), digit(other, 3), digit(other, 4), digit(other, 5),
  );
}
