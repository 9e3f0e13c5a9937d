/** The library: everything that a program needs to run a node in its own process. */
import './embedded/requireNode';

export { startNode, type EmbeddedNode } from './embedded/startNode';
export type { StartOptions } from './embedded/startOptions';
export { AppendManyError, consume, consumeBatches, keepHolding, type LogClient } from './client';
export { listConsumers, removeConsumer, resetConsumer, retryConsumer } from './client';
export { pauseConsumer, resumeConsumer, type ListConsumersOptions, type RetryOptions } from './client';
export { skipDeadEvents, skipEvent, skipFailingEvents, skipTrimmedEvents } from './client';
export { GiveUp, RetryLater, type RetryLaterOptions } from './client';
export type { ConsumerList, ConsumerStatus, FailingEvent, OldestEvent, TrimOptions } from './client';
export type { ConsumedEvent, ConsumeOptions, Consumer, DeadEvent, PausedEvent } from './client';
export type { EventHandler, FailedEvent, HandlerContext, HandlingOptions } from './client';
export type { BatchContext, BatchHandler, ConsumeBatchesOptions } from './client';
export type { Codec, ListOptions, Pair, PairChange, Pairs, PutOptions, WatchOptions } from './client';
export type { AppendOptions, EventFollowOptions, Events, EventScanOptions, LogEvent } from './client';
export type { Transaction, TransactionEvents, TransactionPairs, TransactionResult } from './client';
export type { HoldOptions, KeepHoldingOptions, Lock, TransactionOptions } from './client';
export type { Erased, EraseOptions, ErasingMember, Membership, PairWrite, TransactionRange } from './client';
export {
  openCommandSocket,
  type CommandSocket,
  type CommandSocketOptions,
} from './prompt/socket/openCommandSocket';
export { type NodeConfig, readConfig } from './config/ClusterConfig';
export { clusterFingerprint } from './config/members/clusterFingerprint';
export { readKeyFile } from './config/members/keyFile';
export { generateKeyPair, keyPairFromSecret, type NodeKeys } from './config/members/keyPair';
export type { Member } from './config/members/Member';
export { InvariantError, StartError, type StartErrorCode } from './shared/errors';
export {
  ConditionFailedError,
  ForbiddenKeyError,
  RequestError,
  TrimmedError,
  type RequestErrorCode,
} from './shared/requestErrors';
export type {
  Db,
  FollowOptions,
  HistoryOptions,
  KeyOptions,
  LogHistory,
  LogPage,
  LogReader,
  MemberStatus,
  NodeInfo,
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
export { TCPMokka, type TCPMokkaSettings } from './TCPMokka';
