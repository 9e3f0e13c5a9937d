import { type Server, type Socket, createServer } from 'node:net';
import type { SecureContextOptions } from 'node:tls';
import { once } from 'node:events';
import { LISTEN_VARIABLES, type ListenAddress } from '../config/members/listenAddress';
import { formatAddress } from '../config/members/Member';
import { type StartError, toError } from '../shared/errors';
import { ANSWER_PACKETS_MAX, PACKET_BYTES_MAX } from '../limits/connections';
import { cannotListen, notBound, type ListenAdvice } from '../system/systemErrors';
import { claimPort } from '../system/offeredPorts';
import { unshared } from '../system/unshared';
import { RepSocket } from './axonSockets';
import { decodeRequest, encodeAnswer } from './frames';
import { identityMismatch, type Hello } from './hello';
import { hostAndPort, lookUpName, type NameLookup } from './nameLookup';
import { TlsConnection, type ConnectionOwner, type ConnectionEnding } from './TlsConnection';
import { TlsAcceptor } from './tls/handshake';

/**
 * Accepted connections that have not yet proven to be a member's. One more closes the oldest, so that
 * strangers cannot keep members out.
 */
export const HANDSHAKES_MAX = 64;

/** Packets for the answer to the request that is being handled now. */
interface PendingReply {
  readonly publicKey: string;
  readonly protocolVersion: number | null;
  readonly packets: Buffer[];
  bytes: number;
}

/**
 * Accepts the members' connections to this node: an axon rep socket with encrypted connections, and only the
 * latest one of each member. Unauthenticated connections (strangers) get a few slots for a short time, and
 * cannot take a member's slot. Each request is answered when its handlers return, because the peer's axon
 * would otherwise keep its callback for ever.
 *
 * Emits 'message' (packet: Buffer, publicKey: string, protocolVersion: number), 'refused' (peer: string,
 * reason: string), 'bound' (the host's addresses that this machine lacks: string[]) and, when it cannot
 * listen, 'unbound' (error: StartError PORT_TAKEN or CANNOT_LISTEN). Emits 'stranger' (isForeign: boolean)
 * for a peer with an unknown key whose hello names this node's founders and a cluster identity.
 */
export class Listener extends RepSocket implements ConnectionOwner {
  /**
   * The listening address, if its host or port differs from the one that members dial; else null. Only this
   * class sets it.
   */
  elsewhere: string | null = null;
  readonly wrongKey = 'its key is not that of a member';
  /** The number of ended connections by kind of ending, for tests and for debugging. */
  readonly endings: Record<ConnectionEnding, number> = {
    lost: 0,
    refused: 0,
    foreign: 0,
    malformed: 0,
    timeout: 0,
    overload: 0,
    replaced: 0,
    closed: 0,
  };
  /** Connections that have not proven to be a member's, oldest first. */
  private readonly strangers = new Set<TlsConnection>();
  private readonly members = new Map<string, TlsConnection>();
  private answer: PendingReply | null = null;
  private servers: Server[] = [];
  private readonly acceptor: TlsAcceptor;

  /** @param memberOf returns the public key of the peer with this Ed25519 key, or null */
  constructor(
    tlsOptions: SecureContextOptions,
    private readonly hello: () => Hello,
    readonly memberOf: (signingKey: string) => string | null,
    private readonly lookUp: NameLookup = lookUpName,
  ) {
    super();
    this.acceptor = new TlsAcceptor(tlsOptions);
    // axon emits this for a broken connection, which `closed` reports anyway. Without this listener it would
    // end the process.
    this.on('error', () => undefined);
  }

  /**
   * Listens at tcp://host:port: on those addresses of the host that this machine has, and on no others.
   * axon's default host would be 0.0.0.0.
   */
  override bind(address: string): this {
    const { host, port } = hostAndPort(address);
    this.listen(host, port, adviceFor(address, false));
    return this;
  }

  /**
   * Listens at another address than the one that members dial. `dialled` only supplies the default port.
   * Returns the listening address.
   */
  bindInstead(dialled: string, { host, port }: ListenAddress): string {
    const wanted = hostAndPort(dialled);
    const ownPort = port ?? wanted.port;
    const address = formatAddress(host, ownPort);
    const isReached = ownPort === wanted.port && [wanted.host, '0.0.0.0', '::'].includes(host);
    this.elsewhere = isReached ? null : address;
    this.listen(host, ownPort, adviceFor(address, true));
    return address;
  }

  /** The listening port; null while no server listens. */
  get port(): number | null {
    const address = this.servers.find(({ listening }) => listening)?.address();
    return typeof address === 'object' && address !== null ? address.port : null;
  }

  /** The number of connections, of members and strangers. */
  get connectionCount(): number {
    return this.members.size + this.strangers.size;
  }

  /** Whether a member is connected. */
  isReachedBy(publicKey: string): boolean {
    return this.members.has(publicKey);
  }

  /** The protocol version of a member's connection; null when it has none. */
  protocolVersionOf(publicKey: string): number | null {
    return this.members.get(publicKey)?.protocolVersion ?? null;
  }

  /**
   * The protocol version of packets for {@link reply}; null when no request of this member is being handled.
   */
  replyVersion(publicKey: string): number | null {
    return this.answer?.publicKey === publicKey ? this.answer.protocolVersion : null;
  }

  /**
   * Puts a packet into the answer to this member's request, if one is being handled during this call. Returns
   * false when none is, or the answer is full.
   */
  reply(publicKey: string, packet: Buffer): boolean {
    const { answer } = this;
    if (answer?.publicKey !== publicKey || answer.packets.length === ANSWER_PACKETS_MAX) return false;
    if (answer.bytes + packet.length > PACKET_BYTES_MAX) return false;
    answer.packets.push(packet);
    answer.bytes += packet.length + PACKET_FRAMING_BYTES;
    return true;
  }

  /** Closes the connection of a member that breaks the protocol. */
  reject(publicKey: string, reason: string): void {
    this.members.get(publicKey)?.close('malformed', reason);
  }

  /** Sends all peers the identity of this node's cluster, which the node has just learned. */
  sendHello(): void {
    for (const connection of [...this.strangers, ...this.members.values()]) connection.sendHello();
  }

  /** Stops for good. Resolves when the port is free. */
  override async close(): Promise<void> {
    this.closing = true;
    for (const connection of [...this.strangers, ...this.members.values()])
      connection.close('closed', 'this node is stopping');
    await Promise.all(this.servers.map((server) => new Promise((resolve) => server.close(resolve))));
  }

  override addSocket(raw: Socket): void {
    this.strangers.add(new TlsConnection(raw, this.acceptor.accept, this.hello, this));
    if (this.strangers.size <= HANDSHAKES_MAX) return;
    const [oldest] = this.strangers;
    oldest?.close('timeout', `${HANDSHAKES_MAX} newer connections are waiting for their handshake`);
  }

  metStranger(theirs: Hello): void {
    if (theirs.identity !== null) this.emit('stranger', identityMismatch(this.hello(), theirs) !== null);
  }

  opened(connection: TlsConnection): void {
    const { peer } = connection;
    if (peer === null) return;
    this.strangers.delete(connection);
    // After a crash of the peer its old connection may remain for a while. The peer uses the latest one.
    this.members.get(peer)?.close('replaced', 'the member has reconnected');
    this.members.set(peer, connection);
  }

  frame(connection: TlsConnection, args: Buffer[]): void {
    const { id, packets } = decodeRequest(args);
    const publicKey = connection.peer ?? '';
    const { protocolVersion } = connection;
    const answer: PendingReply = { publicKey, protocolVersion, packets: [], bytes: 0 };
    this.answer = answer;
    try {
      for (const packet of packets) this.emit('message', packet, publicKey, protocolVersion);
    } finally {
      this.answer = null;
    }
    connection.write(encodeAnswer(answer.packets, id));
  }

  closed(connection: TlsConnection, ending: ConnectionEnding, reason: string, peer: string): void {
    this.endings[ending]++;
    this.strangers.delete(connection);
    if (this.members.get(peer) === connection) this.members.delete(peer);
    if (ending === 'refused' || ending === 'foreign' || ending === 'malformed')
      this.emit('refused', peer, reason);
  }

  private listen(host: string, port: number, advice: ListenAdvice): void {
    this.lookUp(host).then(
      (hosts) => this.bindAll(advice, port, hosts),
      (thrown: unknown) => this.unbound(doesNotResolve(advice, host, toError(thrown))),
    );
  }

  private unbound(error: StartError): void {
    if (this.closing !== true) this.emit('unbound', error);
  }

  private bindAll(advice: ListenAdvice, port: number, hosts: readonly string[]): void {
    if (this.closing === true) return;
    const absent: string[] = [];
    let undecided = hosts.length;
    const decided = (): void => {
      if (--undecided === 0 && absent.length < hosts.length) this.emit('bound', absent);
    };
    for (const host of hosts) {
      super.bind(unshared({ port, host }));
      const { server } = this;
      if (server === null) continue;
      this.servers.push(server);
      server.once('listening', decided);
      const notListening = (error: NodeJS.ErrnoException): void => {
        if (!isNotOfThisMachine(error)) this.unbound(notBound(advice, error));
        else if (absent.push(host) === hosts.length) this.unbound(isElsewhere(advice, hosts, error));
        decided();
      };
      // Without this listener right after `bind`, a taken port would be an uncaught exception.
      server.on('error', (error: NodeJS.ErrnoException) => {
        if (server.listening) return;
        if (error.code !== 'EADDRINUSE') notListening(error);
        else
          void claimPort(port).then((isLeft) => {
            if (this.closing === true) return;
            if (isLeft) server.listen(unshared({ port, host }));
            else notListening(error);
          });
      });
    }
  }
}

const PACKET_FRAMING_BYTES = 5;

/**
 * The advice for a node that cannot listen on an address.
 *
 * @param isListenAddress whether `listenAddress` has chosen it
 */
function adviceFor(address: string, isListenAddress: boolean): ListenAdvice {
  const where = `on ${address}`;
  if (isListenAddress)
    return { where, taken: `or choose another port in ${LISTEN_VARIABLES}`, setting: LISTEN_VARIABLES };
  return {
    where,
    taken: 'or choose other ports with START_PORT, or in cluster.json if you use one',
    setting:
      'the address in the configuration; if members reach this node through NAT or a published port, set MOKKA_LISTEN_ADDRESS=0.0.0.0',
  };
}

function doesNotResolve(
  { where, setting }: ListenAdvice,
  host: string,
  error: NodeJS.ErrnoException,
): StartError {
  const why = `the name ${host} does not resolve (${error.code ?? error.message}); check /etc/hosts or DNS, and ${setting}`;
  return cannotListen(where, why, error);
}

function isElsewhere({ where, setting }: ListenAdvice, hosts: readonly string[], error: Error): StartError {
  return cannotListen(
    where,
    `this machine has no address ${hosts.join(' and no ')}; check ${setting}`,
    error,
  );
}

/** Whether the address belongs to another machine, or its family is not supported here. */
function isNotOfThisMachine({ code }: NodeJS.ErrnoException): boolean {
  return code === 'EADDRNOTAVAIL' || code === 'EAFNOSUPPORT';
}

/**
 * Checks before a node's start that it can listen on an address. If another node holds the port only as its
 * default HTTP port, that node is made to release it.
 *
 * @param isListenAddress whether `listenAddress` has chosen the host
 * @throws StartError PORT_TAKEN or CANNOT_LISTEN, as the node would.
 */
export async function requireFreePort(host: string, port: number, isListenAddress = false): Promise<void> {
  const server = createServer();
  try {
    await once(server.listen(unshared({ port, host })), 'listening');
  } catch (thrown) {
    const error = thrown as NodeJS.ErrnoException;
    if (error.code === 'EADDRINUSE' && (await claimPort(port)))
      return requireFreePort(host, port, isListenAddress);
    throw notBound(adviceFor(formatAddress(host, port), isListenAddress), error);
  }
  server.close();
  await once(server, 'close');
}
