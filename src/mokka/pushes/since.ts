import { RequestError } from '../../errors';
import { IDENTITY_BYTES } from '../../entry/LogPoint';
import { isEntryNumber } from '../messages/pushes';

/** An index in the log of one cluster. All entries up to it are committed. */
export interface Since {
  /** The cluster's identity, 32 hex digits. */
  readonly identity: string;
  readonly index: number;
}

const SINCE = new RegExp(`^([0-9a-f]{${2 * IDENTITY_BYTES}})-(0|[1-9][0-9]{0,15})$`);

/** Returns the text that callers keep and pass to a later push. */
export function formatSince({ identity, index }: Since): string {
  return `${identity}-${index}`;
}

/** The pushes of a batch have the same `since`. */
let last: { readonly text: string; readonly since: Since } | null = null;

/** @throws RequestError BAD_ARGUMENT */
export function parseSince(text: string): Since {
  if (text === last?.text) return last.since;
  const [, identity, digits] = SINCE.exec(text) ?? [];
  const index = Number(digits);
  if (identity === undefined || !isEntryNumber(index))
    throw new RequestError('BAD_ARGUMENT', 'since is a text that a node gave, as it gave it');
  last = { text, since: { identity, index } };
  return last.since;
}
