import { statSync } from 'node:fs';
import { z } from 'zod';
import { readTextFile } from '../../config/input/textFile';
import { FileError, StartError, toError } from '../../shared/errors';
import { changeText } from '../../system/changeText';

/** The name of the progress file is that of the input with this ending, unless the user gives another. */
export const PROGRESS_ENDING = '.progress';

/** The permissions of a new progress file, which holds no secret. */
const MODE = 0o666;

const progressSchema = z
  .object({
    /** The size of the input. With the hash `fingerprint`, it identifies the content. */
    bytes: z.int().nonnegative(),
    fingerprint: z.string(),
    /**
     * The session of the import's appends. With a line's number it is the id of that line's log, so that the
     * log is stored once.
     */
    session: z.string().min(1),
    /** The number of the line up to which all lines are stored. */
    storedTo: z.int().nonnegative(),
    /** The number of the last line that may have been sent. */
    sentTo: z.int().nonnegative(),
    /**
     * A position in the log from before the first try of any line after `storedTo`. Nodes search from there
     * for earlier tries of resent lines. It begins with the cluster's identity.
     */
    since: z.string().regex(/^[0-9a-f]{32}-\d{1,15}$/),
    isComplete: z.boolean(),
    /**
     * When the import first started, ms since 1970. Every run counts the TTLs up to this time, since a
     * repeat with another TTL gets NONCE_REUSED. Release 0.8.0 saves neither this nor the next field.
     */
    startedAt: z.int().default(() => Date.now()),
    /** The last line that 0.8.0 may have sent. It sent whole TTLs, so a repeat must have them too. */
    wholeTtlsTo: z.int().nonnegative().optional(),
  })
  .refine(({ storedTo, sentTo, isComplete }) => (isComplete ? storedTo === sentTo : storedTo <= sentTo))
  .transform((saved) => ({ ...saved, wholeTtlsTo: saved.wholeTtlsTo ?? saved.sentTo }));

/** How far the import of one content into one cluster has come. */
export type Progress = Readonly<z.infer<typeof progressSchema>>;

/**
 * The file in which an import saves its progress. It stays after the import, so that a repeated command
 * stores nothing.
 */
export class ProgressFile {
  /** The file's path in quotes, for error messages. */
  readonly name: string;

  constructor(private readonly path: string) {
    this.name = JSON.stringify(path);
  }

  /**
   * Returns the saved progress; null if the file does not exist.
   *
   * @throws FileError FILE_FAILED, or TARGET_EXISTS if the file holds something else
   */
  read(): Progress | null {
    let text: string;
    try {
      if (statSync(this.path, { throwIfNoEntry: false }) === undefined) return null;
      text = readTextFile(this.path, (reason) => new StartError('BAD_CONFIG', `it ${reason}`));
    } catch (cause) {
      throw new FileError(
        'FILE_FAILED',
        `the progress cannot be read from ${this.name} (${toError(cause).message}): --progress names another file`,
        { cause },
      );
    }
    try {
      return progressSchema.parse(JSON.parse(text));
    } catch (cause) {
      throw new FileError(
        'TARGET_EXISTS',
        `${this.name} is not the progress of an import, or is damaged: move it away, or name another file with --progress. Then all lines are imported, also those that an earlier run has stored`,
        { cause },
      );
    }
  }

  /**
   * Saves the result of `next` durably, and returns it. No other process changes the file between the read
   * and the write.
   *
   * @throws the errors of `next` and of {@link read}; FileError FILE_FAILED
   */
  async change(next: (saved: Progress | null) => Progress): Promise<Progress> {
    const step: { result?: Progress; failure?: Error } = {};
    try {
      await changeText(this.path, MODE, () => {
        try {
          step.result = next(this.read());
        } catch (thrown) {
          throw (step.failure = toError(thrown));
        }
        return `${JSON.stringify(step.result)}\n`;
      });
    } catch (cause) {
      throw step.failure ?? this.notSaved(toError(cause));
    }
    return progressSchema.parse(step.result);
  }

  private notSaved(error: Error): FileError {
    const { code, message }: NodeJS.ErrnoException = toError(error.cause ?? error);
    return new FileError(
      'FILE_FAILED',
      `the progress cannot be saved in ${this.name} (${code ?? message}): allow writing there, or begin the import with --progress FILE in another directory`,
      { cause: error },
    );
  }
}
