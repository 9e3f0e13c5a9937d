/** Reads the log in one line of an import. It refuses all that a node would refuse. */
import type { NewLog } from '../../client';
import { isTtl, KEY_BYTES_MAX, RENEWABLE_MS_MAX, TTL_MS_MAX, TTL_MS_MIN } from '../../shared/limits';
import type { PairWrite } from '../../entry/payload';
import { toError } from '../../shared/errors';
import { RequestError, badArgument } from '../../shared/requestErrors';
import { VALUE_BYTES_MAX } from '../../limits/log';
import { jsonFields, stringOf, type JsonField } from './jsonFields';

export interface InputLog {
  readonly key: string;
  readonly value: string;
  readonly kv?: PairWrite | undefined;
  readonly ttlMs?: number | undefined;
  /** Of an exported put with a TTL: when that TTL began, ms since 1970. */
  readonly createdAt?: number | undefined;
  /** The number of the log's line, from 1. Blank lines count. */
  readonly line: number;
}

type Content = Omit<InputLog, 'line'>;

/**
 * The two usual forms of a line: a plain log, and an entry of an export. The groups are a key without
 * escapes, the JSON of the value, and in an entry the JSON of `kv`.
 */
const USUAL_LOG = /^\{"key": ?"([ !#-[\]-\uffff]*)", ?"value":([^]*)\}$/;
const USUAL_ENTRY =
  /^\{"index":[1-9]\d*,"term":[1-9]\d*,"hash":"\w*","createdAt":[1-9]\d*,"log":\{"key":"([ !#-[\]-\uffff]*)","value":\{"value":([^]*),"nonce":(?:0|[1-9]\d*)\}\}(?:,"kv":("put"|"delete"))?\}$/;

/** The fields of a put or delete. Both a plain log and an entry of an export may have them. */
const OF_PAIR = ['kv', 'ttlMs', 'expired'];
const OF_LOG = ['key', 'value'];
/**
 * The fields of an exported entry. Only `log` is stored, and the cluster makes the others anew. Stored
 * exports of releases before 0.6.0 may have `transaction`.
 */
const OF_ENTRY = ['log', 'index', 'term', 'hash', 'createdAt', 'transaction'];
const OF_ENTRY_VALUE = ['value', 'nonce'];

/** Fields that a line may have in an append over HTTP, but that an import refuses. */
const OF_APPEND = ['ifLast', 'ifKeyLast', 'ifIndex', 'idempotencyKey', 'session', 'nonce', 'since'];

/** A character of a string has at most this many bytes in UTF-8. */
const UTF8_BYTES_A_CHARACTER = 3;

/** An error quotes at most this many characters of a field's name. */
const NAME_LENGTH_SHOWN = 40;

/** What to do about a file in another format. */
export const FORMAT_ADVICE =
  'the file must be uncompressed text in UTF-8, with one JSON object on each line (LF or CRLF)';

/**
 * @param text `{"key":…,"value":…}` or an entry of an export, without white space at its ends
 * @throws RequestError BAD_ARGUMENT or TOO_LARGE, whose message continues "line N: "
 */
export function logOfLine(text: string, line: number): InputLog {
  const { key, value, kv, ttlMs, createdAt } = usualLog(text) ?? anyLog(text);
  if (key === '') throw badArgument('the key is empty: give one of at least one character');
  checkText('key', key, KEY_BYTES_MAX);
  checkText('value', value, VALUE_BYTES_MAX);
  if (kv === 'delete' && value !== '') throw badArgument('a delete stores no value: make "value" empty');
  return kv === undefined ? { key, value, line } : { key, value, kv, ttlMs, createdAt, line };
}

/** Whether a log puts a pair that its holder can renew. Renewals are in no log, so its end is unknown. */
export function mayBeLock({ ttlMs }: InputLog): boolean {
  return ttlMs !== undefined && ttlMs <= RENEWABLE_MS_MAX;
}

/**
 * The log that the client sends for a line. A put has what is left of its TTL, or else becomes a delete.
 *
 * @param startedAt when the import first started, ms since 1970; null: the put keeps its whole TTL
 */
export function newLogOf(log: InputLog, startedAt: number | null): NewLog {
  const { key, value, kv, ttlMs, createdAt = Infinity } = log;
  if (kv === undefined) return { key, value };
  if (ttlMs === undefined) return { key, value, kv };
  if (startedAt === null) return { key, value, kv, ttlMs };
  const leftMs = ttlMs - Math.max(0, startedAt - createdAt);
  if (leftMs < TTL_MS_MIN || mayBeLock(log)) return { key, value: '', kv: 'delete' };
  return { key, value, kv, ttlMs: leftMs };
}

/**
 * Reads the two usual forms of a line in less than half the time of the general parser. null: the line has
 * another form, or is bad.
 */
function usualLog(text: string): Content | null {
  const match = USUAL_LOG.exec(text) ?? USUAL_ENTRY.exec(text);
  const key = match?.[1];
  const source = match?.[2];
  if (key === undefined || source === undefined) return null;
  try {
    // This fails if more fields follow the value.
    const parsed: unknown = JSON.parse(source);
    return { key, value: typeof parsed === 'string' ? parsed : source.trim(), kv: pairWriteOf(match?.[3]) };
  } catch {
    return null;
  }
}

function anyLog(text: string): Content {
  try {
    JSON.parse(text);
  } catch (thrown) {
    // The message of Node.js quotes the line. One that is no object may be a token, in the wrong file.
    const why = text.startsWith('{') ? ` (${toError(thrown).message})` : '';
    throw badArgument(`it is not JSON${why}: ${FORMAT_ADVICE}`);
  }
  const all = fieldsOf(text, 'it');
  const fields = all.filter(({ name }) => !OF_PAIR.includes(name));
  const kv = pairWriteOf(optionalSourceOf(all, 'kv'));
  const ttlMs = ttlOf(optionalSourceOf(all, 'ttlMs'), kv);
  // Only a leader makes an expiry, so an imported expiry becomes a plain delete.
  const expired = optionalSourceOf(all, 'expired');
  if (expired !== undefined && (expired !== 'true' || kv !== 'delete'))
    throw badArgument(
      'the field "expired" can only be true, in a delete: move other data into "value", or remove it',
    );
  const isEntry = fields.some(({ name }) => name === 'log') && fields.every(({ name }) => name !== 'key');
  if (kv === 'delete' && !isEntry && fields.every(({ name }) => name !== 'value'))
    fields.push({ name: 'value', source: '""' });
  const [key, value] = isEntry ? sourcesOfEntry(fields) : sourcesOfLog(fields);
  if (!key.startsWith('"')) throw badArgument('the key is not a string: put it in double quotes');
  const createdAt = ttlMs === undefined ? undefined : createdAtOf(optionalSourceOf(fields, 'createdAt'));
  return { key: stringOf(key), value: value.startsWith('"') ? stringOf(value) : value, kv, ttlMs, createdAt };
}

function createdAtOf(source: string | undefined): number | undefined {
  if (source === undefined) return undefined;
  if (Number.isSafeInteger(Number(source))) return Number(source);
  throw badArgument('"createdAt" must be a whole number of ms since 1970: correct it, or remove it');
}

function ttlOf(source: string | undefined, kv: PairWrite | undefined): number | undefined {
  if (source === undefined) return undefined;
  if (kv !== 'put') throw badArgument('only a put takes "ttlMs": write "kv":"put", or remove it');
  const ms = Number(source);
  if (isTtl(ms)) return ms;
  if (/^"\d+"$/.test(source))
    throw badArgument('"ttlMs" must be a number, not a string: leave out its quotes');
  throw badArgument(
    `"ttlMs" must be a whole number of ms, from ${TTL_MS_MIN} to ${TTL_MS_MAX} (ten years): correct it, or remove it`,
  );
}

function pairWriteOf(source: string | undefined): PairWrite | undefined {
  if (source === undefined) return undefined;
  const kv: unknown = JSON.parse(source);
  if (kv === 'put' || kv === 'delete') return kv;
  throw badArgument('the field "kv" must be "put" or "delete": move other data into "value", or remove it');
}

function fieldsOf(source: string, subject: string): JsonField[] {
  if (!source.startsWith('{'))
    throw badArgument(`${subject} is not a JSON object: write {"key":…,"value":…}`);
  return jsonFields(source);
}

function sourcesOfLog(fields: readonly JsonField[]): [key: string, value: string] {
  const sources: [string, string] = [sourceOf(fields, 'key'), sourceOf(fields, 'value')];
  refuseOthers(fields, OF_LOG);
  return sources;
}

function sourcesOfEntry(fields: readonly JsonField[]): [key: string, value: string] {
  refuseOthers(fields, OF_ENTRY);
  const [key, withNonce] = sourcesOfLog(fieldsOf(sourceOf(fields, 'log'), '"log"'));
  if (!withNonce.startsWith('{'))
    throw badArgument(
      'in an export, "value" of "log" is {"value":…}: write that, or {"key":…,"value":…} as the line',
    );
  const inner = jsonFields(withNonce);
  refuseOthers(inner, OF_ENTRY_VALUE);
  return [key, sourceOf(inner, 'value')];
}

function sourceOf(fields: readonly JsonField[], wanted: string): string {
  const found = optionalSourceOf(fields, wanted);
  if (found === undefined) throw badArgument(`it has no "${wanted}": write {"key":…,"value":…}`);
  return found;
}

function optionalSourceOf(fields: readonly JsonField[], wanted: string): string | undefined {
  let found: string | undefined;
  for (const { name, source } of fields) {
    if (name !== wanted) continue;
    if (found !== undefined) throw badArgument(`it has "${wanted}" twice: remove one of them`);
    found = source;
  }
  return found;
}

/**
 * Refuses fields that are not in `known`. An ignored field would be lost data, or a condition that the user
 * relies on.
 */
function refuseOthers(fields: readonly JsonField[], known: readonly string[]): void {
  for (const { name } of fields) {
    if (known.includes(name)) continue;
    if (name === 'erased' && known === OF_ENTRY)
      throw badArgument('the value of this log is erased: remove the line, as export does');
    throw badArgument(
      OF_APPEND.includes(name)
        ? `import does not apply "${name}": remove it, or send these lines by the client or over HTTP`
        : `the field ${JSON.stringify(name.slice(0, NAME_LENGTH_SHOWN))} would not be stored: move it into "value", or remove it`,
    );
  }
}

function checkText(name: string, text: string, bytesMax: number): void {
  if (!text.isWellFormed())
    throw badArgument(`the ${name} has half a surrogate pair, which UTF-8 cannot encode: remove it`);
  if (UTF8_BYTES_A_CHARACTER * text.length <= bytesMax) return;
  const bytes = Buffer.byteLength(text);
  if (bytes > bytesMax)
    throw new RequestError(
      'TOO_LARGE',
      `the ${name} has ${bytes} bytes, and at most ${bytesMax} are allowed`,
    );
}
