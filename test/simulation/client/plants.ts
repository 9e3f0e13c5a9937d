import type { Undo } from './wrap';

/** A known mistake, put into the client or the routes from outside. */
export interface ClientPlant {
  readonly name: string;
  readonly story: string;
  /** The rule that must catch it, as a failure names it. */
  readonly rule: string;
  plant(): Undo;
}

export const CLIENT_PLANTS: readonly ClientPlant[] = [];
