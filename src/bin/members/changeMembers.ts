/** `mokka-cluster add_member|remove_member|replace_member`: changes the members of a running cluster. */
import { z } from 'zod';
import type { MemberChange } from '../../api';
import { memberAddressSchema } from '../../config/members/memberAddress';
import { MEMBER_NUMBER_MAX } from '../../limits/config';
import { renderMembers } from '../../prompt/render/renderTables';
import { badArgument } from '../../shared/requestErrors';
import { defineProgram, type Program, JSON_OPTION } from '../../cli/shell/Program';
import { wholeNumber } from '../../prompt/commands/wholeNumber';
import { chosenNode, NODE_OPTION } from '../../cli/shell/chosenNode';
import { REMOTE_OPTIONS } from '../../cli/remote/remoteCluster';
import { ClusterOverHttp } from '../../cli/remote/ClusterOverHttp';
import { requireOneCluster } from '../../cli/shell/urlVariable';

const REPEATED = `The command returns as soon as the cluster has saved the change, which then continues in the background.
It is safe to run the same command again, and that shows the progress.`;

const NUMBER_ALLOWED = 'must be the number of a member, which npx mokka-cluster members shows';
const numberSchema = z.int(NUMBER_ALLOWED).min(0, NUMBER_ALLOWED).max(MEMBER_NUMBER_MAX, NUMBER_ALLOWED);

const changeSchema = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('add'), address: memberAddressSchema }),
  z.strictObject({ type: z.literal('remove'), node: numberSchema }),
  z.strictObject({ type: z.literal('replace'), node: numberSchema, address: memberAddressSchema }),
]);

const CHANGES = {
  add_member: {
    type: 'add',
    takes: ['ADDRESS'],
    does: `Adds a member to the cluster. ADDRESS is tcp://HOST:PORT/KEY: gen-keys --join creates the key and prints this command.
The new node catches up as a learner, and then becomes a voter automatically.`,
  },
  remove_member: {
    type: 'remove',
    takes: ['N'],
    does: `Removes member N from the cluster permanently. If it is the leader, it hands over first.
Stop its node when the members command no longer lists it.`,
  },
  replace_member: {
    type: 'replace',
    takes: ['N', 'ADDRESS'],
    does: `Replaces member N with a new machine, or gives it a new key. ADDRESS is tcp://HOST:PORT/KEY of the new node.
The new node gets its own number, and the old member is removed when the new one becomes a voter.
The old member is removed at once if it does not respond, or if there are seven voters.
If KEY is the current key of member N, the member keeps its number and only moves to the new address.`,
  },
};

export function changeProgram(name: keyof typeof CHANGES): Program {
  const { type, takes, does } = CHANGES[name];
  const usage = `${name} ${takes.join(' ')}`;
  const help = `npx mokka-cluster ${usage} [--node N | --url A,B,C] [--json]\n\n${does}\n\n${REPEATED}`;
  return defineProgram(help, {
    options: { ...NODE_OPTION, ...REMOTE_OPTIONS, ...JSON_OPTION },
    takesWords: true,
    run: async (choice, words, { env, style }) => {
      if (words.length !== takes.length) throw badArgument(`expected ${usage}: see ${name} --help`);
      const change = checkChange({
        type,
        ...(takes.includes('N') && { node: wholeNumber(words[0] ?? '', 0) }),
        ...(takes.includes('ADDRESS') && { address: words.at(-1) }),
      });
      const cluster = chosenNode(choice, env);
      await requireOneCluster(choice, cluster, env);
      const members = await new ClusterOverHttp(cluster).changeMembers(change);
      return { lines: [renderMembers(members, style)], result: members };
    },
  });
}

/** Checks a change and returns it with its address in canonical form. @throws RequestError BAD_ARGUMENT */
function checkChange(content: unknown): MemberChange {
  const parsed = changeSchema.safeParse(content);
  if (parsed.success) return parsed.data;
  const faults = parsed.error.issues.map(({ path, message }) => `${path.join('.')} ${message}`.trim());
  throw badArgument(faults.join('; '));
}
