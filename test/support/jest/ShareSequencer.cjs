/** Which files `jest --shard=2/8` runs, and the order of files in any run. jest's own shards can omit whole folders. */
const { relative } = require('node:path');
const { default: Sequencer } = require('@jest/test-sequencer');

/** Each share has these files. */
const IN_EVERY_SHARE = [
  // Each share gives them other planted bugs and other seeds: see ../share.ts.
  'test/simulation/plants.long.test.ts',
  'test/simulation/schedules.long.test.ts',
  'test/simulation/client/plants.long.test.ts',
  'test/simulation/client/schedules.long.test.ts',
  // The data of the last release, and a real browser.
  'test/released/transactionData.long.test.ts',
  'test/integration/http/page/pageKeys.long.test.ts',
];

const nameOf = ({ path, context }) => relative(context.config.rootDir, path);

const isInEveryShare = (test) => IN_EVERY_SHARE.includes(nameOf(test));

/** The long files come first, and the short ones last. Within a kind, the files of a folder follow each other. */
function sortKeyOf(test) {
  const kind = ['.long.', '.slow.', '.medium.', '.'].findIndex((mark) =>
    test.path.endsWith(`${mark}test.ts`),
  );
  return `${kind} ${nameOf(test).replace(/\/(?=[^/]*$)/, ' ')}`;
}

/** A clean checkout has no times of files, and a slow file that starts last runs alone. */
function rankOf(test) {
  if (isInEveryShare(test)) return 0;
  return /^test\/unit\/.*(?<!\.slow|\.medium)\.test\.ts$/.test(nameOf(test)) ? 2 : 1;
}

module.exports = class ShareSequencer extends Sequencer {
  /** The shares take the files in turn. So each gets its part of every kind and of every folder. */
  shard(tests, { shardIndex, shardCount }) {
    const divided = tests
      .filter((test) => !isInEveryShare(test))
      .sort((one, other) => (sortKeyOf(one) < sortKeyOf(other) ? -1 : 1));
    return [
      ...tests.filter(isInEveryShare),
      ...divided.filter((_, at) => at % shardCount === shardIndex - 1),
    ];
  }

  sort(tests) {
    return super.sort(tests).sort((one, other) => rankOf(one) - rankOf(other));
  }
};
