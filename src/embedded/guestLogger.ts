import { createRequire } from 'node:module';
import type * as Logging from '../node/logging';
import { Stderr } from '../system/Stderr';
import { StartError } from '../shared/errors';
import type { ElectionLogger } from '../mokka/election/ElectionNode';
import { errorOf } from '../system/systemErrors';

type Logger = ElectionLogger & { child?(fields: object): Logger };

/** The logger of a node inside a program: the program's own, or else the default. Its methods never throw. */
export function guestLogger(own: Logger | undefined, options: Logging.LoggerOptions): ElectionLogger {
  return safeLogger(own ?? defaultLogger(options));
}

/**
 * The logger of `cluster_node`, which writes to stderr. Bundlers must not see its module: they fail at a
 * native dependency of bunyan, also in programs that never call `startNode`.
 *
 * @throws StartError BAD_CONFIG in a bundle
 */
function defaultLogger(options: Logging.LoggerOptions): ElectionLogger {
  try {
    const { createNodeLogger } = createRequire(__filename)('../node/logging') as typeof Logging;
    return createNodeLogger(options, new Stderr(process.stderr));
  } catch (cause) {
    throw new StartError(
      'BAD_CONFIG',
      'the default logger cannot be loaded: give startNode a logger, or mark mokka-cluster as external in your bundler',
      { cause },
    );
  }
}

/**
 * Drops each record at which a logger throws. The error would otherwise fail the node, or end the process.
 */
function safeLogger(logger: Logger): Logger {
  const at =
    (level: keyof ElectionLogger) =>
    (...record: unknown[]): void =>
      void errorOf(() => logger[level](...record));
  return {
    trace: at('trace'),
    debug: at('debug'),
    info: at('info'),
    warn: at('warn'),
    error: at('error'),
    child: (fields) => safeLogger(logger.child?.(fields) ?? logger),
  };
}
