/** `mokka-cluster health`: checks whether a running node of this machine can serve. */
import type { MemberStatus, NodeInfo } from '../api';
import { NodeClient } from '../cli/local/NodeClient';
import { stdoutJson } from '../cli/process/stdoutJson';
import { NODE_OPTION, nodeNumber } from '../cli/shell/chosenNode';
import { defineProgram, JSON_OPTION } from '../cli/shell/Program';
import { readConfig } from '../config/ClusterConfig';
import type { HttpSettings } from '../config/HttpSettings';
import { isLive, readyChecks } from '../http/routes/probeRoutes';
import { httpHealth, healthText, type Health } from '../cli/local/httpHealth';

const USAGE = `npx mokka-cluster health [--live] [--node N] [--json]

Checks whether a running node on this machine can serve requests. Exits with status 0 if it can, and 1 if not.
It requests /readyz, or uses the socket in the data directory if the node has no HTTP.
Use the same environment as for the node: CLUSTER_CONFIG, DATA_DIR, HTTP_PORT and so on.`;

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
    const index = nodeNumber(node ?? env['INDEX'] ?? '0');
    const { http, dataDirectory } = readConfig({ ...env, INDEX: String(index) });
    const health = await (http === null
      ? checkOverSocket(dataDirectory, live)
      : checkOverHttp(http, dataDirectory, live));
    return { lines: [json ? stdoutJson(health) : healthText(health)], status: health.ok ? 0 : 1 };
  },
});

/** Checks over HTTP. A node with a default port may run without HTTP; then this uses the socket. */
async function checkOverHttp(http: HttpSettings, dataDirectory: string, live: boolean): Promise<Health> {
  try {
    return await httpHealth(http, live);
  } catch (thrown) {
    if (http.isDefaultPort !== true) throw thrown;
    return await checkOverSocket(dataDirectory, live).catch(() => {
      throw thrown;
    });
  }
}

async function checkOverSocket(dataDirectory: string, live: boolean): Promise<Health> {
  using client = await NodeClient.connect(dataDirectory);
  const [info, status] = await Promise.all([client.send('info'), client.send('status')]);
  const nodeInfo = info.ok ? (info.result as NodeInfo) : null;
  const answers = { name: 'answers', ok: isLive(nodeInfo) };
  if (live) return { ok: answers.ok, checks: [answers], problem: null };
  const checks = readyChecks(
    nodeInfo,
    status.ok ? (status.result as { members: readonly MemberStatus[] }).members : null,
  );
  return { ok: checks.every(({ ok }) => ok), checks, problem: nodeInfo?.problem ?? null };
}
