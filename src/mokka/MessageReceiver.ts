import type { MemberRequests } from './changes/MemberRequests';
import type { NodeContext } from './context';
import type { Election } from './election/Election';
import type { LogMessage, ReplicationMessage } from './messages/LogMessage';
import type { PushIntake } from './pushes/PushIntake';
import type { LogApi } from './pushes/LogApi';
import type { ReplicatedLog } from './replication/ReplicatedLog';
import type { ConfirmedReads } from './requests/ConfirmedReads';
import type { LeaderCalls } from './requests/LeaderCalls';
import type { ReaderReports } from './requests/ReaderReports';
import type { RenewalRequests } from './requests/RenewalRequests';
import type { TrimRequests } from './requests/TrimRequests';
import type { LagRequests } from './status/LagRequests';
import type { NodeView } from './status/NodeView';
import type { ErasureRequests } from './erasure/ErasureRequests';

interface MessageReceiverParts extends NodeContext {
  readonly log: ReplicatedLog;
  readonly election: Election;
  readonly intake: PushIntake;
  readonly logApi: LogApi;
  readonly reads: ConfirmedReads;
  readonly readerReports: ReaderReports;
  readonly renewals: RenewalRequests;
  readonly calls: LeaderCalls;
  readonly erasures: ErasureRequests;
  readonly trims: TrimRequests;
  readonly memberRequests: MemberRequests;
  readonly lagRequests: LagRequests;
  readonly view: NodeView;
}

/** The messages that need no part of replication, pushes or confirmed reads. */
type RequestMessage = Exclude<
  LogMessage,
  | ReplicationMessage
  | {
      readonly type:
        'forward' | 'forwardInOrder' | 'answers' | 'confirm' | 'confirmed' | 'askTerm' | 'inTerm';
    }
>;

/**
 * Passes each received `LogMessage` to the part that handles it. Packets of the election go to
 * {@link Election.receive}.
 */
export class MessageReceiver {
  constructor(private readonly parts: MessageReceiverParts) {}

  receive(from: string, message: LogMessage): void {
    const { log, election, intake, logApi, reads } = this.parts;
    switch (message.type) {
      case 'append':
      case 'appended':
      case 'readmit':
      case 'commit':
      case 'askReceipts':
      case 'receipts':
      case 'needed':
      case 'readers':
        this.replicate(from, message);
        break;
      case 'forward':
        if (!log.takesPushes) break;
        for (const push of message.pushes) intake.take(from, push);
        break;
      case 'forwardInOrder':
        if (!log.takesPushes) break;
        for (const [after, push] of message.pushes.entries())
          intake.take(from, push, { ...message.first, position: message.first.position + after });
        break;
      case 'answers':
        if (message.term !== log.term || from !== log.agreedLeader) break;
        log.leaderCommitted(message.commitIndex);
        logApi.answered(message);
        break;
      case 'confirm':
        log.leading?.readsWait(from);
        reads.asked(from, message);
        break;
      case 'confirmed':
        if (from === log.leader) reads.answered(message.id, message.commitIndex);
        break;
      case 'askTerm':
        election.answerRound(from, message);
        break;
      case 'inTerm':
        election.roundAnswered(from, message);
        break;
      default:
        this.passOn(from, message);
    }
  }

  private passOn(from: string, message: RequestMessage): void {
    const { log, trims, memberRequests, lagRequests, view, outbox } = this.parts;
    switch (message.type) {
      case 'filters':
        this.parts.readerReports.receive(from, message);
        break;
      case 'renew':
      case 'renewed':
        this.parts.renewals.receive(from, message);
        break;
      case 'call':
      case 'called':
        this.parts.calls.receive(from, message);
        break;
      case 'erase':
        this.parts.erasures.receive(message);
        break;
      case 'askLags':
        if (log.leads) outbox.send(from, { type: 'lags', id: message.id, lags: view.lags });
        break;
      case 'lags':
        lagRequests.answered(from, message.id, message.lags);
        break;
      case 'trim':
      case 'trimRefused':
      case 'trimFailed':
        trims.receive(from, message);
        break;
      case 'changeMembers':
      case 'membersChanged':
        memberRequests.receive(from, message);
        break;
    }
  }

  private replicate(from: string, message: ReplicationMessage): void {
    const { log, election, clock } = this.parts;
    log.receive(from, message, clock.now());
    // Like heartbeats, appends and their responses prove that the sender is alive.
    if (message.term !== log.term) return;
    if (message.type === 'appended') election.heardFollower(from, message);
    else if (from === log.leader) election.heardLeader();
  }
}
