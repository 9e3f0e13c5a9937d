import type { ElectionLogger } from '../mokka/election/ElectionNode';
import { errorOf } from '../system/systemErrors';

type Logger = ElectionLogger & { child?(fields: object): Logger };

/**
 * Wraps a program's logger, and drops each record at which it throws. The error would otherwise
 * fail the node, or end the process.
 */
export function safeLogger(logger: Logger): Logger {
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
