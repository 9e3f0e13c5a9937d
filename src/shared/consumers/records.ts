/**
 * The keys and values of a consumer. They are released data: docs/consumer-design.md has their format.
 * A release that changes the meaning of any record raises the version of the control record.
 */
import { parse, flag, listOf, objectOf, optional, text, whole, type Shape } from '../shapes';
import type { KeyOptions, LogEntry, NodePair } from '../contract';
import { KEY_BYTES_MAX } from '../limits';
import { NAME_LENGTH_MAX, RECORD_LENGTH_MAX, RECORD_NUMBER_MAX, RECORD_PARTS_MAX } from './recordLimits';

/** The keys of this package. No handler gets one. */
export const RESERVED_PREFIX = '_mokka/';
export const CONSUMERS_PREFIX = `${RESERVED_PREFIX}consumers/`;
/** Ends a consumer's name in its keys, so no name may contain it. */
export const NAME_END = '#';

const VERSION = 1;

/**
 * A field of this release's locks and progresses. It asks the leader for the level at which `ifLast` ignores
 * records (docs/consensus.md, Conditions).
 */
export const ASKS_FOR_LEVEL = { level: 4 } as const;

export function isReserved(key: string): boolean {
  return key.startsWith(RESERVED_PREFIX);
}

/** Whether a read leaves out the keys of this package. It does unless its key or prefix names them. */
export function hidesReserved({ key, keyPrefix }: KeyOptions): boolean {
  return !isReserved(key ?? keyPrefix ?? '');
}

interface OfGeneration {
  /** A random text. A record of another generation than the control record's is ignored. */
  readonly generation: string;
}

/** The options that a consumer keeps for ever, and the requests of operators. */
export interface Control extends OfGeneration {
  readonly keyPrefix: string;
  readonly order: string;
  /** The indexes of events that count as done. */
  readonly skipped?: readonly number[] | undefined;
  /** The loss of the trimmed events up to this index is accepted. */
  readonly skippedTo?: number | undefined;
  /** Each change of this number ends the pauses of all failing events, and those of `RetryLater`. */
  readonly retries?: number | undefined;
}

/** An event before `next` is done, unless its key is behind at that index or an earlier one. */
export interface Progress extends OfGeneration {
  /** The first log that the main reader has not passed. */
  readonly next: number;
  /** The index of the first unfinished event of each key that is behind, by the key's hash. */
  readonly behind: Readonly<Record<string, number>>;
  /** Each mark before this index is of an event that this record shows as done. */
  readonly marksFrom: number;
  /** The first log that the consumer still needs. Every later version keeps this field. */
  readonly needed: number;
  /** Release 0.7.0 ignores the following fields, and saves none of them. */
  readonly work?: SavedWork | undefined;
  /** The option of the instance that has saved, if above 0. Nodes count no younger event as waiting. */
  readonly minAgeMs?: number | undefined;
  /** The index after the last event that a handler of `consumeBatches` has finished. `consume` saves none. */
  readonly finishedBefore?: number | undefined;
}

/**
 * The calls that an instance may be running. After a crash, the next lock searches them for its cause. No
 * event counts as done by these fields.
 */
export interface SavedWork {
  /** The index of the lock that has saved it. The saves of a clean end have none. */
  readonly lock?: number | undefined;
  /** The events that may run until the next save, and how many other calls may start. No number: any. */
  readonly running?: readonly number[] | undefined;
  readonly otherCalls?: number | undefined;
  /** If `running` has one event: its failed attempts before that call. */
  readonly attempts?: number | undefined;
  /** If `running` has the first event of a batch: the most events of that batch. No number: one. */
  readonly batchSize?: number | undefined;
  /** How many more calls must be listed in `running` before they start, and whether each has one event. */
  readonly lostCalls?: number | undefined;
  readonly splitsBatch?: boolean | undefined;
  /** The events that were listed at a crash, and have not ended a call since, oldest crash first. */
  readonly alone?: readonly number[] | undefined;
  /** The control record's `retries` when an event was last listed. */
  readonly retries?: number | undefined;
  /** How long a call blocks the event loop, ms, while that limits the concurrency. It outlasts deploys. */
  readonly blockMs?: number | undefined;
}

/** How often an event has failed, and its last error. */
export interface Failure {
  readonly attempts: number;
  readonly error: string;
  /**
   * When it last failed, by that instance's clock: ms since 1970. Release 0.7.0 saves neither of these two.
   */
  readonly failedAt?: number | undefined;
  /** Whether it was the only event to run when a lock ended without a last save. */
  readonly endedLock?: boolean | undefined;
}

/** Says that these events are done, and so are all earlier events of their keys. */
export interface Mark extends OfGeneration {
  readonly done: readonly MarkedEvent[];
}

export interface MarkedEvent {
  readonly keyHash: string;
  readonly index: number;
}

const positive = (value: unknown): value is number =>
  whole(value) && value >= 1 && value <= RECORD_NUMBER_MAX;

const isKeyPrefix = (value: unknown): value is string =>
  text(value) && value.isWellFormed() && new TextEncoder().encode(value).length <= KEY_BYTES_MAX;

const isBehind = (value: unknown): value is Progress['behind'] =>
  typeof value === 'object' && value !== null && Object.values(value).every(positive);

export const isControl = objectOf<Control>({
  generation: text,
  keyPrefix: isKeyPrefix,
  order: text,
  skipped: optional(listOf(positive)),
  skippedTo: optional(positive),
  retries: optional(positive),
});
export const isLock = objectOf<{ readonly instance: string }>({ instance: text });
const isWork = objectOf<SavedWork>({
  lock: optional(positive),
  running: optional(listOf(positive)),
  otherCalls: optional(whole),
  attempts: optional(whole),
  batchSize: optional(positive),
  lostCalls: optional(positive),
  splitsBatch: optional(flag),
  alone: optional(listOf(positive)),
  retries: optional(positive),
  blockMs: optional(positive),
});
export const isProgress = objectOf<Omit<Progress, 'work' | 'minAgeMs' | 'finishedBefore'>>({
  generation: text,
  next: positive,
  behind: isBehind,
  marksFrom: positive,
  needed: positive,
});
export const isFailure = objectOf<Failure & OfGeneration>({
  generation: text,
  attempts: positive,
  error: text,
  failedAt: optional(whole),
  endedLock: optional(flag),
});
export const isMark = objectOf<Mark>({
  generation: text,
  done: listOf(objectOf<MarkedEvent>({ keyHash: text, index: positive })),
});

/** The keys of one consumer. The key of a failure is `failing`, followed by the index of its event. */
export type RecordKeys = Readonly<Record<'lock' | 'control' | 'progress' | 'failing' | 'marks', string>>;

export function isName(name: string): boolean {
  return name !== '' && name.length <= NAME_LENGTH_MAX && !/[#\p{Cc}\p{Cs}]/u.test(name);
}

export function recordPrefixOf(name: string): string {
  return CONSUMERS_PREFIX + name + NAME_END;
}

export function recordKeysOf(name: string): RecordKeys {
  const prefix = recordPrefixOf(name);
  return {
    lock: `${prefix}lock`,
    control: `${prefix}control`,
    progress: `${prefix}progress`,
    failing: `${prefix}failing/`,
    marks: `${prefix}marks`,
  };
}

/** The parts of a record's key; null for any other key. `index` is that of a failure's event, or 0. */
export function parseRecordKey(key: string): { name: string; kind: keyof RecordKeys; index: number } | null {
  if (!key.startsWith(CONSUMERS_PREFIX)) return null;
  const [, name = '', kind = 'failing', index = 0] =
    /^([^#]*)#(?:(lock|control|progress|marks)|failing\/([1-9]\d*))$/.exec(
      key.slice(CONSUMERS_PREFIX.length),
    ) ?? [];
  return isName(name) ? { name, kind: kind as keyof RecordKeys, index: Number(index) } : null;
}

/** The prefixes of the records of all consumers whose names begin with one of these texts. */
export function recordPrefixesOf(namePrefixes: readonly string[]): string[] {
  return namePrefixes.filter((each) => !each.includes(NAME_END)).map((each) => CONSUMERS_PREFIX + each);
}

export function formatRecord(
  record: Control | Progress | Mark | (Failure & OfGeneration) | { readonly instance: string },
): string {
  return JSON.stringify({ version: VERSION, ...record });
}

/** Why a record cannot be used. Each completes the words "the record is". */
export type Flaw =
  | 'missing'
  | 'malformed'
  | 'too large'
  | 'of a later version'
  | 'of another generation'
  | 'ahead of its own index, as if imported from another cluster'
  | `wrong about log ${number}`;

/** A record without which its consumer cannot go on. */
export interface RecordFault {
  readonly record: 'control' | 'progress';
  readonly flaw: Flaw;
}

export const MISSING_PROGRESS: RecordFault = { record: 'progress', flaw: 'missing' };

/** Parses a record, or says why it cannot be used. */
export function parseRecord<Fields>(value: string, shape: Shape<Fields>): Fields | Flaw {
  if (value.length > RECORD_LENGTH_MAX || hasTooManyParts(value)) return 'too large';
  const content: unknown = parse(value);
  const { version } = Object(content) as { version?: unknown };
  if (version === VERSION && shape(content)) return content;
  return whole(version) && version > VERSION ? 'of a later version' : 'malformed';
}

/** Parses the progress of a control record, and moves it past `skippedTo`. Or says why it cannot be used. */
export function parseProgress(
  { value, index }: Pick<NodePair, 'value' | 'index'>,
  { generation, skippedTo = 0 }: Control,
): Progress | Flaw {
  const progress = parseRecord(value, isProgress);
  if (typeof progress === 'string') return progress;
  if (progress.generation !== generation) return 'of another generation';
  const { next, behind, marksFrom, needed } = progress;
  // A save comes after each log that it has passed. A copy in a shorter log would skip events.
  if (next > index) return 'ahead of its own index, as if imported from another cluster';
  const first = skippedTo + 1;
  // A consumer can go on without these fields, so a malformed one is no fault.
  const { work, minAgeMs, finishedBefore }: Partial<Record<keyof Progress, unknown>> = progress;
  return {
    generation,
    next: Math.max(next, first),
    behind,
    marksFrom,
    needed: Math.max(needed, first),
    work: isWork(work) ? work : undefined,
    minAgeMs: positive(minAgeMs) ? minAgeMs : undefined,
    finishedBefore: positive(finishedBefore) ? finishedBefore : undefined,
  };
}

/** The field `needed` of a progress of any version; null if it has none. */
export function neededIn(value: string): number | null {
  if (hasTooManyParts(value)) return null;
  const { needed } = Object(parse(value)) as { needed?: unknown };
  return positive(needed) ? needed : null;
}

function hasTooManyParts(value: string): boolean {
  return (
    value.length > RECORD_PARTS_MAX && value.split(/[,[{]/, RECORD_PARTS_MAX).length === RECORD_PARTS_MAX
  );
}

/** Whether a log is for handlers: a plain append that this package has not made. */
export function isEvent({ kv, log }: LogEntry): boolean {
  return kv === undefined && !isReserved(log.key);
}
