import type {
  ClusterMembers,
  MemberApi,
  MemberChange,
  ClusterName,
  ClusterMember,
  MemberStatus,
} from '../../api';
import { WaitList } from '../../collections/WaitList';
import { RequestError } from '../../shared/requestErrors';
import { LAGS_DEADLINE_MS, READ_CONFIRM_RETRY_MS } from '../../limits/reads';
import { MEMBER_CHANGES_WAITING_MAX } from '../../limits/election';
import type { MemberRegister, RegisteredMember } from '../../storage/MemberRegister';
import type { NodeContext } from '../context';
import type { Members } from '../members/Members';
import type { MessageOf } from '../messages/LogMessage';
import type { Gate } from '../pushes/NewPushes';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import type { NodeReads } from '../requests/NodeReads';
import type { JoinedMembers } from './JoinedMembers';
import type { MemberChanges } from './MemberChanges';
import { firstRequestId } from '../messages/firstRequestId';

/**
 * Requests for changes of members whose responses a leader remembers: more than can wait on all nodes
 * together.
 */
const MEMBER_ANSWERS_MAX = 256;

interface WaitingRequest {
  readonly id: number;
  /** The requested change; null if the request only lists the members. */
  readonly change: MemberChange | null;
  readonly deadlineAt: number;
  readonly resolve: (members: Promise<ClusterMembers>) => void;
  readonly reject: (error: RequestError) => void;
  /** When the request was last sent to the leader; -Infinity if it never was. */
  sentAt: number;
  /** The version of the register that has the change; null: the leader has not answered yet. */
  savedAs: number | null;
}

export interface MemberRequestsParts extends NodeContext {
  readonly log: ReplicatedLog;
  readonly gate: Pick<Gate, 'refusal'>;
  readonly members: Members;
  readonly joined: JoinedMembers;
  readonly reads: Pick<NodeReads, 'db'>;
  /** Makes the changes while this node leads. */
  readonly changes: MemberChanges;
}

/**
 * Requests of this node's users to show or change the members. The leader makes the changes. A repeated
 * request does no harm, so each is sent again until the leader answers. The answer has the version of the
 * leader's register. This node shows the members once it has that register too: so a change that was answered
 * on one node is seen on all.
 */
export class MemberRequests implements MemberApi {
  private readonly waiting = new WaitList<WaitingRequest>();
  private lastId = firstRequestId();
  /** On the leader: its answers to the last requests, by node and id. null: the request waits. */
  private readonly answers = new Map<string, MessageOf<'membersChanged'> | null>();

  constructor(private readonly parts: MemberRequestsParts) {}

  /** Lists the members. If the leader does not answer in time, returns them as this node knows them. */
  getMembers(): Promise<ClusterMembers> {
    const { log, gate } = this.parts;
    if (log.leads || log.leader === null || gate.refusal() !== null || this.isFull) return this.describe();
    return this.request(null, LAGS_DEADLINE_MS);
  }

  async changeMembers(change: MemberChange): Promise<ClusterMembers> {
    const refusal = this.parts.gate.refusal();
    if (refusal !== null) throw refusal;
    if (this.isFull)
      throw new RequestError(
        'BUSY',
        'too many changes of members are waiting for the leader: try again later',
      );
    return this.request(change, this.parts.limits.READ_DEADLINE_MS);
  }

  private get isFull(): boolean {
    return this.waiting.length >= MEMBER_CHANGES_WAITING_MAX;
  }

  private request(change: MemberChange | null, deadlineMs: number): Promise<ClusterMembers> {
    return new Promise((resolve, reject) => {
      const deadlineAt = this.parts.clock.now() + deadlineMs;
      const id = ++this.lastId;
      // The next tick sends the request. So a failed disk write stops the node, instead of only rejecting
      // this call.
      this.waiting.add({ id, change, deadlineAt, resolve, reject, sentAt: -Infinity, savedAs: null });
    });
  }

  /**
   * Handles a request that a follower has forwarded to this node, or the leader's response to a request of
   * this node.
   */
  receive(from: string, message: MessageOf<'changeMembers' | 'membersChanged'>): void {
    const { members, outbox, log } = this.parts;
    if (message.type === 'membersChanged') {
      if (from === log.leader) this.answered(message);
      return;
    }
    const { id, change } = message;
    if (change === null) {
      if (log.leads)
        outbox.send(from, { type: 'membersChanged', id, version: members.version.version, refusal: null });
      return;
    }
    this.decide(from, id, change, (answer) => outbox.send(from, answer));
  }

  /**
   * Decides a request once, however often its node sends it. Otherwise a retry could make a change that was
   * refused.
   *
   * @param from the node that sent the request; null for this node
   */
  private decide(
    from: string | null,
    id: number,
    change: MemberChange,
    reply: (answer: MessageOf<'membersChanged'>) => void,
  ): void {
    const { answers, parts } = this;
    const name = `${from} ${id}`;
    const known = answers.get(name);
    if (known !== undefined) {
      if (known !== null) reply(known);
      return;
    }
    answers.set(name, null);
    for (const oldest of answers.keys()) if (answers.size > MEMBER_ANSWERS_MAX) answers.delete(oldest);
    const isTaken = parts.changes.request(change, (outcome) => {
      // The sender retries at the next leader, which may be this node again.
      if (outcome === 'no leader') {
        answers.delete(name);
        return;
      }
      const { version } = parts.members.version;
      const answer = { type: 'membersChanged', id, version, refusal: outcome } as const;
      answers.set(name, answer);
      reply(answer);
    });
    if (!isTaken) answers.delete(name);
  }

  /** Called every few ms. */
  tick(now: number): void {
    this.parts.changes.tick();
    const { version } = this.parts.members.version;
    for (const { resolve } of this.waiting.take(({ savedAs }) => savedAs !== null && savedAs <= version))
      resolve(this.describe());
    for (const waiting of this.waiting.takeOverdue(now))
      this.end(waiting, waiting.sentAt === -Infinity ? neverSent() : notAnswered());
    for (const each of this.waiting)
      if (each.savedAs === null && now - each.sentAt >= READ_CONFIRM_RETRY_MS) this.send(each, now);
  }

  get idle(): boolean {
    return this.waiting.length === 0;
  }

  /** Ends all waiting requests, because the node stops. */
  close(): void {
    for (const waiting of this.waiting.takeAll()) this.end(waiting, notAnswered());
  }

  private end({ change, resolve, reject }: WaitingRequest, error: RequestError): void {
    if (change === null) resolve(this.describe());
    else reject(error);
  }

  private send(waiting: WaitingRequest, now: number): void {
    const { log, members, outbox } = this.parts;
    const { id, change } = waiting;
    if (log.leads) {
      waiting.sentAt = now;
      if (change === null) waiting.savedAs = members.version.version;
      else this.decide(null, id, change, (answer) => this.answered(answer));
    } else if (log.leader !== null) {
      waiting.sentAt = now;
      outbox.send(log.leader, { type: 'changeMembers', id, change });
    }
  }

  private answered({ id, version, refusal }: MessageOf<'membersChanged'>): void {
    if (refusal === null) {
      for (const each of this.waiting) if (each.id === id) each.savedAs ??= version;
      return;
    }
    for (const { reject } of this.waiting.take((each) => each.id === id))
      reject(new RequestError(refusal.code, refusal.message));
  }

  private async describe(): Promise<ClusterMembers> {
    const { reads, members, joined } = this.parts;
    const statuses = await reads.db.getState().getStatus();
    return clusterMembers(
      joined.withAddresses(members.register ?? members.founders),
      statuses,
      joined.clusterName,
    );
  }
}

function neverSent(): RequestError {
  return new RequestError('NO_LEADER', {
    cause: 'there was no leader to change the members',
    outcome: 'nothing was changed',
    advice: 'info says what is missing',
  });
}

function notAnswered(): RequestError {
  return new RequestError(
    'UNKNOWN_OUTCOME',
    'the leader has not answered in time; the members may still change: it is safe to try again',
  );
}

/**
 * The text of `waitsFor` while no member leads. The node has been cut off or removed, or an election is
 * running.
 */
const UNLED = 'this node knows no leader: the list may be old; info says why';

/** The result of `members`: the register, with each member's present status. */
export function clusterMembers(
  { version, members }: Pick<MemberRegister, 'version' | 'members'>,
  statuses: readonly MemberStatus[],
  founders: ClusterName,
): ClusterMembers {
  const shown = members
    .map((member) =>
      memberOf(
        member,
        statuses.find(({ node }) => node === member.number),
        members.some(({ number }) => number === member.replaces),
      ),
    )
    .sort((a, b) => a.node - b.node);
  const isLed = shown.some(({ leads }) => leads);
  return { members: shown, version, waitsFor: isLed ? waitsFor(shown) : UNLED, founders };
}

function memberOf(
  { number, address, role, replaces }: RegisteredMember,
  status: MemberStatus | undefined,
  /** Whether the member that this one replaces is still in the register. */
  isReplacing: boolean,
): ClusterMember {
  return {
    node: number,
    address,
    role,
    replaces: isReplacing ? (replaces ?? null) : null,
    leads: status?.role === 'leader',
    reachable: status?.reachable === true,
    behind: status?.behind ?? null,
    ...(status?.loadsPairs === true ? { loadsPairs: true } : {}),
    version: status?.version ?? null,
  };
}

function waitsFor(members: readonly ClusterMember[]): string | null {
  const sentences = members.flatMap(({ node, role, reachable, behind, leads }) => {
    if (role === 'voter') return [];
    if (role === 'leaving')
      return [leads ? `node ${node} is handing over the leadership first` : `node ${node} is about to leave`];
    if (!reachable) return [`node ${node} has not connected yet: start it with a current cluster.json`];
    // A link to the learner does not show that entries reach its disk.
    const state = behind === null || behind === 0 ? 'does not vote yet' : `lacks ${behind} entries`;
    return [`node ${node} ${state}: if that persists, run info on node ${node}`];
  });
  return sentences.length === 0 ? null : sentences.join('; ');
}
