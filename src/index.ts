/** The library: everything that a program needs to run a node in its own process. */
export { openCommandSocket, type CommandSocketOptions } from './cli/socket/openCommandSocket';
export type { CommandSocket } from './cli/socket/CommandSocket';
export { type NodeConfig, readConfig } from './config/ClusterConfig';
export { clusterFingerprint as clusterFingerprint } from './config/members/clusterFingerprint';
export { readKeyFile as readKeyFile } from './config/members/keyFile';
export { generateKeyPair, keyPairFromSecret, type NodeKeys as NodeKeys } from './config/members/keyPair';
export type { Member as Member } from './config/members/Member';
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
  LogHistory,
  LogPage,
  LogReader,
  MemberStatus,
  PageOptions,
  PeerInfo,
  PushApi,
  PushOptions,
  Retain,
  TrimApi,
  Trimmed,
} from './api';
/** Its name in 0.1.0. */
export type { PushApi as LogApiFace } from './api';
export { type MeasuredNode, NodeMetrics, type NodeMetricsOptions } from './metrics/NodeMetrics';
export { openHttp, type HttpOptions, type OpenHttp } from './http/openHttp';
export type { HttpMetrics, HttpNode } from './http/contract/HttpNode';
export type { HttpSettings } from './config/HttpSettings';
export type { NodeEvents } from './mokka/NodeEvents';
export { tuneForLoad } from './node/tuneForLoad';
export type { LogEntry } from './entry/Entry';
export type { LogStore } from './storage/LogStore';
export { DurableLogStore } from './storage/durable/DurableLogStore';
/** Its name in 0.1.0. */
export { DurableLogStore as LmdbLogStore } from './storage/durable/DurableLogStore';
export { MemoryLogStore } from './storage/MemoryLogStore';
export { openStore } from './storage/durable/openStore';
export type { Conversion, ConversionListener, ConversionProgress } from './storage/earlier/convertEarlier';
export { watchedStore, type WatchedStoreOptions } from './storage/watch/watchedStore';
export { TCPMokka } from './TCPMokka';
export type { DbFace, NodeInfo, TCPMokkaSettings } from './earlierTypes';
