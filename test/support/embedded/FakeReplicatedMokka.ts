import type { ClusterName } from '../../../src/api';
import { clusterNameOf } from '../../../src/config/members/clusterFingerprint';
import { Strangers } from '../../../src/mokka/election/Joining';
import { MemoryLogStore } from '../../../src/storage/MemoryLogStore';
import { Mokka } from 'mokka';

/** Replaces src/mokka/ReplicatedMokka: a cluster's members without elections and logs, only their links. */
export abstract class ReplicatedMokka extends Mokka {
  /** Links read of it which cluster the node is of. */
  protected readonly store = new MemoryLogStore();

  /** The listener reports unknown callers to it. */
  protected readonly election = { strangers: new Strangers({ now: () => 0 }) };

  protected readonly mayConnect = true;

  get clusterName(): ClusterName {
    return clusterNameOf([this.publicKey, ...this.nodes.keys()]);
  }

  override connect(): void {
    // Mokka's own would start to elect.
  }

  protected withConsumers(): void {
    // There is no log with consumers.
  }

  protected addWarning(): void {
    // There is no `info` to show it.
  }

  /**
   * As in a real node, an error without a listener is thrown. So a test whose port is taken fails with that
   * cause.
   */
  protected emitFatal(error: Error): void {
    if (this.listenerCount('fatal') > 0) this.emit('fatal', error);
    else
      queueMicrotask(() => {
        throw error;
      });
  }

  override disconnect(): Promise<void> {
    return Promise.resolve();
  }
}
