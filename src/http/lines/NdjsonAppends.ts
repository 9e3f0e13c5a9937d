import { z } from 'zod';
import type { PushApi } from '../../api';
import { Deque } from '../../collections/Deque';
import type { LogEntry } from '../../entry/Entry';
import { errorNumbers, RequestError, toError } from '../../errors';
import { HTTP_BODY_BYTES_MAX, HTTP_BYTES_OWN, HTTP_IDLE_MS, NDJSON_LINE_BYTES_OWN } from '../../limits/http';
import { LineReader, RefusedLine, type InputLine } from '../../text/LineReader';
import type { Release } from '../answers/MemoryBudget';
import { STREAMED, NDJSON_TYPE } from '../answers/jsonAnswer';
import type { HttpExchange } from '../answers/HttpExchange';
import { problemOf } from '../answers/problemAnswer';
import type { RouteContext } from '../contract/Route';
import { appendLineSchema } from '../contract/schemas';
import { lineNameOf, type Preferences } from '../requests/pushHeaders';
import { notJson, parseBody } from '../requests/requestBody';
import { LineWindow } from './LineWindow';
import { UnreadAnswers } from './UnreadAnswers';

/** The settings that all lines of a request share. */
export interface LinesRequest extends Preferences {
  readonly api: PushApi;
  /** See {@link lineNameOf}. */
  readonly session: string | undefined;
  readonly since: string | undefined;
  /** Additional headers of the answer. */
  readonly headers: Readonly<Record<string, string>>;
}

/** An accepted line. The slots are in the order of the lines. */
interface Slot {
  /** Its answer, once there is one. */
  answer: string | null;
  /** Its part of the window. */
  readonly bytes: number;
}

const lineSchema = z.compile(appendLineSchema);

const SKIPPED = failed(
  new RequestError('BUSY', 'an earlier line of this request failed; this one was not stored: send it again'),
);

const UNREAD = new RequestError(
  'BUSY',
  `no answer was read for ${HTTP_IDLE_MS} ms, and there is no memory for more: read answers while lines are sent, or send fewer lines at once`,
);

/**
 * A request in which each line is a log. Lines are pushed as they come, and answered in their order as they are
 * committed. No more lines are read while too many are unanswered, or while there is no memory for answers that the
 * client has not read. If the client still reads nothing, the remaining lines are refused.
 */
export class NdjsonAppends {
  private readonly reader = new LineReader(HTTP_BODY_BYTES_MAX);
  private readonly slots = new Deque<Slot>();
  private readonly window: LineWindow;
  /** The reserved memory of a long line that is not complete yet. */
  private unfinished: Release | null = null;
  private isSendScheduled = false;
  /** Whether all lines are accepted. */
  private hasAll = false;
  /** Whether a line of an ordered request has failed. No later one is pushed then. */
  private skipsRest = false;
  /** Whether further lines are refused, and whether one was already. */
  private refusesRest = false;
  private refused = false;
  private readonly unread: UnreadAnswers;
  private wake: () => void = () => undefined;

  constructor(
    private readonly exchange: HttpExchange,
    private readonly context: Pick<RouteContext, 'node' | 'bytes' | 'unread'>,
    private readonly request: LinesRequest,
  ) {
    this.window = new LineWindow(context.bytes);
    this.unread = new UnreadAnswers(exchange.outgoing, context.unread, () => this.wake());
  }

  /** Resolves when the request has ended and all its lines are answered, or when its client is gone. */
  async run(): Promise<void> {
    const { incoming, outgoing } = this.exchange;
    const since = this.exchange.sinceHeader();
    this.exchange.sendContinue();
    outgoing.writeHead(200, { ...STREAMED, 'content-type': NDJSON_TYPE, ...since, ...this.request.headers });
    // A client that streams its lines may wait for the head. One that has sent a batch gets it with the first answers.
    if (!this.request.ordered || incoming.headers['content-length'] === undefined) outgoing.flushHeaders();
    const wake = (): void => this.wake();
    this.exchange.signal.addEventListener('abort', wake);
    // Nothing was sent or received for long: once the accepted lines are answered, the request ends.
    outgoing.on('timeout', () => this.idle());
    incoming.on('readable', wake).once('end', wake);
    await this.takeChunks();
    incoming.off('readable', wake);
    if (this.exchange.refusal !== null) this.refuseRest(this.exchange.refusal);
    this.hasAll = true;
    while (this.slots.length > 0 && !this.exchange.gone) await this.progress();
    for (let slot = this.slots.shift(); slot !== undefined; slot = this.slots.shift())
      this.window.remove(slot.bytes);
    outgoing.end();
  }

  /** Whether no more lines are accepted: the client is gone, the server closes, or the request is refused. */
  private get ended(): boolean {
    return this.exchange.gone || this.exchange.signal.aborted;
  }

  private async takeChunks(): Promise<void> {
    const { incoming } = this.exchange;
    while (!this.ended) {
      const chunk = incoming.read() as Buffer | null;
      if (chunk !== null) this.reader.push(chunk);
      else if (incoming.readableEnded) break;
      else await this.progress();
      await this.takeLines();
      await this.holdUnfinished();
    }
    this.releaseUnfinished();
    // If the request was cut off, its last line may be incomplete.
    if (!incoming.readableEnded) return;
    this.reader.end();
    await this.takeLines();
  }

  private async takeLines(): Promise<void> {
    for (;;) {
      while (!this.hasCapacity && !this.ended) await this.progress();
      const line = this.ended ? null : this.reader.next();
      if (line === null) return;
      // The line reserves its own memory. If it kept this memory meanwhile, several requests could wait for each other.
      this.releaseUnfinished();
      if (typeof line === 'string' && line.trim() === '') continue;
      const bytes = NDJSON_LINE_BYTES_OWN + (typeof line === 'string' ? line.length : 0);
      if (this.refusesRest) this.refuseRest(UNREAD);
      else if (this.window.tryAdd(bytes) || (await this.addLater(bytes))) this.take(line, bytes);
    }
  }

  /**
   * Reserves memory for a long line that is not complete yet, before more of it is read. The line may reach the maximum
   * length, so this is the memory that it gets.
   */
  private async holdUnfinished(): Promise<void> {
    if (this.unfinished !== null || this.reader.unfinishedBytes <= HTTP_BYTES_OWN) return;
    this.unfinished = await this.context.bytes.takeWhile(HTTP_BODY_BYTES_MAX, () => !this.ended);
  }

  private releaseUnfinished(): void {
    this.unfinished?.();
    this.unfinished = null;
  }

  private get hasCapacity(): boolean {
    return this.refusesRest || this.unread.mayGrow();
  }

  /** Waits until the window takes a line. Returns false if the line is not to be pushed any more. */
  private async addLater(bytes: number): Promise<boolean> {
    while (!this.window.isEmpty && !this.exchange.gone && !this.refusesRest) {
      await this.progress();
      if (this.window.tryAdd(bytes)) return true;
    }
    if (this.refusesRest) this.refuseRest(UNREAD);
    if (this.refusesRest || this.exchange.gone) return false;
    await this.window.addWhenFree(bytes, () => !this.ended);
    return true;
  }

  private take(line: InputLine, bytes: number): void {
    // The request was refused while the line waited for the window.
    if (this.exchange.refusal !== null) {
      this.window.remove(bytes);
      return;
    }
    const slot: Slot = { answer: null, bytes };
    this.slots.push(slot);
    if (this.skipsRest) {
      this.answer(slot, SKIPPED);
      return;
    }
    try {
      if (line instanceof RefusedLine) throw reasonOf(line);
      const fields = parseBody(line, lineSchema);
      const { key, value } = fields;
      const { nonce, options } = lineNameOf(fields, this.request);
      this.request.api.push(key, nonce === undefined ? { value } : { value, nonce }, options).then(
        (entry) => this.answer(slot, this.succeeded(entry, options.session !== undefined)),
        (thrown: unknown) => this.fail(slot, thrown),
      );
    } catch (thrown) {
      this.fail(slot, thrown);
    }
  }

  /** Answers the first refused line. This answer is also for all lines after it. */
  private refuseRest({ code, message }: RequestError): void {
    if (this.refused) return;
    this.refused = true;
    const error = new RequestError(code, `this line and all later ones were not stored: ${message}`);
    this.slots.push({ answer: failed(error), bytes: 0 });
    this.scheduleSend();
  }

  private succeeded(entry: LogEntry, isNamed: boolean): string {
    const { index, term, hash, createdAt } = entry;
    if (this.request.minimal)
      return `{"command":"add_log","ok":true,"result":{"index":${index},"term":${term},"hash":"${hash}","createdAt":${createdAt}}}\n`;
    const since = isNamed ? this.context.node.logApi.since : null;
    const tail = since === null ? '' : `,"since":${JSON.stringify(since)}`;
    return `{"command":"add_log","ok":true,"result":${JSON.stringify(entry)}${tail}}\n`;
  }

  private fail(slot: Slot, thrown: unknown): void {
    this.skipsRest = this.request.ordered;
    this.answer(slot, failed(thrown));
  }

  private answer(slot: Slot, answer: string): void {
    slot.answer = answer;
    this.scheduleSend();
  }

  /** Sends the next answers soon. Those of logs that are committed together go out in one write. */
  private scheduleSend(): void {
    if (this.isSendScheduled || (this.slots.at(0)?.answer ?? null) === null) return;
    this.isSendScheduled = true;
    setImmediate(() => {
      this.isSendScheduled = false;
      this.sendAnswers();
    });
  }

  private sendAnswers(): void {
    let text = '';
    let bytes = 0;
    for (
      let slot = this.slots.at(0);
      slot?.answer != null && text.length < HTTP_BYTES_OWN;
      slot = this.slots.at(0)
    ) {
      text += slot.answer;
      bytes += slot.bytes;
      this.slots.shift();
    }
    const release = (): void => {
      this.window.remove(bytes);
      this.wake();
    };
    const { outgoing, gone } = this.exchange;
    if (gone) release();
    else if (this.hasAll && this.slots.length === 0 && text.length < HTTP_BYTES_OWN) {
      // The last answers and the end of the body leave in one write.
      outgoing.end(text);
      release();
    } else this.unread.send(text, release);
    this.scheduleSend();
    this.wake();
  }

  /** Resolves when something has changed. */
  private progress(): Promise<void> {
    return new Promise((resolve) => (this.wake = resolve));
  }

  private idle(): void {
    const { incoming, outgoing } = this.exchange;
    if (outgoing.writableLength > 0) {
      if (this.refusesRest || incoming.readableEnded) outgoing.destroy();
      this.refusesRest = true;
      this.wake();
    } else if (this.slots.length === 0) this.exchange.end();
  }
}

function reasonOf({ head, error }: RefusedLine): RequestError {
  return error.code === 'BAD_ARGUMENT' ? notJson(head, error.message) : error;
}

/** The answer to a line that failed. */
function failed(thrown: unknown): string {
  const error = toError(thrown);
  const { code, detail: message } = problemOf(error);
  return `${JSON.stringify({ command: 'add_log', ok: false, error: { code, message, ...errorNumbers(error) } })}\n`;
}
