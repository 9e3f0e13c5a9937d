import { z } from 'zod';
import type { ClusterMembers, MemberApi, MemberChange } from '../../api';
import { memberAddressSchema } from '../../config/members/memberAddress';
import { toError } from '../../shared/errors';
import { badArgument, RequestError } from '../../shared/requestErrors';
import { MEMBER_NUMBER_MAX } from '../../limits/config';
import type { Command } from './Command';

/**
 * The names of the socket's commands that show and change the members. CHANGE takes a {@link MemberChange} as
 * JSON.
 */
export const SHOW = 'cluster_members';
export const CHANGE = 'change_members';

const NUMBER_ALLOWED = 'must be the number of a member, which npx mokka-cluster members shows';
const numberSchema = z.int(NUMBER_ALLOWED).min(0, NUMBER_ALLOWED).max(MEMBER_NUMBER_MAX, NUMBER_ALLOWED);

const changeSchema = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('add'), address: memberAddressSchema }),
  z.strictObject({ type: z.literal('remove'), node: numberSchema }),
  z.strictObject({ type: z.literal('replace'), node: numberSchema, address: memberAddressSchema }),
]);

/**
 * Commands that `mokka-cluster members` and the programs that change members send to a node's socket. Prompts
 * do not have them, and help does not show them.
 */
export function memberCommands(api: MemberApi): readonly Command[] {
  const show = {
    name: SHOW,
    effect: 'inspect',
    parse: parseNothing,
    run: () => api.getMembers(),
    ...internal(SHOW),
  } satisfies Command<undefined, ClusterMembers>;
  const change = {
    name: CHANGE,
    effect: 'control',
    parse: (text) => checkChange(parseJson(text)),
    run: (_context, given) => api.changeMembers(given),
    ...internal(`${CHANGE} JSON`),
  } satisfies Command<MemberChange, ClusterMembers>;
  return [show, change];
}

/** Checks a change and returns it with its address in canonical form. @throws RequestError BAD_ARGUMENT */
export function checkChange(content: unknown): MemberChange {
  const parsed = changeSchema.safeParse(content);
  if (parsed.success) return parsed.data;
  const faults = parsed.error.issues.map(({ path, message }) => `${path.join('.')} ${message}`.trim());
  throw new RequestError('BAD_ARGUMENT', faults.join('; '));
}

function internal(usage: string): Pick<Command, 'usage' | 'summary' | 'internal' | 'render'> {
  const render = (result: unknown): string => JSON.stringify(result);
  return { usage, summary: 'for mokka-cluster members', internal: true, render };
}

function parseNothing(text: string): undefined {
  if (text.trim() !== '') throw badArgument(`${SHOW} takes no arguments`);
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (thrown) {
    throw badArgument(`${CHANGE} needs a change as JSON: ${toError(thrown).message}`);
  }
}
