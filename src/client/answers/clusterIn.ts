import { Fault, RequestError } from '../clientErrors';
import { contentOf, type NodeAnswer } from './answers';
import { isInfo } from './answerShapes';

/** The identity in a node's `info`. @throws Fault while the node does not know it; RequestError */
export function clusterIn(answer: NodeAnswer): string {
  const { identity } = contentOf(answer, isInfo);
  if (typeof identity === 'string') return identity;
  const message = `${answer.url} does not know its cluster's identity yet: try again when the cluster has a leader`;
  throw new Fault(new RequestError('NO_LEADER', message), false);
}
