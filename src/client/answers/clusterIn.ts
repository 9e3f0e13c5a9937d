import { contentOf, notJoined, type NodeAnswer } from './answers';
import { isInfo } from './answerShapes';

/** The identity in a node's `info`. @throws Fault while the node does not know it; RequestError */
export function clusterIn(answer: NodeAnswer): string {
  const { identity } = contentOf(answer, isInfo);
  if (typeof identity === 'string') return identity;
  throw notJoined(answer.url);
}
