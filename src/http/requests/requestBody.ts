import { isUtf8 } from 'node:buffer';
import type { z } from 'zod';
import { TRANSACTION_CONDITIONS_MAX, TRANSACTION_LOGS_MAX } from '../../shared/limits';
import { toError } from '../../shared/errors';
import { badArgument, RequestError, UnknownFieldsError } from '../../shared/requestErrors';
import { HTTP_BODY_BYTES_MAX, HTTP_BYTES_OWN, JSON_PARTS_MAX } from '../../limits/http';
import type { MemoryBudget } from '../answers/MemoryBudget';
import type { HttpExchange } from '../answers/HttpExchange';
import { JSON_TYPE, NDJSON_TYPE, tagsOf } from '../answers/jsonAnswer';
import { StatusError } from '../answers/problemAnswer';
import type { Incoming } from '../answers/messages';
import { GrowingBody } from './GrowingBody';

/** The media type in a header, without its parameters; '' if there is none. */
export function mediaType(header: string | undefined): string {
  return header?.split(';', 1)[0]?.trim().toLowerCase() ?? '';
}

/** The media types under which clients send NDJSON. */
const NDJSON_TYPES = [NDJSON_TYPE, 'application/ndjson', 'application/jsonl'];

export function hasLines({ headers }: Incoming): boolean {
  return NDJSON_TYPES.includes(mediaType(headers['content-type']));
}

/**
 * Refuses a body whose media type is not that of JSON. In the message, `what` names the body, and `also`
 * names another accepted media type.
 *
 * @throws StatusError 415
 */
export function requireJson({ incoming }: HttpExchange, what: string, also = ''): void {
  if (mediaType(incoming.headers['content-type']) !== JSON_TYPE)
    throw new StatusError(
      415,
      'BAD_ARGUMENT',
      `send ${what} with Content-Type: ${JSON_TYPE} (curl: --json)${also}`,
    );
}

/**
 * Reads the whole body of a request. The memory for it stays reserved until the exchange ends, because parts
 * of the body are in use until then.
 *
 * @throws RequestError TOO_LARGE, BUSY, or BAD_ARGUMENT when the body is cut short or not UTF-8.
 */
export async function readBody(
  exchange: HttpExchange,
  bytes: MemoryBudget,
  max = HTTP_BODY_BYTES_MAX,
): Promise<string> {
  const { incoming } = exchange;
  const header = incoming.headers['content-length'];
  const declared = header === undefined ? null : Number(header);
  if (declared !== null && declared > max) throw tooLarge(max);
  if (declared !== null && declared > HTTP_BYTES_OWN) exchange.holdUntilClosed(await bytes.take(declared));
  exchange.sendContinue();
  const chunks: Buffer[] = [];
  let length = 0;
  const growing = declared === null ? new GrowingBody(bytes) : null;
  await new Promise<void>((resolve, reject) => {
    incoming.on('data', (chunk: Buffer) => {
      length += chunk.length;
      if (length > max) {
        incoming.removeAllListeners('data').resume();
        reject(tooLarge(max));
        return;
      }
      chunks.push(chunk);
      if (growing?.isFull(length) !== true) return;
      incoming.pause();
      const resume = (): void => {
        exchange.holdUntilClosed(growing.release);
        incoming.resume();
      };
      growing
        .grow((budget, more) => budget.take(more))
        .then(resume, (thrown: unknown) => reject(toError(thrown)));
    });
    incoming.once('end', resolve);
    // An error means that the client is gone, or that it sent malformed HTTP.
    const cutShort = (): void => {
      if (!incoming.readableEnded) reject(badArgument('the body was cut short'));
    };
    incoming.once('close', cutShort).once('error', cutShort);
  });
  exchange.throwIfRefused();
  const body = Buffer.concat(chunks, length);
  if (!isUtf8(body))
    throw badArgument('the body is not UTF-8: send text in UTF-8, binary data as hex or base64');
  return body.toString();
}

/** Some editors and programs put this before the first character, to mark the text as UTF-8. */
const BYTE_ORDER_MARK = '\uFEFF';

const FLAT_OBJECT = `send one flat object, whose value is a string (encode an object as JSON text, and binary data as base64), or a transaction of at most ${TRANSACTION_LOGS_MAX} logs and ${TRANSACTION_CONDITIONS_MAX} conditions`;

/**
 * Matches the fields `logs` and `conditions` in JSON text. It cannot match inside a string value, where the
 * quotes would be escaped.
 */
const FIELD_OF_TRANSACTION = /"(logs|conditions)"\s*:/g;

/**
 * Whether a body or line is meant as a transaction or a check of conditions, and not as an append or a read
 * of pairs.
 */
export function isTransaction(content: unknown): boolean {
  return typeof content === 'object' && content !== null && ('logs' in content || 'conditions' in content);
}

/** Parses JSON and checks it with a schema. @throws RequestError as {@link parseJson} */
export function parseBody<Schema extends z.ZodType>(text: string, schema: Schema): z.output<Schema> {
  return checked(parseJson(text), schema);
}

/**
 * Parses the JSON of a body or line, after counting its parts.
 *
 * @param advice ends the error message for JSON with too many fields and items
 * @throws RequestError BAD_ARGUMENT
 */
export function parseJson(text: string, advice = FLAT_OBJECT): unknown {
  if (hasTooManyParts(text))
    throw badArgument(`this has more than ${JSON_PARTS_MAX} fields, items or brackets: ${advice}`);
  const content = parseText(text);
  if (isTransaction(content)) refuseRepeatedList(text);
  return content;
}

/** Parses JSON whose parts were counted. @throws RequestError BAD_ARGUMENT */
export function parseText(text: string): unknown {
  try {
    return JSON.parse(text.startsWith(BYTE_ORDER_MARK) ? text.slice(1) : text);
  } catch (thrown) {
    throw badArgument(`this is not JSON in UTF-8: ${toError(thrown).message}`);
  }
}

/**
 * Refuses JSON that has `logs` or `conditions` twice. JSON.parse keeps only the last list, so the transaction
 * would be stored without the other.
 */
function refuseRepeatedList(text: string): void {
  const names = text.match(FIELD_OF_TRANSACTION)?.map((field) => field.slice(0, field.lastIndexOf('"') + 1));
  const repeated = names?.find((name, at) => names.indexOf(name) < at);
  if (repeated !== undefined) throw badArgument(`this JSON has the field ${repeated} twice: send one list`);
}

/** Whether JSON has more than `max` commas and opening brackets outside strings. */
export function hasTooManyParts(json: string, max = JSON_PARTS_MAX): boolean {
  if (json.length <= max) return false;
  let parts = 0;
  for (let at = 0; at < json.length && parts <= max; at++) {
    const character = json[at];
    if (character === '"') at = closingQuote(json, at);
    else if (character === ',' || character === '[' || character === '{') parts++;
  }
  return parts > max;
}

/** The position of the quote that ends a string, or else the length of the text. */
function closingQuote(json: string, opening: number): number {
  for (let at = json.indexOf('"', opening + 1); at >= 0; at = json.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (json[at - 1 - backslashes] === '\\') backslashes++;
    if (backslashes % 2 === 0) return at;
  }
  return json.length;
}

const QUOTED_NUMBER = 'must be a number, not a string: leave out its quotes';

/** Checks a value with a schema. @throws RequestError BAD_ARGUMENT, which says what is wrong */
export function checked<Schema extends z.ZodType>(content: unknown, schema: Schema): z.output<Schema> {
  const parsed = schema.safeParse(content);
  if (parsed.success) return parsed.data;
  const { issues } = parsed.error;
  const message = issues
    .map((issue) => `${issue.path.join('.')} ${faultOf(issue, content)}`.trim())
    .join('; ');
  const unknown = issues.flatMap((issue) =>
    issue.code === 'unrecognized_keys' ? issue.keys.map((key) => [...issue.path, key].join('.')) : [],
  );
  throw unknown.length > 0 ? new UnknownFieldsError(unknown, message) : badArgument(message);
}

/** The message for an invalid field. A number in quotes gets its own, since its value may be in range. */
function faultOf(issue: z.core.$ZodIssue, content: unknown): string {
  if (issue.code !== 'invalid_type' || issue.expected !== 'number') return issue.message;
  const given = issue.path.reduce((parent, name): unknown => Reflect.get(Object(parent), name), content);
  return typeof given === 'string' && /^\d+$/.test(given) ? QUOTED_NUMBER : issue.message;
}

function tooLarge(max: number): RequestError {
  return new RequestError('TOO_LARGE', {
    cause: `the body or line is longer than ${max} bytes`,
    outcome: 'nothing was stored',
  });
}

/** Codings of compressed bodies. Other values, such as utf-8, are sent by mistake, with a plain body. */
const COMPRESSED = /\b(gzip|deflate|br|zstd|compress)\b/i;

/**
 * Refuses a request to change something that has a compressed body, or a condition that this server does not
 * check.
 *
 * @throws StatusError 412, 415
 */
export function refuseUnsupported({ method, headers }: Incoming): void {
  if (method === 'GET' || method === 'HEAD') return;
  const coding = headers['content-encoding'] ?? '';
  if (COMPRESSED.test(coding))
    throw new StatusError(
      415,
      'BAD_ARGUMENT',
      {
        cause: `Content-Encoding: ${coding} is not supported`,
        outcome: 'nothing was stored',
        advice: 'send the body uncompressed',
      },
      { 'accept-encoding': 'identity' },
    );
  // The put of a pair applies `If-Match: *`. `refuseIgnored` refuses all other conditions of a write.
  const condition = tagsOf(headers['if-match']).some((tag) => tag !== '*')
    ? 'If-Match'
    : tagsOf(headers['if-none-match']).includes('*')
      ? 'If-None-Match'
      : null;
  if (condition !== null)
    throw new StatusError(412, 'BAD_ARGUMENT', {
      cause: `${condition} is not supported`,
      outcome: 'nothing was stored',
      advice: 'use Mokka-If-Last or Mokka-If-Key-Last, or Mokka-If-Index for a pair',
    });
}
