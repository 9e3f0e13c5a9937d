import type { ILoggerInterface } from 'mokka/dist/consensus/interfaces/ILoggerInterface';
import type { NodeModel } from 'mokka/dist/consensus/models/NodeModel';
import type { ServedNode } from './api';
import { readListenAddress, type ListenAddress } from './config/members/listenAddress';
import { NodeConsumers } from './consumers/NodeConsumers';
import { unknownIdentity } from './entry/RestoredEnd';
import { StartError } from './shared/errors';
import './limits/relations';
import { leaveUncaught } from './mokka/NodeEvents';
import { lowestVersionAt } from './mokka/members/ClusterLevel';
import { warmUpVoting } from './mokka/MokkaNode';
import type { LinkState } from './mokka/status/NodeView';
import { ReplicatedMokka, type ReplicatedMokkaSettings } from './mokka/ReplicatedMokka';
import { descriptorWarning } from './system/systemErrors';
import { helloOf } from './transport/hello';
import { Link, type LinkIdentity } from './transport/Link';
import { Listener } from './transport/Listener';
import { makeNodeCertificate, signingPart, type NodeCertificate } from './transport/tls/NodeCertificate';
import { RefusalLog } from './transport/RefusalLog';

interface LinkSettings {
  /**
   * tweetnacl's Ed25519 secret key for the public key in `address`, 128 hex digits. With it, this node proves
   * on its links who it is.
   */
  readonly secretKey: string;
  /**
   * `HOST[:PORT]`, where this node listens if not at `address`: behind NAT, or in a container. HOST may be
   * 0.0.0.0 or [::]. PORT is that of `address` by default.
   */
  readonly listenAddress?: string | undefined;
}

/** Mokka's logger. bunyan's can also make a child that adds fields to its records. */
type TextLogger = ILoggerInterface & { child?(fields: object): TextLogger };

/** The settings of a node that uses TCP. */
export type TCPMokkaSettings = ReplicatedMokkaSettings & LinkSettings;

/** @throws StartError BAD_CONFIG */
function listenAddressOf(settings: TCPMokkaSettings): ListenAddress | null {
  const { address, members, listenAddress } = settings;
  if (listenAddress === undefined) return null;
  return readListenAddress(listenAddress, [address, ...members], {
    source: 'settings',
    path: 'listenAddress',
  });
}

/**
 * The tutorial's TCPMokka. It sends and receives Mokka's packets over axon's req and rep sockets. Each
 * connection is TLS 1.3 between members that have proven their keys.
 *
 * Emits 'data' (packet, publicKey of the member that sent it), 'link' (publicKey, connected), and 'listening'
 * or, when it cannot listen, 'fatal' (StartError PORT_TAKEN or CANNOT_LISTEN).
 */
export class TCPMokka extends ReplicatedMokka {
  /** The req socket to each peer, by address. */
  readonly sockets = new Map<string, Link>();
  /**
   * For each member, the link whose answer brought its last packet; null if the packet came in a request of
   * the member.
   */
  private readonly cameBy = new Map<string, Link | null>();
  private listener: Listener | null = null;
  /**
   * @internal Settles when the sockets of every `disconnect` so far are closed. A node that fails disconnects
   * by itself, and a later `disconnect` must wait for those sockets too.
   */
  private socketsClosed: Promise<unknown> | null = null;
  private readonly listenAt: ListenAddress | null;
  private endWarmUp: () => void = () => undefined;
  private readonly identity: LinkIdentity & Pick<NodeCertificate, 'tlsOptions'>;
  private readonly refusals = new RefusalLog((message) => this.loggerOf('refused').error(message));
  /** @internal */
  private readonly nodeConsumers = this.withConsumers((node) => new NodeConsumers(node));

  /**
   * @throws StartError BAD_CONFIG; BAD_KEY when secretKey is no key, or not that of `address`.
   */
  constructor(settings: TCPMokkaSettings) {
    if (!Array.isArray(settings.members))
      throw new StartError(
        'BAD_CONFIG',
        'a node needs `members`: the addresses of all members, in the order of INDEX',
      );
    const { tlsOptions, secureContext, signingKey } = makeNodeCertificate(settings.secretKey);
    if (!settings.address.endsWith(signingKey))
      throw new StartError(
        'BAD_KEY',
        `the secretKey does not match the public key in this node's address, ${settings.address}`,
      );
    const listenAt = listenAddressOf(settings);
    super(settings);
    this.listenAt = listenAt;
    this.identity = {
      tlsOptions,
      secureContext,
      hello: () =>
        helloOf(
          this.clusterName,
          this.store.identity ?? (this.store.restored ? unknownIdentity(this.store.restored) : null),
          lowestVersionAt(this.store.level ?? 0),
        ),
    };
    this.addWarning(descriptorWarning);
    this.on('join', (node) => this.join(node));
    this.on('leave', (node) => this.leave(node));
  }

  override get served(): ServedNode {
    return { ...super.served, consumers: this.nodeConsumers };
  }

  /**
   * Starts to listen, and to connect to the peers that have joined. Other peers are connected when they join.
   */
  initialize(): void {
    this.loggerOf('initializing').info(`initializing reply socket on port ${this.address}`);
    this.listener = new Listener(this.identity.tlsOptions, this.identity.hello, (signingKey) =>
      this.memberOf(signingKey),
    );
    this.listener.on('message', (packet: Buffer, publicKey: string, version: number) =>
      this.take(packet, publicKey, version, null),
    );
    this.listener.on('refused', (peer: string, reason: string) => this.logRefusal(peer, reason));
    this.listener.on('stranger', (isForeign: boolean) => this.election.strangers.called(isForeign));
    this.listener.on('unbound', (error: StartError) => this.emitFatal(error));
    this.listener.on('bound', (absent: string[]) => {
      this.logAbsent(absent);
      this.emit('listening');
    });
    if (this.listenAt === null) this.listener.bind(this.address);
    else {
      const instead = this.listener.bindInstead(this.address, this.listenAt);
      this.loggerOf('listen_address').info(
        `listening on ${instead}: connections to the address above must be forwarded there`,
      );
    }
    for (const node of this.nodes.values()) this.link(node);
  }

  /** Sends a packet to a peer, or drops it. Returns at once and never throws (docs/consensus.md, mokka 9). */
  override write(address: string, packet: Buffer): void {
    const link = this.sockets.get(address);
    if (link === undefined) return;
    const { publicKey } = link.peer;
    const version = this.protocolVersionOf(publicKey);
    // If a request of this peer is being handled, its answer takes the packet along. That halves the number
    // of frames.
    if (this.listener?.reply(publicKey, packet) === true) return;
    // A packet that did not fit into the answer to the peer's request is encoded for the answer's protocol
    // version. A link with another version leads to a process of the peer that has ended, so the packet is
    // dropped.
    if (link.protocolVersion === version) link.send(packet);
  }

  override async disconnect(): Promise<void> {
    this.endWarmUp();
    try {
      await super.disconnect();
    } finally {
      const closing = [...this.sockets.values()].map((socket) => socket.close());
      const { listener } = this;
      this.listener = null;
      this.sockets.clear();
      this.socketsClosed = Promise.all([this.socketsClosed, ...closing, listener?.close()]);
      await this.socketsClosed;
    }
  }

  override connect(): void {
    if (!this.mayConnect) return;
    this.initialize();
    super.connect();
    if (this.nodes.size > 0) this.endWarmUp = warmUpVoting(this.privateKey, this.publicKey);
  }

  /** Whether packets reach a peer, and if not, why. */
  override linkState(publicKey: string): LinkState {
    const node = this.nodes.get(publicKey);
    const link = node && this.sockets.get(node.address);
    if (link === undefined) return { connected: false, reason: 'this node is not connected' };
    return { ...link.state, reachesThis: this.listener?.isReachedBy(publicKey) === true };
  }

  /** @internal */
  protected override listensElsewhere(): string | null {
    return this.listener?.elsewhere ?? null;
  }

  /**
   * The protocol version for packets to a peer; null without a connection. While a request of the peer is
   * being handled, this is the version of the connection that takes the answer. After a restart with another
   * release, the peer's two connections may have different versions for a while.
   */
  protected override protocolVersionOf(publicKey: string): number | null {
    const node = this.nodes.get(publicKey);
    const link = node && this.sockets.get(node.address);
    return this.listener?.replyVersion(publicKey) ?? link?.protocolVersion ?? null;
  }

  /** Closes the connection that brought the member's last packet, and logs that once a minute. */
  protected override peerAtFault(publicKey: string, error: Error): void {
    const link = this.cameBy.get(publicKey);
    if (link) link.reject(error.message);
    else this.listener?.reject(publicKey, error.message);
  }

  /** Sends the cluster's identity to the peers that are connected already. */
  protected override identityLearned(): void {
    this.listener?.sendHello();
    for (const link of this.sockets.values()) link.sendHello();
  }

  /**
   * Closes links of nodes that do not know the features of the cluster's new level. Their next connection is
   * refused.
   */
  protected override levelRaised(): void {
    const lowest = lowestVersionAt(this.store.level ?? 0);
    const reason = 'the cluster uses features that its release does not know';
    const isOutdated = (version: number | null | undefined): boolean => (version ?? lowest) < lowest;
    // After a restart with another release, the two connections of a peer may have different versions.
    for (const { publicKey, address } of this.nodes.values()) {
      if (isOutdated(this.listener?.protocolVersionOf(publicKey))) this.listener?.reject(publicKey, reason);
      const link = this.sockets.get(address);
      if (isOutdated(link?.protocolVersion)) link?.reconnect(reason);
    }
  }

  private take(packet: Buffer, publicKey: string, version: number, link: Link | null): void {
    this.cameBy.set(publicKey, link);
    this.receivedVersion = version;
    this.emit('data', packet, publicKey);
  }

  private link(node: NodeModel): void {
    const { address, publicKey } = node;
    const link = new Link({ address, publicKey }, this.identity);
    // A program may join a peer twice. The earlier link would reconnect for ever, even after `disconnect`.
    void this.sockets.get(address)?.close();
    this.sockets.set(address, link);
    link.on('packet', (packet: Buffer, version: number) => this.take(packet, publicKey, version, link));
    // The link emits this in the middle of its work, which a listener's error must not interrupt.
    link.on('link', (connected: boolean) => leaveUncaught(() => this.emit('link', publicKey, connected)));
    link.on('refused', (reason: string) => this.logRefusal(publicKey, reason));
    link.open();
  }

  private join(node: NodeModel): void {
    if (this.listener !== null) this.link(node);
  }

  private leave(node: NodeModel): void {
    const link = this.sockets.get(node.address);
    if (link?.peer.publicKey !== node.publicKey) return;
    void link.close();
    this.sockets.delete(node.address);
    // A member and its replacement may have the same address, which has one link.
    const other = this.nodes.values().find(({ address }) => address === node.address);
    if (other !== undefined) this.link(other);
  }

  private memberOf(signingKey: string): string | null {
    for (const publicKey of this.nodes.keys()) if (signingPart(publicKey) === signingKey) return publicKey;
    return null;
  }

  /**
   * A logger whose records have this `event`. The text stays the only argument of a
   * call, because a program's own logger may take nothing else, as in Mokka's interface.
   */
  private loggerOf(event: string): TextLogger {
    const logger: TextLogger = this.logger;
    return logger.child?.({ event }) ?? logger;
  }

  private logAbsent(absent: readonly string[]): void {
    if (absent.length > 0)
      this.loggerOf('address_absent').info(
        `not listening on ${absent.join(', ')}: this machine has no such address`,
      );
  }

  private logRefusal(peer: string, reason: string): void {
    const address = this.nodes.get(peer)?.address;
    if (address === undefined) this.refusals.stranger(`refused a connection from ${peer}: ${reason}`);
    else this.refusals.member(peer, `refused the member ${address}: ${reason}`);
  }
}
