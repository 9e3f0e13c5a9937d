import { contentOf, type NodeAnswer } from './answers';
import { AppendQueue } from './AppendQueue';
import type { AppendSender } from './AppendSender';
import { checkIdentity, headerText, idempotencyKeyOf, msOf, textOf, wholeNumber } from './checkArguments';
import { checkOptions, checkSession } from './checkOptions';
import { badArgument } from './clientErrors';
import { CLIENT_WAITING_MAX } from './clientLimits';
import type { AppendOptions, FollowOptions, LogEntry, RequestOptions } from './contract';
import { KeyFilter } from './KeyFilter';
import { LogPages, type SendRequest } from './LogPages';
import type { NodeRequests, RequestContent } from './NodeRequests';
import { RequestSlots, tooManyWait } from './RequestSlots';
import { Retries } from './Retries';
import type { Shape } from './shapes';
import type { Append } from './WaitingAppends';

/** The checked options of `connect`. */
interface CallSettings {
  readonly deadline: number;
  readonly underWay: number;
  readonly session: string | undefined;
  /** See {@link NodeAnswer.isStrict}. */
  readonly isStrict: boolean;
}

/** Queues and limits the calls of one client. It has all that is private to a LogClient. */
export class ClientCalls {
  readonly appends: AppendQueue;
  readonly deadline: number;
  readonly isStrict: boolean;
  private readonly slots: RequestSlots;
  private lastSequence = 0;
  /** Calls of `append` without a result. `appendMany` limits its own logs. */
  private waitingAppends = 0;

  constructor(
    readonly requests: NodeRequests,
    sender: AppendSender,
    private readonly settings: CallSettings,
  ) {
    this.appends = new AppendQueue(requests.endpoints, sender);
    this.deadline = settings.deadline;
    this.isStrict = settings.isStrict;
    this.slots = new RequestSlots(settings.underWay);
  }

  append(key: string, value: string, options: AppendOptions): Promise<LogEntry> {
    return new Promise((resolve, reject) => {
      checkOptions('append', options);
      checkSession(options, this.settings.session);
      options.signal?.throwIfAborted();
      if (this.waitingAppends >= this.settings.underWay + CLIENT_WAITING_MAX) throw tooManyWait();
      const stored = (entry: LogEntry): void => {
        this.waitingAppends--;
        resolve(entry);
      };
      const refuse: Append['reject'] = reject;
      const failed = (reason: unknown): void => {
        this.waitingAppends--;
        refuse(reason);
      };
      this.appends.add(this.appendOf(key, value, options, stored, failed));
      this.waitingAppends++;
    });
  }

  /** @param mustMove see {@link LogPages} */
  pagesOf(options: FollowOptions, mustMove = this.isStrict): LogPages {
    const { identity = null, deadline = this.deadline, signal } = options;
    checkIdentity(identity);
    const send: SendRequest = (content, read) =>
      this.request(content, { deadline, ...(signal && { signal }) }, read);
    return new LogPages(send, new KeyFilter(options), identity, this.requests.idle, mustMove);
  }

  read<T>(path: string, options: RequestOptions, shape: Shape<T>): Promise<T> {
    return this.request({ path }, options, (answer) => contentOf(answer, shape));
  }

  async request<T>(
    content: RequestContent,
    { deadline = this.deadline, signal }: RequestOptions,
    read: (answer: NodeAnswer) => T,
  ): Promise<T> {
    const { waitMs = 0 } = content;
    const retries = new Retries(msOf(deadline) + waitMs, signal);
    // A long poll takes no slot, or idle readers would hold up all other calls. Nodes limit their number, as that of streams.
    if (waitMs > 0) return this.requests.request(content, retries, signal, read);
    await this.slots.take(msOf(deadline), signal);
    try {
      return await this.requests.request(content, retries, signal, read);
    } finally {
      this.slots.end();
    }
  }

  /** Checks the arguments of an append, and names it. @throws RequestError BAD_ARGUMENT */
  appendOf(
    key: string,
    value: string,
    options: { readonly [Name in keyof AppendOptions]: AppendOptions[Name] | undefined },
    resolve: Append['resolve'],
    reject: Append['reject'],
  ): Append {
    const { idempotencyKey, nonce, since, ifLast, ifKeyLast, signal, deadline = this.deadline } = options;
    this.checkName(idempotencyKey !== undefined, nonce !== undefined, since !== undefined);
    const sequence = ++this.lastSequence;
    return {
      key: textOf('key', key),
      value: textOf('value', value),
      idempotencyKey: idempotencyKey === undefined ? undefined : idempotencyKeyOf(idempotencyKey),
      nonce: idempotencyKey === undefined ? wholeNumber('nonce', nonce ?? sequence) : 0,
      since: since === undefined ? undefined : headerText('since', since),
      keepsSince: since !== undefined,
      ifLast: ifLast === undefined ? undefined : wholeNumber('ifLast', ifLast),
      ifKeyLast: ifKeyLast === undefined ? undefined : wholeNumber('ifKeyLast', ifKeyLast),
      sequence,
      deadline,
      endsAt: performance.now() + msOf(deadline),
      signal: signal ?? undefined,
      isInDoubt: false,
      hasEnded: false,
      resolve,
      reject,
    };
  }

  private checkName(hasKey: boolean, hasNonce: boolean, hasSince: boolean): void {
    const isNamed = this.settings.session !== undefined;
    if (hasKey && hasNonce) throw badArgument('an append has an idempotencyKey or a nonce, not both');
    if (hasKey || (isNamed === hasNonce && isNamed === hasSince)) return;
    throw badArgument(
      isNamed
        ? 'an append of a named session brings its nonce and its since'
        : 'a nonce needs a session that connect names, and a since needs that or an idempotencyKey',
    );
  }
}
