/**
 * Which files `jest --shard=2/8` runs, and the order of files in any run. jest's own shards count files, not
 * their time.
 */
const { relative } = require('node:path');
const { default: Sequencer } = require('@jest/test-sequencer');
/** The seconds of the slow and long files. `node .ci/recordSeconds.js` writes them. */
const RECORDED = require('./seconds.json');

/** The usual seconds of a file of each kind, for one that is not recorded. */
const USUAL = { unit: 1, short: 3, medium: 4, slow: 20, long: 60 };

/** Each share has these files. */
const IN_EVERY_SHARE = [
  // Each share gives them other seeds: see ../share.ts.
  'test/simulation/plants.long.test.ts',
  'test/simulation/schedules.long.test.ts',
  'test/simulation/client/plants.long.test.ts',
  'test/simulation/client/schedules.long.test.ts',
  // The data of the last two releases, and a real browser.
  'test/released/consumerData.long.test.ts',
  'test/released/seriesData.long.test.ts',
  'test/integration/http/page/pageKeys.long.test.ts',
];

const nameOf = ({ path, context }) => relative(context.config.rootDir, path);

const isInEveryShare = (test) => IN_EVERY_SHARE.includes(nameOf(test));

function secondsOf(test) {
  const name = nameOf(test);
  const kind =
    /\.(medium|slow|long)\.test\.ts$/.exec(name)?.[1] ?? (name.startsWith('test/unit/') ? 'unit' : 'short');
  return RECORDED[name] ?? USUAL[kind];
}

/** A slow file that starts last would run alone. Names decide a tie, so that each run has the same shares. */
function slowestFirst(tests) {
  return [...tests].sort(
    (one, other) => secondsOf(other) - secondsOf(one) || (nameOf(one) < nameOf(other) ? -1 : 1),
  );
}

module.exports = class ShareSequencer extends Sequencer {
  /** Each file goes to the share that has the fewest seconds so far. */
  shard(tests, { shardIndex, shardCount }) {
    const seconds = Array(shardCount).fill(0);
    const own = tests.filter(isInEveryShare);
    for (const test of slowestFirst(tests.filter((each) => !isInEveryShare(each)))) {
      const shortest = seconds.indexOf(Math.min(...seconds));
      seconds[shortest] += secondsOf(test);
      if (shortest === shardIndex - 1) own.push(test);
    }
    return own;
  }

  sort(tests) {
    return slowestFirst(tests);
  }
};
