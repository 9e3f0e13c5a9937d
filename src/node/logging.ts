import { Writable } from 'node:stream';
import { createLogger, nameFromLevel, WARN, type LogLevelString } from 'bunyan';
import type Logger from 'bunyan';
import { escapeControls } from '../text/escapeControls';
import { localTime, terminalWidth, wrap } from '../prompt/render/render';
import { writeOrDrop, type Stderr } from '../system/Stderr';
import { MiB } from '../limits/bytes';

/** Bytes of log records that wait for a reader of stderr. Above this, records are dropped and counted. */
export const LOG_BYTES_WAITING_MAX = MiB;

/** The node's data in each log record. */
export interface LoggerOptions {
  readonly level: LogLevelString;
  /** The node's INDEX. */
  readonly node: number;
}

/**
 * The node's bunyan logger. It writes JSON lines to stderr, or short lines for people if stderr is a
 * terminal. If the reader of stderr is slow, records are dropped and counted, so they cannot fill the memory.
 * If the reader is gone, the node is not affected.
 */
export function createNodeLogger({ level, node }: LoggerOptions, stderr: Stderr): Logger {
  const stream = stderr.stream.isTTY
    ? { level, type: 'raw', stream: personStream(stderr) }
    : { level, type: 'stream', stream: boundedStream(stderr.stream) };
  return createLogger({ name: 'mokka.logger', node, streams: [stream] });
}

/**
 * Writes JSON lines. While too many wait for a slow reader, lines are dropped. A later record reports their
 * number.
 */
export function boundedStream(stderr: Writable): Writable {
  let dropped = 0;
  const write = (line: string): void => {
    if (stderr.writableLength + line.length > LOG_BYTES_WAITING_MAX) {
      dropped++;
      return;
    }
    if (dropped > 0) writeOrDrop(stderr, `${JSON.stringify(droppedRecord(dropped, line))}\n`);
    dropped = 0;
    writeOrDrop(stderr, line);
  };
  return new Writable({
    decodeStrings: false,
    write: (line: string, _encoding, done) => {
      write(line);
      done();
    },
  });
}

/**
 * A record with the number of dropped records. It copies the process fields and the time from the record
 * `next`.
 */
function droppedRecord(dropped: number, next: string): object {
  const { name, node, hostname, pid, time, v } = JSON.parse(next) as Record<string, unknown>;
  const msg = `${dropped} log records were dropped here: the reader of stderr was too slow`;
  return { name, node, hostname, pid, level: WARN, event: 'records_dropped', dropped, msg, time, v };
}

/** Writes short lines for people. If there is a prompt, they appear above the line being typed. */
function personStream(stderr: Stderr): Writable {
  return new Writable({
    objectMode: true,
    write: (record: LogRecord, _encoding, done) => {
      stderr.writeLine(wrap(formatRecord(record), terminalWidth(stderr.stream)));
      done();
    },
  });
}

/** The fields of a bunyan record that people see. */
export interface LogRecord {
  readonly time: Date;
  readonly level: number;
  readonly msg: string;
}

/** Formats a record as a short line: time, level (except info) and message. */
export function formatRecord({ time, level, msg }: LogRecord): string {
  const name = nameFromLevel[level] ?? String(level);
  const clock = localTime(time.getTime()).slice('2000-01-01 '.length);
  return `${clock} ${name === 'info' ? '' : `${name}: `}${escapeControls(msg)}`;
}
