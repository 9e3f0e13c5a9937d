import { CLIENT_ANSWER_LENGTH_MAX, TIMER_MS_MAX } from './clientLimits';
import type { AnswerHead, OutgoingRequest, Transfer, Transport } from './Transport';

/** One request to one node. Each wait ends with the signal, and has a time limit. */
export class HttpRequest {
  private transfer: Transfer | null = null;
  /** Whether the answer was read to its end. */
  private whole = false;
  /** Ends the present wait. */
  private fail: (reason: unknown) => void = () => undefined;
  private readonly onAbort = (): void => {
    this.fail(this.signal?.reason);
    this.close();
  };

  constructor(
    private readonly transport: Transport,
    private readonly signal: AbortSignal | undefined,
  ) {
    signal?.addEventListener('abort', this.onAbort);
  }

  /** Sends the request, and resolves with the head of the answer. */
  open(url: string, request: OutgoingRequest, ms: number): Promise<AnswerHead> {
    this.signal?.throwIfAborted();
    this.transfer = this.transport(url, request);
    return this.within(ms, this.transfer.head);
  }

  /** See {@link Transfer.write}. */
  write(text: string | null): void {
    this.transfer?.write?.(text);
  }

  /** The next piece of the answer; null after the last. */
  async read(ms: number): Promise<string | null> {
    this.signal?.throwIfAborted();
    const piece = this.transfer === null ? null : await this.within(ms, this.transfer.read());
    this.whole = piece === null;
    return piece;
  }

  /** Returns the whole answer; `ms` is the time limit of each piece. */
  async readAll(ms: () => number): Promise<string> {
    let text = '';
    for (let piece = await this.read(ms()); piece !== null; piece = await this.read(ms())) {
      text += piece;
      if (text.length > CLIENT_ANSWER_LENGTH_MAX) throw new Error('the answer is longer than any of a node');
    }
    return text;
  }

  /** Releases the connection, or aborts it if the answer was not read to its end. */
  close(): void {
    this.signal?.removeEventListener('abort', this.onAbort);
    if (!this.whole) this.transfer?.abort();
  }

  private async within<T>(ms: number, come: Promise<T>): Promise<T> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    try {
      return await new Promise<T>((resolve, reject) => {
        this.fail = reject;
        if (ms <= TIMER_MS_MAX)
          timer = setTimeout(() => reject(new Error(`nothing came for ${Math.round(ms)} ms`)), ms);
        come.then(resolve, reject);
      });
    } finally {
      clearTimeout(timer);
    }
  }
}
