import type { IncomingHttpHeaders } from 'node:http';

/** The preferences of an append that the node applies (RFC 7240). Others are ignored, as the standard requires. */
export interface Preferences {
  /** `return=minimal`: an answer leaves out the key and the value, which the client has. */
  readonly minimal: boolean;
  /** `ordered`: a line is stored only after all earlier lines of its request. */
  readonly ordered: boolean;
}

/** @param canOrder whether `ordered` can be applied to this request */
export function preferencesOf({ prefer }: IncomingHttpHeaders, canOrder: boolean): Preferences {
  const wanted = String(prefer ?? '')
    .toLowerCase()
    .replace(/["\s]/g, '')
    .split(',')
    .map((preference) => preference.split(';', 1)[0]);
  return { minimal: wanted.includes('return=minimal'), ordered: canOrder && wanted.includes('ordered') };
}

/** The header that lists the applied preferences, if there are any. */
export function appliedHeader({ minimal, ordered }: Preferences): Readonly<Record<string, string>> {
  const applied = [...(ordered ? ['ordered'] : []), ...(minimal ? ['return=minimal'] : [])];
  return applied.length === 0 ? {} : { 'preference-applied': applied.join(', ') };
}
