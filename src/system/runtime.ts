/** What runs this process. An old Node.js reads this file too, so it may only use the syntax of ES2015. */

/** The oldest supported major version, as in `engines` of package.json. */
const NEEDED_MAJOR = 26;

/**
 * The likely cause of a node's failure under Bun or Deno; null under Node.js. Bun lacks the curve secp256k1
 * of the members' keys, and Deno the `__proto__` that axon sets. Their own errors do not show that.
 */
export function runtimeAdvice(): string | null {
  const runtime = ['Bun', 'Deno'].find((name) => name.toLowerCase() in process.versions);
  return runtime === undefined ? null : `this is ${runtime}, but a node and its tools need Node.js: use that`;
}

/** The refusal of a Node.js that is too old; null for any other. Bun and Deno only pretend a version. */
export function oldNodeAdvice(): string | null {
  const { node } = process.versions;
  if (Number(node.split('.')[0]) >= NEEDED_MAJOR || runtimeAdvice() !== null) return null;
  return `this is Node.js ${node}, and ${NEEDED_MAJOR} or newer is needed: install that`;
}
