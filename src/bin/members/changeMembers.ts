/**
 * `mokka-cluster add_member|remove_member|replace_member`: has a running node change the members of its
 * cluster. It uses the socket in the node's data directory, or HTTP. The answer comes as soon as the cluster has saved the change.
 */
import { checkChange } from '../../cli/commands/memberCommands';
import { printResult } from '../../cli/shell/fileScript';
import { shellStyle } from '../../cli/render/render';
import { RequestError } from '../../errors';
import { OPTIONS_HELP, runMemberProgram, type MemberProgram } from './memberProgram';

const REPEATED = `It ends as soon as the cluster has saved the change, and shows the members and what the change waits for. The cluster
then goes on by itself. The same command again shows how far it is, and does no harm.`;

interface Change {
  readonly takes: readonly string[];
  readonly does: string;
  /** Makes a change of as many words as `takes` has. It is checked afterwards. */
  readonly changeOf: (words: readonly string[]) => object;
}

const CHANGES = {
  add_member: {
    takes: ['ADDRESS'],
    does: `Adds a member with a new key to the cluster. ADDRESS is tcp://HOST:PORT/KEY. gen-keys --join makes the key and prints this
command. The new node receives the log as a learner, and becomes a voter by itself.`,
    changeOf: ([address]) => ({ type: 'add', address }),
  },
  remove_member: {
    takes: ['N'],
    does: `Removes the member with this number from the cluster, for ever. If it leads, it hands over first. Stop its node when
members no longer shows it.`,
    changeOf: ([node]) => ({ type: 'remove', node: numberOf(node) }),
  },
  replace_member: {
    takes: ['N', 'ADDRESS'],
    does: `Replaces the member with this number by a new machine, or gives it a new key. ADDRESS is tcp://HOST:PORT/KEY of the new
node, which gets a number of its own. The old member is removed when the new one votes. It is removed at once if it is
silent, or if there are seven voters. If KEY is that of the member itself, the member keeps its number and moves to this
address.`,
    changeOf: ([node, address]) => ({ type: 'replace', node: numberOf(node), address }),
  },
} as const satisfies Readonly<Record<string, Change>>;

/** The name of a program that changes the members. */
export type ChangeName = keyof typeof CHANGES;

export async function run(name: ChangeName, args: readonly string[]): Promise<void> {
  const { env, stdout } = process;
  printResult(await runMemberProgram(changeProgram(name), args, { env, style: shellStyle(stdout, env) }));
}

export function changeProgram(name: ChangeName): MemberProgram {
  const { takes, does, changeOf }: Change = CHANGES[name];
  const usage = `${name} ${takes.join(' ')}`;
  return {
    name,
    usage: `npx mokka-cluster ${usage} [--node N | --url A,B,C] [--json]\n\n${does}\n\n${REPEATED}\n${OPTIONS_HELP}`,
    changeOf: (words) => {
      if (words.length === takes.length) return checkChange(changeOf(words));
      throw new RequestError('BAD_ARGUMENT', `write ${usage}; ${name} --help explains it`);
    },
  };
}

/** NaN for a word that is no plain whole number. */
function numberOf(word = ''): number {
  return /^(0|[1-9]\d{0,15})$/.test(word) ? Number(word) : NaN;
}
