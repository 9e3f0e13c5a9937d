/** The prompt, pipes, and the command socket with its clients. */

import { KiB, MiB } from './bytes';
import { VALUE_BYTES_MAX } from './log';

/**
 * One line of input, bytes. The largest command (value, key and other arguments) fits, and some more, so that
 * a value that is too long is reported as TOO_LARGE.
 */
export const LINE_BYTES_MAX = 2 * MiB;

/**
 * Commands of one prompt or pipe that may be unanswered at once. No more input is read until some are
 * answered.
 */
export const COMMANDS_IN_FLIGHT_MAX = 256;

/**
 * Bytes that the commands of all prompts of a process, on stdin and on the socket, may hold together: values
 * of adds, and answers. When they are used up, each prompt still has COMMAND_BYTES_OWN and may run one
 * command. Other commands wait until answers are read.
 */
export const COMMAND_BYTES_IN_FLIGHT_MAX = 16 * MiB;

/**
 * Bytes that each prompt may hold in addition to the shared COMMAND_BYTES_IN_FLIGHT_MAX. So small commands
 * run at full speed, whatever other prompts hold.
 */
export const COMMAND_BYTES_OWN = 256 * KiB;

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

/**
 * How long, in ms, all prompts together may work in one turn of the event loop. The rest of the time is for
 * heartbeats and the log.
 */
export const COMMANDS_TURN_MS = 5;

/** Lines that the prompt keeps in its saved history. */
export const HISTORY_LINES_MAX = 1000;

/** Characters of the longest line that the prompt keeps in its history. */
export const HISTORY_LINE_LENGTH_MAX = 4096;

/**
 * A terminal shows at most this many characters of the line being typed. readline measures them several
 * times for each key.
 */
export const LINE_SHOWN_LENGTH_MAX = 2000;

/** A line of this many characters is shown whole even in a tiny terminal. Shortening saves nothing. */
export const LINE_SHOWN_LENGTH_MIN = 80;

/** Characters that the prompt keeps for undo. readline alone would keep 2048 copies of the longest line. */
export const UNDO_LENGTH_MAX = 8 * MiB;

/**
 * Characters of a terminal's input that may wait for the prompt. Then the terminal is not read, so Ctrl-C
 * waits too. A longer paste is taken in parts of this length, which the longest line fits into.
 */
export const INPUT_WAITING_LENGTH_MAX = LINE_BYTES_MAX;

/**
 * A chunk of input with this many bytes begins a paste that the terminal has not marked. Nobody types so
 * fast, and systems split a paste into larger chunks.
 */
export const PASTE_CHUNK_BYTES_MIN = 512;

/** A paste that the terminal has not marked ends at a pause of this many ms. A person hardly notices it. */
export const PASTE_PAUSE_MS = 50;

/** A marked paste ends at a pause of this many ms. Otherwise a lost end mark would block the prompt. */
export const PASTE_BRACKETED_PAUSE_MS = 1000;

/** How long the prompt waits for the rest of a key's escape sequence, ms: as long as readline does. */
export const ESCAPE_PAUSE_MS = 500;

/**
 * This many pasted lines after a write decide whether they continue its value. Each is compared with the
 * names of all commands, which would take seconds for a long value.
 */
export const PASTE_LINES_COMPARED_MAX = 8;

/** Recent keys that completion offers. */
export const RECENT_KEYS_MAX = 100;

/**
 * How often a `tail` that follows polls for new logs, ms: immediate for a person, and next to no work for the
 * node.
 */
export const FOLLOW_POLL_MS = 100;

/** When an add has no answer after this time, ms, its user is shown why. */
export const ADD_WAIT_NOTICE_MS = 1000;

/**
 * How often, in ms, a `tail` that follows tries to reach a lost node: soon for a person, and next to no work
 * while the node is down.
 */
export const FOLLOW_RETRY_MS = 250;

/** Programs connected to one node's socket at once. Further ones are refused. */
export const SOCKET_CLIENTS_MAX = 32;

/**
 * A program that sends nothing to the command socket for this time, ms, is disconnected: it occupies one of
 * the SOCKET_CLIENTS_MAX slots.
 */
export const SOCKET_IDLE_MS_MAX = 60_000;

/** How long `npm run cli` waits for an answer, ms: longer than a node retries a push. */
export const CLIENT_ANSWER_MS_MAX = 20_000;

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

/** The number of timer ticks into which CLIENT_PROBE_MS_MAX is divided: see answersAnything. */
export const CLIENT_PROBE_STEPS = 12;

/**
 * On Windows, how long, in ms, each end of a named pipe waits for the other's secret: as long as a shell
 * command probes a silent node.
 */
export const PIPE_SECRET_MS_MAX = CLIENT_PROBE_MS_MAX;

/**
 * How long, in ms, a shell command waits for an address of --url to answer whether its node is ready: as long
 * as it takes to notice a silent node of this machine, and a little more for the network.
 */
export const REMOTE_PROBE_MS_MAX = 5000;

/**
 * When a node is ready, the addresses that come before that node's in --url get this many ms more to answer.
 * So the same node answers each command, and a machine that is off delays a command by at most this time.
 */
export const REMOTE_ORDER_MS = 250;

/**
 * The threads that look up the host names of --url. Node.js uses half of them, so 15 names can hang without
 * delaying another.
 */
export const REMOTE_LOOKUP_THREADS = 32;

/**
 * How long, in ms, a command waits for the start of the process that looks up host names. An emulated machine
 * took up to 6 s. After this time the addresses are checked anyway, within the command's deadline.
 */
export const REMOTE_LOOKUP_START_MS_MAX = 15_000;

/**
 * After this time, ms, a command with --url that fails is only repeated if some node is ready. That is
 * several elections. It is less than the 10 s that a node waits for a leader, so that the command ends with
 * that node's first refusal.
 */
export const REMOTE_RETRY_MS_MAX = 8000;

/**
 * The deadline of each request of a command with --url, ms: 20 s at a node that falls silent, and 10 s at the
 * next one.
 */
export const REMOTE_DEADLINE_MS = 35_000;

/**
 * After Ctrl-C, `kv delete --prefix` waits this many ms for the deletes that it has sent. A working cluster
 * answers them sooner.
 */
export const DELETE_LAST_ANSWERS_MS = 2000;

/** A shell changes a consumer's record this many ms after its warning. That is the time to read it. */
export const RECORD_WARNING_MS = 8000;

/**
 * How long a refused `trim` waits for consumers to save, and the pause between its tries, ms. An
 * instance saves within about a second.
 */
export const TRIM_SAVES_MS_MAX = 4000;
export const TRIM_SAVES_PAUSE_MS = 250;

/**
 * `consumers reset` and `remove` end a count at this many events, or after this many ms. A person waits for
 * it, and the count reads each event.
 */
export const CONSUMER_QUESTION_EVENTS_MAX = 10_000;
export const CONSUMER_QUESTION_MS_MAX = 5000;
