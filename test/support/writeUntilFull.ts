import type { RequestError } from '../../src/client';

/** Each member may hand the lead over once, and a busy machine may answer some writes late. */
const DOUBTS_MAX = 10;

/**
 * Writes until a write gets STORE_FULL. A leader whose disk fills first hands over, so a write may be sent twice. Full disks
 * then refuse it with UNKNOWN_OUTCOME, and only a later write with STORE_FULL.
 */
export async function writeUntilFull(write: () => Promise<unknown>): Promise<void> {
  for (let doubts = 0; ;)
    try {
      await write();
    } catch (thrown) {
      const { code, message } = thrown as RequestError;
      if (code === 'STORE_FULL') return;
      const isInDoubt = code === 'UNKNOWN_OUTCOME' && message.includes('no space for more logs');
      if (!isInDoubt || ++doubts > DOUBTS_MAX) throw thrown;
    }
}
