/** The prompt, pipes, and the command socket with its clients. */

import { KiB, MiB } from './bytes';
import { VALUE_BYTES_MAX } from './log';

/**
 * One line of input, bytes. The largest command (value, key and other arguments) fits, and some more, so that
 * a value that is too long is reported as TOO_LARGE.
 */
export const LINE_BYTES_MAX = 2 * MiB;

/**
 * Bytes that a reading command reserves until its answer is known: the largest value at two bytes a
 * character.
 */
export const READ_BYTES_RESERVED = 2 * VALUE_BYTES_MAX;

/**
 * Longer answers are made in pieces of this many characters. The next piece is made when the previous ones
 * are read, since JSON may be six times as long as the value.
 */
export const ANSWER_PIECE_LENGTH = 16 * KiB;

/** Characters of the longest line that the prompt keeps in its history. */
export const HISTORY_LINE_LENGTH_MAX = 4096;

/**
 * Characters of a terminal's input that may wait for the prompt. Then the terminal is not read, so Ctrl-C
 * waits too. A longer paste is taken in parts of this length, which the longest line fits into.
 */
export const INPUT_WAITING_LENGTH_MAX = LINE_BYTES_MAX;

/**
 * How long, in ms, a shell command waits for the answer to a trim, also with --url. The leader may first copy
 * PAIR_BYTES_MAX, which takes minutes on a busy cluster.
 */
export const TRIM_ANSWER_MS_MAX = 600_000;

/**
 * When a node leaves a line of `npm run cli` unanswered for this time, ms, the client checks whether the node
 * answers at all.
 */
export const CLIENT_SILENT_MS = 1500;

/**
 * The timeout, in ms, of a shell command's check whether a silent node answers at all. With CLIENT_SILENT_MS
 * it is below the promised 5 s.
 */
export const CLIENT_PROBE_MS_MAX = 3000;

/**
 * On Windows, how long, in ms, each end of a named pipe waits for the other's secret: as long as a shell
 * command probes a silent node.
 */
export const PIPE_SECRET_MS_MAX = CLIENT_PROBE_MS_MAX;
