/**
 * The keys and values of a consumer. They are released data: docs/consumer-design.md lists them.
 * A record has the lowest version whose readers understand it.
 */
import { parse, flag, listOf, objectOf, optional, recordOf, text, whole, type Shape } from '../shapes';
import type { KeyOptions, LogEntry, NodePair } from '../contract';
import { KEY_BYTES_MAX } from '../limits';
import { NAME_LENGTH_MAX, RECORD_LENGTH_MAX, RECORD_NUMBER_MAX, RECORD_PARTS_MAX } from './recordLimits';
import { badArgument } from '../requestErrors';

/** The keys of this package. No handler gets one. */
export const RESERVED_PREFIX = '_mokka/';
export const CONSUMERS_PREFIX = `${RESERVED_PREFIX}consumers/`;
/** The records of single events are apart, so that a read of all consumers passes none of them. */
export const EVENTS_PREFIX = `${RESERVED_PREFIX}events/`;
/** Ends a consumer's name in its keys, so no name may contain it. */
export const NAME_END = '#';

/** Version 2 came with release 0.9.0. An instance of 0.8.0 refuses it, and so loses no event. */
export type Version = 1 | 2;
const VERSION_MAX = 2;

/**
 * A field of this release's workers, locks and progresses. It asks the leader for the level at which
 * `ifLast` ignores records (docs/consensus.md, Conditions).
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
  /** Set while no call may start: since when, ms since 1970. The record then has version 2. */
  readonly pausedAt?: number | undefined;
  /** The dead events that run again: all whose records are up to this log, and these, with their records. */
  readonly revivedTo?: number | undefined;
  readonly revived?: Readonly<Record<number, number>> | undefined;
}

/** An index for each of some keys, by the key's hash. */
export type IndexesByKey = Readonly<Record<string, number>>;

/** An event before `next` is done, unless its key is behind at that index or an earlier one. */
export interface Progress extends OfGeneration {
  /** With 2, a key is also behind if it has a waiting record before `next`, and there may be dead events. */
  readonly version: Version;
  /** The first log that the main reader has not passed. */
  readonly next: number;
  /** The first unfinished event of each key that is behind. */
  readonly behind: IndexesByKey;
  /** Each mark before this index is of an event that this record shows as done. */
  readonly marksFrom: number;
  /** The first log that the consumer still needs. Every later version keeps this field. */
  readonly needed: number;
  /** Releases before 0.9.0 ignore this field, and 0.7.0 also the following ones. */
  readonly crashes?: SavedCrashes | undefined;
  /** The option of the newest worker, if above 0. Nodes count no younger event as waiting. */
  readonly minAgeMs?: number | undefined;
  /** The index after the last event that a handler of `consumeBatches` has finished. `consume` saves none. */
  readonly finishedBefore?: number | undefined;
  readonly waits?: SavedWaits | undefined;
}

/** Facts about the waiting events that their records lack. No event counts as done by these fields. */
export interface SavedWaits {
  /** The pauses whose records are up to this log have been ended. */
  readonly endedTo?: number | undefined;
  /** When a new worker last tried the failing events, ms since 1970. */
  readonly triedAt?: number | undefined;
  /** A leader knew of the logs up to this index at this time. That counts for a date in the future. */
  readonly known?: { readonly index: number; readonly at: number } | undefined;
  /** Whether the cluster has no room for a record, and whether calls are slowed after many failures. */
  readonly isFull?: boolean | undefined;
  readonly isSlowed?: boolean | undefined;
}

/** The search for events that end their process. No event counts as done by these fields. */
export interface SavedCrashes {
  /** The workers that may have events, by the indexes of their pairs. */
  readonly workers?: Readonly<Record<string, HeldEvents>> | undefined;
  /** The unfinished events up to this index count as held by a worker that was lost. */
  readonly suspectedTo?: number | undefined;
  /** The events of these keys run alone, up to these indexes. */
  readonly alone?: IndexesByKey | undefined;
  /** Up to this index, each hand-out is saved before it is sent. */
  readonly guardedTo?: number | undefined;
  /** The last workers that were lost with events, each with the event that was blamed. */
  readonly losses?: readonly Loss[] | undefined;
  /** Whether a worker was lost with suspects, and none has begun since. */
  readonly followsCrash?: boolean | undefined;
  /** The control record's `retries`, as last obeyed. */
  readonly retries?: number | undefined;
}

/** The events of one worker. Without `to`, it may have any. */
export interface HeldEvents {
  /** The highest index of its events, or 0. */
  readonly to?: number | undefined;
  /** The last event of each key that it got as a suspect. */
  readonly suspects?: IndexesByKey | undefined;
  /** The event that it runs alone. */
  readonly alone?: number | undefined;
}

export interface Loss {
  /** The index of the worker's pair. */
  readonly worker: number;
  readonly blamed?: number | undefined;
}

/** The right to write a consumer's progress. */
export interface LockRecord {
  /** For people: its holder. */
  readonly instance: string;
  /** Set by a leader. Before 0.9.0, the instance that worked had the lock. */
  readonly isOfLeader?: boolean | undefined;
}

/** A worker's own pair. It has a TTL, and the worker's events move only after its delete. */
export interface WorkerRecord {
  /** For people: `host:pid`. */
  readonly instance: string;
  readonly shared?: boolean | undefined;
}

/** How often an event has failed, and its last error, as releases before 0.9.0 have saved that. */
export interface Failure {
  readonly attempts: number;
  readonly error: string;
  /** When it last failed, ms since 1970. Release 0.7.0 saves neither of these two. */
  readonly failedAt?: number | undefined;
  /** Whether it was the only event to run when its worker was lost. */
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

const isIndexesByKey = recordOf(positive);

export const isControl = objectOf<Control>({
  generation: text,
  keyPrefix: isKeyPrefix,
  order: text,
  skipped: optional(listOf(positive)),
  skippedTo: optional(positive),
  retries: optional(positive),
  pausedAt: optional(positive),
  revivedTo: optional(positive),
  revived: optional(isIndexesByKey),
});
export const isLock = objectOf<LockRecord>({ instance: text, isOfLeader: optional(flag) });
export const isWorker = objectOf<WorkerRecord>({ instance: text, shared: optional(flag) });
const isHeld = objectOf<HeldEvents>({
  to: optional(whole),
  suspects: optional(isIndexesByKey),
  alone: optional(positive),
});
const isCrashes = objectOf<SavedCrashes>({
  workers: optional(recordOf(isHeld)),
  suspectedTo: optional(positive),
  alone: optional(isIndexesByKey),
  guardedTo: optional(positive),
  losses: optional(listOf(objectOf<Loss>({ worker: positive, blamed: optional(positive) }))),
  followsCrash: optional(flag),
  retries: optional(positive),
});
const isWaits = objectOf<SavedWaits>({
  endedTo: optional(positive),
  triedAt: optional(positive),
  known: optional(objectOf({ index: positive, at: positive })),
  isFull: optional(flag),
  isSlowed: optional(flag),
});
export const isProgress = objectOf<Omit<Progress, 'crashes' | 'minAgeMs' | 'finishedBefore' | 'waits'>>({
  version: (value): value is Version => value === 1 || value === 2,
  generation: text,
  next: positive,
  behind: isIndexesByKey,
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

/** The keys of one consumer. `failing` is followed by the index of an event, and `worker` by an id. */
export type RecordKeys = Readonly<
  Record<'lock' | 'control' | 'progress' | 'failing' | 'marks' | 'worker', string>
>;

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
    worker: `${prefix}worker/`,
  };
}

/** The parts of a record's key; null for any other key. `index` is that of a failure's event, or 0. */
export function parseRecordKey(key: string): { name: string; kind: keyof RecordKeys; index: number } | null {
  if (!key.startsWith(CONSUMERS_PREFIX)) return null;
  const [, name = '', single, index = 0, worker] =
    /^([^#]*)#(?:(lock|control|progress|marks)|failing\/([1-9]\d*)|(worker)\/\w+)$/.exec(
      key.slice(CONSUMERS_PREFIX.length),
    ) ?? [];
  const kind = (single ?? worker ?? 'failing') as keyof RecordKeys;
  return isName(name) ? { name, kind, index: Number(index) } : null;
}

/** The prefixes of the records of all consumers whose names begin with one of these texts. */
export function recordPrefixesOf(namePrefixes: readonly string[]): string[] {
  return namePrefixes
    .filter((each) => !each.includes(NAME_END))
    .flatMap((each) => [CONSUMERS_PREFIX + each, EVENTS_PREFIX + each]);
}

/** Whether a key is that of any record of a consumer. */
export function isRecordKey(key: string): boolean {
  return key.startsWith(EVENTS_PREFIX) || parseRecordKey(key) !== null;
}

/**
 * Of the records of consumers, only those with error texts may be erased. Without its marks a consumer could
 * commit twice, and without its old progress a restore to an earlier point would lose it.
 *
 * @param key a key or a prefix
 * @throws RequestError BAD_ARGUMENT
 */
export function checkErasable(key: string): void {
  const isFailing = key.startsWith(CONSUMERS_PREFIX) && /^[^#]*#failing\//.test(key);
  if (!isReserved(key) || key.startsWith(EVENTS_PREFIX) || isFailing) return;
  throw badArgument({
    cause: `consumers need the old records under ${RESERVED_PREFIX}`,
    outcome: 'nothing was erased',
    advice: `for their error texts, erase the prefix ${EVENTS_PREFIX}`,
  });
}

export function formatRecord(record: object): string {
  return JSON.stringify({ version: 1, ...record });
}

export function formatControl(control: Control): string {
  return formatRecord({ ...control, version: control.pausedAt === undefined ? 1 : 2 });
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
  if (whole(version) && version > VERSION_MAX) return 'of a later version';
  return positive(version) && shape(content) ? content : 'malformed';
}

/** Parses the progress of a control record, and moves it past `skippedTo`. Or says why it cannot be used. */
export function parseProgress(
  { value, index }: Pick<NodePair, 'value' | 'index'>,
  { generation, skippedTo = 0 }: Control,
): Progress | Flaw {
  const progress = parseRecord(value, isProgress);
  if (typeof progress === 'string') return progress;
  if (progress.generation !== generation) return 'of another generation';
  const { version, next, behind, marksFrom, needed } = progress;
  // A save comes after each log that it has passed. A copy in a shorter log would skip events.
  if (next > index) return 'ahead of its own index, as if imported from another cluster';
  const first = skippedTo + 1;
  // A consumer can go on without these fields, so a malformed one is no fault.
  const { crashes, minAgeMs, finishedBefore, waits }: Partial<Record<keyof Progress, unknown>> = progress;
  return {
    version,
    generation,
    next: Math.max(next, first),
    behind,
    marksFrom,
    needed: Math.max(needed, first),
    crashes: isCrashes(crashes) ? crashes : undefined,
    minAgeMs: positive(minAgeMs) ? minAgeMs : undefined,
    finishedBefore: positive(finishedBefore) ? finishedBefore : undefined,
    waits: isWaits(waits) ? waits : undefined,
  };
}

export function isLeadersLock(value: string): boolean {
  const lock = parseRecord(value, isLock);
  return typeof lock === 'object' && lock.isOfLeader === true;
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

/** Whether a log is for handlers: a plain append that this package has not made, and that is not erased. */
export function isEvent({ kv, erased, log }: LogEntry): boolean {
  return kv === undefined && erased === undefined && !isReserved(log.key);
}
