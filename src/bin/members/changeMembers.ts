/** `mokka-cluster add_member|remove_member|replace_member`: changes the members of a running cluster. */
import { z } from 'zod';
import type { MemberChange } from '../../api';
import { memberAddressSchema } from '../../config/members/memberAddress';
import { MEMBER_NUMBER_MAX } from '../../limits/config';
import { renderMembers } from '../../prompt/render/renderTables';
import { badArgument } from '../../shared/requestErrors';
import { defineProgram, type Program } from '../../cli/shell/Program';
import { MEMBER_OPTIONS, requestMembers } from './requestMembers';

const REPEATED = `The command returns as soon as the cluster has saved the change, which then continues in the background.
It is safe to run the same command again, and that shows the progress.`;

const NUMBER_ALLOWED = 'must be the number of a member, which npx mokka-cluster members shows';
const numberSchema = z.int(NUMBER_ALLOWED).min(0, NUMBER_ALLOWED).max(MEMBER_NUMBER_MAX, NUMBER_ALLOWED);

const changeSchema = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('add'), address: memberAddressSchema }),
  z.strictObject({ type: z.literal('remove'), node: numberSchema }),
  z.strictObject({ type: z.literal('replace'), node: numberSchema, address: memberAddressSchema }),
]);

interface Change {
  readonly takes: readonly string[];
  readonly does: string;
  /**
   * Builds the change from the program's arguments, one for each item of `takes`. The caller validates the
   * result.
   */
  readonly changeOf: (words: readonly string[]) => object;
}

const CHANGES = {
  add_member: {
    takes: ['ADDRESS'],
    does: `Adds a member to the cluster. ADDRESS is tcp://HOST:PORT/KEY: gen-keys --join creates the key and prints this command.
The new node catches up as a learner, and then becomes a voter automatically.`,
    changeOf: ([address]) => ({ type: 'add', address }),
  },
  remove_member: {
    takes: ['N'],
    does: `Removes member N from the cluster permanently. If it is the leader, it hands over first.
Stop its node when the members command no longer lists it.`,
    changeOf: ([node]) => ({ type: 'remove', node: numberOf(node) }),
  },
  replace_member: {
    takes: ['N', 'ADDRESS'],
    does: `Replaces member N with a new machine, or gives it a new key. ADDRESS is tcp://HOST:PORT/KEY of the new node.
The new node gets its own number, and the old member is removed when the new one becomes a voter.
The old member is removed at once if it does not respond, or if there are seven voters.
If KEY is the current key of member N, the member keeps its number and only moves to the new address.`,
    changeOf: ([node, address]) => ({ type: 'replace', node: numberOf(node), address }),
  },
} as const satisfies Readonly<Record<string, Change>>;

export function changeProgram(name: keyof typeof CHANGES): Program {
  const { takes, does, changeOf }: Change = CHANGES[name];
  const usage = `${name} ${takes.join(' ')}`;
  const help = `npx mokka-cluster ${usage} [--node N | --url A,B,C] [--json]\n\n${does}\n\n${REPEATED}`;
  return defineProgram(help, {
    options: MEMBER_OPTIONS,
    takesWords: true,
    run: async (choice, words, { env, style }) => {
      if (words.length !== takes.length) throw badArgument(`expected ${usage}: see ${name} --help`);
      const members = await requestMembers(checkChange(changeOf(words)), choice, env);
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

/** Parses a member's number; NaN for a word that is no plain whole number. */
function numberOf(word = ''): number {
  return /^(0|[1-9]\d{0,15})$/.test(word) ? Number(word) : NaN;
}
