import type { LogStore } from '../LogStore';

interface Records {
  warn(fields: object, message: string): void;
  info(fields: object, message: string): void;
}

/** Logs when trimmed files cannot be archived, and when they can be again. Each is logged once. */
export class ArchiveLog {
  private isFailing = false;

  constructor(
    private readonly store: Pick<LogStore, 'archiveProblem'>,
    private readonly records: Records,
  ) {}

  /** Logs if archiving has begun to fail, or works again. Called every few ms. */
  tick(): void {
    const { archiveProblem: problem } = this.store;
    if ((problem !== null) === this.isFailing) return;
    this.isFailing = problem !== null;
    if (problem !== null) this.records.warn({ event: 'archive_fails' }, problem);
    else this.records.info({ event: 'archive_works' }, 'trimmed log files are being archived again');
  }
}
