import { REGISTER_LEVEL } from '../../storage/MemberRegister';
import { PROTOCOL_VERSION_LOWEST } from '../../transport/hello';
import type { NodeInfo } from '../../api';
import { StartError } from '../../shared/errors';
import { ERASURE_LEVEL, PAIRS_LEVEL, TRANSACTIONS_LEVEL, type LogStore } from '../../storage/LogStore';
import { PacketType, type ElectionPacket } from '../messages/ElectionPacket';
import { hasQuorum, type Report, type Voters } from './Members';
import { ASKS_FOR_LEVEL } from '../../shared/consumers/records';

/** A feature that nodes of an earlier release do not know, so that its data must never reach them. */
export interface Feature {
  readonly name: string;
  /** The cluster's level that the first use of the feature needs: 1, 2, 3, … */
  readonly level: number;
  /**
   * The protocol version that a node must support for the feature. No earlier release supports that version.
   */
  readonly protocolVersion: number;
}

/** Members that change while the cluster runs. */
export const CHANGING_MEMBERS: Feature = {
  name: 'changing members',
  level: REGISTER_LEVEL,
  protocolVersion: 8,
};

/** A feature with entries of a new kind, which a program's own store may be unable to keep. */
export interface StoredFeature extends Feature {
  /** The first release that has the feature. */
  readonly release: string;
  readonly storeAdvice: string;
}

/** Puts, deletes and copies. */
export const PAIRS: StoredFeature = {
  name: 'pairs',
  level: PAIRS_LEVEL,
  protocolVersion: 10,
  release: '0.5.0',
  storeAdvice: 'a program’s own LogStore needs pairs, level and setLevel (docs/library.md)',
};

/** Transactions, which are stored as runs of entries. Their level includes that of pairs. */
export const TRANSACTIONS: StoredFeature = {
  name: 'transactions',
  level: TRANSACTIONS_LEVEL,
  protocolVersion: 11,
  release: '0.6.0',
  storeAdvice: 'a program’s own LogStore needs keepsRuns, pairs, level and setLevel (docs/library.md)',
};

/**
 * Pairs with a TTL, and their expiries. They came with the same release as transactions, and share their
 * level.
 */
export const EXPIRY: StoredFeature = { ...TRANSACTIONS, name: 'pairs that expire' };

/** `ifLast` ignores the logs under `_mokka/`. A leader of an earlier release would count them. */
export const HIDDEN_RECORDS: StoredFeature = {
  ...TRANSACTIONS,
  name: 'hidden records',
  level: ASKS_FOR_LEVEL.level,
  protocolVersion: 12,
  release: '0.9.0',
};

/**
 * The leader hands out the events of consumers. That stores nothing new, but a leader must know the calls.
 */
export const WORKERS: StoredFeature = { ...HIDDEN_RECORDS, name: 'the workers of consumers' };

/** Orders to erase, and erased entries. */
export const ERASURE: StoredFeature = {
  ...HIDDEN_RECORDS,
  name: 'erasures',
  level: ERASURE_LEVEL,
  storeAdvice: 'a program’s own LogStore needs erasure, and all that transactions need (docs/library.md)',
};

/**
 * All features that need a level, the lowest level first. Until one is used, the cluster stays at level 0.
 *
 * An upgrade alone changes nothing that an earlier release could not read. So every node can be downgraded.
 * That ends with the first use of a feature that is listed here: {@link ClusterLevel} then raises the
 * cluster's level for good.
 */
export const FEATURES: readonly Feature[] = [CHANGING_MEMBERS, PAIRS, TRANSACTIONS, HIDDEN_RECORDS, ERASURE];

export function highestLevel(): number {
  return FEATURES.at(-1)?.level ?? 0;
}

/** The lowest protocol version that a node in a cluster of this level supports. */
export function lowestVersionAt(level: number): number {
  const used = FEATURES.findLast((feature) => feature.level <= level);
  return Math.max(used?.protocolVersion ?? 0, PROTOCOL_VERSION_LOWEST);
}

/** The highest level whose entries a store can keep. */
export function storeLevel(store: Pick<LogStore, 'pairs' | 'keepsRuns' | 'erasure'>): number {
  const { pairs, keepsRuns, erasure } = store;
  if (pairs === undefined) return PAIRS.level - 1;
  if (keepsRuns !== true) return PAIRS.level;
  return erasure === undefined ? ERASURE.level - 1 : highestLevel();
}

/** @throws StartError DATA_FOREIGN when the store cannot keep the entries of this level */
export function saveLevel(store: LogStore, level: number): void {
  const { name, storeAdvice } = [ERASURE, TRANSACTIONS].find((feature) => feature.level <= level) ?? PAIRS;
  if (level > storeLevel(store))
    throw new StartError(
      'DATA_FOREIGN',
      `the cluster has ${name}, and the store in ${store.place} cannot keep them: ${storeAdvice}`,
    );
  store.setLevel?.(level);
}

export type LevelRefusal =
  /** These members run a release that does not know the feature. */
  | { readonly reason: 'outdated'; readonly members: readonly string[] }
  /** This node does not lead, or no longer does, or reaches no quorum. */
  | { readonly reason: 'no leader' };

export interface ClusterLevelParts {
  readonly store: LogStore;
  readonly members: Voters & { readonly peers: readonly string[] };
  /** The protocol version of the link to a member; null while there is none. */
  readonly protocolVersionOf: (peer: string) => number | null;
  readonly node: { readonly role: NodeInfo['state']; readonly term: number };
  /** The level of this node has risen. Links that speak an earlier protocol must be closed. */
  readonly onRaised: () => void;
}

interface Use {
  readonly level: number;
  readonly done: (refusal: LevelRefusal | null) => void;
}

/**
 * The cluster's level says which features it has used. Every node saves it, and reports it in each packet of
 * the election. A node that receives a higher level saves it before it handles the packet.
 *
 * The first use of a feature raises the level. The leader saves the level, and the followers learn it from
 * its heartbeats. The feature is used once a quorum has the level on disk. So every later leader knows it:
 * one of the votes for that leader came from this quorum, and a vote reports the level.
 */
export class ClusterLevel {
  /** The term in which this node leads; null while it does not lead. */
  private term: number | null = null;
  /** The level that each follower has saved, as it reported in this term. */
  private readonly reported = new Map<string, Report & { readonly level: number }>();
  private uses: Use[] = [];
  /**
   * The level at the last `onRaised`. The store's level may be higher: LocalLog raises it if a put arrives
   * before the heartbeat that reports the level.
   */
  private announced: number;
  /** The level that this node heard before it had joined the cluster. */
  private unsaved = 0;

  /** @throws StartError DATA_FOREIGN when the cluster has used a feature that this release does not know */
  constructor(private readonly parts: ClusterLevelParts) {
    const { level = 0, place } = parts.store;
    this.announced = level;
    if (level > highestLevel())
      throw new StartError(
        'DATA_FOREIGN',
        `the cluster of ${place} uses features of a later release than this one (level ${level}, and this release knows ` +
          `${highestLevel()}): run the release that the other nodes run`,
      );
  }

  get level(): number {
    return this.parts.store.level ?? 0;
  }

  /** A packet of a member came. Call this before the election handles the packet. */
  heard({ publicKey, type, term, data }: ElectionPacket): void {
    const { level = 0, votes } = data;
    if (level > this.level && level <= highestLevel()) this.raise(level);
    this.announce();
    this.follow();
    // An answer of a later term does not count. Its sender may have voted for another leader before it knew
    // the level.
    if (type === PacketType.HEARD && term === this.term)
      this.reported.set(publicKey, { level, voter: votes });
    this.settle();
  }

  /**
   * Calls `done(null)` as soon as a quorum is known to have saved the feature's level. From then on the
   * feature may be used. Calls `done` with the reason if the feature cannot be used. If that is known at
   * once, the level does not rise.
   */
  use({ level, protocolVersion }: Feature, done: Use['done']): void {
    const { members, protocolVersionOf, node } = this.parts;
    this.follow();
    const outdated = members.peers.filter((peer) => (protocolVersionOf(peer) ?? Infinity) < protocolVersion);
    const reachesQuorum = hasQuorum(members, this.reported, (_, peer) => protocolVersionOf(peer) !== null);
    if (outdated.length > 0) done({ reason: 'outdated', members: outdated });
    else if (node.role !== 'leader' || !reachesQuorum) done({ reason: 'no leader' });
    else {
      if (level > this.level) this.raise(level);
      this.uses.push({ level, done });
      this.settle();
    }
  }

  /**
   * Call this when the term or the leader has changed. Calls of {@link use} that wait for a quorum fail if
   * this node no longer leads.
   */
  follow(): void {
    const { node } = this.parts;
    const term = node.role === 'leader' ? node.term : null;
    if (term === this.term) return;
    this.term = term;
    this.reported.clear();
    const failed = this.uses;
    this.uses = [];
    for (const { done } of failed) done({ reason: 'no leader' });
  }

  /**
   * Checks the waiting calls of {@link use} against the quorum of the new members. If the leader is the only
   * member left, no packet would come to trigger that check.
   */
  membersChanged(): void {
    this.follow();
    this.settle();
  }

  /** This node has joined the cluster, so its store can save a level now. */
  joined(): void {
    if (this.unsaved > this.level) this.raise(this.unsaved);
  }

  private raise(level: number): void {
    const { store } = this.parts;
    if (store.membership === 'none') this.unsaved = Math.max(this.unsaved, level);
    else saveLevel(store, level);
    this.announce();
  }

  private announce(): void {
    if (this.level === this.announced) return;
    this.announced = this.level;
    this.parts.onRaised();
  }

  /** Completes the calls of {@link use} whose level a quorum has saved. */
  private settle(): void {
    if (this.uses.length === 0) return;
    const ready = this.uses.filter(({ level }) => this.hasQuorum(level));
    this.uses = this.uses.filter((use) => !ready.includes(use));
    for (const { done } of ready) done(null);
  }

  private hasQuorum(wanted: number): boolean {
    return hasQuorum(this.parts.members, this.reported, ({ level }) => level >= wanted);
  }
}
