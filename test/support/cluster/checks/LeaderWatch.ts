import { setTimeout as delay } from 'node:timers/promises';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { LINE_SOCKET_NAME } from '../../../../src/prompt/socket/socketNames';
import { localSockets } from '../../../../src/system/localSockets';
import type { NodeInfo } from '../../../../src/api';
import type { Cluster } from '../Cluster';
import { parse } from '../../../../src/shared/shapes';

const POLL_MS = 20;

/**
 * Watches who leads which term, as `info` reports it on each node every 20 ms: through the nodes' sockets, where no line
 * of a client's is before it.
 */
export class LeaderWatch {
  /** The first node that was seen to lead a term. */
  readonly leaders = new Map<number, number>();
  /** The last report of each node. */
  readonly infos: (NodeInfo | undefined)[] = [];
  /** Two leaders of one term; null while there were none. */
  fault: string | null = null;
  private stopped = false;
  private readonly clients = new Set<Socket>();
  private readonly watching: Promise<unknown>;

  constructor(
    private readonly cluster: Cluster,
    size = 3,
  ) {
    this.watching = Promise.all(Array.from({ length: size }, (_, index) => this.watch(index)));
    // Reported by `stop`.
    this.watching.catch(() => undefined);
  }

  /** The leader of the highest term that was seen, or null before the first. */
  get latest(): number | null {
    return this.leaders.get(Math.max(...this.leaders.keys())) ?? null;
  }

  async stop(): Promise<void> {
    this.stopped = true;
    for (const client of this.clients) client.destroy();
    await this.watching;
  }

  private async watch(index: number): Promise<void> {
    while (!this.stopped) {
      // A node that does not run is polled again.
      const client = await localSockets
        .connect(this.cluster.directoryOf(index), LINE_SOCKET_NAME)
        .catch(() => null);
      if (client !== null) {
        this.clients.add(client);
        await this.askUntilItEnds(client, index);
        this.clients.delete(client);
      }
      await delay(POLL_MS);
    }
  }

  private askUntilItEnds(client: Socket, index: number): Promise<unknown> {
    createInterface(client)
      .on('error', () => undefined)
      .on('line', (line) => {
        // A killed node may leave half a line.
        const answer: { result?: NodeInfo } | null = parse(line);
        if (answer?.result !== undefined) this.note(index, answer.result);
        setTimeout(() => client.write('info\n'), POLL_MS);
      });
    client.on('error', () => undefined).write('info\n');
    if (this.stopped) client.destroy();
    return new Promise((resolve) => client.once('close', resolve));
  }

  private note(index: number, info: NodeInfo): void {
    this.infos[index] = info;
    if (info.state !== 'leader') return;
    const known = this.leaders.get(info.currentTerm) ?? index;
    if (known !== index) this.fault ??= `nodes ${known} and ${index} both led term ${info.currentTerm}`;
    this.leaders.set(info.currentTerm, known);
  }
}
