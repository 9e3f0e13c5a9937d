import { z } from 'zod';
import { invariant } from '../../shared/errors';
import { NDJSON_TYPE, SSE_TYPE } from '../answers/jsonAnswer';
import type { DocumentedAnswer, Route } from './Route';
import { backupHeadSchema } from './backupHeadJson';
import { changedSchemas, changeSchemas, consumerListSchema } from './consumerSchemas';
import { renewalSchema, renewedSchema } from './renewalSchemas';
import * as schemas from './schemas';
import * as transactions from './transactionSchemas';
import { reachedSchema, workAnswerSchema, workSchema } from './workSchemas';

type Json = Readonly<Record<string, unknown>>;

const PROBLEM_TYPE = 'application/problem+json';

/** The bodies, by the names that generated clients give their types. */
const NAMED: Readonly<Record<string, z.ZodType>> = {
  LogEntry: schemas.entrySchema,
  LogPage: schemas.pageSchema,
  LogHistory: schemas.historySchema,
  StreamLine: schemas.streamLineSchema,
  NewLog: schemas.appendSchema,
  NewLogLine: schemas.appendLineSchema,
  AnswerLine: schemas.answerLineSchema,
  MinimalLogEntry: schemas.minimalEntrySchema,
  MinimalAnswerLine: schemas.minimalLineSchema,
  NewTransaction: transactions.transactionSchema,
  NewTransactionLine: transactions.transactionLineSchema,
  TransactionLogs: transactions.committedSchema,
  TransactionAnswerLine: transactions.committedLineSchema,
  MinimalTransactionLogs: transactions.minimalCommittedSchema,
  MinimalTransactionAnswerLine: transactions.minimalCommittedLineSchema,
  Conditions: transactions.checkSchema,
  Checked: transactions.checkedSchema,
  Pair: schemas.pairSchema,
  PairPage: schemas.pairPageSchema,
  PairKeys: schemas.pairKeysSchema,
  PairResults: schemas.pairResultsSchema,
  NewValue: schemas.putSchema,
  Renewal: renewalSchema,
  Renewed: renewedSchema,
  Trim: schemas.trimSchema,
  Trimmed: schemas.trimmedSchema,
  Erasure: schemas.eraseSchema,
  Erased: schemas.erasedSchema,
  NodeInfo: schemas.infoSchema,
  ClusterStatus: schemas.statusSchema,
  ConsumerList: consumerListSchema,
  ConsumerName: changeSchemas.remove,
  ConsumerRetry: changeSchemas.retry,
  ConsumerSkip: changeSchemas.skip,
  ConsumerReset: changeSchemas.reset,
  ConsumerRetried: changedSchemas.retry,
  ConsumerSkipped: changedSchemas.skip,
  ConsumerStart: changedSchemas.reset,
  ConsumerRemoved: changedSchemas.remove,
  ConsumerPaused: changedSchemas.pause,
  ConsumerResumed: changedSchemas.resume,
  WorkRequest: workSchema,
  WorkAnswer: workAnswerSchema,
  ConsumerReached: reachedSchema,
  BackupHead: backupHeadSchema,
  ClusterMembers: schemas.membersSchema,
  NewMember: schemas.newMemberSchema,
  Liveness: schemas.livenessSchema,
  Readiness: schemas.readinessSchema,
  Problem: schemas.problemSchema,
  OpenApiDocument: schemas.documentSchema,
};

/**
 * With `input`, zod forbids additional fields in strict objects only. With `output`, it would forbid them in
 * every object.
 */
const AS_INPUT = { io: 'input' } as const;

const SINCE_HEADER = {
  'Mokka-Since':
    'send it with appends whose first try comes after this response; absent until the cluster has formed',
};
const PROBLEM_HEADERS = { 'Retry-After': 'with 503: seconds to wait before trying again' };

/**
 * The OpenAPI 3.1 document of some routes.
 *
 * @param isMinimal whether the answers to writes may lack `log`. That is a document of its own, so that
 * generated types keep `log` required for all other programs.
 */
export function openApi(routes: readonly Route[], version: string, isMinimal = false): Json {
  const paths: Record<string, Record<string, Json>> = {};
  for (const route of routes) {
    const path = (paths[route.path] ??= {});
    path[route.method] = operation(route, isMinimal);
  }
  return {
    openapi: '3.1.0',
    info: {
      title: 'mokka-cluster',
      version,
      description:
        'The replicated log of a mokka cluster. Every node serves this API. Errors are problem details (RFC 9457). Later versions may add fields to responses: ignore those that you do not know.',
      license: { name: 'AGPL-3.0-only', identifier: 'AGPL-3.0-only' },
    },
    servers: [{ url: '/', description: 'The node that serves this document' }],
    components: {
      schemas: { ...namedSchemas(), Stream: false },
      securitySchemes: {
        token: { type: 'http', scheme: 'bearer', description: 'a token from mokka-cluster token create' },
      },
    },
    paths,
  };
}

function operation(route: Route, isMinimal: boolean): Json {
  const { operationId, scope, summary, body, answers } = route;
  const shared = scope === null ? {} : SINCE_HEADER;
  const content = body && mapValues(body, (schema) => ({ schema: referenceTo(schema) }));
  const problem = {
    description: 'An error',
    headers: PROBLEM_HEADERS,
    content: { [PROBLEM_TYPE]: schemas.problemSchema },
  };
  return {
    operationId,
    summary: scope === null ? summary : `${summary} Scope: ${scope}.`,
    security: scope === null ? [] : [{ token: [] }],
    parameters: parameters(route),
    ...(content && { requestBody: { required: true, content } }),
    responses: {
      ...mapValues(answers, (answer) => response(isMinimal ? minimalOf(answer) : answer, shared)),
      default: response(problem, shared),
    },
  };
}

function minimalOf(answer: DocumentedAnswer): DocumentedAnswer {
  return answer.minimalContent === undefined ? answer : { ...answer, content: answer.minimalContent };
}

function parameters({ pathSchema, querySchema, headers = {} }: Route): Json[] {
  return [
    ...parametersIn('path', pathSchema),
    ...parametersIn('query', querySchema),
    ...Object.entries(headers).map(([name, description]) => ({
      name,
      in: 'header',
      required: false,
      description,
      schema: { type: 'string' },
    })),
  ];
}

function parametersIn(location: 'path' | 'query', schema: z.ZodObject | undefined): Json[] {
  if (schema === undefined) return [];
  return Object.entries(schema.shape).map(([name, field]) => {
    const { description, ...fieldSchema } = embedded(z.toJSONSchema(field as z.ZodType, AS_INPUT));
    return { name, in: location, required: location === 'path', description, schema: fieldSchema };
  });
}

function response(
  { description, headers, content }: DocumentedAnswer,
  shared: Readonly<Record<string, string>>,
): Json {
  return {
    description,
    headers: mapValues({ ...headers, ...shared }, (text) => ({
      description: text,
      schema: { type: 'string' },
    })),
    ...(content === undefined ? {} : { content: mapValues(content, mediaType) }),
  };
}

/**
 * A stream is no JSON value, so no value matches its schema. That keeps it out of the type that a generated
 * client gives the JSON of the same route. `x-itemSchema` describes each line or event, as `itemSchema` does
 * in OpenAPI 3.2.
 */
function mediaType(schema: z.ZodType | null, type: string): Json {
  if (schema === null) return { schema: { type: 'string' } };
  const isStream = type === NDJSON_TYPE || type === SSE_TYPE;
  return isStream
    ? { schema: { $ref: pathOf('Stream') }, 'x-itemSchema': referenceTo(schema) }
    : { schema: referenceTo(schema) };
}

function referenceTo(schema: z.ZodType): Json {
  const name = Object.keys(NAMED).find((each) => NAMED[each] === schema);
  invariant(name !== undefined, () => 'the schema of a body has no name');
  return { $ref: pathOf(name) };
}

function pathOf(name: string): string {
  return `#/components/schemas/${name}`;
}

function namedSchemas(): Json {
  const registry = z.registry<{ id: string }>();
  for (const [id, schema] of Object.entries(NAMED)) registry.add(schema, { id });
  return mapValues(z.toJSONSchema(registry, { ...AS_INPUT, uri: pathOf }).schemas, embedded);
}

/** Removes `$schema` and `$id` from a schema, because the whole document has one dialect and one address. */
function embedded(schema: Json): Json {
  return Object.fromEntries(Object.entries(schema).filter(([name]) => name !== '$schema' && name !== '$id'));
}

function mapValues<Value>(
  record: Readonly<Record<string, Value>>,
  map: (value: Value, name: string) => Json,
): Json {
  return Object.fromEntries(Object.entries(record).map(([name, value]) => [name, map(value, name)]));
}
