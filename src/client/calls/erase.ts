import type { Erased, KeyOptions } from '../../shared/contract';
import { untilErased } from '../../shared/erasure';
import { ERASURE_WAIT_MS } from '../../shared/limits';
import { badArgument, RequestError } from '../../shared/requestErrors';
import { contentOf, identityIn, refusalOf, type NodeAnswer } from '../answers/answers';
import { isCheckResult, isErased } from '../answers/answerShapes';
import { checkKey, textOf } from '../arguments/checkArguments';
import { Fault } from '../clientErrors';
import type { EraseOptions, RequestOptions } from '../contract';
import type { ClientCalls } from './ClientCalls';
import { postOf } from '../nodes/NodeRequests';

/** A check of no conditions answers with the index of the last log, which a quorum has confirmed. */
const LAST_INDEX = postOf('/v1/check', { conditions: [] });

const doubt = {
  outcome: 'an earlier try may have erased the values, or may still do so',
  advice: 'it is safe to try again',
};

/** Implements {@link LogClient.erase}. */
export async function eraseLogs(calls: ClientCalls, options: EraseOptions = {}): Promise<Erased> {
  calls.check('erase', options);
  const { key, keyPrefix, ...request } = options;
  if ((key === undefined) === (keyPrefix === undefined) || keyPrefix === '')
    throw badArgument('erase needs either a key, or a keyPrefix that is not empty');
  checkKey(textOf('key', key ?? keyPrefix));
  const [to, identity] = await calls.request(
    LAST_INDEX,
    request,
    (answer) => [contentOf(answer, isCheckResult).index, identityIn(answer.since)] as const,
  );
  return untilErased(() => requestErasure(calls, { key, keyPrefix, to }, identity, request), request.signal);
}

/** Sends an erasure until a node answers. @param identity the cluster that `to` is of */
export function requestErasure(
  calls: ClientCalls,
  erasure: KeyOptions & { readonly to?: number | undefined },
  identity: string | null,
  options: RequestOptions,
): Promise<Erased> {
  calls.throwIfEnded(options.signal);
  const content = { ...postOf('/v1/erase', erasure, identity), doubt, waitMs: ERASURE_WAIT_MS };
  return calls.request(content, options, erasedIn);
}

/** @throws RequestError or Fault */
function erasedIn(answer: NodeAnswer): Erased {
  if (answer.status < 400) return contentOf(answer, isErased);
  const refusal = refusalOf(answer);
  // A node that loses its quorum ends the wait like that of a reader, whatever has become of the order.
  if (refusal instanceof Fault && answer.head?.status === 200) throw new Fault(refusal.error, true);
  if (refusal instanceof Fault || refusal.code !== 'BAD_COMMAND') throw refusal;
  throw new RequestError('CHANGE_REFUSED', {
    address: answer.url,
    cause: 'this node cannot erase',
    outcome: 'nothing was erased',
    advice: 'upgrade all nodes to release 0.9.0 or later first',
  });
}
