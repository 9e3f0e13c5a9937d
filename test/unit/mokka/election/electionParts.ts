import type { ElectionNode, ElectionParts, Role } from '../../../../src/mokka/election/ElectionNode';
import { Members, SavedRegisters } from '../../../../src/mokka/members/Members';
import { WriteTimes } from '../../../../src/mokka/election/WriteTimes';
import type { MemoryLogStore } from '../../../../src/storage/MemoryLogStore';

export const HEARTBEAT = 50;
export const TIMEOUT = 200;
/** The time, unless a test says else. */
export const NOW = 1000;
export const INCARNATION = '0'.repeat(16);

const silent = (): void => undefined;

/** The node `m`, of three, for a part of its election alone: it keeps what the part has it do. */
export class StandInNode implements ElectionNode {
  readonly publicKey = 'm';
  peers: readonly string[] = ['a', 'z'];
  role: Role = 'follower';
  leader: string | null = null;
  readonly proof = null;
  readonly candidacyNonce = 0;
  readonly sent: { readonly to: string; readonly type: number; readonly data: object }[] = [];
  /** The terms in which it was made a follower. */
  readonly followed: number[] = [];

  constructor(private readonly store: MemoryLogStore) {}

  get term(): number {
    return this.store.hardState.term;
  }

  becomeFollower(term: number): void {
    this.followed.push(term);
  }

  becomeCandidate(): void {
    // No part does that.
  }

  signVote(): string {
    return '';
  }

  membersChanged(): void {
    // The members do not change.
  }

  send(to: string, type: number, data: object): void {
    this.sent.push({ to, type, data });
  }
}

/** The members of a cluster that has these peers, whatever they are at the time. */
export function electorateOf(
  node: Pick<ElectionNode, 'publicKey'> & { readonly peers: readonly string[] },
  store: MemoryLogStore,
): Pick<ElectionParts, 'members' | 'saved'> {
  const nodes = {
    get size(): number {
      return node.peers.length;
    },
    has: (peer: string) => node.peers.includes(peer),
    keys: () => node.peers.values(),
  } as ReadonlyMap<string, unknown>;
  const founders = (): never => {
    throw new Error('the members do not change');
  };
  const members = new Members({
    store,

    self: node.publicKey,
    nodes,
    changed: null,
    founders,
  });
  return { members, saved: new SavedRegisters(members) };
}

/** What a part of an election is given. It waits for just one election timeout, and its disks are quick. */
export function partsOf(node: ElectionNode, store: MemoryLogStore): ElectionParts {
  return {
    node,
    outbox: { send: silent, supports: () => true },
    store,
    ...electorateOf(node, store),
    writeTimes: new WriteTimes(TIMEOUT / 2),
    lateAppends: { silentMs: () => 0 },
    timing: { heartbeat: HEARTBEAT, electionTimeout: TIMEOUT },
    clock: { now: () => NOW },
    isLessFit: () => false,
    wakeTicks: silent,
    random: () => 0,
    incarnation: INCARNATION,
    firstPreVoteRound: 0,
    logger: { error: silent, warn: silent, info: silent, debug: silent, trace: silent },
  };
}

/** Of each packet, where a part looks at none of it. */
export const HEAD = { state: 0, proof: null, timestamp: 1 };
export const OF_SENDER = { votes: true, writeMs: 0 };
