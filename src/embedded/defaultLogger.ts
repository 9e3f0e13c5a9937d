import { createRequire } from 'node:module';
import type * as Logging from '../cli/process/logging';
import { Stderr } from '../cli/process/Stderr';
import { StartError } from '../errors';
import type { ElectionLogger } from '../mokka/election/ElectionNode';

/**
 * The logger of `cluster_node`, which writes to stderr. Bundlers must not see its module: they fail at a native dependency of
 * bunyan, also in programs that never call `startNode`.
 *
 * @throws StartError BAD_CONFIG in a bundle
 */
export function defaultLogger(options: Logging.LoggerOptions): ElectionLogger {
  try {
    const { createNodeLogger } = createRequire(__filename)('../cli/process/logging') as typeof Logging;
    return createNodeLogger(options, new Stderr(process.stderr));
  } catch (cause) {
    throw new StartError(
      'BAD_CONFIG',
      'the default logger cannot be loaded: give startNode a logger, or mark mokka-cluster as external in your bundler',
      { cause },
    );
  }
}
