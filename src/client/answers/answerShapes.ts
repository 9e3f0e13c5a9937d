/** The shapes of a node's answers. A field that release 0.8.0 does not send must be optional. */
import type {
  Erased,
  ErasingMember,
  LogEntry,
  LogHistory,
  LogPage,
  NodeInfo,
  NodePair,
  PairPage,
  PassedConsumers,
  PeerInfo,
  Trimmed,
} from '../../shared/contract';
import type { ErrorParts } from '../../shared/errorParts';
import {
  either,
  flag,
  listOf,
  nullable,
  number,
  objectOf,
  optional,
  text,
  whole,
  word,
} from '../../shared/shapes';

/**
 * The entry in the answer to an append. With the header `Prefer: return=minimal` it lacks the field `log`.
 */
export type AppendResult = Omit<LogEntry, 'log'> & Partial<Pick<LogEntry, 'log'>>;

/** A page of logs as a node sends it. A full page may lack `upToDate`. */
export type PageAnswer = Pick<LogPage, 'logs' | 'next'> & Partial<Pick<LogPage, 'upToDate'>>;

/**
 * The response to a batch of gets: a pair, null or an error for each key. It may cover only the first keys.
 */
interface PairResultsAnswer {
  readonly results: readonly (NodePair | null | { readonly error: object })[];
  readonly index: number;
}

type Unchecked<T> = { readonly [Name in keyof T]?: unknown } | null | undefined;

const isLogRange = objectOf<Required<LogEntry>['transaction']>({ first: whole, last: whole });

function isLog(log: unknown): boolean {
  const { key, value } = (log as Unchecked<LogEntry['log']>) ?? {};
  const content = value as Unchecked<LogEntry['log']['value']>;
  return text(key) && text(content?.value) && number(content.nonce);
}

/** This shape is written out. With `objectOf`, it would take a third as long as parsing the entry. */
export function isAppendResult(value: unknown): value is AppendResult {
  const entry = (value as Unchecked<LogEntry>) ?? {};
  const { log, kv, ttlMs, expired = true, erased = true, transaction } = entry;
  return (
    whole(entry.index) &&
    number(entry.term) &&
    text(entry.hash) &&
    number(entry.createdAt) &&
    (log === undefined || isLog(log)) &&
    (kv === undefined || text(kv)) &&
    (ttlMs === undefined || whole(ttlMs)) &&
    expired === true &&
    erased === true &&
    (transaction === undefined || isLogRange(transaction))
  );
}

export function isEntry(value: unknown): value is LogEntry {
  return isAppendResult(value) && value.log !== undefined;
}

export const isTransactionResult = objectOf<{ logs: readonly AppendResult[] }>({
  logs: listOf(isAppendResult),
});

export const isCheckResult = objectOf<{ index: number }>({ index: whole });

export const isPage = objectOf<PageAnswer>({ logs: listOf(isEntry), next: whole, upToDate: optional(flag) });

export const isHistory = objectOf<LogHistory>({
  logs: listOf(isEntry),
  next: nullable(whole),
  floor: optional(whole),
});

const isPair = objectOf<NodePair>({
  key: text,
  value: text,
  index: whole,
  createdAt: number,
  ttlMs: optional(whole),
});

export const isPairPage = objectOf<PairPage>({ pairs: listOf(isPair), next: nullable(text), index: whole });

const isRefusedKey = objectOf<{ error: object }>({ error: objectOf<object>({}) });

export const isPairResults = objectOf<PairResultsAnswer>({
  results: listOf(nullable(either(isPair, isRefusedKey))),
  index: whole,
});

export const isRenewed = objectOf<{ results: readonly string[] }>({ results: listOf(text) });

const isPassed = objectOf<PassedConsumers>({ count: whole, names: listOf(text), needed: whole });

export const isTrimmed = objectOf<Trimmed>({ floor: whole, passed: optional(nullable(isPassed)) });

export const isErased = objectOf<Erased>({
  to: whole,
  notDone: listOf(objectOf<ErasingMember>({ node: whole, state: word() })),
});

const isPeer = objectOf<PeerInfo>({
  node: whole,
  address: text,
  connected: flag,
  reason: optional(text),
  matchIndex: optional(whole),
  version: optional(nullable(text)),
});

export const isErrorParts = objectOf<Pick<ErrorParts, 'cause' | 'outcome' | 'advice'>>({
  cause: text,
  outcome: text,
  advice: optional(text),
});

export const isPrefixes = listOf(text);

export const isInfo = objectOf<NodeInfo>({
  index: whole,
  hash: text,
  term: number,
  createdAt: number,
  committedIndex: whole,
  floor: whole,
  node: whole,
  state: word(),
  leader: nullable(whole),
  currentTerm: number,
  membership: word(),
  identity: optional(nullable(text)),
  level: optional(whole),
  pairs: optional(whole),
  pairBytes: optional(whole),
  erasedTo: optional(whole),
  peers: listOf(isPeer),
  problem: nullable(text),
  diskHangs: optional(flag),
  prefixes: optional(isPrefixes),
  version: optional(nullable(text)),
});
