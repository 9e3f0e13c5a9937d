import type { SimulatedCluster } from '../../simulator/SimulatedCluster';
import { MS } from '../ClientProcess';

/** Bytes that travel together. The connections of a link take turns after each segment. */
const SEGMENT_BYTES = 8 * 1024;

/** The kernel still sends this many bytes of a socket that its process has closed. */
const KERNEL_BYTES = 64 * 1024;

/** A lost segment is sent again after this time, µs. */
const RETRANSMIT = 200 * MS;

/** One direction of a program's link. All its connections share it. */
export interface Link {
  readonly bytesPerMs: number;
  /** The time that the next segment travels, µs. */
  delay(): number;
  busyUntil: number;
}

interface Segment {
  readonly bytes: number;
  readonly arrive: () => void;
}

/** One direction of a TCP connection: segments arrive in order, however late. */
export class Pipe {
  /** Nothing passes until this time, µs. */
  silentUntil = 0;
  /** Called when all segments have left. */
  onEmpty: () => void = () => undefined;
  private queue: Segment[] = [];
  private isSending = false;
  private lastArrival = 0;

  constructor(
    private readonly world: Pick<SimulatedCluster, 'now' | 'at'>,
    private readonly link: Link,
    private readonly isBlackHoled: () => boolean,
  ) {}

  send(arrive: () => void, bytes = 0): void {
    this.queue.push({ bytes, arrive });
    if (this.isSending) return;
    this.isSending = true;
    this.world.at(this.world.now, () => this.sendNext());
  }

  sendBytes(bytes: Buffer, arrive: (piece: Buffer) => void): void {
    for (let at = 0; at < bytes.length; at += SEGMENT_BYTES) {
      const piece = bytes.subarray(at, at + SEGMENT_BYTES);
      this.send(() => arrive(piece), piece.length);
    }
  }

  /** Drops what the sender's kernel has not taken yet. */
  dropUnsent(): void {
    let total = 0;
    this.queue = this.queue.filter(({ bytes }) => (total += bytes) <= KERNEL_BYTES);
  }

  private sendNext(): void {
    const { world, link } = this;
    if (world.now < this.silentUntil || this.isBlackHoled()) {
      world.at(Math.max(this.silentUntil, world.now + RETRANSMIT), () => this.sendNext());
      return;
    }
    const segment = this.queue.shift();
    if (segment === undefined) {
      this.isSending = false;
      this.onEmpty();
      return;
    }
    link.busyUntil = Math.max(link.busyUntil, world.now) + Math.round((segment.bytes / link.bytesPerMs) * MS);
    this.lastArrival = Math.max(this.lastArrival, link.busyUntil + link.delay());
    world.at(this.lastArrival, segment.arrive);
    // A head or an end travels with the bytes beside it.
    if (segment.bytes === 0 || this.queue[0]?.bytes === 0) this.sendNext();
    else world.at(link.busyUntil, () => this.sendNext());
  }
}
