import type { KeyOptions, PairPageOptions } from '../../../../src/api';
import type { Random } from '../../../support/Random';
import type { HolderPlan } from '../expiry/expiryPlan';
import type { BankStep } from '../transactions/bankPlan';
import type { PushPlan, SequencePlan } from './Clients';

const MS = 1000;

/** Of the logs that clients push. */
const KEYS = ['key', 'other-key', 'third-key'];

/** What a client does at a time (µs). */
export type ClientStep = { readonly at: number } & (
  | { readonly kind: 'push'; readonly plan: PushPlan }
  | { readonly kind: 'sequence'; readonly plan: SequencePlan }
  | { readonly kind: 'reader'; readonly node: number }
  | {
      readonly kind: 'get';
      readonly node: number;
      readonly which: 'last' | 'next' | 'any';
      readonly draw: number;
    }
  /** A push that was acknowledged, once more. */
  | { readonly kind: 'repeat'; readonly node: number; readonly draw: number }
  /** See {@link ListClients}. */
  | {
      readonly kind: 'list';
      readonly node: number;
      readonly what: 'latest' | 'last' | 'page';
      readonly key: string;
      readonly limit: number;
      readonly draw: number;
    }
  | { readonly kind: 'trim'; readonly node: number; readonly draw: number }
  /** See {@link PairClients}. */
  | { readonly kind: 'pair'; readonly node: number; readonly key: string }
  | { readonly kind: 'pairs'; readonly node: number; readonly options: PairPageOptions }
  | { readonly kind: 'backup'; readonly node: number }
  | { readonly kind: 'erase'; readonly node: number; readonly keys: KeyOptions }
  | { readonly kind: 'bank'; readonly step: BankStep }
  | { readonly kind: 'holder'; readonly plan: HolderPlan }
);

/** Pushes and gets. `forgets`: whether pushes fall out of what is remembered. */
export function clientStepsOf(
  random: Random,
  size: number,
  endAt: number,
  { forgets, isTrimmed }: { forgets: boolean; isTrimmed: boolean },
): ClientStep[] {
  const steps: ClientStep[] = [];
  const pause = random.pick([20, 60, 150, 300]);
  const lastNonces = [0, 0, 0];
  let count = 0;
  for (let at = 100 * MS; at < endAt; at += random.below(2 * pause) * MS) {
    const burst = random.perMille(100) ? random.between(2, 8) : 1;
    for (let each = 0; each < burst; each++) {
      if (random.perMille(350)) {
        const which = random.pick(['last', 'next', 'next', 'any'] as const);
        steps.push({ at, kind: 'get', node: random.below(size), which, draw: random.below(1000) });
        continue;
      }
      const caller = random.below(lastNonces.length);
      const nonce = (lastNonces[caller] ?? 0) + random.between(1, 3);
      const isNamed = random.perMille(500);
      if (isNamed) lastNonces[caller] = nonce;
      const isName = nonce % 3 === 0;
      const session = `${isName ? nonce : ''}${caller}${isName ? 'a' : 0}`.padStart(16, '0');
      steps.push({
        at,
        kind: 'push',
        plan: {
          key: KEYS[count % KEYS.length] ?? 'key',
          behindKey: count % 2 === 0,
          value: `v${++count}`,
          named: isNamed ? { session, nonce: isName ? 0 : nonce } : null,
          // A session that is forgotten, see RememberedPushes, needs its `since`. A name needs it after a
          // trim.
          bringsSince: forgets ? !isName || isTrimmed || count % 4 === 0 : random.perMille(500),
          behind: random.perMille(200) ? random.pick([0, 0, 0, -1, 1]) : null,
          nodes: Array.from({ length: isNamed ? random.between(1, 5) : 1 }, () => random.below(size)),
          deadline: random.pick([100, 500, 1500, 3000, 6000]),
          patience: random.pick([30, 100, 400, 1000, 2500]) * MS,
        },
      });
    }
  }
  return steps;
}

export function trimStepsOf(random: Random, size: number, endAt: number): ClientStep[] {
  const steps: ClientStep[] = [];
  const pause = random.pick([200, 600, 1500]);
  for (let at = 300 * MS; at < endAt; at += random.between(1, 2 * pause) * MS)
    steps.push({ at, kind: 'trim', node: random.below(size), draw: random.below(1000) });
  return steps;
}

/** Late retries of pushes with a name, some of them after a trim. */
export function repeatStepsOf(random: Random, size: number, endAt: number): ClientStep[] {
  const steps: ClientStep[] = [];
  const pause = random.pick([200, 600, 1500]);
  for (let at = 300 * MS; at < endAt; at += random.between(1, 2 * pause) * MS)
    steps.push({ at, kind: 'repeat', node: random.below(size), draw: random.below(1000) });
  return steps;
}

/** Reads of several logs at once. Some are of a key that has none. */
export function listStepsOf(random: Random, size: number, endAt: number): ClientStep[] {
  const steps: ClientStep[] = [];
  const pause = random.pick([50, 200, 600]);
  for (let at = 200 * MS; at < endAt; at += random.between(1, 2 * pause) * MS) {
    const what = random.pick(['latest', 'last', 'page'] as const);
    const key = random.pick([...KEYS, 'no-key']);
    const limit = random.between(1, 12);
    steps.push({ at, kind: 'list', node: random.below(size), what, key, limit, draw: random.below(1000) });
  }
  return steps;
}

/** Pushes in order, some with a condition, as the client sends them; and some live readers. */
export function sequenceStepsOf(random: Random, size: number, endAt: number): ClientStep[] {
  const steps: ClientStep[] = [];
  const pause = random.pick([150, 400, 1000]);
  for (let at = 200 * MS; at < endAt; at += random.between(1, 2 * pause) * MS) {
    const number = steps.length;
    const skipsConflicts = random.perMille(400);
    const plan = {
      skipsConflicts,
      hasNames: number % 3 === 2,
      session: String(number).padStart(16, 'c'),
      pushes: Array.from({ length: random.between(2, 9) }, (_, position) => ({
        key: random.pick(KEYS),
        value: `s${number}.${position}`,
        behind: random.perMille(60) ? position + random.pick([0, 0, 3]) : null,
        ...(skipsConflicts &&
          random.perMille(500) && { behind: random.pick([-1, 0, 0]), behindKey: random.perMille(700) }),
      })),
      nodes: Array.from({ length: random.between(1, 4) }, () => random.below(size)),
      deadline: random.pick([100, 500, 3000]),
      patience: random.pick([5, 30, 400, 1500]) * MS,
    };
    steps.push({ at, kind: 'sequence', plan });
    if (random.perMille(100)) steps.push({ at, kind: 'reader', node: random.below(size) });
  }
  return steps;
}
