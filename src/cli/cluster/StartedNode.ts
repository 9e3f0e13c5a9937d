import { type ChildProcess, spawn } from 'node:child_process';
import { join } from 'node:path';
import { z } from 'zod';
import { eachLine } from '../../text/eachLine';
import { escapeControls } from '../../text/escapeControls';
import { LINE_BYTES_MAX } from '../../limits/prompt';
import { NODE_KILL_MS } from '../../limits/process';
import { requestStop } from '../../system/signals';
import type { NodeMessage } from './supervision';
import { parse } from '../../shared/shapes';

const PROGRAM = join(__dirname, '..', '..', 'cluster_node.js');

/** The number of stderr lines that are shown when a node has died. */
const LAST_ERRORS_MAX = 5;

/** bunyan's level of an error. */
const ERROR = 50;

const logRecord = z.object({ level: z.number(), msg: z.string(), event: z.string().optional() });

/** A line of a node's stderr; null when the line is no log record. */
export type LogRecord = z.infer<typeof logRecord> | null;

interface Listeners {
  readonly onMessage: (message: NodeMessage) => void;
  readonly onEnd: () => void;
  readonly onError: (error: Error) => void;
  readonly onStderr: (line: string, record: LogRecord) => void;
}

/** One of the processes of `mokka-cluster start`. */
export class StartedNode {
  readonly process: ChildProcess;
  readonly ended: Promise<void>;
  readonly lastErrors: string[] = [];
  /** Whether the node has reported that it accepts commands. */
  serves = false;

  /** `input`: whether the node uses this process's stdin and stdout. Otherwise it has none. */
  constructor(
    readonly index: number,
    { input, logLevel }: { readonly input: boolean; readonly logLevel: string },
    private readonly listeners: Listeners,
  ) {
    const prompt = input ? 'inherit' : 'ignore';
    this.process = spawn(process.execPath, [PROGRAM], {
      env: { LOG_LEVEL: logLevel, ...process.env, INDEX: String(index) },
      stdio: [prompt, prompt, 'pipe', 'ipc'],
    });
    this.ended = new Promise((done) => this.process.once('close', () => done()));
    this.process.on('message', (message: NodeMessage) => {
      if (message.event === 'serves') this.serves = true;
      listeners.onMessage(message);
    });
    this.process.once('close', listeners.onEnd);
    this.process.once('error', listeners.onError);
    if (this.process.stderr !== null)
      eachLine(this.process.stderr, (line) => this.onStderr(line), LINE_BYTES_MAX);
  }

  get running(): boolean {
    return this.process.exitCode === null && this.process.signalCode === null;
  }

  /** Kills the node, as kill -9 does. */
  async kill(): Promise<void> {
    this.process.kill('SIGKILL');
    await this.ended;
  }

  /** Stops the node cleanly. If that takes too long, kills it. */
  async stop(): Promise<void> {
    if (!this.running) return;
    requestStop(this.process);
    const timer = setTimeout(() => this.process.kill('SIGKILL'), NODE_KILL_MS);
    await this.ended;
    clearTimeout(timer);
  }

  private onStderr(line: string): void {
    const record = logRecord.safeParse(parse(line)).data ?? null;
    if (record === null || record.level >= ERROR) this.lastErrors.push(escapeControls(record?.msg ?? line));
    if (this.lastErrors.length > LAST_ERRORS_MAX) this.lastErrors.shift();
    this.listeners.onStderr(line, record);
  }
}
