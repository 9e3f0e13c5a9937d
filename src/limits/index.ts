/**
 * Every limit of the product, with its unit and its reason, by topic. The HTTP server imports its own from
 * `./http`.
 *
 * Code that runs for each entry or packet imports the topic's file. A re-export compiles to a getter, which
 * V8 does not optimise.
 */
export * from '../shared/limits';
export * from './config';
export * from './log';
export * from './pairs';
export * from './expiry';
export * from './replication';
export * from './pushes';
export * from './reads';
export * from './trims';
export * from './election';
export * from './connections';
export * from './disk';
export * from './backups';
export * from './prompt';
export * from './process';
export * from './transfer';
