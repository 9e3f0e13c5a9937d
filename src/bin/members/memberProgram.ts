import type { ClusterMembers, MemberChange } from '../../api';
import { NodeUnreachableError } from '../../cli/local/NodeClient';
import { connectToChosen } from '../../cli/local/runningNodes';
import { CHANGE, SHOW } from '../../cli/commands/memberCommands';
import { stdoutJson } from '../../cli/process/stdoutJson';
import { ClusterOverHttp } from '../../cli/remote/ClusterOverHttp';
import { REMOTE_OPTIONS, REMOTE_OPTIONS_HELP, type RemoteCluster } from '../../cli/remote/remoteCluster';
import { renderMembers } from '../../cli/render/renderTables';
import type { Style } from '../../cli/render/render';
import { failedScript, type OptionValues, type ScriptResult } from '../../cli/shell/fileScript';
import { whyNpmTookOptions, parseOptions } from '../../cli/shell/parseOptions';
import { checkedNode } from '../../cli/shell/urlVariable';
import { programFailure } from '../../cli/shell/programFailure';
import { RequestError } from '../../errors';

const OPTIONS = {
  node: { type: 'string' },
  ...REMOTE_OPTIONS,
  json: { type: 'boolean' },
  help: { type: 'boolean' },
} as const;

/** The help for the options that all these programs have. */
export const OPTIONS_HELP = [
  { usage: '--node N', summary: 'the number in DATA_DIR of the node that is asked (default INDEX, else 0)' },
  ...REMOTE_OPTIONS_HELP,
  { usage: '--json', summary: 'one line of JSON, errors too' },
]
  .map(({ usage, summary }) => `  ${usage.padEnd(17)}  ${summary}`)
  .join('\n');

/** The environment of a program. */
export interface ProgramEnvironment {
  readonly env: NodeJS.ProcessEnv;
  readonly style: Style;
}

/** A program that shows the members of the cluster, and may change them first. */
export interface MemberProgram {
  readonly name: string;
  /** The text of --help. */
  readonly usage: string;
  /** Its own options. */
  readonly options?: Readonly<Record<string, { readonly type: 'string' }>>;
  /** The change that these words request; null: none. @throws RequestError BAD_ARGUMENT for wrong words */
  readonly changeOf: (words: readonly string[]) => MemberChange | null;
  /** Uses the answer. Returns fields for the JSON, and a text for people. */
  readonly use?: (
    members: ClusterMembers,
    values: OptionValues,
    env: NodeJS.ProcessEnv,
  ) => { readonly fields: object; readonly text: string } | null;
}

/** Runs a program with the words after its name. */
export async function runMemberProgram(
  { name, usage, options = {}, changeOf, use }: MemberProgram,
  args: readonly string[],
  { env, style }: ProgramEnvironment,
): Promise<ScriptResult> {
  const json = args.includes('--json');
  try {
    const all = { ...options, ...OPTIONS };
    const taken = whyNpmTookOptions('cli', Object.keys(all), env);
    if (taken !== null) throw new RequestError('BAD_ARGUMENT', taken);
    const { values, positionals } = parseOptions({ args, options: all, allowPositionals: true });
    if (values.help === true) return { status: 0, stdout: usage };
    const change = changeOf(positionals);
    const chosen = await checkedNode(values, env, change !== null);
    const members = await ('cluster' in chosen
      ? overHttp(chosen.cluster, change)
      : overSocket(chosen.directory, change));
    const used = use?.(members, values, env) ?? null;
    if (json)
      return {
        status: 0,
        stdout: stdoutJson({ command: name, ok: true, result: { ...members, ...used?.fields } }),
      };
    return {
      status: 0,
      stdout: [renderMembers(members, style), ...(used === null ? [] : [used.text])].join('\n'),
    };
  } catch (thrown) {
    return failedScript(name, json, thrown);
  }
}

/** As {@link overSocket}, at any node of a cluster. */
async function overHttp(cluster: RemoteCluster, change: MemberChange | null): Promise<ClusterMembers> {
  const node = new ClusterOverHttp(cluster);
  try {
    return await (change === null ? node.getMembers() : node.changeMembers(change));
  } catch (thrown) {
    const { code, message } = programFailure(thrown);
    // For earlier releases: their nodes do not have these paths.
    if (code === 'BAD_COMMAND' && message.includes('no such path')) throw earlierRelease('the node');
    throw thrown;
  }
}

function earlierRelease(node: string): RequestError {
  return new RequestError(
    'BAD_COMMAND',
    `${node} runs an earlier release, which cannot show or change the members: upgrade it first`,
  );
}

/** Has a node make the change, if there is one, and resolves with the members. */
async function overSocket(directory: string, change: MemberChange | null): Promise<ClusterMembers> {
  const client = await connectToChosen(directory);
  try {
    const line = change === null ? SHOW : `${CHANGE} ${JSON.stringify(change)}`;
    return (await client.request(line)) as ClusterMembers;
  } catch (thrown) {
    // For earlier releases: their nodes do not know these commands.
    if (thrown instanceof RequestError && thrown.code === 'BAD_COMMAND')
      throw earlierRelease(`the node on ${directory}`);
    if (change !== null && thrown instanceof NodeUnreachableError && thrown.sent)
      throw new RequestError(
        'UNKNOWN_OUTCOME',
        `${thrown.message}; the members may be changed: give the command again, which does no harm`,
      );
    throw thrown;
  } finally {
    client.close();
  }
}
