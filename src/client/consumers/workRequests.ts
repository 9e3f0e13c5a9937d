/** Sends the requests of `/v1/work`. */
import {
  HAND_OUT_BYTES_MAX,
  SOURCE_HEADER,
  type Notice,
  type Reached,
  type Ticket,
  type WorkAnswer,
  type WorkRequest,
} from '../../shared/consumers/work';
import { flag, listOf, nullable, objectOf, optional, recordOf, text, whole, word } from '../../shared/shapes';
import { contentOf } from '../answers/answers';
import { isEntry } from '../answers/answerShapes';
import { CLIENT_ANSWER_LENGTH_MAX } from '../clientLimits';
import type { RequestOptions } from '../contract';
import { Deadline } from '../nodes/Deadline';
import { ROLE_PROBE } from '../nodes/LeaderSearch';
import { READ_DEADLINE_MS } from './consumerLimits';
import type { Settings } from './settings';

/** JSON has up to six characters for each byte of a value. */
const ANSWER_LENGTH_MAX = 6 * HAND_OUT_BYTES_MAX + CLIENT_ANSWER_LENGTH_MAX;

const isAnswer = objectOf<WorkAnswer>({
  worker: objectOf<Ticket>({
    id: text,
    index: whole,
    identity: text,
    generation: text,
    epoch: whole,
    number: whole,
    heard: optional(whole),
    ttlMs: optional(whole),
  }),
  events: listOf(isEntry),
  attempts: listOf(whole),
  abort: listOf(whole),
  notices: listOf(
    objectOf<Notice>({
      code: word(),
      message: text,
      floor: optional(whole),
      index: optional(whole),
      attempts: optional(whole),
    }),
  ),
  control: whole,
  savedTo: whole,
  alone: optional(word()),
  revived: optional(recordOf(whole)),
  isPaused: optional(flag),
  finishedBefore: optional(whole),
});

const isReached = objectOf<{ readonly reached: Reached | null }>({
  reached: nullable(objectOf<Reached>({ needed: whole, next: whole })),
});

/** Retries a worker's request until a node answers it. It waits for no other call of the client. */
export function sendWork(
  { log, source }: Settings,
  request: WorkRequest,
  signal: AbortSignal,
): Promise<WorkAnswer> {
  const { authorization } = source.calls.requests.authorization;
  // A source without a token is a node in this process, which may read all.
  const { requests, gone } = (authorization === undefined ? source : log).calls;
  const headers = {
    'content-type': 'application/json',
    ...(source !== log && authorization !== undefined && { [SOURCE_HEADER]: authorization }),
  };
  const { waitMs } = request;
  const body = JSON.stringify(request);
  const content = {
    path: '/v1/work',
    method: 'POST',
    headers,
    body,
    waitMs,
    lengthMax: ANSWER_LENGTH_MAX,
  } as const;
  if (requests.leaderSearch.isDue) void requests.findLeader(ROLE_PROBE, signal);
  const deadline = new Deadline(READ_DEADLINE_MS + waitMs, signal, gone);
  return requests.request(content, deadline, signal, (answer) => contentOf(answer, isAnswer));
}

/** How far the consumer is; null if there is none. */
export async function readReached({ log, name }: Settings, options: RequestOptions): Promise<Reached | null> {
  return (await log.calls.read(`/v1/work?name=${encodeURIComponent(name)}`, options, isReached)).reached;
}
