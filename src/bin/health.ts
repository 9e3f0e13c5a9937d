/** `mokka-cluster health`: checks whether a running node of this machine can serve. */
import type { NodeInfo } from '../api';
import { inspectEarlierNode, isEarlierRelease } from '../cli/local/earlierNode';
import { inspectNode } from '../cli/local/inspectNode';
import { stdoutJson } from '../cli/process/stdout';
import { localDirectory, NODE_OPTION } from '../cli/shell/chosenNode';
import { defineProgram, JSON_OPTION } from '../cli/shell/Program';
import type { Check } from '../http/routes/probeRoutes';
import type { ClusterStatus } from '../prompt/commands/Command';
import { escapeControls } from '../text/escapeControls';

const USAGE = `npx mokka-cluster health [--live] [--node N] [--json]

Checks whether a running node on this machine can serve requests. Exits with status 0 if it can, and 1 if not.
It requests /readyz at the socket in the data directory, so run it as the node's user, with the node's DATA_DIR.`;

/** The content of an answer to a probe. An error has only `detail`. */
interface Probed {
  readonly checks?: readonly Check[];
  readonly problem?: string | null;
  readonly detail?: string;
}

export const program = defineProgram(USAGE, {
  options: {
    live: {
      type: 'boolean',
      help: 'check only that the process and its store work (/livez), even without a quorum',
    },
    ...NODE_OPTION,
    ...JSON_OPTION,
  },
  run: async ({ live = false, node, json = false }, _words, { env }) => {
    const directory = localDirectory({ node }, env);
    const probe = (await isEarlierRelease(directory)) ? probeEarlierNode : probeNode;
    const { checks = [], problem = null } = await probe(directory, live);
    const failed = checks.filter((check) => !check.ok).map(({ name }) => name);
    const ok = failed.length === 0;
    const lines = ok
      ? ['ok']
      : [`not ok, these checks failed: ${failed.join(', ')}`, ...(problem === null ? [] : [problem])];
    return {
      lines: json ? [stdoutJson({ ok, checks, problem })] : lines.map((line) => escapeControls(line)),
      status: ok ? 0 : 1,
    };
  },
});

async function probeNode(directory: string, live: boolean): Promise<Probed> {
  const { status, text } = await inspectNode(directory, live ? '/livez' : '/readyz?verbose');
  const { checks, problem, detail } = JSON.parse(text) as Probed;
  return { checks: checks ?? [{ name: 'answers', ok: status === 200 }], problem: problem ?? detail ?? null };
}

/** For 0.8.0: the same checks, from the node's `info` and `status`. */
async function probeEarlierNode(directory: string, live: boolean): Promise<Probed> {
  const { isLive, readyChecks } = await import('../http/routes/probeRoutes');
  const info = (await inspectEarlierNode(directory, 'info')) as NodeInfo;
  if (live) return { checks: [{ name: 'answers', ok: isLive(info) }] };
  const { members } = (await inspectEarlierNode(directory, 'status')) as ClusterStatus;
  return { checks: readyChecks(info, members), problem: info.problem };
}
