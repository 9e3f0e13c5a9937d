import { join, sep } from 'node:path';

/** A unit test that hangs fails sooner than one with real nodes. A file that needs longer sets its own limit. */
const UNIT_TIMEOUT_MS = 120_000;

if (expect.getState().testPath?.startsWith(join(__dirname, 'unit') + sep) === true)
  jest.setTimeout(UNIT_TIMEOUT_MS);
