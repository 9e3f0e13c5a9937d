/** `mokka-cluster node`: runs the tutorial's entry point, `cluster_node`. */
import { defineProgram } from '../cli/shell/Program';
import { NODE_USAGE } from '../cli/shell/scriptUsage';

export const program = defineProgram(NODE_USAGE, {
  options: {},
  run: async () => {
    // `cluster_node` refuses all arguments, including this program's name.
    process.argv.splice(2);
    await import('../cluster_node');
    return {};
  },
});
