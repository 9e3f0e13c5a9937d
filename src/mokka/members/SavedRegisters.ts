import { compareRegisters, type RegisterVersion } from '../../storage/MemberRegister';
import type { Members } from './Members';
import { hasQuorum, type Report } from './quorum';

interface RegisterReport extends Report {
  readonly incarnation: string;
  readonly version: RegisterVersion;
}

/**
 * On a leader: which register each member has on its disk, as it reported in this term. A report holds for one process of the
 * member, because the next one may have lost its disk.
 */
export class SavedRegisters {
  private readonly reports = new Map<string, RegisterReport>();

  constructor(private readonly members: Members) {}

  /** A process of a member answered a heartbeat of this term. */
  heard(member: string, report: RegisterReport): void {
    this.reports.set(member, report);
  }

  /** Reports of earlier terms do not count. */
  clear(): void {
    this.reports.clear();
  }

  /** Whether a majority of the voters has the present register on disk, and is in this term. */
  get isSaved(): boolean {
    return this.isSavedWithout(null);
  }

  /**
   * Whether a member that lost its disk may count again: it has the present register on disk, and so has a majority without
   * it. Otherwise its vote could help an earlier register to a majority.
   */
  mayReadmit(member: string, incarnation: string): boolean {
    if (this.members.register === null) return true;
    const report = this.reports.get(member);
    return report?.incarnation === incarnation && this.isPresent(report) && this.isSavedWithout(member);
  }

  private isSavedWithout(left: string | null): boolean {
    return hasQuorum(
      this.members,
      this.reports,
      (report, member) => member !== left && this.isPresent(report),
    );
  }

  private isPresent({ version }: RegisterReport): boolean {
    return compareRegisters(version, this.members.version) === 0;
  }
}
