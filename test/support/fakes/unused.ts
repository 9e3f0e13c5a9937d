/** Stands for a call that a fake does not have. */
export function unused(): never {
  throw new Error('this fake has no such call');
}

/** The consumers of a node that has none. */
export const NO_CONSUMERS = {
  list: unused,
  change: unused,
  work: unused,
  reached: unused,
  recent: () => Promise.resolve({ consumers: [], unlisted: 0 }),
};
