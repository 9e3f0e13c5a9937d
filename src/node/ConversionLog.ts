import type { Conversion, ConversionListener, ConversionProgress } from '../storage/earlier/convertEarlier';
import { describeProgress, grouped } from '../system/ProgressLine';

/**
 * How often, in ms, a node that converts its data logs its progress: often enough that nobody thinks it
 * hangs.
 */
export const CONVERSION_LOG_MS = 5000;

/**
 * Logs the conversion of a node's data: its progress from time to time, and at the end the folder of the
 * earlier files. These are warnings, since a node at a terminal shows only those. They explain a long start,
 * and ask the user to remove the files.
 */
export class ConversionLog implements ConversionListener {
  private step: ConversionProgress['step'] | null = null;
  private stepBeganAt = 0;
  private loggedAt = performance.now();

  constructor(private readonly logger: { warn(fields: object, message: string): void }) {}

  onProgress(progress: ConversionProgress): void {
    const { directory, format, step, done, entries: total } = progress;
    const now = performance.now();
    if (step !== this.step) this.stepBeganAt = now;
    this.step = step;
    if (now - this.loggedAt < CONVERSION_LOG_MS) return;
    this.loggedAt = now;
    const unit = step === 'write' ? 'entries written' : 'entries checked';
    const soFar = describeProgress({ done, total, unit, elapsed: now - this.stepBeganAt });
    this.logger.warn(
      { event: 'converting', ...progress },
      `converting ${directory} from format ${format}: ${soFar}`,
    );
  }

  onConverted(conversion: Conversion): void {
    const { directory, format, logs, kept } = conversion;
    this.logger.warn(
      { event: 'converted', ...conversion },
      `converted ${directory} from format ${format}: ${grouped(logs)} logs. The earlier files are in ${kept}: remove that folder once you no longer need to go back to the version that wrote them`,
    );
  }
}
