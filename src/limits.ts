/**
 * Every limit of the product, with its unit and its reason, by topic. Those of the HTTP server are in
 * `src/httpLimits.ts`.
 *
 * Code that runs for each entry imports the topic's file. A re-export compiles to a getter, which V8 does not optimise.
 */
export * from './limits/config';
export * from './limits/log';
export * from './limits/replication';
export * from './limits/pushes';
export * from './limits/reads';
export * from './limits/trims';
export * from './limits/election';
export * from './limits/connections';
export * from './limits/disk';
export * from './limits/prompt';
export * from './limits/process';
