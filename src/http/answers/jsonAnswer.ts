/** Builds answers of JSON, with their media type and their headers for caches. */
import type { IncomingHttpHeaders } from 'node:http';
import { entryHashHex, isErased, type Entry } from '../../entry/Entry';
import type { HttpAnswer } from './problemAnswer';
import type { JsonText } from './JsonText';
export const JSON_TYPE = 'application/json';

/** The media type of lines of JSON, one for each log. */
export const NDJSON_TYPE = 'application/x-ndjson';

export const SSE_TYPE = 'text/event-stream';

/** The header that forbids caching, for responses that may differ the next time. */
export const NOT_STORED = { 'cache-control': 'no-store' } as const;

/**
 * The headers of a streamed response. Without X-Accel-Buffering, nginx holds back a response, even its
 * headers, until it has some KiB.
 */
export const STREAMED = { ...NOT_STORED, 'x-accel-buffering': 'no' } as const;

export const FRESH_JSON = { 'content-type': JSON_TYPE, ...NOT_STORED } as const;

/** An answer of JSON that may differ the next time. `headers`: additional ones. */
export function jsonAnswer(
  status: number,
  content: unknown,
  headers: Readonly<Record<string, string>> = {},
): HttpAnswer {
  return { status, headers: Object.assign({}, FRESH_JSON, headers), body: JSON.stringify(content) };
}

/** As {@link jsonAnswer}, with the status 200, for JSON that has logs. */
export function found(body: JsonText): HttpAnswer {
  return { status: 200, headers: FRESH_JSON, body };
}

/** The ETag of an answer that a log's hash identifies. */
export function etagOf(hash: string): string {
  return `"${hash}"`;
}

/**
 * An answer with logs. Its ETag is the hash of the last log, which covers all logs before it. An erasure
 * changes no hash, so the number of erased logs follows it. A client that has this answer gets only a 304.
 *
 * A cache must check each time whether its copy is still valid. The logs may be erased, and their URL
 * outlives the data: after a restore, or after the data were removed, it leads to other logs.
 */
export function revalidated(
  logs: readonly Entry[],
  last: Entry,
  headers: IncomingHttpHeaders,
  body: () => JsonText,
): HttpAnswer {
  const erased = logs.filter(isErased).length;
  const etag = etagOf(entryHashHex(last) + (erased === 0 ? '' : `-erased-${erased}`));
  const tags = { etag, 'cache-control': 'private, no-cache', vary: 'Authorization, Origin' };
  if (hasTag(headers['if-none-match'], etag)) return { status: 304, headers: tags, body: '' };
  return { status: 200, headers: { ...tags, 'content-type': JSON_TYPE }, body: body() };
}

function hasTag(ifNoneMatch: string | undefined, etag: string): boolean {
  return tagsOf(ifNoneMatch).some((tag) => ['*', etag].includes(tag.replace(/^W\//, '')));
}

/** The tags of If-Match or If-None-Match. Node joins a repeated header with commas. */
export function tagsOf(header: string | undefined): string[] {
  return (
    header
      ?.split(',')
      .map((tag) => tag.trim())
      .filter((tag) => tag !== '') ?? []
  );
}
