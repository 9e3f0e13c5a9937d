import type { Socket } from 'node:net';
import type { SecureContext, TLSSocket } from 'node:tls';
import { ReqSocket } from './axonSockets';
import { ProtocolError } from '../shared/errors';
import {
  ANSWER_MS_MAX,
  KEEP_ALIVE_MS,
  LINK_BYTES_UNANSWERED_MAX,
  LINK_REQUESTS_UNANSWERED_MAX,
  NAME_LOOKUP_PAUSE_MS,
  PACKET_BYTES_MAX,
  RETRY_MS_MAX,
  RETRY_MS_MIN,
} from '../limits/connections';
import { lacksDescriptors } from '../system/systemErrors';
import { decodeAnswer, encodeKeepAlive, encodeRequest } from './frames';
import { connectTls } from './tls/handshake';
import type { Hello } from './hello';
import { hostAndPort, lookUpName, type NameLookup } from './nameLookup';
import { signingPart } from './tls/NodeCertificate';
import { PeerAddresses } from './PeerAddresses';
import { TlsConnection, type ConnectionOwner, type ConnectionEnding } from './TlsConnection';

/**
 * How long connecting may take until TCP's answer, ms. After a healed partition, TCP alone would wait for up
 * to a minute.
 */
const CONNECT_MS_MAX = 2000;

/** Whether packets can be sent to a peer now. If not, `reason` says why, as the end of a sentence. */
export interface LinkState {
  readonly connected: boolean;
  readonly reason?: string;
  /** Whether the peer's data belong to another cluster that had the same keys. */
  readonly isForeign?: boolean;
  /** Whether the peer runs, and does not know this node as a member. */
  readonly refusesThis?: boolean;
}

/** The TLS context and the hello with which this node identifies itself to the peer. */
export interface LinkIdentity {
  readonly secureContext: SecureContext;
  /** Returns this node's hello. Called for each connection, since members may join at any time. */
  readonly hello: () => Hello;
}

/** The peer at the other end. */
export interface LinkPeer {
  /** tcp://host:port */
  readonly address: string;
  readonly publicKey: string;
}

/**
 * This node's connection to one peer: an axon req socket with a single encrypted connection. It reconnects
 * until it is closed. Each packet is a request, and the peer's answer may contain packets too. While there is
 * no connection, packets are dropped. With several connections, axon would use them in turn.
 *
 * A peer that does not know this node's key sends its hello, and then closes the connection without a reason.
 * So after such an end, the next connection counts as connected only once the peer has answered a request. If
 * that one ends too, the peer refuses this node.
 *
 * Emits 'link' (connected: boolean), 'packet' (packet: Buffer, protocolVersion: number) and 'refused'
 * (reason: string).
 */
export class Link extends ReqSocket implements ConnectionOwner {
  readonly wrongKey = 'its key does not match the member with this address';
  private raw: Socket | null = null;
  private connection: TlsConnection | null = null;
  private reason = 'it is not connected yet';
  private isForeign = false;
  /** Whether the last 'link' event reported the link as connected. */
  private isUp = false;
  /** Whether the peer has sent its hello on this connection, and no answer yet. */
  private awaitsFirstAnswer = false;
  /** Connections in a row that the peer ended between its hello and its first answer. */
  private endedUnanswered = 0;
  private readonly port: number;
  private readonly addresses: PeerAddresses;
  /** The address of the connection or of the last try. */
  private tried: string | null = null;
  private lookupRetry: NodeJS.Timeout | null = null;
  private nextRetryMs = RETRY_MS_MIN;
  private isRetryDue = false;
  /** The number of requests, of the `ids` sent, that were answered or given up. */
  private answered = 0;
  private unansweredBytes = 0;
  private connectDeadline: NodeJS.Timeout | null = null;
  private answerDeadline: NodeJS.Timeout | null = null;
  private keepAlive: NodeJS.Timeout | null = null;

  constructor(
    readonly peer: LinkPeer,
    private readonly linkIdentity: LinkIdentity,
    lookUp: NameLookup = lookUpName,
  ) {
    super();
    const { host, port } = hostAndPort(peer.address);
    this.port = port;
    this.addresses = new PeerAddresses(host, lookUp);
    // Disables axon's queue. It grows without bound while a peer is away, and its packets would arrive stale.
    this.set('hwm', 0);
    this.on('socket error', (error: NodeJS.ErrnoException) => this.noteConnectError(error));
    // 'socket error' has reported the error already. Without this listener the event would end the process.
    this.on('error', () => undefined);
    this.on('socket close', () => this.scheduleRetry());
    this.on('reconnect attempt', () => (this.isRetryDue = false));
  }

  get state(): LinkState {
    if (this.isUp && this.connection?.isOpen === true) return { connected: true };
    if (this.endedUnanswered > 1)
      return { connected: false, reason: 'it does not know this node as a member', refusesThis: true };
    const { problem } = this.addresses;
    const foreign = this.isForeign ? { isForeign: true } : {};
    if (problem === null) return { connected: false, reason: this.reason, ...foreign };
    const reason = this.tried === null ? problem : `${this.reason}; ${problem}`;
    return { connected: false, reason, ...foreign };
  }

  /** The protocol version that both ends speak; null while the link is down. */
  get protocolVersion(): number | null {
    return this.connection?.protocolVersion ?? null;
  }

  /** Starts connecting, and reconnects until {@link close}. */
  open(): void {
    this.tryNext();
  }

  /**
   * Sends a packet as a request. Returns at once and never throws. Without a connection the packet is
   * dropped.
   */
  override send(packet: Buffer): void {
    const connection = this.connection;
    if (connection?.isOpen !== true || packet.length > PACKET_BYTES_MAX) return;
    if (this.isOverLimit(packet.length)) {
      connection.close('overload', 'it left too many requests unanswered: it is frozen or overloaded');
      return;
    }
    this.request(packet);
  }

  /** Sends the peer the identity of this node's cluster, which the node has just learned. */
  sendHello(): void {
    this.connection?.sendHello();
  }

  /** Closes the connection. The next one uses the cluster's current members. */
  reconnect(reason: string): void {
    this.connection?.close('closed', reason);
  }

  /** Closes the connection to a peer that breaks the protocol. */
  reject(reason: string): void {
    this.connection?.close('malformed', reason);
  }

  /** Closes the link for good. Resolves when none of its timers and sockets is left. */
  override async close(): Promise<void> {
    this.closing = true;
    this.connection?.close('closed', 'this node is stopping');
    this.clearTimers();
    const { raw } = this;
    if (raw !== null) await new Promise((resolve) => raw.once('close', resolve).destroy());
    // axon's `close` does not stop its reconnect timer, which keeps the process alive. But that timer is
    // short, and does nothing once the link is closed.
    if (this.isRetryDue) await new Promise((resolve) => this.once('reconnect attempt', resolve));
  }

  /** axon calls this to reconnect, with the last address. This class chooses the next address itself. */
  override connect(): this {
    this.tryNext();
    return this;
  }

  override handleErrors(raw: Socket): void {
    this.raw = raw;
    this.connectDeadline = setTimeout(() => this.checkConnected(raw), CONNECT_MS_MAX);
    super.handleErrors(raw);
  }

  override addSocket(raw: Socket): void {
    this.clearTimers();
    const { secureContext, hello } = this.linkIdentity;
    this.connection = new TlsConnection(raw, connectTls(secureContext), hello, this);
  }

  override id(): string {
    return String(this.ids++);
  }

  override pack([packet, id]: [Buffer | null, string]): Buffer {
    return packet === null ? encodeKeepAlive(id) : encodeRequest(packet, id);
  }

  memberOf(signingKey: string): string | null {
    return signingKey === signingPart(this.peer.publicKey) ? this.peer.publicKey : null;
  }

  opened(_connection: TlsConnection, socket: TLSSocket): void {
    this.socks = [socket];
    this.nextRetryMs = RETRY_MS_MIN;
    if (this.tried !== null) this.addresses.worked(this.tried);
    let sentBefore = this.ids;
    this.keepAlive = setInterval(() => {
      if (this.unanswered === 0 && this.ids === sentBefore) this.request(null);
      sentBefore = this.ids;
    }, KEEP_ALIVE_MS);
    this.awaitsFirstAnswer = true;
    if (this.endedUnanswered === 0) this.setUp(true);
    else this.request(null);
  }

  frame(_connection: TlsConnection, args: Buffer[]): void {
    const { id, packets } = decodeAnswer(args);
    const callback = this.callbacks[id];
    if (callback === undefined) throw new ProtocolError('an answer to no request');
    Reflect.deleteProperty(this.callbacks, id);
    this.answerDeadline?.refresh();
    this.awaitsFirstAnswer = false;
    this.endedUnanswered = 0;
    this.setUp(true);
    callback(packets);
  }

  closed(_connection: TlsConnection, ending: ConnectionEnding, reason: string): void {
    this.endedUnanswered = ending === 'lost' && this.awaitsFirstAnswer ? this.endedUnanswered + 1 : 0;
    this.awaitsFirstAnswer = false;
    this.socks = [];
    this.callbacks = {};
    this.answered = this.ids;
    this.unansweredBytes = 0;
    this.connection = null;
    this.clearTimers();
    this.reason = reason;
    this.isForeign = ending === 'foreign';
    this.setUp(false);
    if (ending === 'refused' || ending === 'foreign' || ending === 'malformed') this.emit('refused', reason);
  }

  private setUp(isUp: boolean): void {
    if (isUp === this.isUp) return;
    this.isUp = isUp;
    this.emit('link', isUp);
  }

  /** Connects to the peer's next address, when one is known. */
  private tryNext(): void {
    if (this.closing === true) return;
    const address = this.addresses.next();
    if (address === null) void this.awaitLookup();
    else this.connectTo(address);
  }

  private async awaitLookup(): Promise<void> {
    await this.addresses.answered();
    if (this.closing === true) return;
    const address = this.addresses.next();
    if (address === null) this.lookupRetry = setTimeout(() => this.tryNext(), NAME_LOOKUP_PAUSE_MS);
    else this.connectTo(address);
  }

  private connectTo(address: string): void {
    this.tried = address;
    super.connect(this.port, address);
  }

  /** Sends a packet as a request. With null it only checks that the peer answers. */
  private request(packet: Buffer | null): void {
    const bytes = packet?.length ?? 0;
    if (this.unanswered === 0) this.awaitAnswers();
    this.unansweredBytes += bytes;
    super.send(packet, (packets: Buffer[]) => {
      this.answered++;
      this.unansweredBytes -= bytes;
      // Read before the loop: handling one packet may close the connection, and the next packet still needs
      // the version.
      const { protocolVersion } = this;
      for (const answer of packets) this.emit('packet', answer, protocolVersion);
    });
  }

  /**
   * Handles the connect timeout. It first lets the event loop process I/O, because after long synchronous
   * work the connection may exist already.
   */
  private checkConnected(raw: Socket): void {
    setImmediate(() => {
      if (!raw.connecting) return;
      this.endedUnanswered = 0;
      this.reason = `it does not answer${this.where}`;
      raw.destroy();
    });
  }

  /**
   * Records why TCP could not connect. Later errors are ignored here, because the connection reports a better
   * reason.
   */
  private noteConnectError(error: NodeJS.ErrnoException): void {
    if (this.connectDeadline === null) return;
    this.endedUnanswered = 0;
    if (lacksDescriptors(error))
      this.reason = 'this node has no free file descriptor: raise its limit (ulimit -n)';
    else if (error.code === 'ECONNREFUSED')
      this.reason = `nothing listens there${this.where}: is the node running?`;
    else this.reason = `it cannot be reached${this.where}: ${error.code ?? error.message}`;
  }

  /** The tried address, for error messages about a peer whose address is a name. */
  private get where(): string {
    return this.addresses.isName ? ` (${this.tried})` : '';
  }

  private get unanswered(): number {
    return this.ids - this.answered;
  }

  private isOverLimit(bytes: number): boolean {
    return (
      this.unansweredBytes + bytes > LINK_BYTES_UNANSWERED_MAX ||
      this.unanswered >= LINK_REQUESTS_UNANSWERED_MAX
    );
  }

  /**
   * Sets the pause before the next attempt to connect. axon reads `retry` right after 'socket close'. Its own
   * back-off grows to 5 s, and would be reset before the handshake has succeeded.
   */
  private scheduleRetry(): void {
    this.raw = null;
    this.clearTimers();
    if (this.closing === true) return;
    this.isRetryDue = true;
    if (this.addresses.hasUntried) {
      this.retry = RETRY_MS_MIN;
      return;
    }
    this.retry = this.nextRetryMs;
    this.nextRetryMs = Math.min(RETRY_MS_MAX, Math.round(this.nextRetryMs * 1.5));
  }

  private awaitAnswers(): void {
    this.answerDeadline ??= setTimeout(() => this.checkAnswers(), ANSWER_MS_MAX);
    this.answerDeadline.refresh();
  }

  /**
   * Handles the response timeout, and closes the connection of a silent peer. It first lets the event loop
   * process I/O, because after long synchronous work the answers may be in the kernel already.
   */
  private checkAnswers(): void {
    const { answered, connection } = this;
    if (this.unanswered === 0) return;
    setImmediate(() => {
      if (connection === this.connection && answered === this.answered)
        connection?.close(
          'timeout',
          `it has not answered for ${ANSWER_MS_MAX} ms: it is frozen or overloaded`,
        );
    });
  }

  private clearTimers(): void {
    if (this.connectDeadline !== null) clearTimeout(this.connectDeadline);
    if (this.answerDeadline !== null) clearTimeout(this.answerDeadline);
    if (this.keepAlive !== null) clearInterval(this.keepAlive);
    if (this.lookupRetry !== null) clearTimeout(this.lookupRetry);
    this.connectDeadline = null;
    this.answerDeadline = null;
    this.keepAlive = null;
    this.lookupRetry = null;
  }
}
