import type { LogStore } from '../../storage/LogStore';
import type { Clock, Outbox } from '../context';
import type { Members, SavedRegisters } from '../members/Members';
import type { ElectionPacket, PacketData } from '../messages/ElectionPacket';
import type { LateAppends } from './LateAppends';
import type { WriteTimes } from './WriteTimes';

/** A node's part in its term (Raft, 5.1). */
export type Role = 'follower' | 'candidate' | 'leader';

/** A node as the rules of election see it: its role in its term, and its links to the other members. */
export interface ElectionNode {
  readonly publicKey: string;
  /** Public keys of the other members, whether they vote or not. */
  readonly peers: readonly string[];
  readonly role: Role;
  readonly term: number;
  /** The leader that it follows, or itself when it leads; null: it knows of none. */
  readonly leader: string | null;
  /** The proof that its leader was elected. */
  readonly proof: string | null;
  /** On a candidate: names this candidacy, among several of one term. */
  readonly candidacyNonce: number;

  /** Follows no leader yet, in this term or a later one. */
  becomeFollower(term: number): void;

  /** Begins an election in the next term, and waits so long for votes. */
  becomeCandidate(votesWithinMs: number): void;

  /** This node has another register of members. */
  membersChanged(): void;

  signVote(candidate: string, term: number, nonce: number): string;

  /** Sends a packet, or loses it. The sender's state is added. Returns at once and never throws. */
  send<Type extends ElectionPacket['type']>(to: string, type: Type, data: PacketData<Type>): void;
}

/** Settings that all nodes of a cluster share, ms. */
export interface ElectionTiming {
  /** Between a leader's heartbeats. */
  readonly heartbeat: number;
  /** A follower that hears no leader for one to two of these begins an election. */
  readonly electionTimeout: number;
}

/** The methods of a Mokka logger. bunyan's has them. */
export interface ElectionLogger {
  error(...fields: unknown[]): void;
  warn(...fields: unknown[]): void;
  info(...fields: unknown[]): void;
  debug(...fields: unknown[]): void;
  trace(...fields: unknown[]): void;
}

/** The parts that the rules of election work with. */
export interface ElectionParts {
  readonly node: ElectionNode;
  /** For the rounds of reads, which are messages of the log. */
  readonly outbox: Outbox;
  readonly store: LogStore;
  readonly members: Members;
  readonly saved: SavedRegisters;
  readonly writeTimes: WriteTimes;
  readonly lateAppends: Pick<LateAppends, 'silentMs'>;
  readonly timing: ElectionTiming;
  readonly clock: Clock;
  /** Ends the time without ticks that `Election.sleep` has allowed. */
  readonly wakeTicks: () => void;
  /** From 0, below 1. */
  readonly random: () => number;
  /** A random name of this process of the node. */
  readonly incarnation: string;
  /** Drawn at random: who agreed with an earlier process of this node has not agreed with this one. */
  readonly firstPreVoteRound: number;
  readonly logger: ElectionLogger;
}
