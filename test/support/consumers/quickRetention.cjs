/** Preloaded into a node: retention polls often, and keeps few entries for retries. So a trim is soon due. */
const assert = require('node:assert');

require('../../../dist/limits/trims').RETAIN_POLL_MS = 200;
require('../../../dist/limits/log').REMEMBERED_PUSHES_MAX = 512;

const { RETAIN_POLL_MS, REMEMBERED_PUSHES_MAX } = require('../../../dist/limits');
assert.deepEqual([RETAIN_POLL_MS, REMEMBERED_PUSHES_MAX], [200, 512]);
