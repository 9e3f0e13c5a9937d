import type { Erased } from './contract';
import { withoutOutcome } from './errorParts';
import { RequestError } from './requestErrors';

/**
 * Orders an erasure, and repeats the request while a member is `working`. Each request must have the same
 * `to`, from a confirmed read before the first one. So a try that arrives late erases no later log.
 *
 * @throws the error of the first request; UNKNOWN_OUTCOME if a later one fails; the signal's reason
 */
export async function untilErased(request: () => Promise<Erased>, signal?: AbortSignal): Promise<Erased> {
  let erased = await request();
  try {
    while (erased.notDone.some(({ state }) => state === 'working')) erased = await request();
    return erased;
  } catch (cause) {
    if (!(cause instanceof RequestError) || cause === signal?.reason) throw cause;
    const outcome = `the erasure up to log ${erased.to} is committed, but its end was not seen`;
    const advice = 'the members go on by themselves, and status names those that are not done';
    throw new RequestError('UNKNOWN_OUTCOME', { ...withoutOutcome(cause.parts), outcome, advice }, { cause });
  }
}
