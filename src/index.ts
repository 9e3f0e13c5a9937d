/** The library: everything that a program needs to run a node in its own process. */
import type { Db, MemberStatus } from './api';

export { startNode, type EmbeddedNode } from './embedded/startNode';
export type { StartOptions } from './embedded/startOptions';
export { AppendManyError, consume, consumeBatches, keepHolding, type LogClient } from './client';
export { listConsumers, removeConsumer, resetConsumer, retryConsumer } from './client';
export { skipEvent, skipFailingEvents, skipTrimmedEvents } from './client';
export { RetryLater, type RetryLaterOptions } from './client';
export type { ConsumerList, ConsumerStatus, FailingEvent, OldestEvent, TrimOptions } from './client';
export type { ConsumedEvent, ConsumeOptions, Consumer } from './client';
export type { EventHandler, FailedEvent, HandlerContext, HandlingOptions } from './client';
export type { BatchContext, BatchHandler, ConsumeBatchesOptions } from './client';
export type { Codec, ListOptions, Pair, PairChange, Pairs, PutOptions, WatchOptions } from './client';
export type { Transaction, TransactionPairs, TransactionResult } from './client';
export type { HoldOptions, KeepHoldingOptions, Lock, TransactionOptions } from './client';
export type { Membership, OrOwnIdentity, PairWrite, TransactionRange } from './client';
export { openCommandSocket, type CommandSocketOptions } from './cli/socket/openCommandSocket';
export type { CommandSocket } from './cli/socket/CommandSocket';
export { type NodeConfig, readConfig } from './config/ClusterConfig';
export { clusterFingerprint } from './config/members/clusterFingerprint';
export { readKeyFile } from './config/members/keyFile';
export { generateKeyPair, keyPairFromSecret, type NodeKeys } from './config/members/keyPair';
export type { Member } from './config/members/Member';
export {
  ConditionFailedError,
  InvariantError,
  RequestError,
  StartError,
  TrimmedError,
  type RequestErrorCode,
  type StartErrorCode,
} from './errors';
export type {
  Db,
  FollowOptions,
  HistoryOptions,
  KeyOptions,
  LogHistory,
  LogPage,
  LogReader,
  MemberStatus,
  PageOptions,
  PassedConsumers,
  PeerInfo,
  PushApi,
  PushOptions,
  Retain,
  TrimApi,
  Trimmed,
} from './api';
export { type MeasuredNode, NodeMetrics, type NodeMetricsOptions } from './metrics/NodeMetrics';
export { openHttp, type HttpOptions, type OpenHttp } from './http/openHttp';
export type { HttpMetrics, HttpNode } from './http/contract/Route';
export type { HttpSettings } from './config/HttpSettings';
export type { NodeEvents } from './mokka/NodeEvents';
export { tuneForLoad } from './node/tuneForLoad';
export type { LogEntry } from './entry/Entry';
export type { LogStore, PairSupport, StoredCheckpoint } from './storage/LogStore';
export { DurableLogStore } from './storage/durable/DurableLogStore';
export { MemoryLogStore } from './storage/MemoryLogStore';
export { openStore } from './storage/durable/openStore';
export type { Conversion, ConversionListener, ConversionProgress } from './storage/earlier/convertEarlier';
export { watchedStore, type WatchedStoreOptions } from './storage/watch/watchedStore';
export { TCPMokka } from './TCPMokka';

// For earlier releases: the names of 0.1.0, and types that must also fit its programs. The node itself uses
// the exact types.

export type { PushApi as LogApiFace } from './api';
export { DurableLogStore as LmdbLogStore } from './storage/durable/DurableLogStore';

type ExactInfo = import('./api').NodeInfo;
type ExactSettings = import('./TCPMokka').TCPMokkaSettings;

/**
 * Makes all of `Fields` optional. Unlike with `Partial`, the type of a field does not include `undefined`, so
 * programs that read it still compile. TypeScript infers such fields from a mapped type; there is no syntax
 * for them.
 */
type MayLeaveOut<Fields> = Partial<Boxed<Fields>> extends Boxed<infer Inferred> ? Inferred : never;
type Boxed<Fields> = { [Name in keyof Fields]: [Fields[Name]] };

/**
 * The result of `info`. A node always returns `floor`. An object of your own may leave it out, as in 0.1.0.
 */
export type NodeInfo = Omit<ExactInfo, 'floor'> & MayLeaveOut<Pick<ExactInfo, 'floor'>>;

/** The settings of a node that uses TCP. Give `members`. Programs of 0.1.0 give `index` instead. */
export type TCPMokkaSettings = Omit<ExactSettings, 'members'> &
  MayLeaveOut<Pick<ExactSettings, 'members'> & { readonly index: number }>;

/** `Db` as 0.1.0 had it. Programs may have implemented it themselves. */
export interface DbFace {
  getEntry(): Pick<ReturnType<Db['getEntry']>, 'get'>;
  getState(): { getInfo(): Promise<NodeInfo>; getStatus(): Promise<readonly MemberStatus[]> };
}
