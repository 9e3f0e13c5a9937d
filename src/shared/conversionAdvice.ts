/**
 * Advice that ends the error message "value must be a string, " for an object or binary data; null for
 * anything else.
 */
export function conversionAdvice(given: unknown): string | null {
  if (typeof given !== 'object' || given === null) return null;
  const isBinary =
    ArrayBuffer.isView(given) ||
    Object.prototype.toString.call(given) === '[object ArrayBuffer]' ||
    // JSON.stringify writes a Buffer like this.
    ('type' in given && given.type === 'Buffer');
  if (isBinary)
    return "not binary data: encode it first, for instance with Buffer.from(value).toString('base64')";
  return `not ${Array.isArray(given) ? 'an array' : 'an object'}: encode it first, for instance with JSON.stringify(value)`;
}
