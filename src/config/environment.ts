import { z } from 'zod';
import { dataDirectoryOf } from './input/dataDirectory';
import { badConfig, quote, toFaults } from './input/faults';
import { PORT_MAX } from './members/Member';

/** bunyan's levels. The first writes all records, the last the fewest. */
export const LOG_LEVELS = ['trace', 'debug', 'info', 'warn', 'error', 'fatal'] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

/** A node's environment variables, with defaults for most that are not set. */
export interface Environment {
  readonly index: number;
  readonly startPort: number | undefined;
  readonly dataDirectory: string;
  readonly logLevel: LogLevel | undefined;
  readonly clusterFile: string | undefined;
  readonly keyFile: string | undefined;
  /** Where the node listens. It is not checked yet, because the allowed values depend on the members. */
  readonly listenAddress: string | undefined;
  readonly httpPort: number | 'off' | undefined;
}

/**
 * A whole number as people write it: no sign, no leading zeros, no other base. Spaces around numbers and
 * fixed words are removed first, because `set INDEX=0 && …` on Windows gives "0 ". Spaces around a path are
 * kept, because they may be part of it.
 */
const WHOLE_NUMBER = /^(0|[1-9]\d*)$/;

const PORT_OR_OFF = /^([1-9]\d{0,4}|off)$/;

const INDEX_ALLOWED = "must be this node's number, such as INDEX=0 for the first member";
const PORT_ALLOWED = `must be a port from 1 to ${PORT_MAX}, or off`;

const word = z.string().trim();

const environmentSchema = z
  .object({
    INDEX: z
      .string({
        error: ({ input }) => (input === undefined ? `is not set: it ${INDEX_ALLOWED}` : 'must be a string'),
      })
      .trim()
      .regex(WHOLE_NUMBER, showing(INDEX_ALLOWED)),
    START_PORT: word.regex(WHOLE_NUMBER, showing('must be the port of node 0, a whole number')).optional(),
    DATA_DIR: directoryOrFile('directory').optional(),
    LOG_LEVEL: word.pipe(z.enum(LOG_LEVELS, showing(`must be one of ${LOG_LEVELS.join(', ')}`))).optional(),
    CLUSTER_CONFIG: directoryOrFile('cluster.json').optional(),
    NODE_KEY_FILE: directoryOrFile('key file').optional(),
    MOKKA_LISTEN_ADDRESS: z.string().optional(),
    // For 0.8.0: its kubernetes.yaml sets this name.
    LISTEN_ADDRESS: z.string().optional(),
    // `system/v8Flags` reads it.
    MOKKA_V8_FLAGS: word.regex(/^(on|off)$/, showing('must be on or off')).optional(),
    HTTP_PORT: word.regex(PORT_OR_OFF, showing(PORT_ALLOWED)).optional(),
  })
  .check(({ value, issues }) => {
    // If these variables were ignored, a node could run with another port or key than its user believes.
    if (value.CLUSTER_CONFIG === undefined && value.NODE_KEY_FILE !== undefined)
      issues.push(conflict('NODE_KEY_FILE', 'needs CLUSTER_CONFIG: without it the demo keys are used'));
    if (value.CLUSTER_CONFIG !== undefined && value.START_PORT !== undefined)
      issues.push(conflict('START_PORT', 'must be unset: the ports come from the CLUSTER_CONFIG file'));
    if (Number(value.HTTP_PORT) > PORT_MAX) issues.push(conflict('HTTP_PORT', PORT_ALLOWED));
  });

/**
 * Reads a node's environment variables. A variable that is set but empty is a fault; it does not get the
 * default.
 *
 * @throws StartError BAD_CONFIG with all faults.
 */
export function readEnvironment(env: NodeJS.ProcessEnv): Environment {
  const parsed = environmentSchema.safeParse(env);
  if (!parsed.success) throw badConfig('environment', toFaults(parsed.error));
  const { data } = parsed;
  return {
    index: Number(data.INDEX),
    startPort: data.START_PORT === undefined ? undefined : Number(data.START_PORT),
    dataDirectory: dataDirectoryOf(env),
    logLevel: data.LOG_LEVEL,
    clusterFile: data.CLUSTER_CONFIG,
    keyFile: data.NODE_KEY_FILE,
    listenAddress: data.MOKKA_LISTEN_ADDRESS ?? data.LISTEN_ADDRESS,
    httpPort:
      data.HTTP_PORT === undefined || data.HTTP_PORT === 'off' ? data.HTTP_PORT : Number(data.HTTP_PORT),
  };
}

/** A message that ends with the refused value. */
function showing(allowed: string): { error: (issue: { input?: unknown }) => string } {
  return { error: ({ input }) => `${allowed} (it is ${quote(String(input))})` };
}

function directoryOrFile(what: string): z.ZodString {
  return z.string().min(1, `is set but empty: name a ${what}, or unset it`);
}

function conflict(name: string, message: string): z.core.$ZodRawIssue {
  return { code: 'custom', path: [name], message, input: undefined };
}
