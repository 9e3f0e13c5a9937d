import { ProtocolError } from '../shared/errors';

const VERSION = 1;
const META_BYTES = 1;
const LENGTH_BYTES = 4;
const NOTHING = Buffer.alloc(0);

/**
 * Extra bytes of buffer space for the request id that follows a packet. Without it, a long packet would be
 * copied once more when the id arrives.
 */
const ID_SPARE_BYTES = 32;

/**
 * Cuts a stream of bytes into axon's frames (AMP: one byte with version and argument count, then each
 * argument with a 32-bit length prefix). It checks version, count and each length as soon as they arrive. So
 * a frame uses at most `bytesMax` bytes of memory.
 *
 * axon's own parser refuses no length. A frame with malformed JSON, a single argument or the reply id
 * `__proto__` would end the process there.
 */
export class FrameParser {
  /**
   * The bytes of an incomplete frame. They are copied together as they come, because a peer may send each
   * byte in a chunk of its own.
   */
  private held = NOTHING;
  private heldBytes = 0;
  /** The frame cannot be complete before this number of bytes. */
  private neededBytes = 0;

  /**
   * @param bytesMax limit of one frame; may be changed between frames
   * @param onFrame called with each frame's arguments, which are views of the received bytes, not copies
   */
  constructor(
    public bytesMax: number,
    private readonly onFrame: (args: Buffer[]) => void,
  ) {}

  /** Whether there is an incomplete frame. */
  get isWithinFrame(): boolean {
    return this.heldBytes > 0;
  }

  /**
   * Takes the next bytes. Calls `onFrame` for each frame that they complete.
   *
   * @throws ProtocolError when they break the format. The parser must not be used afterwards.
   */
  push(chunk: Buffer): void {
    let bytes = chunk;
    if (this.heldBytes > 0) {
      this.hold(chunk);
      if (this.heldBytes < this.neededBytes) return;
      bytes = this.held.subarray(0, this.heldBytes);
      this.held = NOTHING;
      this.heldBytes = 0;
    }
    let start = 0;
    while (start < bytes.length) {
      const args = this.readFrame(bytes, start);
      if (args === null) {
        this.hold(bytes.subarray(start));
        return;
      }
      start += frameBytes(args);
      this.onFrame(args);
    }
  }

  private hold(bytes: Buffer): void {
    const end = this.heldBytes + bytes.length;
    if (end > this.held.length) {
      // The unused part of this memory is only address space.
      const grown = Buffer.allocUnsafeSlow(Math.max(end, this.neededBytes) + ID_SPARE_BYTES);
      this.held.copy(grown, 0, 0, this.heldBytes);
      this.held = grown;
    }
    bytes.copy(this.held, this.heldBytes);
    this.heldBytes = end;
  }

  /** The arguments of the frame that begins at `start`, or null when more bytes are needed. */
  private readFrame(bytes: Buffer, start: number): Buffer[] | null {
    const meta = bytes[start] ?? 0;
    const count = meta & 0xf;
    if (meta >> 4 !== VERSION || count === 0)
      throw new ProtocolError(`a frame begins with the byte 0x${meta.toString(16)}`);
    const args: Buffer[] = [];
    let at = start + META_BYTES;
    while (args.length < count) {
      const lengthEnd = at + LENGTH_BYTES;
      if (lengthEnd > bytes.length) return this.need(lengthEnd - start);
      const end = lengthEnd + bytes.readUInt32BE(at);
      if (end - start > this.bytesMax)
        throw new ProtocolError(`a frame of over ${this.bytesMax} bytes is declared`);
      if (end > bytes.length) return this.need(end - start);
      args.push(bytes.subarray(lengthEnd, end));
      at = end;
    }
    return args;
  }

  private need(bytes: number): null {
    this.neededBytes = bytes;
    return null;
  }
}

function frameBytes(args: readonly Buffer[]): number {
  return args.reduce((sum, arg) => sum + LENGTH_BYTES + arg.length, META_BYTES);
}
