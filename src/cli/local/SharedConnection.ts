import type { NodeClient } from './NodeClient';
import { connectToChosen } from './runningNodes';

/**
 * Sends lines to a node of this machine. Lines that overlap share a connection, since a node accepts only a
 * few connections.
 */
export class SharedConnection {
  private client: Promise<NodeClient> | null = null;
  private waiting = 0;

  /** @param signal closes the connection */
  constructor(
    private readonly directory: string,
    private readonly signal: AbortSignal,
  ) {
    signal.addEventListener('abort', () => this.close(), { once: true });
  }

  /** Sends a line, and resolves with its result. It has the errors of {@link NodeClient.request}. */
  async request(line: string): Promise<unknown> {
    this.waiting++;
    try {
      const client = await (this.client ??= connectToChosen(this.directory));
      this.signal.throwIfAborted();
      return await client.request(line);
    } finally {
      if (--this.waiting === 0) this.close();
    }
  }

  private close(): void {
    // A failure to connect is reported by the requests.
    this.client?.then((client) => client.close()).catch(() => undefined);
    this.client = null;
  }
}
