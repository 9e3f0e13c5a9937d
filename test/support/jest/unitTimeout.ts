import { join, sep } from 'node:path';
import { REPOSITORY } from '../repository';

/** A unit test that hangs fails sooner than one with real nodes. A file that needs longer sets its own limit. */
const UNIT_TIMEOUT_MS = 120_000;

if (expect.getState().testPath?.startsWith(join(REPOSITORY, 'test', 'unit') + sep) === true)
  jest.setTimeout(UNIT_TIMEOUT_MS);
