import { CLIENT_FIND_LEADER_MS, CLIENT_LOST_MS } from '../clientLimits';
import type { NodeRequests, RequestContent } from './NodeRequests';

/** Moves a client from a follower to the leader, if that is among its endpoints. There a request takes one step less. */
export class LeaderSearch {
  private nextAt = -Infinity;

  constructor(private readonly requests: NodeRequests) {}

  /** Whether the current node is a follower, and the pause after the last search is over. */
  get isDue(): boolean {
    const { endpoints } = this.requests;
    return endpoints.stateOf(endpoints.current).role === 'follower' && performance.now() >= this.nextAt;
  }

  /**
   * Sends the probe to the other endpoints, and prefers the one that answers as the leader. Resolves then, or when all probes have
   * ended. It never rejects.
   *
   * @param probe changes nothing. Its answer has the status 200, and names the node's role.
   */
  run(probe: RequestContent, signal: AbortSignal): Promise<void> {
    const { requests } = this;
    const { endpoints } = requests;
    this.nextAt = performance.now() + CLIENT_FIND_LEADER_MS;
    return new Promise((resolve) => {
      const send = async (node: string): Promise<void> => {
        const { status } = await requests.answerTo(
          requests.newRequest(signal, node),
          probe,
          () => CLIENT_LOST_MS,
        );
        if (status !== 200 || endpoints.stateOf(node).role !== 'leader') return;
        endpoints.prefer(node);
        resolve();
      };
      const others = endpoints.urls.filter((url) => url !== endpoints.current);
      void Promise.allSettled(others.map(send)).then(() => resolve());
    });
  }
}
