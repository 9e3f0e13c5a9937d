/**
 * A message of the form `cause; outcome: advice`. An error keeps these parts, so that a caller can replace
 * one. "Nothing was stored" is true for one write, but not for the import around it.
 */
export interface ErrorParts {
  /** The node that the cause is about. */
  readonly address?: string | undefined;
  /** What happened. */
  readonly cause: string;
  /** What became of the request, as in `nothing was stored`. */
  readonly outcome?: string | undefined;
  /** What to do. */
  readonly advice?: string | undefined;
  /** What the node itself reports as its problem, in whole sentences. */
  readonly problem?: string | undefined;
  /** The key of the failed call. Only `atCaller` adds it to a message. */
  readonly key?: string | undefined;
  /** Whether the cause is a node's whole message, which came without parts and may state an outcome. */
  readonly isWhole?: boolean;
}

/** An error's message. One that states an outcome must be given in parts. */
export type Wording = string | ErrorParts;

export function joinParts({ address, cause, outcome, advice, problem }: ErrorParts): string {
  let message = address === undefined ? cause : `${address}: ${cause}`;
  if (outcome !== undefined) message += `; ${outcome}`;
  if (advice !== undefined) message += `: ${advice}`;
  return problem === undefined ? message : `${message}. ${problem}`;
}

/** The parts for a message that states another outcome. */
export function withoutOutcome(parts: ErrorParts): ErrorParts {
  const cause = parts.isWhole === true ? `one request failed (${parts.cause})` : parts.cause;
  return { ...parts, cause, outcome: undefined, isWhole: false };
}
