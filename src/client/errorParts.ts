/**
 * An error's message has the form `cause; outcome: advice`. Its parts are kept beside the error, so that a
 * caller can replace one. "Nothing was stored" is true for one write, but not for the import around it.
 */
import { RequestError, type RequestErrorCode } from '../shared/clientErrors';

export interface ErrorParts {
  /** The node that the cause is about. */
  readonly address?: string | undefined;
  /** What happened. */
  readonly cause: string;
  /** What became of the request, as in `nothing was stored`. */
  readonly outcome?: string | undefined;
  /** What to do. */
  readonly advice?: string | undefined;
  /** What the node itself reports as its problem, in whole sentences. */
  readonly problem?: string | undefined;
  /** The key of the failed call. Only `atCaller` adds it to a message. */
  readonly key?: string | undefined;
}

/** The words for a request of which a try may have taken effect. */
export interface Doubt {
  readonly outcome: string;
  readonly advice: string;
}

/** The outcomes in the sentences of nodes, of this release and of earlier ones. */
const OUTCOMES = [
  'nothing was \\w+(?: or read)?',
  'this try stored nothing',
  'this one was not stored',
  'it may (?:or may not )?be committed',
  '(?:an earlier|another) try may still be [\\w ]+',
  '(?:the log|the append) may (?:already be stored|be among the trimmed logs)',
  'the append is not in this log, but may have been stored there',
  'its outcome is unknown',
];

/** Matches an outcome between its separators. It also matches a quoted key, to pass over the words in it. */
const OUTCOME_OR_KEY = new RegExp(
  `"(?:[^"\\\\]|\\\\.)*"|(?:[;:]|, and|, but|, so) (${OUTCOMES.join('|')})(?:[:;,] |$)`,
  'g',
);

/** Not fields of the errors, since programs print and compare those. */
const knownParts = new WeakMap<Error, ErrorParts>();

export function joinParts({ address, cause, outcome, advice, problem }: ErrorParts): string {
  let message = address === undefined ? cause : `${address}: ${cause}`;
  if (outcome !== undefined) message += `; ${outcome}`;
  if (advice !== undefined) message += `: ${advice}`;
  return problem === undefined ? message : `${message}. ${problem}`;
}

/** Makes an error of any class from its parts. */
export function withParts<Made extends Error>(parts: ErrorParts, make: (message: string) => Made): Made {
  const error = make(joinParts(parts));
  knownParts.set(error, parts);
  return error;
}

export function requestError(
  code: RequestErrorCode,
  parts: ErrorParts,
  options?: { cause?: unknown },
): RequestError {
  return withParts(parts, (message) => new RequestError(code, message, options));
}

/** The parts of an error. A node sends only its sentence, which is split here, and nowhere else. */
export function partsOf(error: Error): ErrorParts {
  return knownParts.get(error) ?? splitSentence(error.message);
}

/** A sentence without an outcome is all cause. */
function splitSentence(sentence: string): ErrorParts {
  for (const { 0: matched, 1: outcome, index } of sentence.matchAll(OUTCOME_OR_KEY))
    if (outcome !== undefined) {
      const advice = sentence.slice(index + matched.length);
      return { cause: sentence.slice(0, index), outcome, advice: advice === '' ? undefined : advice };
    }
  return { cause: sentence };
}
