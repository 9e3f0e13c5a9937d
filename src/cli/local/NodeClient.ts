import type { Socket } from 'node:net';
import { z } from 'zod';
import { StartError, toError } from '../../shared/errors';
import {
  ConditionFailedError,
  RequestError,
  TransactionRefusedError,
  TrimmedError,
  UnknownFieldsError,
} from '../../shared/requestErrors';
import { CLIENT_PROBE_MS_MAX, CLIENT_SILENT_MS, TRIM_ANSWER_MS_MAX } from '../../limits/prompt';
import { lockingPid } from '../../storage/directory/DirectoryLock';
import { localSockets } from '../../system/localSockets';
import { eachLine } from '../../text/eachLine';
import { SOCKET_NAME } from '../../prompt/socket/CommandSocket';

/** How long `npm run cli` waits for an answer, ms: longer than a node retries a push. */
const CLIENT_ANSWER_MS_MAX = 20_000;

/** The number of timer ticks into which CLIENT_PROBE_MS_MAX is divided: see answersAnything. */
const CLIENT_PROBE_STEPS = 12;

/**
 * The error in a node's answer. `lastIndex` comes with CONDITION_FAILED, and `floor` with TRIMMED.
 * `condition`, `key` and `final` come with a refused transaction, and `unknownFields` with BAD_ARGUMENT.
 */
const errorSchema = z.object({
  code: z.string(),
  message: z.string(),
  lastIndex: z.number().optional(),
  floor: z.number().optional(),
  condition: z.number().optional(),
  key: z.string().optional(),
  final: z.boolean().optional(),
  unknownFields: z.array(z.string()).optional(),
});

type AnswerError = z.output<typeof errorSchema>;

/** A node's answer to one line: its JSON, and the parsed content. */
export type ClientAnswer = { readonly json: string } & (
  { readonly ok: true; readonly result: unknown } | { readonly ok: false; readonly error: AnswerError }
);

const answerSchema = z.discriminatedUnion('ok', [
  z.object({ ok: z.literal(true), result: z.unknown() }),
  z.object({ ok: z.literal(false), error: errorSchema }),
]);

/** The node cannot be reached. `sent`: whether it may have received the line. */
export class NodeUnreachableError extends Error {
  override readonly name = 'NodeUnreachableError';
  readonly code = 'NODE_UNREACHABLE';
  constructor(
    message: string,
    readonly sent: boolean,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

interface WaitingLine {
  readonly resolve: (json: string) => void;
  readonly reject: (error: Error) => void;
  readonly timer: NodeJS.Timeout;
}

const ENDED =
  'the node ended the connection without an answer: it stopped, took too long, or has too many clients';

/**
 * Talks to a running node of this machine, through the socket in its data directory. A single answer may take
 * long, for instance that of an add without a leader. A node that answers nothing at all is noticed within 5
 * s.
 */
export class NodeClient {
  /** Lines without an answer, the oldest first. Answers come in this order. */
  private readonly waiting: WaitingLine[] = [];
  private open = true;
  private silence: NodeJS.Timeout | null = null;

  private constructor(
    private readonly socket: Socket,
    readonly directory: string,
  ) {
    socket.on('error', () => this.end());
    socket.on('close', () => this.end());
    socket.on('end', () => this.end());
    // The listeners above must come first. Otherwise the end of the socket would deliver an incomplete line
    // as an answer.
    eachLine(socket, (json) => this.take(json));
  }

  /** @throws NodeUnreachableError when no node listens there. */
  static async connect(directory: string): Promise<NodeClient> {
    try {
      return new NodeClient(await localSockets.connect(directory, SOCKET_NAME), directory);
    } catch (cause) {
      throw new NodeUnreachableError(whyUnreachable(directory, toError(cause)), false, { cause });
    }
  }

  /** Whether the node has ended the connection. */
  get closed(): boolean {
    return !this.open;
  }

  /**
   * Sends a line to the node, and resolves with its answer. Many lines may be sent at once.
   *
   * @throws NodeUnreachableError when the node ends first, or does not answer in time.
   */
  async send(line: string): Promise<ClientAnswer> {
    const json = await new Promise<string>((resolve, reject) => {
      const msMax = line.startsWith('trim ') ? TRIM_ANSWER_MS_MAX : CLIENT_ANSWER_MS_MAX;
      const timer = setTimeout(() => this.close(), msMax);
      this.waiting.push({ resolve, reject, timer });
      if (!this.open) this.end();
      else {
        this.socket.write(`${line}\n`);
        this.silence ??= this.watchSilence();
      }
    });
    return { json, ...answerSchema.parse(JSON.parse(json)) };
  }

  /**
   * As {@link send}, but resolves with the result only.
   *
   * @throws RequestError the error in the node's answer; NodeUnreachableError as `send`.
   */
  async request(line: string): Promise<unknown> {
    const answer = await this.send(line);
    if (answer.ok) return answer.result;
    const {
      code,
      message,
      lastIndex,
      floor,
      condition,
      key = '',
      final = false,
      unknownFields,
    } = answer.error;
    if (unknownFields !== undefined) throw new UnknownFieldsError(unknownFields, message);
    if (floor !== undefined) throw new TrimmedError(floor, message);
    if (lastIndex !== undefined && condition !== undefined)
      throw new TransactionRefusedError({ condition, key, final }, lastIndex, message);
    if (code === 'CONDITION_FAILED' && lastIndex !== undefined)
      throw new ConditionFailedError(lastIndex, message);
    throw new RequestError(code as RequestError['code'], { cause: message, isWhole: true });
  }

  close(): void {
    this.socket.destroy();
    this.end();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  private take(json: string): void {
    const waiting = this.waiting.shift();
    clearTimeout(waiting?.timer);
    waiting?.resolve(json);
    if (this.waiting.length === 0) this.endWatch();
    else this.silence?.refresh();
  }

  private watchSilence(): NodeJS.Timeout {
    return setTimeout(() => void this.probe(), CLIENT_SILENT_MS);
  }

  private endWatch(): void {
    if (this.silence !== null) clearTimeout(this.silence);
    this.silence = null;
  }

  /**
   * Checks the node when it is silent. The waiting commands may only be waiting for a leader or a quorum. So
   * this tests on a second connection whether the node answers anything.
   */
  private async probe(): Promise<void> {
    const [oldest] = this.waiting;
    const answers = await answersAnything(this.directory);
    if (!this.open || this.waiting.length === 0) return;
    if (answers || this.waiting[0] !== oldest) {
      this.silence = this.watchSilence();
      return;
    }
    this.socket.destroy();
    this.end(whySilent(this.directory));
  }

  private end(reason = ENDED): void {
    this.open = false;
    this.endWatch();
    for (const { reject, timer } of this.waiting.splice(0)) {
      clearTimeout(timer);
      reject(new NodeUnreachableError(reason, true));
    }
  }
}

/** Explains why a connection to a node's socket failed, with advice. */
export function whyUnreachable(directory: string, error: NodeJS.ErrnoException): string {
  const { code, message } = error;
  if (error instanceof StartError) return message;
  if (code === 'ETIMEDOUT') return whySilent(directory);
  return code === 'EACCES' || code === 'EPERM'
    ? `${directory} belongs to another user: run the command as the user who runs the node`
    : `no node runs on ${directory} (${message}): start it, or choose another with DATA_DIR and --node`;
}

function whySilent(directory: string): string {
  const pid = lockingPid(directory);
  return `the process${pid === null ? '' : ` ${pid}`} of the node on ${directory} is running but does not answer; it may be suspended (Ctrl-Z), or its disk may be stuck: see its log`;
}

/**
 * Whether a node reacts within CLIENT_PROBE_MS_MAX. A refusal or a closed connection counts too. The time is
 * measured in timer ticks. A suspension of this process counts as only one tick, since a machine that was
 * suspended says nothing about the node.
 */
async function answersAnything(directory: string): Promise<boolean> {
  let socket: Socket | undefined;
  let timer: NodeJS.Timeout | undefined;
  try {
    socket = await localSockets.connect(directory, SOCKET_NAME);
    socket.on('error', () => undefined).write('info\n');
    return await new Promise((resolve) => {
      for (const event of ['data', 'end', 'error']) socket?.once(event, () => resolve(true));
      let left = CLIENT_PROBE_STEPS;
      timer = setInterval(() => {
        if (--left === 0) resolve(false);
      }, CLIENT_PROBE_MS_MAX / CLIENT_PROBE_STEPS);
    });
  } catch (thrown) {
    const { code }: NodeJS.ErrnoException = toError(thrown);
    return code !== 'ETIMEDOUT';
  } finally {
    clearInterval(timer);
    socket?.destroy();
  }
}
