import type { LogStore } from '../../storage/LogStore';
import type { Clock, Outbox } from '../context';
import type { Members, SavedRegisters } from '../members/Members';
import type { ElectionPacket, PacketData } from '../messages/ElectionPacket';
import type { LateAppends } from './LateAppends';
import type { WriteTimes } from './WriteTimes';

/** A node's role in its term (Raft, 5.1). */
export type Role = 'follower' | 'candidate' | 'leader';

/** A node as the rules of election see it: its role in its term, and its links to the other members. */
export interface ElectionNode {
  readonly publicKey: string;
  /** Public keys of the other members, whether they vote or not. */
  readonly peers: readonly string[];
  readonly role: Role;
  readonly term: number;
  /** The public key of the node's leader, which is its own if it leads; null if it knows no leader. */
  readonly leader: string | null;
  /** Mokka's proof that the node's leader was elected. */
  readonly proof: string | null;
  /** On a candidate: names this candidacy, among several of one term. */
  readonly candidacyNonce: number;

  /** Makes the node a follower without a leader, in its present term or a later one. */
  becomeFollower(term: number): void;

  /** Begins an election in the next term, with a timeout for the votes. */
  becomeCandidate(votesWithinMs: number): void;

  /** Called when this node has adopted a new register of members. */
  membersChanged(): void;

  signVote(candidate: string, term: number, nonce: number): string;

  /** Sends a packet, which may be lost. The sender's state is added. Returns at once and never throws. */
  send<Type extends ElectionPacket['type']>(to: string, type: Type, data: PacketData<Type>): void;
}

/** Settings that all nodes of a cluster share, ms. */
export interface ElectionTiming {
  /** The interval between a leader's heartbeats, ms. */
  readonly heartbeat: number;
  /**
   * The election timeout, ms. A follower that hears no leader for one to two times this long begins an
   * election.
   */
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
  /**
   * Sends `askTerm` and `inTerm`, which confirm a leader for reads. They are log messages, and not election
   * packets.
   */
  readonly outbox: Outbox;
  readonly store: LogStore;
  readonly members: Members;
  readonly saved: SavedRegisters;
  readonly writeTimes: WriteTimes;
  readonly lateAppends: Pick<LateAppends, 'silentMs'>;
  readonly timing: ElectionTiming;
  readonly clock: Clock;
  /** Whether this node still loads its pairs, and a linked member does not. */
  readonly isLessFit: () => boolean;
  /** Ends the time without ticks that `Election.sleep` has allowed. */
  readonly wakeTicks: () => void;
  /** Returns a random number from 0 to below 1, like Math.random. */
  readonly random: () => number;
  /** A random id of this process of the node. It changes with each restart. */
  readonly incarnation: string;
  /**
   * The number from which pre-vote rounds count. It is random, so that a response to an earlier process of
   * this node matches no round.
   */
  readonly firstPreVoteRound: number;
  readonly logger: ElectionLogger;
}
