import type { ConsumerList } from '../shared/consumers/consumerStatus';

/** The line of `status` about consumers that have trouble; undefined if none has. */
export function consumerProblem({ consumers }: ConsumerList): string | undefined {
  const [first, ...others] = consumers.filter(({ problems }) => problems.length > 0);
  if (first === undefined) return undefined;
  const [what = ''] = first.problems.join().split(': ');
  const more =
    others.length === 0 ? '' : `; ${others.length} more ${others.length === 1 ? 'has' : 'have'} trouble`;
  return `The consumer ${JSON.stringify(first.name)} ${what}${more}: see mokka-cluster consumers.`;
}
