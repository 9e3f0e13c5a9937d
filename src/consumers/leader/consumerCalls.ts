/** The calls that any node makes to the leader's consumers, and how their errors travel. */
import type { Reply } from '../../mokka/requests/LeaderCalls';
import type { Reached, WorkRequest } from '../../shared/consumers/work';
import type { ErrorParts } from '../../shared/errorParts';
import { errorFields, RequestError, TrimmedError, type RequestErrorCode } from '../../shared/requestErrors';
import type { WorkerLoad } from './ConsumerWork';

export type ConsumerCall =
  | { readonly kind: 'work'; readonly request: WorkRequest }
  | { readonly kind: 'reached'; readonly name: string }
  | { readonly kind: 'loads' }
  | { readonly kind: 'sweep' };

export interface ReachedReply {
  readonly reached: Reached | null;
}

export interface LoadsReply {
  readonly loads: readonly WorkerLoad[];
}

interface Refusal {
  readonly code: RequestErrorCode;
  readonly parts: ErrorParts;
  readonly floor?: number | undefined;
}

export function replyOfError(error: RequestError): Reply {
  const refusal: Refusal = { code: error.code, parts: error.parts, floor: errorFields(error).floor };
  return { content: { refusal }, entries: [] };
}

/** @throws the RequestError of {@link replyOfError} */
export function throwIfRefused({ content }: Reply): void {
  const { refusal }: { readonly refusal?: Refusal } = content;
  if (refusal === undefined) return;
  const { code, parts, floor } = refusal;
  throw floor === undefined ? new RequestError(code, parts) : new TrimmedError(floor, parts);
}
