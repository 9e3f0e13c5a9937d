import type { MemberStatus, NodeInfo, MemberProgram, PeerInfo } from '../../api';
import type { DurationCounts } from '../../collections/DurationCounts';
import { entryHash, EntryKind, type Entry } from '../../entry/Entry';
import { HASH_BYTES } from '../../entry/LogPoint';
import type { LogStore } from '../../storage/LogStore';
import { MEMBER_REPORT_MS } from '../../limits/reads';
import { CATCH_UP_SHOWN_ENTRIES } from '../../limits/process';
import type { RequestErrorCode } from '../../shared/requestErrors';
import type { AddCounts } from '../pushes/AddCounts';
import type { Clock } from '../context';
import type { Strangers } from '../election/Joining';
import type { Members } from '../members/Members';
import { spareOf } from '../replication/QuorumRoom';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import type { AnsweredLogs } from '../pushes/AnsweredLogs';
import {
  describeClocks,
  describePairLimits,
  describeProblem,
  hangingDisk,
  describeRoom,
  FILE_OLDER,
  LOADS_PAIRS,
  SECOND_CLUSTER,
  type DivergedHistory,
  type Facts,
} from './problem';
import type { KnownLags, Lags } from './LagRequests';
import type { MemberClocks } from './MemberClocks';
import type { ErasingMember } from '../../shared/contract';

/** A node's present view. Fields that only the leader knows are null on a follower. */
export interface NodeStatus {
  readonly info: NodeInfo;
  /** All members, in the order of their numbers. */
  readonly members: readonly MemberStatus[];
}

/** A node's values for monitoring. They need no request to another member, so they are available at once. */
export interface NodeVitals extends NodeStatus {
  /** The part of its allowed disk space that the store uses, 0 to 1. */
  readonly storeFill: number;
  /** The closed segments of the store that lack a search index. */
  readonly unindexedSegments?: number;
  /** How often the node had a new leader. The same leader in another term counts again. */
  readonly leaderChanges: number;
  readonly adds: AddCounts;
  /** A histogram of how long appends to the store took to reach the disk. */
  readonly writes: DurationCounts;
  /** Callers of push that wait for their answers. */
  readonly pendingAdds: number;
  /** The number of live readers at this node. These are not Raft's followers. */
  readonly followers: number;
  /** The trims that this node has carried out. */
  readonly trims?: number;
  /** The deletes of expired pairs that this node has appended as a leader. */
  readonly expiries?: number;
  /** The transactions with writes that have ended with an error at this node. */
  readonly refusedTransactions?: {
    // Written out, because a program's declarations cannot name the class AddCounts.
    readonly codes: RequestErrorCode[];
    refusedWith(code: RequestErrorCode): number;
  };
}

/** Whether a peer is linked, and if not, why not. */
export interface LinkState {
  readonly connected: boolean;
  readonly reason?: string;
  /** Whether the peer's data are of another cluster that had the same keys. */
  readonly isForeign?: boolean;
  /** Whether the peer runs, and does not know this node as a member. */
  readonly refusesThis?: boolean;
  /** Whether the peer has connected to this node, where that is known. */
  readonly reachesThis?: boolean;
}

export interface ElectionView {
  readonly term: number;
  /** The leader's public key. */
  readonly leader: string | null;
  readonly state: NodeInfo['state'];
  /** Whether this node is empty, and listens for an existing cluster before it forms one. */
  readonly isListening: boolean;
  readonly strangers: Pick<Strangers, 'areCalling' | 'areForeign'>;
  /** Whether the members have changed, and this node's store cannot save their register. */
  readonly lacksRegister: boolean;
  /** Members that a forming cluster waits for. */
  readonly missing: readonly string[];
  /** The leader that another member, `heardBy`, has reported lately. It may be that member itself. */
  readonly leaderOfOthers: { readonly publicKey: string; readonly heardBy: string } | null;
  /** Peers that said lately that they cannot vote. */
  readonly nonVoters: readonly string[];
  /** When a member's last packet of the election came, monotonic ms. */
  readonly heardAt: (member: string) => number;
  /** The member whose writes to disk take the longest, and how long, ms; 0 where they are quick. */
  readonly slowestWrites: { readonly member: string; readonly ms: number };
  /** Whether a sync on another thread has not ended for SLOW_WRITE_MS_MAX. */
  readonly diskHangs: boolean;
  /** The release that a member last reported; null: the member was not heard since this node started. */
  readonly programOf: (member: string) => MemberProgram | null;
}

const UNKNOWN_PROGRAM: Required<MemberProgram> = { version: null };

/** Which member has which number, its INDEX. */
export interface MemberNumbers {
  /** Public keys of all members, in the order of their numbers. */
  readonly keys: readonly string[];
  /** The number of the member with this public key; -1 if there is no such member. */
  numberOf(publicKey: string): number;
}

export interface PresentMembers extends MemberNumbers {
  /** Whether this node's settings list other members or addresses than the cluster has. */
  readonly isFileOlder: boolean;
}

/** The parts that a view reads. Members are named by their public keys. */
export interface NodeViewOptions {
  readonly self: string;
  readonly members: PresentMembers;
  readonly electorate: Pick<Members, 'voters' | 'quorum' | 'isVoter' | 'isRemoved'>;
  readonly address: string;
  /** Where the node listens, if not at `address`; else null. */
  readonly listensElsewhere: () => string | null;
  /** The peers that have joined. */
  readonly nodes: ReadonlyMap<string, { readonly address: string }>;
  readonly store: LogStore;
  readonly replicatedLog: ReplicatedLog;
  readonly election: () => ElectionView;
  readonly links: { linkState(publicKey: string): LinkState };
  readonly answered: AnsweredLogs;
  readonly clock: Clock;
  readonly clocks: Pick<MemberClocks, 'offsetOf' | 'apart'>;
  /** Whether a member still loads its pairs, as far as this node knows: see `PairLoading`. */
  readonly loadsPairs: (member: string) => boolean;
  /** The first log that a consumer needs: see `KeptLogs`. */
  readonly kept: { requestRecent(): number | null; readonly pendingRecent: Promise<void> | null };
  /** The members that are not done with the last erasure. */
  readonly erasing: () => readonly ErasingMember[];
  readonly erasedTo: () => number;
  /** Warnings of other parts around the node. Each returns null while there is nothing to warn of. */
  readonly warnings: readonly (() => string | null)[];
  /** The configured interval of heartbeats, ms. `electionTimeout` is in ms too. */
  readonly heartbeat: number;
  readonly electionTimeout: number;
}

/** After its start a node waits this long, ms, before it reports that peers have not connected to it. */
const GREETED_WITHIN_MS = 2000;

/**
 * The election timeouts after which a voter that sends nothing counts as silent. A node without a leader
 * sends the others at least two requests in that time.
 */
const SILENT_TIMEOUTS = 4;

/** `info` and `status`: a node's report about itself and its peers. It stores nothing. */
export class NodeView {
  private readonly downSince = new Map<string, number>();
  private readonly startedAt: number;
  private leaderChangedAt: number;

  constructor(private readonly options: NodeViewOptions) {
    this.startedAt = this.leaderChangedAt = options.clock.now();
  }

  /** A link came up or went down. */
  linkChanged(publicKey: string, connected: boolean): void {
    if (connected) this.downSince.delete(publicKey);
    else this.downSince.set(publicKey, this.options.clock.now());
  }

  /** This node has another leader, or none any more. */
  leaderChanged(): void {
    this.leaderChangedAt = this.options.clock.now();
  }

  /** Set briefly while {@link info} lacks the safe index for a trim. Call that again when this resolves. */
  get pendingAdvice(): Promise<void> | null {
    return this.options.kept.pendingRecent;
  }

  info(): NodeInfo {
    const { self, store, members, replicatedLog, election } = this.options;
    const { localLog, pairs } = replicatedLog;
    const { term, leader, state, diskHangs } = election();
    const lastLog = this.lastLog();
    // If the last log is trimmed, only the floor is left of it. The floor does not have the log's date.
    const known = lastLog ?? localLog.floor;
    const isNone = known.logNumber === 0;
    const erasedTo = this.options.erasedTo();
    return {
      index: known.logNumber,
      hash: isNone ? '0'.repeat(2 * HASH_BYTES) : entryHash(known).toString('hex'),
      term: isNone ? 0 : known.term,
      createdAt: lastLog?.createdAt ?? 0,
      committedIndex: localLog.committedLogNumber,
      floor: localLog.floor.logNumber,
      ...(erasedTo > 0 && { erasedTo }),
      node: members.numberOf(self),
      state,
      leader: leader === null ? null : members.numberOf(leader),
      currentTerm: term,
      membership: store.membership,
      identity: store.identity,
      level: store.level ?? 0,
      ...(pairs.isUsed ? { pairs: pairs.index.count, pairBytes: pairs.index.bytes } : {}),
      peers: this.peers.map((publicKey) => this.peerInfo(publicKey)),
      ...(diskHangs ? { problem: hangingDisk(store.place), diskHangs } : { problem: this.problem() }),
      ...this.programOf(self),
    };
  }

  /**
   * @param lags how many entries each member lacks, by the leader, in the order of their public keys; null if
   * it did not answer.
   */
  status(lags: KnownLags | null): MemberStatus[] {
    const { self, nodes, members } = this.options;
    const behind = new Map(this.sortedMembers.map((publicKey, at) => [publicKey, lags?.[at] ?? null]));
    return members.keys
      .filter((publicKey) => publicKey === self || nodes.has(publicKey))
      .map((publicKey) =>
        this.memberStatus(publicKey, this.entriesBehind(publicKey) ?? behind.get(publicKey) ?? null),
      );
  }

  /** On the leader: how many entries each member lacks; the whole log if that is not known. */
  get lags(): Lags {
    const { lastIndex } = this.options.replicatedLog.localLog;
    return this.sortedMembers.map((publicKey) => this.entriesBehind(publicKey) ?? lastIndex);
  }

  /** The peers that have joined, in the order of their numbers. */
  private get peers(): string[] {
    const { members, nodes } = this.options;
    return members.keys.filter((publicKey) => nodes.has(publicKey));
  }

  private get sortedMembers(): string[] {
    return [...this.options.members.keys].sort();
  }

  private lastLog(): Entry | null {
    const { store } = this.options;
    const { localLog } = this.options.replicatedLog;
    let { last } = localLog;
    // The store does not know staged entries.
    while (last !== null && last.kind !== EntryKind.Log && last.index > localLog.writtenIndex)
      last = localLog.entryAt(last.index - 1);
    if (last === null || last.kind === EntryKind.Log) return last;
    const index = store.indexOfLog(last.logNumber);
    return index === null ? null : localLog.entryAt(index);
  }

  private peerInfo(publicKey: string): PeerInfo {
    const { replicatedLog, nodes, links } = this.options;
    const { connected, reason } = links.linkState(publicKey);
    const held = replicatedLog.leading?.matchIndexOf(publicKey) ?? null;
    // Users see log numbers, and not Raft's indexes.
    const matchIndex = held === null ? undefined : replicatedLog.localLog.logNumberAt(held);
    return {
      node: this.options.members.numberOf(publicKey),
      address: nodes.get(publicKey)?.address ?? '',
      connected,
      ...(connected || reason === undefined ? {} : { reason }),
      ...(matchIndex === undefined ? {} : { matchIndex }),
      ...this.programOf(publicKey),
    };
  }

  private memberStatus(publicKey: string, behind: number | null): MemberStatus {
    const { self, address, nodes, links, loadsPairs } = this.options;
    const isSelf = publicKey === self;
    const { connected, reason } = isSelf ? { connected: true } : links.linkState(publicKey);
    const node = this.options.members.numberOf(publicKey);
    const erasing = this.options.erasing().find((member) => member.node === node)?.state;
    return {
      node,
      address: (isSelf ? address : nodes.get(publicKey)?.address) ?? '',
      role: this.roleOf(publicKey, connected),
      reachable: connected,
      ...(connected || reason === undefined ? {} : { reason }),
      behind,
      ...(connected && loadsPairs(publicKey) ? { loadsPairs: true } : {}),
      ...(erasing === undefined ? {} : { erasing }),
      clockOffset: isSelf ? 0 : connected ? this.options.clocks.offsetOf(publicKey) : null,
      ...this.programOf(publicKey),
    };
  }

  /** The release that a member runs, as `info` and `status` show it. */
  private programOf(publicKey: string): MemberProgram {
    return this.options.election().programOf(publicKey) ?? UNKNOWN_PROGRAM;
  }

  private roleOf(publicKey: string, connected: boolean): MemberStatus['role'] {
    const { leader, state } = this.options.election();
    if (publicKey === leader) return 'leader';
    if (publicKey === this.options.self) return state === 'candidate' ? 'candidate' : 'follower';
    return connected && leader !== null ? 'follower' : 'unknown';
  }

  private entriesBehind(publicKey: string): number | null {
    const { self, replicatedLog, election } = this.options;
    const { localLog, clusterCommitIndex } = replicatedLog;
    const { leader, state } = election();
    if (publicKey === leader) return 0;
    if (state === 'leader') {
      // matchIndex is 0 until the member has answered this leader, whatever its log holds.
      const matchIndex = replicatedLog.leading?.matchIndexOf(publicKey) ?? 0;
      return matchIndex === 0 ? null : localLog.lastIndex - matchIndex;
    }
    if (publicKey !== self || leader === null) return null;
    return clusterCommitIndex - localLog.commitIndex;
  }

  private problem(): string | null {
    const name = (publicKey: string): string =>
      publicKey === this.options.self ? 'this node' : `node ${this.options.members.numberOf(publicKey)}`;
    return describeProblem(this.facts(name)) ?? this.lag() ?? this.warnings(name);
  }

  private facts(name: (publicKey: string) => string): Facts {
    const { self, address, electorate, store, election, links, heartbeat, electionTimeout } = this.options;
    const view = election();
    const { leader, leaderOfOthers, nonVoters, slowestWrites } = view;
    // The first voter of a new cluster sees members that cannot vote yet. They have lost nothing.
    const isForming = store.membership === 'voter' && store.last === null;
    const lost = (store.membership === 'rejoining' ? [self, ...nonVoters] : nonVoters).filter(
      (member) => !isForming && electorate.isVoter(member),
    );
    const peers = this.peers.map((publicKey) => ({ publicKey, link: links.linkState(publicKey) }));
    const greeted = this.options.clock.now() - this.startedAt < GREETED_WITHIN_MS;
    return {
      membership: store.membership,
      hasLeader: leader !== null,
      isRemoved: electorate.isRemoved,
      lacksRegister: view.lacksRegister,
      size: electorate.voters.length,
      quorum: electorate.quorum,
      address,
      unreachedAt: this.unreachedAt,
      isListening: view.isListening,
      isCalledByStranger: view.strangers.areCalling,
      refusing: peers.filter(({ link }) => link.refusesThis === true).map(({ publicKey }) => name(publicKey)),
      missing: view.missing.map(name),
      foreign: peers.filter(({ link }) => link.isForeign === true).map(({ publicKey }) => name(publicKey)),
      diverged: this.diverged(name),
      unreachable: peers
        .filter(({ publicKey, link }) => !link.connected && electorate.isVoter(publicKey))
        .map(({ publicKey, link: { reason } }) => ({
          name: name(publicKey),
          reason,
          forMs: this.downFor(publicKey),
        })),
      // A report from before the link went down may no longer be true.
      leaderOfOthers:
        leaderOfOthers === null || !links.linkState(leaderOfOthers.heardBy).connected
          ? null
          : { name: name(leaderOfOthers.publicKey), heardBy: name(leaderOfOthers.heardBy) },
      lost: lost.map(name),
      notReaching: peers
        .filter(({ link }) => link.connected && link.reachesThis === false && !greeted)
        .map(({ publicKey }) => name(publicKey)),
      silent: this.silentVoters.map(name),
      slowDisk:
        slowestWrites.ms === 0
          ? null
          : {
              whose:
                slowestWrites.member === self
                  ? `${store.place}, this node's disk,`
                  : `the disk of ${name(slowestWrites.member)}`,
              writeMs: slowestWrites.ms,
              heartbeat,
              electionTimeout,
            },
    };
  }

  /**
   * Where this node listens, if that is not the address that members dial, and no peer has connected to it;
   * else null.
   */
  private get unreachedAt(): string | null {
    const { peers, options } = this;
    const isReached = peers.some((peer) => options.links.linkState(peer).reachesThis === true);
    return isReached || peers.length === 0 ? null : options.listensElsewhere();
  }

  /**
   * The linked voters that have sent nothing for several elections. Followers send each other nothing, so
   * only the time without a leader counts.
   */
  private get silentVoters(): string[] {
    const { electorate, election, links, clock, electionTimeout } = this.options;
    const { leader, heardAt, slowestWrites } = election();
    const since =
      clock.now() - Math.max(MEMBER_REPORT_MS, SILENT_TIMEOUTS * (electionTimeout + slowestWrites.ms));
    if (leader !== null || this.leaderChangedAt > since) return [];
    return this.peers.filter(
      (peer) => electorate.isVoter(peer) && links.linkState(peer).connected && heardAt(peer) < since,
    );
  }

  /** The warnings about problems that may stop a working cluster, as one text; null if there are none. */
  private warnings(name: (publicKey: string) => string): string | null {
    const { store, election, replicatedLog } = this.options;
    const second = election().strangers.areForeign ? SECOND_CLUSTER : null;
    const clocks = describeClocks(this.options.clocks.apart, name);
    const others = this.options.warnings.map((warning) => warning());
    const file = this.options.members.isFileOlder ? FILE_OLDER : null;
    const { pairs, localLog } = replicatedLog;
    const pairLimits = describePairLimits(pairs.index.ofUsers, localLog.limits);
    const warnings = [
      second,
      this.room(name),
      pairLimits,
      store.archiveProblem,
      clocks,
      file,
      ...others,
    ].filter((one) => one !== null);
    return warnings.length === 0 ? null : warnings.join(' ');
  }

  private room(name: (publicKey: string) => string): string | null {
    const { store, replicatedLog } = this.options;
    const { space } = replicatedLog.localLog;
    const missingBytes = space === null || space.isFreeing ? 0 : -spareOf(space);
    return describeRoom({
      place: store.place,
      isFull: store.room !== 'some',
      fill: store.fill,
      fullFollowers: replicatedLog.leading?.fullFollowers.map(name) ?? [],
      refusesAdds: replicatedLog.fullness === 'quorum',
      shortage: missingBytes > 0 ? { missingBytes, firstKey: replicatedLog.pairs.firstKey } : null,
      pairs: replicatedLog.pairs.index,
      fileBytes: () => store.trimmable().reduce((sum, { bytes }) => sum + bytes, 0),
      floor: replicatedLog.localLog.floor.logNumber,
      firstFileEnd: () => replicatedLog.localLog.logNumberAt(store.trimmable()[0]?.last ?? 0),
      firstKept: () => this.options.kept.requestRecent(),
    });
  }

  /** Reports that this node lacks a log that it has acknowledged, many committed entries, or its pairs. */
  private lag(): string | null {
    const { self, replicatedLog, answered, loadsPairs } = this.options;
    const { lacking } = answered;
    if (lacking !== null)
      return `This node is catching up: it holds the logs up to ${replicatedLog.localLog.committedLogNumber}, and has acknowledged log ${lacking}, which others hold. Nothing is lost: wait, or use another node.`;
    const behind = this.entriesBehind(self) ?? 0;
    if (behind < CATCH_UP_SHOWN_ENTRIES)
      return loadsPairs(self) && replicatedLog.pairs.isBehind ? LOADS_PAIRS : null;
    return `This node is catching up: it lacks ${behind} entries that its leader has. Nothing is lost: wait, or use another node.`;
  }

  private diverged(name: (publicKey: string) => string): DivergedHistory | null {
    const { localLog, divergedFrom, leading } = this.options.replicatedLog;
    const divergedFollowers = leading?.diverged ?? [];
    const indexes = divergedFollowers.map(({ index }) => index - 1);
    const names = divergedFollowers.map(({ peer }) => name(peer));
    if (divergedFrom?.isFound === true) {
      indexes.push(divergedFrom.sharedIndex);
      names.push(name(divergedFrom.leader));
    }
    if (names.length === 0) return null;
    return { names, from: localLog.logNumberAt(Math.min(...indexes)) + 1 };
  }

  private downFor(publicKey: string): number {
    return this.options.clock.now() - (this.downSince.get(publicKey) ?? this.startedAt);
  }
}
