import type { PushOptions } from '../../api';
import type { LogEntry } from '../../entry/Entry';
import { ConditionFailedError, RequestError } from '../../errors';
import { IF_PRESENT_TRIES_MAX } from '../../limits/pushes';
import { StatusError } from '../answers/problemAnswer';

/**
 * Makes a put with `If-Match: *`, which is stored only if the pair exists (RFC 9110, 13.1.1).
 *
 * For earlier releases: a leader of 0.5.0 refuses `ifPresent`, and names the pair's index. The put is then
 * repeated with that index as `ifIndex`.
 */
export async function putIfPresent(
  put: (options: PushOptions) => Promise<LogEntry>,
  options: PushOptions,
): Promise<LogEntry> {
  if (options.ifIndex === 0)
    throw new StatusError(
      412,
      'BAD_ARGUMENT',
      'If-Match: * requires a pair, and Mokka-If-Index: 0 requires none; nothing was stored: send only one of them',
    );
  if (options.ifIndex !== undefined) return put(options);
  let condition: PushOptions = { ifPresent: true };
  for (let tries = 0; tries < IF_PRESENT_TRIES_MAX; tries++)
    try {
      return await put({ ...options, ...condition });
    } catch (thrown) {
      if (!(thrown instanceof ConditionFailedError) || thrown.lastIndex === 0) throw thrown;
      condition = { ifIndex: thrown.lastIndex };
    }
  throw new RequestError(
    'BUSY',
    'the pair changes too often for a leader of 0.5.0 to check If-Match; nothing was stored: try again, or upgrade all nodes',
  );
}
