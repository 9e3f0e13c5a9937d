import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import { ProtocolError, toError } from '../shared/errors';
import { ANSWERS_WAITING_MAX, FRAME_BYTES_MAX, HANDSHAKE_MS_MAX } from '../limits/connections';
import { FrameParser } from './FrameParser';
import { encodeFrame } from './frames';
import type { Handshake } from './tls/handshake';
import {
  commonVersion,
  decodeHello,
  encodeHello,
  helloMismatch,
  identityMismatch,
  knowsIdentity,
  isHello,
  type Hello,
} from './hello';
import { signingKeyOf } from './tls/NodeCertificate';
import { KiB, MiB } from '../limits/bytes';

/**
 * The size limit, in bytes, of the first frame on a link: that of the hello message, with which a peer
 * introduces itself. So a peer that is no member cannot make the node allocate memory.
 */
export const HELLO_FRAME_BYTES_MAX = 64;

/** Bytes of answers to a member that does not read them. Above this its connection is closed. */
const ANSWER_BYTES_WAITING_MAX = 16 * MiB;

/** How long, in ms, the rest of a member's frame may take after its beginning. */
const FRAME_MS_MAX = 5000;

/**
 * A connection is closed when it has received this many bytes more than UNDECRYPTED_RATIO_MAX allows for its
 * decrypted data. TLS is then buffering the bytes, or they are no frames. For comparison: a TLS record has 16
 * KiB, and a handshake with its tickets less than 8 KiB.
 */
export const UNDECRYPTED_BYTES_MAX = 256 * KiB;

/**
 * Bytes that a connection may receive for each byte that TLS has decrypted. The TLS record of a small frame
 * adds 22 bytes.
 */
export const UNDECRYPTED_RATIO_MAX = 4;

/**
 * How often each connection is checked against UNDECRYPTED_BYTES_MAX, ms. Connections that have not proven a
 * member's key may be many, and end soon. A member has proven its key, and each check of its connections
 * wakes an idle node.
 */
const UNDECRYPTED_POLL_MS = { stranger: 50, member: 1000 };

/**
 * How a connection ended. `refused`: the configurations differ. `foreign`: the data belong to different
 * clusters. `malformed`: the peer broke the protocol.
 */
export type ConnectionEnding =
  'lost' | 'refused' | 'foreign' | 'malformed' | 'timeout' | 'overload' | 'replaced' | 'closed';

/** The owner of a connection. After `closed` nothing else is called. */
export interface ConnectionOwner {
  /**
   * The public key of the member with this Ed25519 key; null when it belongs to no member that may connect
   * here.
   */
  memberOf(signingKey: string): string | null;
  /** The reason to report for a key that `memberOf` does not know. */
  readonly wrongKey: string;
  /**
   * Called when a peer with an unknown key has named this node's founders in its hello. The connection is
   * refused.
   */
  metStranger?(theirs: Hello): void;
  /** The peer has proven its key, and its hello agrees. `socket` is for axon's `socks`. */
  opened(connection: TlsConnection, socket: TLSSocket): void;
  /**
   * Handles a frame after the hello.
   *
   * @throws ProtocolError to close the connection as malformed.
   */
  frame(connection: TlsConnection, args: Buffer[]): void;
  /**
   * Called when the connection has ended. `peer` is the member's public key, or a description of a stranger.
   */
  closed(connection: TlsConnection, ending: ConnectionEnding, reason: string, peer: string): void;
}

/**
 * One connection between nodes: TLS 1.3, in which both sides prove their keys, then a hello in each
 * direction, then frames. It closes at the first fault, and has all the deadlines for that.
 *
 * {@link write} passes its bytes to the kernel before it returns. The exception is when an earlier write of
 * the same turn of the event loop has not ended: Node ends a TLS write in the turn's check phase, just before
 * callbacks of setImmediate. So before a long synchronous step, such as a sync to disk, send urgent data from
 * setImmediate.
 */
export class TlsConnection {
  /** The peer's public key, once the peer has proven it; null before, and for a stranger. */
  peer: string | null = null;
  /** The protocol version that both ends speak; null before the peer's hello. */
  protocolVersion: number | null = null;
  /** The TLS socket; null until the handshake is done. */
  private tls: TLSSocket | null = null;
  private readonly parser = new FrameParser(HELLO_FRAME_BYTES_MAX, (args) => this.takeFrame(args));
  private state: 'handshake' | 'hello' | 'open' | 'refusing' | 'closed' = 'handshake';
  private signingKey: string | null = null;
  private refusal: { readonly ending: ConnectionEnding; readonly reason: string } | null = null;
  private theirs: Hello | null = null;
  private deadline: NodeJS.Timeout | null = null;
  private readonly plaintext: PlaintextWatch;
  private watch: NodeJS.Timeout | undefined;
  private framesWaiting = 0;
  private readonly written = (): void => {
    this.framesWaiting--;
  };

  /** @param handshake begins TLS on `raw`. */
  constructor(
    private readonly raw: Socket,
    handshake: Handshake,
    private readonly hello: () => Hello,
    private readonly owner: ConnectionOwner,
  ) {
    // axon would set TCP_NODELAY only on the side that connects.
    raw.setNoDelay(true);
    raw.once('close', () => this.close('lost', this.isOpen ? BROKE : CLOSED_EARLY));
    this.setDeadline(HANDSHAKE_MS_MAX, 'the handshake timed out');
    this.plaintext = new PlaintextWatch(raw, () => this.tls);
    this.watchEvery(UNDECRYPTED_POLL_MS.stranger);
    handshake(raw, {
      secured: (tls) => this.secured(tls),
      failed: (error) => this.close('lost', describe(error)),
    });
  }

  get isOpen(): boolean {
    return this.state === 'open';
  }

  /** Sends a frame. If the peer leaves too many bytes unread, the connection is closed. */
  write(frame: Buffer): void {
    const { tls } = this;
    if (this.state === 'closed' || this.state === 'refusing' || tls === null) return;
    this.framesWaiting++;
    tls.write(frame, this.written);
    const waiting = tls.writableLength;
    if (waiting > ANSWER_BYTES_WAITING_MAX || this.framesWaiting > ANSWERS_WAITING_MAX)
      this.close('overload', `it left ${this.framesWaiting} answers of ${waiting} bytes unread`);
  }

  /** Closes the connection at once. Unsent bytes are lost. Further calls do nothing. */
  close(ending: ConnectionEnding, reason: string): void {
    if (this.state === 'closed') return;
    this.state = 'closed';
    this.clearDeadline();
    clearInterval(this.watch);
    // Destroying the TLS socket or the raw one also destroys the other.
    (this.tls ?? this.raw).destroy();
    if (this.refusal === null) this.owner.closed(this, ending, reason, this.describePeer());
    else this.owner.closed(this, this.refusal.ending, this.refusal.reason, this.describePeer());
  }

  /** Sends the peer a new hello, after this node has learned its cluster's identity. */
  sendHello(): void {
    if (this.state !== 'hello' && this.state !== 'open') return;
    this.write(encodeFrame([encodeHello(this.hello())]));
    if (this.theirs !== null) this.refusesIdentity(this.theirs);
  }

  private secured(tls: TLSSocket): void {
    if (this.state === 'closed') {
      tls.destroy();
      return;
    }
    this.tls = tls;
    tls.on('data', (chunk: Buffer) => this.receive(chunk));
    // After the peer has ended its side, an answer is useless to it. TLS would still hold its later data in
    // memory, unread.
    tls.once('end', () => this.close('lost', this.isOpen ? BROKE : CLOSED_EARLY));
    tls.on('error', (error: Error) => this.close(isOfTls(error) ? 'malformed' : 'lost', describe(error)));
    this.authenticate(tls);
  }

  private authenticate(tls: TLSSocket): void {
    const certificate = tls.getPeerX509Certificate();
    this.signingKey = certificate === undefined ? null : signingKeyOf(certificate.publicKey);
    this.peer = this.signingKey === null ? null : this.owner.memberOf(this.signingKey);
    this.state = 'hello';
    if (this.signingKey === null) this.close('refused', 'it presented no Ed25519 certificate');
    else this.write(encodeFrame([encodeHello(this.hello())]));
  }

  private receive(chunk: Buffer): void {
    if (this.state === 'closed' || this.state === 'refusing') return;
    try {
      this.parser.push(chunk);
    } catch (thrown) {
      this.close('malformed', toError(thrown).message);
      if (!(thrown instanceof ProtocolError)) throw thrown;
    }
    if (this.isOpen && this.parser.isWithinFrame && this.deadline === null)
      this.setDeadline(FRAME_MS_MAX, 'a frame was not completed in time');
  }

  private takeFrame(args: Buffer[]): void {
    if (this.state === 'open') {
      this.clearDeadline();
      if (isHello(args)) this.greetAgain(decodeHello(args));
      else this.owner.frame(this, args);
    } else if (this.state === 'hello') this.greet(decodeHello(args));
    else if (this.state === 'handshake') throw new ProtocolError('a frame came before the handshake');
  }

  private greet(theirs: Hello): void {
    const own = this.hello();
    const mismatch = helloMismatch(own, theirs);
    const reason = mismatch ?? (this.peer === null ? this.owner.wrongKey : null);
    if (reason !== null) {
      this.refuse('refused', reason);
      if (mismatch === null) this.owner.metStranger?.(theirs);
      return;
    }
    this.theirs = theirs;
    this.protocolVersion = commonVersion(own, theirs);
    if (this.refusesIdentity(theirs)) return;
    this.state = 'open';
    this.clearDeadline();
    this.watchEvery(UNDECRYPTED_POLL_MS.member);
    this.parser.bytesMax = FRAME_BYTES_MAX;
    if (this.tls !== null) this.owner.opened(this, this.tls);
  }

  /**
   * Handles a later hello. It may only add the identity that the peer has just learned, and only once, since
   * each hello costs work. The cluster's level, and with it the lowest version, may have changed since the
   * first hello.
   */
  private greetAgain(theirs: Hello): void {
    const { identity, lowestVersion } = theirs;
    if (
      this.theirs === null ||
      knowsIdentity(this.theirs) ||
      !knowsIdentity(theirs) ||
      !isDeepStrictEqual({ ...this.theirs, identity, lowestVersion }, theirs)
    )
      throw new ProtocolError('a later hello differs from the first');
    this.theirs = theirs;
    this.refusesIdentity(theirs);
  }

  private refusesIdentity(theirs: Hello): boolean {
    const reason = identityMismatch(this.hello(), theirs);
    if (reason !== null) this.refuse('foreign', reason);
    return reason !== null;
  }

  /**
   * Closes the connection after the hello has been sent. From that hello the peer can find the mismatch
   * itself.
   */
  private refuse(ending: ConnectionEnding, reason: string): void {
    this.state = 'refusing';
    this.refusal = { ending, reason };
    if (this.deadline === null)
      this.setDeadline(HANDSHAKE_MS_MAX, 'it kept the connection open after it was refused');
    this.tls?.end();
  }

  private watchEvery(ms: number): void {
    clearInterval(this.watch);
    this.watch = setInterval(() => {
      if (!this.plaintext.check()) this.close('malformed', 'it sent too many bytes that are not frames');
    }, ms);
  }

  private setDeadline(ms: number, reason: string): void {
    this.deadline = setTimeout(() => this.close('timeout', reason), ms);
  }

  private clearDeadline(): void {
    if (this.deadline === null) return;
    clearTimeout(this.deadline);
    this.deadline = null;
  }

  private describePeer(): string {
    if (this.peer !== null) return this.peer;
    return this.signingKey === null ? 'a stranger' : `a stranger with the key ${this.signingKey}`;
  }
}

const BROKE = 'the connection broke';
const CLOSED_EARLY = 'it closed the connection before its hello: it may be starting, or not know this node';

/** Whether the error was found by TLS itself, and not caused by the network. */
function isOfTls(error: Error & { code?: string }): boolean {
  return error.code?.startsWith('ERR_SSL_') === true;
}

/**
 * A readable text for an error. It prefers OpenSSL's `reason`, because OpenSSL's messages contain file names
 * and thread numbers.
 */
function describe(error: Error & { code?: string; reason?: string }): string {
  return error.reason ?? error.code ?? error.message;
}

/**
 * Checks that the incoming bytes of a connection also come out of TLS as data. Other bytes are held in memory
 * by TLS, or are messages of TLS itself, which cost this node work and answers (key updates, tickets, empty
 * records). TLS reports real errors itself; this class finds the rest.
 */
export class PlaintextWatch {
  private rawBytes = 0;
  private plainBytes = 0;
  private excessBytes = 0;

  /** @param raw the connection from which `tls` reads */
  constructor(
    private readonly raw: Pick<Socket, 'bytesRead'>,
    private readonly tls: () => Pick<Socket, 'bytesRead'> | null,
  ) {}

  /**
   * Compares the bytes received with the bytes decrypted. Returns false when too many came in for the data
   * that came out.
   */
  check(): boolean {
    const rawBytes = this.raw.bytesRead;
    const plainBytes = this.tls()?.bytesRead ?? 0;
    const excess = rawBytes - this.rawBytes - UNDECRYPTED_RATIO_MAX * (plainBytes - this.plainBytes);
    this.excessBytes = Math.max(0, this.excessBytes + excess);
    this.rawBytes = rawBytes;
    this.plainBytes = plainBytes;
    return this.excessBytes <= UNDECRYPTED_BYTES_MAX;
  }
}
