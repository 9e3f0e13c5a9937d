import type { NodeAnswer } from '../answers/answers';
import type { Endpoints } from './Endpoints';

/** While requests go to a follower, the other endpoints are probed for the leader this often, ms. */
const CLIENT_FIND_LEADER_MS = 2_000;

/** A request whose answer names the node's role. */
export const ROLE_PROBE = { path: '/readyz?quorum', isShared: true };

/**
 * Moves a client from a follower to the leader, if that is among its endpoints. There a request takes one
 * network hop less.
 */
export class LeaderSearch {
  private nextAt = -Infinity;

  constructor(private readonly endpoints: Endpoints) {}

  /** Whether the current node is a follower, and the pause after the last search is over. */
  get isDue(): boolean {
    const { endpoints } = this;
    return endpoints.stateOf(endpoints.current).role === 'follower' && performance.now() >= this.nextAt;
  }

  /**
   * Probes the other endpoints, and prefers the one that answers as the leader. Resolves then, or when all
   * probes have ended. It never rejects.
   *
   * @param probe a request without side effects, whose answer has the status 200 and names the node's role
   */
  run(probe: (node: string) => Promise<NodeAnswer>): Promise<void> {
    const { endpoints } = this;
    this.nextAt = performance.now() + CLIENT_FIND_LEADER_MS;
    return new Promise((resolve) => {
      const send = async (node: string): Promise<void> => {
        const { status } = await probe(node);
        if (status !== 200 || endpoints.stateOf(node).role !== 'leader') return;
        endpoints.prefer(node);
        resolve();
      };
      const others = endpoints.urls.filter((url) => url !== endpoints.current);
      void Promise.allSettled(others.map(send)).then(() => resolve());
    });
  }
}
