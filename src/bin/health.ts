/**
 * `mokka-cluster health [--live] [--node N] [--json]`: checks whether a running node of this machine can serve. It
 * uses the node's own HTTP. If the node has none, it uses the socket in the data directory. Status 0: the node
 * can serve; 1: it cannot, or does not answer; 2: wrong usage or configuration.
 */
import type { MemberStatus, NodeInfo } from '../api';
import { NodeClient } from '../cli/local/NodeClient';
import { stdoutJson } from '../cli/process/stdoutJson';
import { parseOptions } from '../cli/shell/parseOptions';
import { endWithError } from '../cli/shell/programFailure';
import { nodeNumber } from '../cli/shell/chosenNode';
import { readConfig } from '../config/ClusterConfig';
import type { HttpSettings } from '../config/HttpSettings';
import { readyChecks } from '../http/routes/probeRoutes';
import { httpHealth, healthText, type Health } from '../cli/local/httpHealth';

const USAGE = `npx mokka-cluster health [--live] [--node N] [--json]

Whether a running node of this machine can serve: status 0, else 1. It asks the node's own HTTP (/readyz), or, where it
serves none, the socket in its data directory. The environment is the node's own (CLUSTER_CONFIG, DATA_DIR, HTTP_PORT …).
  --live     only whether the process and its store work (/livez): a lost quorum is no reason to start it again
  --node N   the node's number (default INDEX, else 0)
  --json     one line of JSON`;

const OPTIONS = {
  live: { type: 'boolean' },
  node: { type: 'string' },
  json: { type: 'boolean' },
  help: { type: 'boolean', short: 'h' },
} as const;

export async function run(args: readonly string[]): Promise<void> {
  try {
    const { values } = parseOptions({ args, options: OPTIONS });
    if (values.help === true) {
      console.log(USAGE);
      return;
    }
    const { env } = process;
    const node = nodeNumber(values.node ?? env['INDEX'] ?? '0');
    const { http, dataDirectory } = readConfig({ ...env, INDEX: String(node) });
    const live = values.live === true;
    const health = await (http === null
      ? checkOverSocket(dataDirectory, live)
      : checkOverHttp(http, dataDirectory, live));
    console.log(values.json === true ? stdoutJson(health) : healthText(health));
    process.exitCode = health.ok ? 0 : 1;
  } catch (thrown) {
    endWithError(thrown);
  }
}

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
  const client = await NodeClient.connect(dataDirectory);
  try {
    const [info, status] = await Promise.all([client.send('info'), client.send('status')]);
    if (live) return { ok: info.ok, checks: [{ name: 'answers', ok: info.ok }], problem: null };
    const nodeInfo = info.ok ? (info.result as NodeInfo) : null;
    const checks = readyChecks(
      nodeInfo,
      status.ok ? (status.result as { members: readonly MemberStatus[] }).members : null,
    );
    return { ok: checks.every(({ ok }) => ok), checks, problem: nodeInfo?.problem ?? null };
  } finally {
    client.close();
  }
}
