import { CHANGING_MEMBERS, PAIRS } from '../../../src/mokka/members/ClusterLevel';
import { PROTOCOL_VERSION } from '../../../src/transport/hello';
import type { Machine } from './Machine';
import type { SimulatedMokka } from './SimulatedMokka';
import type { SimulatedProcess } from './SimulatedProcess';
import { hasExpiry } from './expiry/expiryPlan';
import { hasTransactions } from './transactions/bankPlan';
import type { Random } from '../../support/Random';

/** The protocol version of a release that knows no level. */
const BEFORE_LEVELS = CHANGING_MEMBERS.protocolVersion - 1;

/** The part of the simulated cluster that decides about releases. */
interface RollingWorld {
  readonly founders: number;
  readonly quorum: number;
  readonly machines: readonly Machine[];
  readonly settings: { readonly seed: number; readonly rolls: boolean; readonly pairs: boolean };
  readonly leader: number | null;
  processAt(node: number): SimulatedProcess | null;
  violated(message: string): void;
}

/**
 * The release that each node runs. It may be another one after each restart, until the cluster has used a
 * feature that the earlier release does not know.
 *
 * An earlier release is today's code with a lower protocol version, so it counts as lacking the features of
 * later levels. Its messages are today's. That tests the rules of levels, which the next feature will need.
 */
export class Releases {
  /** The terms in which the feature was used. */
  private readonly usedIn: number[] = [];
  /** Whether people have begun to start only today's release. */
  private isUpgrading = false;

  constructor(
    private readonly world: RollingWorld,
    private readonly random: Random,
  ) {}

  /**
   * Returns the protocol version of the release that a node starts with. Once the feature is used, people
   * start only today's.
   */
  atStart(): number {
    if (!this.world.settings.rolls || this.isUsed || this.isUpgrading) return PROTOCOL_VERSION;
    const { seed } = this.world.settings;
    if ((hasTransactions(seed) || hasExpiry(seed)) && this.random.perMille(200)) return PAIRS.protocolVersion;
    const earlier = this.world.settings.pairs
      ? this.random.pick([BEFORE_LEVELS, PAIRS.protocolVersion - 1])
      : BEFORE_LEVELS;
    return this.random.pick([earlier, PROTOCOL_VERSION, PROTOCOL_VERSION]);
  }

  /** From now on people start only today's release, as they must before members can change. */
  upgrade(): void {
    this.isUpgrading = true;
  }

  /** Whether a process runs a release that can no longer be in the cluster. */
  isOutdated({ version }: SimulatedProcess): boolean {
    return (this.isUsed || this.isUpgrading) && version < PROTOCOL_VERSION;
  }

  /** Takes from a node what its release does not have. */
  restrict(mokka: SimulatedMokka, version: number): void {
    if (version < CHANGING_MEMBERS.protocolVersion) mokka['clusterLevel'].heard = () => undefined;
  }

  /** Somebody asks the leader for the feature. */
  useFeature(): void {
    const process = this.world.processAt(this.world.leader ?? 0);
    if (process === null || process.version < CHANGING_MEMBERS.protocolVersion) return;
    const { mokka } = process;
    const use = (): void => {
      const { term } = mokka;
      mokka['clusterLevel'].use(CHANGING_MEMBERS, (refusal) => {
        if (refusal === null) process.answer(() => this.used(term));
      });
    };
    // In a step, as all that a node does: a write that fails ends it.
    process.handle(() => mokka['step'](use));
  }

  /** A node leads: it must know of every feature that was used in an earlier term. */
  tookLead({ node, mokka, disk }: SimulatedProcess): void {
    if (this.usedIn.some((term) => term < mokka.term) && disk.level < CHANGING_MEMBERS.level)
      this.world.violated(`node ${node} leads term ${mokka.term} and does not know the cluster's level`);
  }

  /** Whether a node has saved a level. */
  private get isUsed(): boolean {
    return this.world.machines.some(({ disk }) => disk.level > 0);
  }

  private used(term: number): void {
    const { machines, founders, quorum } = this.world;
    this.usedIn.push(term);
    const onDisk = (disk: { readonly level?: number }): boolean =>
      (disk.level ?? 0) >= CHANGING_MEMBERS.level;
    const count = machines.filter(({ disk, lostDisks }) => onDisk(disk) || lostDisks.some(onDisk)).length;
    if (count < quorum)
      this.world.violated(
        `a feature is used, and its level is on ${count} disks, and ${founders} founded the cluster`,
      );
  }
}
