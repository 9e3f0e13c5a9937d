import { resolve } from 'node:path';
import { z } from 'zod';
import type { ConnectOptions } from '../client/contract';
import { readConfig, type NodeConfig } from '../config/ClusterConfig';
import { LOG_LEVELS, type LogLevel } from '../config/environment';
import { badConfig, strictFields, toFaults, type Fault } from '../config/input/faults';
import { StartError } from '../shared/errors';
import type { ElectionLogger } from '../mokka/election/ElectionNode';

/** The options of `connect` that `node.log` has too. */
export type ClientOptions = Pick<ConnectOptions, 'deadline' | 'session' | 'underWay' | 'trimmedAsMissing'>;

/**
 * The options of `startNode`. An option overrides the environment variable with the same meaning: see
 * docs/configuration.md.
 */
export interface StartOptions {
  /**
   * Whether to keep the log in memory, for a test. The cluster then has one member, which uses no file, port
   * or environment variable.
   */
  readonly memory?: boolean | undefined;
  /** This node's number among the members. Overrides INDEX. */
  readonly index?: number | undefined;
  /**
   * The path of cluster.json. Overrides CLUSTER_CONFIG. Without either, the node belongs to the demo cluster.
   */
  readonly clusterConfig?: string | undefined;
  /** The path of the file with this node's secret key. Overrides NODE_KEY_FILE. */
  readonly nodeKeyFile?: string | undefined;
  /** The directory in which the node keeps its folder `node-INDEX`. Overrides DATA_DIR. */
  readonly dataDir?: string | undefined;
  /** The first port of the demo cluster: node i listens on this port + i. Overrides START_PORT. */
  readonly startPort?: number | undefined;
  /** The port for HTTP, to which a node of the demo cluster adds its index. Overrides HTTP_PORT. */
  readonly httpPort?: number | 'off' | undefined;
  /** `HOST` or `HOST:PORT`, where the node listens for the other members. Overrides MOKKA_LISTEN_ADDRESS. */
  readonly listenAddress?: string | undefined;
  /** The level of the default logger. Overrides LOG_LEVEL. If neither is set, the level is warn. */
  readonly logLevel?: LogLevel | undefined;
  /** The environment variables; `process.env` by default. With `{}`, only the options count. */
  readonly env?: Readonly<Record<string, string | undefined>> | undefined;
  /** A logger of bunyan or pino. By default the records go to stderr. */
  readonly logger?: ElectionLogger | undefined;
  readonly client?: ClientOptions | undefined;
}

const VARIABLES = [
  ['index', 'INDEX'],
  ['clusterConfig', 'CLUSTER_CONFIG'],
  ['nodeKeyFile', 'NODE_KEY_FILE'],
  ['dataDir', 'DATA_DIR'],
  ['startPort', 'START_PORT'],
  ['httpPort', 'HTTP_PORT'],
  ['listenAddress', 'MOKKA_LISTEN_ADDRESS'],
  ['logLevel', 'LOG_LEVEL'],
] as const;

const LOGGER_METHODS = ['trace', 'debug', 'info', 'warn', 'error'];

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null;

const path = z.string('must be a path, as a string');
/**
 * A numeric option. It may be a string, since a program may pass on an environment variable.
 * {@link readConfig} checks the range.
 */
const number = z.union([z.number(), z.string()], 'must be a number');

const CLIENT_FIELDS = {
  deadline: z.custom((ms) => typeof ms === 'number' && ms > 0, 'must be a number of ms above 0'),
  session: z.string('must be a non-empty string').min(1),
  underWay: z.int('must be a whole number of at least 1').min(1),
  trimmedAsMissing: z.boolean('must be true or false'),
} satisfies Record<keyof ClientOptions, z.ZodType>;

const schema = strictFields({
  memory: z.boolean('must be true or false'),
  index: number,
  clusterConfig: path,
  nodeKeyFile: path,
  dataDir: path,
  startPort: number,
  httpPort: z.union([z.number(), z.string()], "must be a port, or 'off'"),
  listenAddress: z.string('must be HOST or HOST:PORT'),
  logLevel: z.enum(LOG_LEVELS, `must be one of ${LOG_LEVELS.join(', ')}`),
  env: z.custom(isObject, 'must be an object like process.env'),
  logger: z.custom(
    (logger) => isObject(logger) && LOGGER_METHODS.every((name) => typeof logger[name] === 'function'),
    `must have the methods ${LOGGER_METHODS.join(', ')}`,
  ),
  client: strictFields(CLIENT_FIELDS).partial(),
} satisfies Record<keyof StartOptions, z.ZodType>).partial();

/** @throws StartError BAD_CONFIG */
export function checkStartOptions(options: StartOptions): void {
  const source = 'options of startNode';
  const { error } = schema.safeParse(options);
  if (error !== undefined) throw badConfig(source, toFaults(error).map(withClientAdvice));
  if (options.memory !== true) return;
  // If the options of a node on disk were ignored, a program could believe that its logs are on disk.
  const faults = givenIn(options)
    .filter(([option]) => option !== 'logLevel')
    .map(([option]) => ({ path: option, message: 'must be left out with memory: true' }));
  if (faults.length > 0) throw badConfig(source, faults);
}

/** Says where an option of `node.log` belongs, if it was given among those of the node. */
function withClientAdvice(fault: Fault): Fault {
  const { path: name } = fault;
  if (!Object.hasOwn(CLIENT_FIELDS, name)) return fault;
  return { path: name, message: `is an option of node.log: write client: { ${name} }` };
}

/** Reads the configuration of a node on disk. @throws StartError BAD_CONFIG or BAD_KEY */
export function configOf(options: StartOptions): NodeConfig {
  const env = { ...(options.env ?? process.env) };
  // If the program has its own logger, LOG_LEVEL is meant for that logger, which may have other levels.
  if (options.logger !== undefined) delete env['LOG_LEVEL'];
  for (const [option, variable] of givenIn(options)) env[variable] = String(options[option]);
  const config = readConfig(env);
  // The program may change its working directory.
  return { ...config, dataDirectory: resolve(config.dataDirectory) };
}

/** Adds to a StartError which of the environment variables in its message were overridden by options. */
export function namingOptions(error: Error, options: StartOptions): Error {
  const notes = givenIn(options)
    .filter(([, variable]) => error.message.includes(variable))
    .map(([option, variable]) => `the option ${option} overrides ${variable}`);
  if (!(error instanceof StartError) || notes.length === 0) return error;
  return new StartError(error.code, `${error.message} (${notes.join(', ')})`, { cause: error });
}

function givenIn(options: StartOptions): (typeof VARIABLES)[number][] {
  return VARIABLES.filter(([option]) => options[option] !== undefined);
}
