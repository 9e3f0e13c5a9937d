/** The members that count towards a majority. Votes, commits, heartbeats, registers and levels are all counted by this one definition. */

/** The voters by a register of members. */
export interface Voters {
  isVoter(publicKey: string): boolean;
  /** How many voters are a majority. */
  readonly quorum: number;
}

/** A report of one process of a member. */
export interface Report {
  /** Whether its disk has all that the member ever acknowledged. False from the loss of a disk until the readmission. */
  readonly voter: boolean;
}

/** How many of `size` members are a majority (Raft, 5.1). */
export function quorumOf(size: number): number {
  return Math.floor(size / 2) + 1;
}

/**
 * Whether a member's report counts: the member must be a voter by the register, and by its own disk. A member that lost its disk
 * has forgotten its term. So it follows a leader that it has helped to replace.
 */
export function counts(voters: Voters, member: string, { voter }: Report): boolean {
  return voter && voters.isVoter(member);
}

/**
 * Whether a condition holds for a majority of the voters.
 *
 * @param reports of a leader's followers, by public key
 */
export function hasQuorum<R extends Report>(
  voters: Voters,
  reports: ReadonlyMap<string, R>,
  holds: (report: R, member: string) => boolean,
  holdsForLeader = true,
): boolean {
  let count = holdsForLeader ? 1 : 0;
  // This runs for each push, so it makes no list.
  for (const [member, report] of reports)
    if (holds(report, member) && counts(voters, member, report)) count++;
  return count >= voters.quorum;
}

/**
 * Returns the highest value that a majority of the voters has reached; 0 if too few count.
 *
 * @param reports of a leader's followers, by public key
 */
export function quorumValue<R extends Report>(
  voters: Voters,
  reports: ReadonlyMap<string, R>,
  valueOf: (report: R) => number,
  leaderValue: number,
): number {
  const values = [leaderValue];
  for (const [member, report] of reports) if (counts(voters, member, report)) values.push(valueOf(report));
  return values.sort((a, b) => b - a)[voters.quorum - 1] ?? 0;
}
