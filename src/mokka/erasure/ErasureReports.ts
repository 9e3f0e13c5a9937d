import type { ErasingMember } from '../../shared/contract';
import type { LogStore } from '../../storage/LogStore';
import type { MemberReports } from '../election/MemberReports';
import { ERASURE } from '../members/ClusterLevel';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import type { LinkState, MemberNumbers } from '../status/NodeView';
import type { Eraser } from './Eraser';

type Report = ReturnType<MemberReports['erasureOf']>;
type Progress = ErasingMember & { readonly erasedTo: number };

export interface ErasureReportsParts {
  readonly self: string;
  readonly store: Pick<LogStore, 'erasure'>;
  readonly log: Pick<ReplicatedLog, 'localLog' | 'leader' | 'leads' | 'leading' | 'divergedFrom'>;
  readonly eraser: Pick<Eraser, 'erasedTo'>;
  readonly members: MemberNumbers;
  readonly reports: Pick<MemberReports, 'erasureOf'>;
  readonly links: { linkState(member: string): LinkState };
}

/**
 * Knows which members are done with an order. Each election packet has its sender's `erasedTo`, and
 * `erasureFails` while its work is blocked. Followers hear only their leader. So a leader adds `lastOrder`,
 * and lists in `erasing` the members that are not done with that order.
 */
export class ErasureReports {
  constructor(private readonly parts: ErasureReportsParts) {}

  /** The fields for this node's packets. */
  get report(): Report {
    const { log } = this.parts;
    if (log.localLog.level < ERASURE.level) return {};
    const { lastOrder } = this;
    return log.leads ? { ...this.own, lastOrder, erasing: this.progressBelow(lastOrder) } : this.own;
  }

  /** The members that are not known to be done with the order at an index. */
  notDone(index: number): ErasingMember[] {
    const { log, reports, members, self } = this.parts;
    const { lastOrder = 0, erasing = [] } = log.leader === null ? {} : reports.erasureOf(log.leader);
    const heard = this.progressBelow(index);
    // The leader knows better why this node lacks the order.
    const hasOrder = log.localLog.commitIndex >= index;
    const isOwn = ({ node }: Progress): boolean => hasOrder && node === members.numberOf(self);
    const relayed = erasing.filter((member) => member.erasedTo < index && !isOwn(member));
    const all = lastOrder < index ? heard : [...relayed, ...heard.filter(isOwn)];
    return all.map(({ node, state }) => ({ node, state })).sort((one, other) => one.node - other.node);
  }

  /** For `status`: the members that are not done with the last order. Only a leader knows of the others. */
  get erasing(): ErasingMember[] {
    const { log, reports, members, self } = this.parts;
    if (log.localLog.level < ERASURE.level) return [];
    const lastOrder = log.leader === null ? undefined : reports.erasureOf(log.leader).lastOrder;
    if (log.leads || lastOrder !== undefined) return this.notDone(lastOrder ?? this.lastOrder);
    return this.notDone(this.lastOrder).filter(({ node }) => node === members.numberOf(self));
  }

  private get lastOrder(): number {
    const { log, store } = this.parts;
    const { isDue = false, doneTo = 0 } = store.erasure ?? {};
    const { orders, floor } = log.localLog;
    // After a start, the order at which the store works may be trimmed.
    return Math.max(orders.lastCommitted, isDue && orders.lastCommitted <= doneTo ? floor.index : 0, doneTo);
  }

  private get own(): Report {
    // Its positions are of another history, and it gets no order of this one.
    if (this.parts.log.divergedFrom?.isFound === true) return { erasedTo: 0, erasureFails: true };
    const { erasedTo } = this.parts.eraser;
    return this.parts.store.erasure?.problem == null ? { erasedTo } : { erasedTo, erasureFails: true };
  }

  /** The members that have not reported to this node that they are done up to an index. */
  private progressBelow(index: number): Progress[] {
    const { self, log, members, reports, links } = this.parts;
    return members.keys.flatMap((member): Progress[] => {
      const { erasedTo = 0, erasureFails = false } = member === self ? this.own : reports.erasureOf(member);
      if (erasedTo >= index) return [];
      const isLinked = member === self || links.linkState(member).connected;
      const isBlocked = erasureFails || log.leading?.lacksRoomFor(member, index) === true;
      const state = !isLinked ? 'unreachable' : isBlocked ? 'blocked' : 'working';
      return [{ node: members.numberOf(member), erasedTo, state }];
    });
  }
}
