/**
 * Decides when an NDJSON request may get an early answer: one that begins while the body still arrives. Some
 * senders need that, and some proxies cannot carry it (docs/consensus.md, proxies).
 * docs/network.md#early-answers has the advice for senders.
 *
 * No rule can distinguish these three cases, so they need `Prefer: answers=last`:
 * - A proxy in Go adds neither X-Forwarded-For nor Via. The node does not see it, so lines can be spliced.
 * - Behind Caddy or Traefik, a sender with Content-Length pauses for 2 s after its first line. The node
 *   assumes that it waits, and answers. If the sender continues without that answer, the request may fail,
 *   with lines missing in its middle.
 * - Behind nginx without request buffering, a slow or pausing sender gets early answers. If it then sends
 *   faster than nginx forwards, the request may break after 60 s. Unanswered lines may be stored.
 *
 * In doubt the answers are buffered until the body ends: a request that hangs is better than a body with
 * bytes missing from its middle. Add no further guess about proxies: a new case gets a `Prefer` header, or a
 * setting of the proxy.
 */
import type { IncomingMessage } from 'node:http';
import { GO_DISCARD_BYTES } from '../../limits/earlyAnswers';
import { expectsContinue } from '../answers/HttpExchange';
import type { Preferences } from '../requests/pushHeaders';

/**
 * Without a known proxy, the response to an NDJSON request waits at most this many ms for the end of the
 * body. That is less than the timeouts of senders.
 */
const EARLY_AFTER_MS = 1000;

/**
 * Behind a proxy, a sender that pauses this many ms at the end of an NDJSON line is assumed to be waiting for
 * the response.
 */
export const EARLY_AFTER_PAUSE_MS = {
  /**
   * The sender's pause that starts the response behind nginx, once a line has arrived. It is longer than a
   * retransmission of TCP.
   */
  short: 500,
  /**
   * The sender's pause that starts the response behind a proxy written in Go, or behind nginx before the
   * first line. It is longer than the client's probe, so that the client keeps no request open through these
   * proxies.
   */
  long: 2000,
  /**
   * The sender's pause that starts the response for curl behind nginx. curl mostly waits for its own input,
   * which may then come at full speed.
   */
  curl: 10_000,
} as const;

/**
 * Behind nginx or with `answers=late`, the response begins once the sender has been slow for this long, ms.
 * Otherwise the sender's own timeout would end the request.
 */
const EARLY_AFTER_SLOW_MS = 10_000;

/**
 * The response to a batch of the client begins early if the upload would take longer than this, ms. The
 * client's timeout is 20 s.
 */
const EARLY_AFTER_BATCH_MS = 15_000;

/** The sender of a request, as far as its headers show. */
export interface Sender extends Pick<Preferences, 'answers' | 'ordered'> {
  /**
   * The kind of proxy that the request has passed; null: neither kind. After an early answer, `go` discards
   * parts of the body, and `nginx` may stop sending it.
   */
  readonly proxy: 'go' | 'nginx' | null;
  /**
   * The program that sends the request. `client` is mokka-cluster/client. Neither it nor curl waits for an
   * answer within a body of known length.
   */
  readonly program: 'client' | 'curl' | 'other';
  /** Content-Length; null if there is none. */
  readonly length: number | null;
  readonly expectsContinue: boolean;
}

/** How a body has arrived so far. */
export interface Arrival {
  readonly ms: number;
  readonly bytes: number;
  /** Lines that were pushed. */
  readonly lines: number;
  /** The rate at which the body has recently arrived, if the node waits for a slow sender; otherwise null. */
  readonly slowBytesPerMs: number | null;
  /** How long, in ms, the node has waited for a slow sender in all. */
  readonly slowMs: number;
  /** For how many ms without a break the node has been waiting for the sender at the end of a line. */
  readonly pausedMs: number;
}

type RequestHead = Pick<IncomingMessage, 'headers' | 'rawHeaders'>;

export function senderOf(head: RequestHead, { answers, ordered }: Preferences): Sender {
  const { 'content-length': length, 'user-agent': agent = '' } = head.headers;
  return {
    proxy: mayDiscard(head) ? 'go' : isNginx(head) ? 'nginx' : null,
    program: answers === 'late' ? 'client' : agent.startsWith('curl/') ? 'curl' : 'other',
    length: length === undefined ? null : Number(length),
    expectsContinue: expectsContinue(head.headers),
    answers,
    ordered,
  };
}

/** Whether the answer is to begin now, though the body is not whole. */
export function answersEarly(sender: Sender, arrival: Arrival): boolean {
  // The response's headers must not come together with 100 Continue (docs/consensus.md, proxies 3).
  if (sender.expectsContinue && arrival.bytes === 0 && arrival.ms < EARLY_AFTER_MS) return false;
  if (sender.answers === 'early' || sender.answers === 'last') return sender.answers === 'early';
  if (sender.proxy === 'go') return answersThroughGo(sender, arrival);
  if (sender.answers === 'late') return sender.length !== null && arrival.slowMs >= EARLY_AFTER_SLOW_MS;
  if (sender.proxy === 'nginx') return answersThroughNginx(sender, arrival);
  // Most bodies of known length arrive at once. Waiting briefly for their end protects them even behind a
  // proxy that does not show itself.
  return sender.length === null || arrival.pausedMs > 0 || arrival.ms >= EARLY_AFTER_MS;
}

/**
 * Whether bytes may be missing from the request's body if the answer begins before its end. That is true
 * behind a proxy written in Go. It is also true with `Prefer: answers=late` or `answers=last`, which protects
 * the sender behind a proxy that the node does not recognise. It is false with `answers=early`.
 */
export function mayLoseBytes({ proxy, answers }: Sender): boolean {
  return answers === undefined ? proxy === 'go' : answers !== 'early';
}

/**
 * Whether to answer early behind a proxy written in Go. That needs a Content-Length, since nothing else shows
 * afterwards whether bytes were discarded.
 */
function answersThroughGo({ program, length, ordered }: Sender, arrival: Arrival): boolean {
  if (length === null || program === 'curl') return false;
  if (program === 'client') return length - arrival.bytes > GO_DISCARD_BYTES && isTooSlow(length, arrival);
  // A pause after the first line suggests that the sender waits for the answer. If that guess is wrong, the
  // proxy may discard whole lines. That would break the promise of `ordered`, so an ordered request gets no
  // early answer.
  return !ordered && arrival.lines === 1 && arrival.pausedMs >= EARLY_AFTER_PAUSE_MS.long;
}

/**
 * Whether to answer early behind nginx. nginx stops sending the body only if it gets the body faster than it
 * can pass it on.
 */
function answersThroughNginx({ program, length }: Sender, arrival: Arrival): boolean {
  const { lines, pausedMs, slowMs } = arrival;
  if (program === 'curl') return length === null && lines > 0 && pausedMs >= EARLY_AFTER_PAUSE_MS.curl;
  return slowMs >= EARLY_AFTER_SLOW_MS || pausedMs >= EARLY_AFTER_PAUSE_MS[lines > 0 ? 'short' : 'long'];
}

/** Whether the client would give up before its batch has arrived. */
function isTooSlow(length: number, { ms, bytes, slowBytesPerMs }: Arrival): boolean {
  return slowBytesPerMs !== null && ms + (length - bytes) / slowBytesPerMs > EARLY_AFTER_BATCH_MS;
}

/**
 * Whether a proxy written in Go may discard a part of the request's body. It does that only over HTTP/1, and
 * only without `Expect: 100-continue`.
 */
function mayDiscard({ headers, rawHeaders }: RequestHead): boolean {
  const { via = '', 'x-forwarded-server': traefik } = headers;
  if (expectsContinue(headers)) return false;
  if (traefik !== undefined) return true;
  if (via.includes('Caddy')) return !/^[23]\.0 Caddy$/.test(via);
  // Older versions of Caddy, and other proxies in Go, can be recognised only by the order of the headers:
  // Host, Content-Length or Transfer-Encoding, and the others sorted.
  const order = namesOf(rawHeaders).filter((name) =>
    /^(Host|Content-(Length|Type)|Transfer-Encoding|Accept.*|Authorization|X-Forwarded-For)$/.test(name),
  );
  return /^Host,(Content-Length|Transfer-Encoding),.*Authorization,Content-Type,X-Forwarded-For/.test(
    order.join(),
  );
}

/**
 * Whether the request has passed nginx. By default nginx adds no header. But it writes Host and
 * Content-Length or Transfer-Encoding itself, before the headers of its client.
 */
function isNginx({ headers, rawHeaders }: RequestHead): boolean {
  if (headers.via?.includes('nginx') === true) return true;
  const [first, second] = namesOf(rawHeaders).filter((name) =>
    /^(host|content-(length|type)|transfer-encoding|user-agent|accept.*)$/i.test(name),
  );
  return first === 'Host' && (second === 'Content-Length' || second === 'Transfer-Encoding');
}

function namesOf(rawHeaders: readonly string[]): string[] {
  return rawHeaders.filter((_, at) => at % 2 === 0);
}
