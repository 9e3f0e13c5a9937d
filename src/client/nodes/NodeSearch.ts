import { CLIENT_PAUSE_MS_MAX } from '../clientLimits';
import { ENDED, onAbort, wait } from '../waits';
import type { Endpoints } from './Endpoints';

/** The pause between two probes grows by this factor. Doubling would notice the end of an election later. */
const CLIENT_SEARCH_PAUSE_GROWTH = 1.25;

/** Resolves with whether a node can serve. */
export type ProbeNode = (node: string, signal: AbortSignal) => Promise<boolean>;

interface Search {
  readonly ending: AbortController;
  readonly waiting: Set<(node: string) => void>;
}

/**
 * Finds a node that can serve. It probes one node after the other, and the first to pass wins. Earlier probes
 * stay open, so a slow node passes too. All overdue requests to one node share one search, which ends with
 * the last of them.
 */
export class NodeSearch {
  /** When the node of an overdue request last failed a probe, monotonic ms. Only this class sets it. */
  outageAt = -Infinity;
  private readonly searches = new Map<string, Search>();

  constructor(
    private readonly endpoints: Endpoints,
    private readonly probe: ProbeNode,
  ) {}

  /** A new NodeSearch, whose probes no other request shares. */
  unshared(): NodeSearch {
    return new NodeSearch(this.endpoints, this.probe);
  }

  /**
   * Resolves with a node that has passed a probe, or with `first` when the signal is aborted.
   *
   * @param aloneMs how long only `first` is probed
   */
  find(first: string, aloneMs: number, signal: AbortSignal): Promise<string> {
    if (signal.aborted) return Promise.resolve(first);
    const search = this.searches.get(first) ?? { ending: new AbortController(), waiting: new Set() };
    if (search.waiting.size === 0) void this.run(first, aloneMs, search);
    this.searches.set(first, search);
    return new Promise((resolve) => {
      const end = (node = first): void => {
        unlisten();
        resolve(node);
        search.waiting.delete(end);
        if (search.waiting.size > 0) return;
        this.searches.delete(first);
        search.ending.abort(ENDED);
      };
      const unlisten = onAbort(signal, end);
      search.waiting.add(end);
    });
  }

  private async run(first: string, aloneMs: number, { ending: { signal }, waiting }: Search): Promise<void> {
    const { endpoints } = this;
    // Clients that fail over together must not all go to the same node.
    const direction = Math.random() < 0.5 ? 1 : -1;
    for (let step = 0, pause = aloneMs; !signal.aborted; step++) {
      const node = endpoints.after(first, direction * step);
      if (step >= endpoints.urls.length) endpoints.stateOf(node).reconnects = true;
      void this.probe(node, signal).then((passes) => {
        if (passes) for (const end of waiting) end(node);
        else if (node === first && !signal.aborted) this.outageAt = performance.now();
      });
      await wait(pause, signal);
      pause = Math.min(CLIENT_PAUSE_MS_MAX, CLIENT_SEARCH_PAUSE_GROWTH * pause);
    }
  }
}
