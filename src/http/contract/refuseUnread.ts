import type { IncomingMessage } from 'node:http';
import { tagsOf } from '../answers/caching';
import { StatusError } from '../answers/problemAnswer';

/** Codings of compressed bodies. Other values, such as utf-8, are sent by mistake, with a plain body. */
const COMPRESSED = /\b(gzip|deflate|br|zstd|compress)\b/i;

/**
 * Refuses a request to change something that has a compressed body, or a condition that this server does not check.
 *
 * @throws StatusError 412, 415
 */
export function refuseUnread({ method, headers }: IncomingMessage): void {
  if (method === 'GET' || method === 'HEAD') return;
  const coding = headers['content-encoding'] ?? '';
  if (COMPRESSED.test(coding))
    throw new StatusError(
      415,
      'BAD_ARGUMENT',
      `a body with Content-Encoding: ${coding} is not read, and nothing was stored: send it as it is`,
      { 'accept-encoding': 'identity' },
    );
  // `If-Match: *` only requires that the log exists.
  const condition = tagsOf(headers['if-match']).some((tag) => tag !== '*')
    ? 'If-Match'
    : tagsOf(headers['if-none-match']).includes('*')
      ? 'If-None-Match'
      : null;
  if (condition !== null)
    throw new StatusError(
      412,
      'BAD_ARGUMENT',
      `${condition} is not looked at here, and nothing was stored: the conditions are Mokka-If-Last and Mokka-If-Key-Last`,
    );
}
