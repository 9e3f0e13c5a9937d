/** The prompt, pipes, and the shell at a local node. */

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
 * How long, in ms, `health` and `token` wait for a node of this machine: longer than the node's own check,
 * and less than supervisors allow.
 */
export const LOCAL_ANSWER_MS_MAX = 3000;

/** On Windows, how long, in ms, each end of a named pipe waits for the other's secret. */
export const PIPE_SECRET_MS_MAX = LOCAL_ANSWER_MS_MAX;
