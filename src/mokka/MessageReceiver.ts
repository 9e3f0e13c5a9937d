import type { Election } from './election/Election';
import type { LogMessage, ReplicationMessage } from './messages/LogMessage';
import type { LogApi } from './pushes/LogApi';
import type { PushIntake } from './pushes/PushIntake';
import type { Clock } from './replication/Clock';
import type { ReplicatedLog } from './replication/ReplicatedLog';
import type { PeerQuestions } from './requests/PeerQuestions';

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
