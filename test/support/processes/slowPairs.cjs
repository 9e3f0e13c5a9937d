/** Preloaded into a node: it indexes no pairs while the file in PAIRS_WAIT_FOR exists, as if it had very many. */
const { existsSync } = require('node:fs');

const { CommittedPairs } = require('../../../dist/mokka/pairs/CommittedPairs');

const { step } = CommittedPairs.prototype;
CommittedPairs.prototype.step = function () {
  if (existsSync(process.env.PAIRS_WAIT_FOR)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2);
  else step.call(this);
};
