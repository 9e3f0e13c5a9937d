import { counts, quorumValue, type Voters } from '../members/Members';

/** The last answer of one process of a follower. */
interface Heard {
  readonly incarnation: string;
  heardAt: number;
  /** The highest round that the follower's process has answered. */
  readonly round: number;
  /** Whether the follower's process has answered as a voter. Once true, this stays true for that process. */
  voter: boolean;
}

/** A request to confirm that this node still leads. It waits until a quorum has answered `round`. */
interface Confirmation {
  readonly round: number;
  /**
   * The follower that requested the confirmation, if its request counts as its answer: see
   * {@link LeaderContact.confirm}.
   */
  readonly asker: string | null;
  readonly done: (leads: boolean) => void;
}

/**
 * A leader's view of its followers: whether it still has a quorum (check-quorum, Raft dissertation, 6.2), and
 * which rounds a quorum has answered (ReadIndex, 6.4). A round is one numbered sending of heartbeats or
 * `askTerm` messages. Times are monotonic, in ms.
 *
 * An answer counts only for the process of the follower that sent it. For example, a follower may answer as a
 * voter, and then restart without its disk. An answer of the old process may arrive after the first answer of
 * the new one. That does no harm, because it is still true of the rounds that it names.
 */
export class LeaderContact {
  private readonly peers = new Map<string, Heard>();
  private confirmations: Confirmation[] = [];
  private lastRound = 0;
  /** The highest round that a quorum has answered, and the followers whose answers came first. */
  private lastQuorum: { readonly round: number; readonly peers: readonly string[] } = { round: 0, peers: [] };

  constructor(
    private readonly voters: Voters,
    private since: number,
  ) {}

  /** Begins the next round, and returns its number. */
  beginRound(): number {
    return ++this.lastRound;
  }

  /** A process of a follower answered a round, as a voter or not. */
  heard(peer: string, { incarnation, round, voter }: Omit<Heard, 'heardAt'>, now: number): void {
    if (round > this.lastRound) return;
    const last = this.peers.get(peer);
    const known = last?.incarnation === incarnation ? last : null;
    this.peers.set(peer, {
      incarnation,
      heardAt: now,
      round: Math.max(round, known?.round ?? 0),
      voter: voter || known?.voter === true,
    });
    if (round > this.lastQuorum.round) {
      const peers = this.votersAt(round);
      if (peers.length >= this.voters.quorum - 1) this.lastQuorum = { round, peers };
    }
    const waiting = this.confirmations;
    this.confirmations = [];
    const confirmed: Confirmation[] = [];
    for (const each of waiting) (this.isConfirmed(each) ? confirmed : this.confirmations).push(each);
    for (const { done } of confirmed) done(true);
  }

  /**
   * Notes a follower's response to an append of this term. It counts only if it comes from the process that
   * last answered a round.
   *
   * It may be the follower's first response as a voter. The leader may then promote the follower before the
   * next heartbeat, and need it for a quorum.
   */
  heardOtherwise(
    peer: string,
    { incarnation, voter }: Pick<Heard, 'incarnation' | 'voter'>,
    now: number,
  ): void {
    const known = this.peers.get(peer);
    if (known?.incarnation !== incarnation) return;
    known.heardAt = now;
    known.voter ||= voter;
  }

  /**
   * Notes that this leader's process was stalled for `ms`. That time does not count as silence of the
   * followers.
   */
  stalled(ms: number, now: number): void {
    this.since = Math.min(now, this.since + ms);
    for (const peer of this.peers.values()) peer.heardAt = Math.min(now, peer.heardAt + ms);
  }

  /** When a quorum was last heard. */
  quorumHeardAt(): number {
    return Math.max(
      this.since,
      quorumValue(this.voters, this.peers, (peer) => peer.heardAt, Infinity),
    );
  }

  heardAt(peer: string): number | undefined {
    return this.peers.get(peer)?.heardAt;
  }

  /**
   * Calls `done(true)` once a quorum has answered a round that begins after this call, `done(false)` when the
   * leadership ends first. Returns whether a round must be begun for it.
   *
   * @param asker a follower that was a voter in this term when it requested this confirmation. Its reads
   * began before that request, so for those reads the request counts as its answer to the round. The request
   * proves nothing for any other read.
   */
  confirm(done: (leads: boolean) => void, asker: string | null = null): boolean {
    const confirmation = { round: this.lastRound + 1, asker, done };
    if (!this.isConfirmed(confirmation)) return this.confirmations.push(confirmation) === 1;
    done(true);
    return false;
  }

  /** The round that the oldest confirmation waits for; null: none waits. */
  get awaitedRound(): number | null {
    return this.confirmations[0]?.round ?? null;
  }

  /**
   * The followers that get the next `askTerm`: those of the last quorum whose answers a confirmation needs.
   */
  get nextToAsk(): string[] {
    return this.lastQuorum.peers.filter((peer) => this.confirmations.some(({ asker }) => asker !== peer));
  }

  /** Whether a confirmation waits for a round that has not begun. */
  get wantsRound(): boolean {
    const last = this.confirmations.at(-1);
    return last !== undefined && last.round > this.lastRound;
  }

  end(): void {
    for (const { done } of this.confirmations.splice(0)) done(false);
  }

  private isConfirmed({ round, asker }: Confirmation): boolean {
    const peers = this.votersAt(round);
    if (asker !== null && this.voters.isVoter(asker) && !peers.includes(asker)) peers.push(asker);
    return peers.length >= this.voters.quorum - 1;
  }

  /** The followers that count towards a quorum, and have answered this round or a later one. */
  private votersAt(round: number): string[] {
    const peers: string[] = [];
    for (const [peer, heard] of this.peers)
      if (heard.round >= round && counts(this.voters, peer, heard)) peers.push(peer);
    return peers;
  }
}
