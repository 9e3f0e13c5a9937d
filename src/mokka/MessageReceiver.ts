import type { Election } from './election/Election';
import type { LogMessage, ReplicationMessage, QuestionMessage } from './messages/LogMessage';
import type { LogApi } from './pushes/LogApi';
import type { PushIntake } from './pushes/LeaderPushes';
import type { Clock, Outbox } from './context';
import type { ReplicatedLog } from './replication/ReplicatedLog';
import type { CommitConfirmation, ConfirmedReads } from './requests/ConfirmedReads';
import type { LagRequests } from './status/LagRequests';
import type { NodeView } from './status/NodeView';
import type { MemberRequests } from './changes/MemberRequests';
import type { TrimRequests } from './requests/TrimRequests';

/** Gives each message of the log to the part that handles it. */
export class MessageReceiver {
  constructor(
    private readonly log: ReplicatedLog,
    private readonly intake: PushIntake,
    private readonly logApi: LogApi,
    private readonly questions: PeerQuestions,
    private readonly election: Election,
    private readonly clock: Clock,
  ) {}

  receive(from: string, message: LogMessage): void {
    const { log } = this;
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
        for (const push of message.pushes) this.intake.take(from, push);
        break;
      case 'forwardInOrder':
        if (!log.takesPushes) break;
        for (const [after, push] of message.pushes.entries())
          this.intake.take(from, push, { ...message.first, position: message.first.position + after });
        break;
      case 'answers':
        if (message.term !== log.term || from !== log.agreedLeader) break;
        log.leaderCommitted(message.commitIndex);
        this.logApi.answered(message);
        break;
      default:
        this.questions.receive(from, message);
    }
  }

  private replicate(from: string, message: ReplicationMessage): void {
    const { log, election } = this;
    log.receive(from, message, this.clock.now());
    // Appends and their answers show as well as heartbeats that a leader and its followers are there.
    if (message.term !== log.term) return;
    if (message.type === 'appended') election.heardFollower(from, message.incarnation);
    else if (from === log.leader) election.heardLeader();
  }
}

export interface PeerQuestionsParts {
  readonly log: ReplicatedLog;
  readonly reads: ConfirmedReads;
  readonly trims: TrimRequests;
  readonly memberRequests: MemberRequests;
  readonly lagRequests: LagRequests;
  readonly view: NodeView;
  readonly confirmation: CommitConfirmation;
  readonly outbox: Outbox;
}

/** Questions of followers to their leader, other than replication. A leader answers them here; a follower gets its answers here. */
export class PeerQuestions {
  constructor(private readonly parts: PeerQuestionsParts) {}

  receive(from: string, message: QuestionMessage): void {
    const { log, reads, trims, memberRequests, lagRequests, view, confirmation, outbox } = this.parts;
    switch (message.type) {
      case 'confirm':
        confirmation.confirmCommitIndex((commitIndex) =>
          outbox.send(from, { type: 'confirmed', id: message.id, commitIndex }),
        );
        break;
      case 'confirmed':
        if (from === log.leader) reads.answered(message.id, message.commitIndex);
        break;
      case 'askLags':
        if (log.leads) outbox.send(from, { type: 'lags', id: message.id, lags: view.lags });
        break;
      case 'lags':
        lagRequests.answered(from, message.id, message.lags);
        break;
      case 'trim':
      case 'trimRefused':
        trims.receive(from, message);
        break;
      case 'changeMembers':
      case 'membersChanged':
        memberRequests.receive(from, message);
        break;
    }
  }
}
