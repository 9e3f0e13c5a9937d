import { NodeConsumers } from '../../../src/consumers/NodeConsumers';
import type { LogLimits } from '../../../src/mokka/context';
import { CLOCK_JUMP_REST_MS } from '../../../src/limits/trims';
import NodeStates from 'mokka/dist/consensus/constants/NodeStates';
import type { LinkState } from '../../../src/mokka/status/NodeView';
import { ReplicatedMokka, type ReplicatedMokkaSettings } from '../../../src/mokka/ReplicatedMokka';
import { Retention } from '../../../src/mokka/Retention';
import type { Entry } from '../../../src/entry/Entry';
import { PROTOCOL_VERSION, PROTOCOL_VERSION_LOWEST } from '../../../src/transport/hello';

/** Where the packets of a simulated node go. */
export interface SimulatedLinks {
  send(address: string, packet: Buffer): void;
  isLinked(publicKey: string): boolean;
  /** The protocol version that this node and a peer both support; null while the peer does not run. */
  versionTo(publicKey: string): number | null;
  /** The node supports fewer versions than before. */
  levelRaised(): void;
}

/**
 * Retention looks at the log once a minute, and no schedule lasts that long. So its clock runs faster by this
 * factor.
 */
export const RETENTION_PACE = 100;

/** The pause of trims after a jump of the cluster's time, in simulated ms. */
export const PAUSE_MS = CLOCK_JUMP_REST_MS / RETENTION_PACE;

/** A simulated earlier release has the messages of the oldest real one: see Releases. */
const wireVersion = (version: number): number => Math.max(version, PROTOCOL_VERSION_LOWEST);

/**
 * The shipped node on simulated links; nothing else of it is changed. It can be looked into for the checks.
 */
export class SimulatedMokka extends ReplicatedMokka {
  /** null until {@link protectConsumers}. */
  consumers: NodeConsumers | null = null;

  constructor(
    settings: ReplicatedMokkaSettings,
    private readonly links: SimulatedLinks,
    limits: Partial<LogLimits> = {},
  ) {
    super(settings, { CLOCK_JUMP_REST_MS: PAUSE_MS, ...limits });
    this['versionOf'] = (peer) => wireVersion(links.versionTo(peer) ?? PROTOCOL_VERSION);
    const { retention } = this;
    if (retention === undefined) return;
    const tick = retention.tick.bind(retention);
    retention.tick = (now) => tick(now * RETENTION_PACE);
  }

  /** Trims the log as the cluster's settings say; undefined if they retain all logs. */
  get retention(): Retention | undefined {
    return this['timed'].find((part) => part instanceof Retention);
  }

  /** Serves consumers, and makes trims wait for them, as TCPMokka does. */
  protectConsumers(): void {
    this.consumers = this.withConsumers((node) => new NodeConsumers(node));
  }

  override write(address: string, packet: Buffer): void {
    this.links.send(address, packet);
  }

  override linkState(publicKey: string): LinkState {
    return { connected: this.links.isLinked(publicKey) };
  }

  protected override protocolVersionOf(publicKey: string): number | null {
    return this.links.versionTo(publicKey);
  }

  protected override levelRaised(): void {
    this.links.levelRaised();
  }

  /** A packet of a member arrives, on a link of this version. */
  take(packet: Buffer, sender: string, version: number): void {
    this.receivedVersion = wireVersion(version);
    this.emit('data', packet, sender);
  }

  get leads(): boolean {
    return this.state === NodeStates.LEADER;
  }

  /** Whether it leads, and knows of room for logs on the disks of a quorum. */
  get hasRoom(): boolean {
    return this.leads && this['replicatedLog'].fullness === null;
  }

  /** Index up to which its leader needs it to store entries, whatever room it has. */
  get neededIndex(): number {
    return this['replicatedLog']['following']['neededIndex'];
  }

  /** Index up to which this node knows that entries are committed. */
  get commitIndex(): number {
    return this['replicatedLog'].localLog.commitIndex;
  }

  /** Index of the last log that this node knows to be committed. */
  get committedIndex(): number {
    return this['replicatedLog'].localLog.committedLogNumber;
  }

  entryAt(index: number): Entry | null {
    return this['replicatedLog'].localLog.entryAt(index);
  }
}
