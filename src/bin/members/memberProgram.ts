import { join } from 'node:path';
import type { ClusterMembers, MemberChange } from '../../api';
import { NodeClient, NodeUnreachableError } from '../../cli/client/NodeClient';
import { CHANGE, SHOW } from '../../cli/commands/memberCommands';
import { renderMembers } from '../../cli/render/renderTables';
import type { Style } from '../../cli/render/render';
import { failedScript, type OptionValues, type ScriptResult } from '../../cli/shell/fileScript';
import { whyNpmTookOptions, parseOptions } from '../../cli/shell/parseOptions';
import { nodeNumber } from '../../cli/shell/shellWords';
import { requireWorkingDirectory } from '../../config/input/workingDirectory';
import { RequestError } from '../../errors';

const OPTIONS = { node: { type: 'string' }, json: { type: 'boolean' }, help: { type: 'boolean' } } as const;

/** The help for the options that all these programs have. */
export const OPTIONS_HELP = `  --node N      the number in DATA_DIR of the node that is asked (default INDEX, else 0)
  --json        one line of JSON, errors too`;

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
    const members = await requestMembers(directoryOf(values.node, env), change);
    const used = use?.(members, values, env) ?? null;
    if (json)
      return {
        status: 0,
        stdout: JSON.stringify({ command: name, ok: true, result: { ...members, ...used?.fields } }),
      };
    return {
      status: 0,
      stdout: [renderMembers(members, style), ...(used === null ? [] : [used.text])].join('\n'),
    };
  } catch (thrown) {
    return failedScript(name, json, thrown);
  }
}

function directoryOf(node: string | undefined, env: NodeJS.ProcessEnv): string {
  const directory = join(env['DATA_DIR'] ?? 'data', `node-${nodeNumber(node ?? env['INDEX'] ?? '0')}`);
  requireWorkingDirectory(directory);
  return directory;
}

/** Has a node make the change, if there is one, and resolves with the members. */
async function requestMembers(directory: string, change: MemberChange | null): Promise<ClusterMembers> {
  const client = await NodeClient.connect(directory);
  try {
    const line = change === null ? SHOW : `${CHANGE} ${JSON.stringify(change)}`;
    return (await client.request(line)) as ClusterMembers;
  } catch (thrown) {
    // For earlier releases: their nodes do not know these commands.
    if (thrown instanceof RequestError && thrown.code === 'BAD_COMMAND')
      throw new RequestError(
        'BAD_COMMAND',
        `the node on ${directory} runs an earlier release, which cannot show or change the members: upgrade it first`,
      );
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
