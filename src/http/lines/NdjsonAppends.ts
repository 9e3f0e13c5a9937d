import { z } from 'zod';
import type { PushApi, TransactionApi } from '../../api';
import { passableIndex, isConflict } from '../../shared/isPassed';
import { TRANSACTION_LOGS_MAX } from '../../shared/limits';
import { Deque } from '../../collections/Deque';
import { RequestError } from '../../shared/requestErrors';
import { HTTP_BYTES_OWN, HTTP_IDLE_MS, HTTP_WRITE_BYTES_MAX } from '../../limits/http';
import { LineReader, RefusedLine, type InputLine } from '../../text/LineReader';
import type { HttpExchange } from '../answers/HttpExchange';
import { STREAMED, NDJSON_TYPE } from '../answers/jsonAnswer';
import type { RouteContext } from '../contract/Route';
import { appendLineSchema } from '../contract/schemas';
import { transactionLineSchema } from '../contract/transactionSchemas';
import { GrowingBody } from '../requests/GrowingBody';
import { lineNameOf, markedAs, type Preferences } from '../requests/pushHeaders';
import { checked, isTransaction, parseJson } from '../requests/requestBody';
import { transactionOf, transactionOptions } from '../requests/transactionBody';
import { HeldAnswers } from './HeldAnswers';
import {
  failed,
  minimalAnswer,
  wholeAnswer,
  type LineAnswer,
  type LineCommand,
  type StoredAnswer,
} from './lineAnswers';
import { ARRIVAL_POLL_MS, LinesBody } from './LinesBody';
import { LineWindow } from './LineWindow';
import { UnreadAnswers } from './UnreadAnswers';

/** The memory overhead of an NDJSON line, bytes: the node's state for it, and its answer. */
export const NDJSON_LINE_BYTES_OWN = 384;

/** The settings that all lines of a request share. */
export interface LinesRequest extends Preferences {
  readonly api: PushApi;
  /** Stores transactions. Undefined if the node does not support them. */
  readonly transactions: TransactionApi;
  /** The header Mokka-Session: the session of lines that have a nonce, but no session of their own. */
  readonly session: string | undefined;
  /** The header Mokka-Since: the `since` of lines that have an id, but no `since` of their own. */
  readonly since: string | undefined;
  /** Additional headers of the answer. */
  readonly headers: Readonly<Record<string, string>>;
}

/** An accepted line. The slots are in the order of the lines. */
interface Slot {
  /** The line's response; null until there is one. */
  answer: LineAnswer | null;
  /** The bytes that the line occupies in the LineWindow. */
  bytes: number;
  command: LineCommand;
}

const lineSchema = z.compile(appendLineSchema);
const transactionSchema = z.compile(transactionLineSchema);

const SKIPPED = new RequestError('BUSY', {
  cause: 'an earlier line of this request failed',
  outcome: 'this one was not stored',
  advice: 'send it again',
});

const UNREAD = new RequestError(
  'BUSY',
  `no answer was read for ${HTTP_IDLE_MS} ms, and there is no memory for more: read answers while lines are sent, or send fewer lines at once`,
);

const TOO_MANY_HELD = new RequestError(
  'BUSY',
  'the answers are held until the end of the body, and there is no memory for more: send fewer lines in one request, or Prefer: answers=early',
);

const STOPS = new RequestError('NODE_UNREACHABLE', 'this node is stopping: send them to another node');

const STALLED = new RequestError(
  'BUSY',
  `the rest of the body did not arrive within ${HTTP_IDLE_MS} ms: send it again`,
);

const STALLED_UNANSWERED = new RequestError(
  'BUSY',
  `the rest of the body did not arrive within ${HTTP_IDLE_MS} ms, and the answers were held until its end: if you wait for answers while you send, use Prefer: answers=early`,
);

/**
 * A request in which each line is a log or a transaction. Lines are pushed as they come, and answered in
 * their order as they are committed. No more lines are read while too many are unanswered, or while there is
 * no memory for answers that the client has not read. If the client still reads nothing, the remaining lines
 * are refused.
 *
 * Answers are buffered until the request's body is complete, or until {@link LinesBody} allows sending
 * them.
 */
export class NdjsonAppends {
  private readonly reader = new LineReader(HTTP_WRITE_BYTES_MAX);
  private readonly slots = new Deque<Slot>();
  private readonly window: LineWindow;
  /** The reserved memory of a long line that is not complete yet. */
  private readonly unfinished: GrowingBody;
  private isSendScheduled = false;
  /** Whether all lines are accepted. */
  private hasAll = false;
  /** Whether a line of an ordered request has failed. No later one is pushed then. */
  private skipsRest = false;
  /** Whether further lines are refused, because the client reads no responses. */
  private refusesRest = false;
  /** Whether the error line that refuses all further lines is already queued. */
  private refused = false;
  private readonly unread: UnreadAnswers;
  private readonly held: HeldAnswers;
  /**
   * The state of the response.
   * - `held`: no byte of it is sent.
   * - `catching up`: the held answers are being sent, and later ones join them.
   * - `live`: answers are sent as they come.
   */
  private answers: 'held' | 'catching up' | 'live' = 'held';
  private readonly answerOf: StoredAnswer;
  private readonly body: LinesBody;
  private polls: NodeJS.Timeout | undefined;
  private readonly waiters: (() => void)[] = [];
  /** Ends the wait for more of the body. The answer to a line does not end that wait. */
  private onInput: () => void = () => undefined;

  constructor(
    private readonly exchange: HttpExchange,
    context: Pick<RouteContext, 'node' | 'writtenLogs' | 'bytes' | 'unread'>,
    private readonly request: LinesRequest,
  ) {
    this.window = new LineWindow(context.bytes);
    this.unfinished = new GrowingBody(context.bytes);
    this.unread = new UnreadAnswers(exchange.outgoing, context.unread, this.wake);
    this.answerOf = request.minimal ? minimalAnswer : wholeAnswer(context.node.logApi);
    this.held = new HeldAnswers(context.unread, context.writtenLogs, this.answerOf);
    this.body = new LinesBody(exchange.incoming, request.answers);
  }

  /** Resolves when the request has ended and all its lines are answered, or when its client is gone. */
  async run(): Promise<void> {
    const { incoming, outgoing } = this.exchange;
    const since = this.exchange.sinceHeader();
    this.exchange.sendContinue();
    outgoing.writeHead(200, { ...STREAMED, 'content-type': NDJSON_TYPE, ...since, ...this.request.headers });
    if (this.body.isAnswerDue) this.sendHead();
    else this.polls = setInterval(() => this.poll(), ARRIVAL_POLL_MS);
    const wake = (): void => {
      this.onInput();
      this.wake();
    };
    this.exchange.signal.addEventListener('abort', wake);
    // Nothing was sent or received for long: once the accepted lines are answered, the request ends.
    outgoing.on('timeout', () => this.idle());
    incoming.on('readable', wake).once('end', wake);
    await this.takeChunks();
    incoming.off('readable', wake);
    if (this.exchange.refusal !== null) this.refuseRest(this.exchange.refusal);
    else if (this.sendsMore && !this.exchange.gone) this.refuseRest(STOPS);
    this.hasAll = true;
    // If the body is complete and lines are unanswered, the response's headers are sent with the next
    // answers.
    if (this.slots.length === 0 || !incoming.complete) this.stopHolding();
    while ((this.slots.length > 0 || this.answers !== 'live') && !this.exchange.gone) await this.progress();
    clearInterval(this.polls);
    // If the client is gone, this releases the held answers.
    this.stopHolding();
    for (let slot = this.slots.shift(); slot !== undefined; slot = this.slots.shift())
      this.window.remove(slot.bytes);
    outgoing.end();
  }

  /** Whether no more lines are accepted: the client is gone, the server closes, or the request is refused. */
  private get ended(): boolean {
    return this.exchange.gone || this.exchange.signal.aborted;
  }

  /**
   * Whether ending the request now needs an error line, because the sender has more to send. A sender that
   * already gets answers, and is between two lines, needs no error line: it sees the end of the response by
   * itself.
   */
  private get sendsMore(): boolean {
    return !this.exchange.incoming.readableEnded && (this.body.isIncomplete || this.answers === 'held');
  }

  private async takeChunks(): Promise<void> {
    const { incoming } = this.exchange;
    while (!this.ended) {
      const chunk = this.body.read();
      if (chunk === null) {
        if (incoming.readableEnded) break;
        await new Promise<void>((resolve) => (this.onInput = resolve));
        continue;
      }
      this.reader.push(chunk);
      await this.takeLines();
      if (this.unfinished.isFull(this.reader.unfinishedBytes))
        await this.unfinished.grow((budget, bytes) => budget.takeWhile(bytes, () => !this.ended));
    }
    this.unfinished.release();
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
      // The complete line gets a reservation in the LineWindow. Release the one for the incomplete line
      // first: requests that hold memory while they wait for more could deadlock.
      this.unfinished.release();
      if (typeof line === 'string' && line.trim() === '') continue;
      const bytes = NDJSON_LINE_BYTES_OWN + (typeof line === 'string' ? line.length : 0);
      if (this.refusesRest) this.refuseRest(UNREAD);
      else if (this.window.tryAdd(bytes) || (await this.addLater(bytes))) this.take(line, bytes);
    }
  }

  private get hasCapacity(): boolean {
    return this.refusesRest || this.unread.mayGrow();
  }

  /**
   * Waits until the LineWindow has memory for a line. Returns false if the line is not to be pushed any more.
   */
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
    // The request was refused while the line waited for memory.
    if (this.exchange.refusal !== null) {
      this.window.remove(bytes);
      return;
    }
    // A line that cannot be parsed is answered as `add_log`, even if it was meant as a transaction.
    const slot: Slot = { answer: null, bytes, command: 'add_log' };
    this.slots.push(slot);
    try {
      if (line instanceof RefusedLine) throw line.error;
      const content = parseJson(line);
      if (isTransaction(content)) slot.command = 'transaction';
      if (this.skipsRest) throw SKIPPED;
      if (slot.command === 'transaction') this.transact(slot, content);
      else this.push(slot, content);
    } catch (thrown) {
      this.fail(slot, this.skipsRest ? SKIPPED : thrown);
      // A refusal that lists the prefixes of a token may be many times as long as its line.
      this.enlarge(slot, Math.max(0, (slot.answer?.text.length ?? 0) - slot.bytes));
    }
  }

  private enlarge(slot: Slot, bytes: number): void {
    this.window.enlarge(bytes);
    slot.bytes += bytes;
  }

  private push(slot: Slot, content: unknown): void {
    const fields = checked(content, lineSchema);
    const { key, value } = fields;
    const { nonce, options: named } = lineNameOf(fields, this.request);
    const options = markedAs(fields, named);
    this.request.api.push(key, nonce === undefined ? { value } : { value, nonce }, options).then(
      (entry) => this.answer(slot, this.answerOf(entry, options.session !== undefined)),
      (thrown: unknown) => this.fail(slot, thrown, passableIndex(options)),
    );
  }

  private transact(slot: Slot, content: unknown): void {
    const fields = checked(content, transactionSchema);
    const options = transactionOptions(lineNameOf(fields, this.request));
    const api = this.request.transactions;
    // Each log takes as much memory as a line of its own.
    this.enlarge(slot, NDJSON_LINE_BYTES_OWN * (Math.min(fields.logs.length, TRANSACTION_LOGS_MAX) - 1));
    api.transact(transactionOf(fields), options).then(
      (logs) => this.answer(slot, this.answerOf(logs, options.session !== undefined)),
      (thrown: unknown) => this.fail(slot, thrown),
    );
  }

  /** Answers the first refused line. This answer is also for all lines after it. */
  private refuseRest({ code, parts }: RequestError): void {
    if (this.refused) return;
    this.refused = true;
    const error = new RequestError(code, {
      ...parts,
      outcome: 'this line and all later ones were not stored',
    });
    this.slots.push({ answer: failed('add_log', error), bytes: 0, command: 'add_log' });
    this.scheduleSend();
  }

  /**
   * Answers a line with an error. In an ordered request, later lines then fail too, unless the error is a
   * conflict that may be skipped.
   *
   * @param wanted the index in the line's condition
   */
  private fail(slot: Slot, thrown: unknown, wanted?: number): void {
    const { ordered, skipsConflicts } = this.request;
    if (ordered && !(skipsConflicts && isConflict(thrown, wanted))) this.skipsRest = true;
    this.answer(slot, failed(slot.command, thrown));
  }

  private answer(slot: Slot, answer: LineAnswer): void {
    slot.answer = answer;
    // Send a success at once. At the end of this turn of the event loop the node may block on its disk, and
    // the client can use that time.
    this.scheduleSend(this.answers === 'live' && answer.index !== null);
  }

  /** Sends the next answers soon. Those of logs that are committed together go out in one write. */
  private scheduleSend(isUrgent = false): void {
    if (this.isSendScheduled || (this.slots.at(0)?.answer ?? null) === null) return;
    this.isSendScheduled = true;
    if (isUrgent) void Promise.resolve().then(this.send);
    else setImmediate(this.send);
  }

  private readonly send = (): void => {
    if (this.exchange.incoming.complete) this.stopHolding();
    this.isSendScheduled = false;
    if (this.answers === 'live') this.sendAnswers();
    else this.holdAnswers();
  };

  private poll(): void {
    const { incoming, outgoing, gone } = this.exchange;
    const withholdsMore = this.body.poll();
    if (this.answers === 'held') {
      if (incoming.complete || this.body.isAnswerDue) this.sendHead();
    } else if (this.hasAll || gone || this.request.answers !== 'late') {
      clearInterval(this.polls);
    } else if (withholdsMore) {
      // The client times out on a silent response, so send a space. JSON allows spaces before the next line.
      outgoing.write(' ');
    }
  }

  /**
   * Sends the response's headers now, for a sender that may wait for them. Without this call, they are sent
   * with the first answers.
   */
  private sendHead(): void {
    this.stopHolding();
    this.exchange.outgoing.flushHeaders();
  }

  /**
   * Moves the finished answers from `slots` to the buffer `held`. That frees the memory of their lines, so
   * that more lines are read.
   */
  private holdAnswers(): void {
    const { held, slots } = this;
    const mustHold = this.request.answers !== 'early';
    for (let slot = slots.at(0); slot?.answer != null; slot = slots.at(0)) {
      if (!held.addText(slot.answer) && !(mustHold && held.addCompact(slot.answer))) {
        if (mustHold && this.answers === 'held') this.exchange.refuse(TOO_MANY_HELD);
        this.stopHolding();
        break;
      }
      this.window.remove(slot.bytes);
      slots.shift();
    }
    this.wake();
  }

  private stopHolding(): void {
    if (this.answers !== 'held') return;
    if (!this.exchange.incoming.complete) this.body.answerBegan();
    this.answers = 'catching up';
    void this.catchUp();
  }

  private async catchUp(): Promise<void> {
    const { held, unread, exchange } = this;
    while (!held.isEmpty && !exchange.gone)
      if (unread.mayGrow()) unread.send(await held.take(), this.wake);
      else await this.progress();
    held.clear();
    this.answers = 'live';
    this.scheduleSend();
    this.wake();
  }

  private sendAnswers(): void {
    let text = '';
    let bytes = 0;
    for (
      let slot = this.slots.at(0);
      slot?.answer != null && text.length < HTTP_BYTES_OWN;
      slot = this.slots.at(0)
    ) {
      text += slot.answer.text;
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
    return new Promise((resolve) => this.waiters.push(resolve));
  }

  private readonly wake = (): void => {
    if (this.waiters.length === 0) return;
    for (const resolve of this.waiters.splice(0)) resolve();
  };

  private idle(): void {
    const { incoming, outgoing } = this.exchange;
    // Without traffic, a socket times out only once.
    incoming.socket.setTimeout(HTTP_IDLE_MS);
    if (outgoing.writableLength > 0) {
      if (this.refusesRest || incoming.readableEnded) outgoing.destroy();
      this.refusesRest = true;
      this.wake();
    } else if (this.slots.length > 0) return;
    else if (this.sendsMore) this.exchange.refuse(this.answers === 'held' ? STALLED_UNANSWERED : STALLED);
    else this.exchange.end();
  }
}
