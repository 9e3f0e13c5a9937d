/** Preloaded into a node: retention polls often, and keeps few entries for retries. So a trim is soon due. */
const assert = require('node:assert');
const log = require('../../../dist/limits/log');
const trims = require('../../../dist/limits/trims');

assert('RETAIN_POLL_MS' in trims && 'REMEMBERED_PUSHES_MAX' in log);
trims.RETAIN_POLL_MS = 200;
log.REMEMBERED_PUSHES_MAX = 512;
