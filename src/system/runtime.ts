/**
 * The likely cause of a node's failure under Bun or Deno; null under Node.js. Bun lacks the curve secp256k1
 * of the members' keys, and Deno the `__proto__` that axon sets. Their own errors do not show that.
 */
export function runtimeAdvice(): string | null {
  const runtime = ['Bun', 'Deno'].find((name) => name.toLowerCase() in process.versions);
  return runtime === undefined ? null : `this is ${runtime}, but a node and its tools need Node.js: use that`;
}
