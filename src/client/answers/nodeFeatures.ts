/** The features that nodes of earlier releases lack: how to recognise their refusal, and what to report. */
import { RequestError, UnknownFieldsError, type RequestErrorCode } from '../clientErrors';
import { requestError } from '../errorParts';

// A node refuses an unknown HTTP path, command or option with these words, and without a field that names it.
const PATH = '/openapi.json';
const COMMAND = 'there is no command';
const OPTION = 'there is no such option';

interface Feature {
  /** The first release whose nodes have the feature. */
  readonly release: string;
  /** The fields, headers and other parts of the feature's requests that an earlier node does not know. */
  readonly unknown: readonly string[];
  readonly code: RequestErrorCode;
  /** Continues the sentence "the node runs a release before X, …". */
  readonly lack: string;
  readonly advice: string;
}

const WRITE = { code: 'CHANGE_REFUSED', advice: 'upgrade all members' } as const;
const OTHER = { code: 'BAD_COMMAND', advice: 'upgrade the node' } as const;

const FEATURES = {
  members: {
    ...OTHER,
    release: '0.3.0',
    unknown: [PATH, COMMAND],
    lack: 'which cannot show or change the members',
  },
  keyFilter: {
    ...OTHER,
    release: '0.4.0',
    unknown: ['key', 'keyPrefix', COMMAND],
    lack: 'which has no tail --key',
    advice: 'upgrade it, or give its HTTP address with --url',
  },
  backupOfAll: { ...OTHER, release: '0.4.0', unknown: [COMMAND], lack: 'which has no backup --all' },
  pairReads: {
    ...OTHER,
    release: '0.5.0',
    unknown: [PATH, COMMAND],
    lack: 'which has no pairs',
    advice: WRITE.advice,
  },
  pairWrites: {
    ...WRITE,
    release: '0.5.0',
    unknown: ['kv', 'mokka-if-index', COMMAND],
    lack: 'which has no pairs',
  },
  ttl: { ...WRITE, release: '0.6.0', unknown: ['ttlMs', OPTION], lack: 'whose pairs do not expire' },
  writeIdentity: {
    ...WRITE,
    release: '0.6.0',
    unknown: ['identity', 'mokka-if-identity', OPTION],
    lack: 'which cannot check the identity of a put or delete',
  },
  transactions: {
    ...WRITE,
    release: '0.6.0',
    unknown: ['conditions', PATH, COMMAND],
    lack: 'which has no transactions or locks',
  },
  consumerList: { ...OTHER, release: '0.7.0', unknown: [PATH], lack: 'which cannot show consumers' },
  forcedTrim: { ...OTHER, release: '0.7.0', unknown: ['force'], lack: 'whose trims need no force' },
  backupOverHttp: {
    ...OTHER,
    release: '0.8.0',
    unknown: [PATH],
    lack: 'which has no backup over HTTP',
    advice: 'upgrade the node, or run backup on its machine without --url',
  },
} satisfies Record<string, Feature>;

export type FeatureName = keyof typeof FEATURES;

/** Whether a node that reports this version has a feature. Nodes of 0.2.0 report none. */
export function hasFeature(version: string | null | undefined, name: FeatureName): boolean {
  return (version ?? '').localeCompare(FEATURES[name].release, 'en', { numeric: true }) >= 0;
}

/** Whether a request that uses a feature has failed because the node lacks it. */
export function lacksFeature(thrown: unknown, name: FeatureName): boolean {
  return unknownPartsOf(thrown).some((part) => FEATURES[name].unknown.includes(part));
}

/** The error for a node that lacks a feature. `cause` is the node's own refusal, if it has sent one. */
export function missingFeature(name: FeatureName, cause?: unknown): RequestError {
  const { release, code, lack, advice } = FEATURES[name];
  const outcome = code === WRITE.code ? 'nothing was stored' : undefined;
  const oldNode = `the node runs a release before ${release}, ${lack}`;
  const parts = unknownPartsOf(cause).includes(PATH)
    ? { cause: `${oldNode}, or the endpoint has a wrong path`, outcome, advice: `check it, and ${advice}` }
    : { cause: oldNode, outcome, advice };
  return requestError(code, parts, { cause });
}

/**
 * Replaces a node's refusal by the error of the first feature that it lacks. Returns other errors unchanged.
 *
 * @param used the features that the failed request may have used
 */
export function explainRefusal<Thrown>(thrown: Thrown, used: readonly FeatureName[]): Thrown | RequestError {
  const missing = used.find((name) => lacksFeature(thrown, name));
  return missing === undefined ? thrown : missingFeature(missing, thrown);
}

/** The parts of a request that a node has refused as unknown. Up to 0.6.0, only its sentence names them. */
function unknownPartsOf(thrown: unknown): readonly string[] {
  if (thrown instanceof UnknownFieldsError) return thrown.unknownFields;
  if (!(thrown instanceof RequestError)) return [];
  const { code, message } = thrown;
  if (code === 'BAD_COMMAND') return [PATH, COMMAND].filter((words) => message.includes(words));
  if (code !== 'BAD_ARGUMENT') return [];
  if (message.startsWith(OPTION)) return [OPTION];
  const [, fields, header] = /Unrecognized keys?: ([^;]*)|header (\S+) is not/.exec(message) ?? [];
  return (fields ?? header)?.match(/[\w-]+/g) ?? [];
}
