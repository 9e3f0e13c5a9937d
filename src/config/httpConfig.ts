import { isIPv6 } from 'node:net';
import { resolve } from 'node:path';
import { z } from 'zod';
import type { Environment } from './environment';
import { strictFields, badVariable } from './input/faults';
import type { HttpSettings } from './HttpSettings';
import {
  isLoopback,
  type Member,
  parseHost,
  PORT_MAX,
  listByNumber,
  memberNumbers,
  type ListedMembers,
} from './members/Member';

/** In the demo cluster node i serves HTTP on START_PORT + this + i. */
export const HTTP_PORT_OFFSET = 100;

/** Default name of the file with tokens. It is next to cluster.json, and for the demo cluster in DATA_DIR. */
export const TOKENS_FILE_NAME = 'tokens.json';

/** Name of the file in DATA_DIR with the token that all nodes of the demo cluster accept. */
export const SHARED_TOKEN_NAME = 'token';

const LOOPBACK = '127.0.0.1';

/** The addresses that mean all addresses of a machine. */
const UNSPECIFIED = ['0.0.0.0', '::'];

const PORT_ALLOWED = `must be a port from 1 to ${PORT_MAX}`;

export const httpPortSchema = z.int(PORT_ALLOWED).min(1, PORT_ALLOWED).max(PORT_MAX, PORT_ALLOWED);

const HOST_ALLOWED = 'must be a name or an address of the machine, or 0.0.0.0 or :: for all of them';
const ORIGIN_ALLOWED = 'must be an origin like https://example.org, without a path';
const FILE_ALLOWED = 'must be the name of a file';

const originSchema = z
  .string(ORIGIN_ALLOWED)
  .refine((text) => URL.parse(text)?.origin === text, ORIGIN_ALLOWED);
const fileSchema = z.string(FILE_ALLOWED).min(1, FILE_ALLOWED);

const hostSchema = z.string(HOST_ALLOWED).transform((text, context) => {
  const host = UNSPECIFIED.includes(text) ? text : parseHost(isIPv6(text) ? `[${text}]` : text);
  if (host !== null) return host;
  context.addIssue(HOST_ALLOWED);
  return z.NEVER;
});

/** `settings.http` of cluster.json. It is the same for all nodes. */
export const httpFileSchema = strictFields({
  port: httpPortSchema,
  host: hostSchema.default(LOOPBACK),
  tls: strictFields({ cert: fileSchema, key: fileSchema }).optional(),
  plain: z.boolean('must be true or false').default(false),
  origins: z.array(originSchema, 'must be a list of origins').default([]),
  tokens: fileSchema.default(TOKENS_FILE_NAME),
}).refine(({ host, tls, plain }) => isLoopback(host) || tls !== undefined || plain, {
  path: ['host'],
  error:
    'must be 127.0.0.1, ::1 or localhost without tls: others would see the tokens ("plain": true behind a proxy or in a container)',
});

/** The parts of a cluster.json that concern HTTP. */
export interface HttpOfFile extends ListedMembers<Member> {
  /** The file's `settings.http`; null if it has none. */
  readonly http: z.infer<typeof httpFileSchema> | null;
  /** HTTP ports of single members, in the order of `members`; null: the member uses the cluster's port. */
  readonly httpPorts: readonly (number | null)[];
}

/**
 * HTTP settings of a demo node: only for this machine, with a token that all demo nodes accept. `whyNoHttp`
 * says why it serves none although no user turned it off.
 */
export function demoHttp(
  { index, httpPort, dataDirectory }: Environment,
  members: readonly Member[],
  startPort: number,
): { http: HttpSettings | null; whyNoHttp?: string } {
  if (httpPort === 'off') return { http: null };
  const isDefaultPort = httpPort === undefined;
  const first = httpPort ?? startPort + HTTP_PORT_OFFSET;
  const firstMax = PORT_MAX - members.length + 1;
  if (first > firstMax && isDefaultPort)
    return { http: null, whyNoHttp: `START_PORT + ${HTTP_PORT_OFFSET} is above ${firstMax}` };
  if (first > firstMax)
    throw badVariable(
      'HTTP_PORT',
      `must be 1 to ${firstMax}, since node i of the demo cluster listens on HTTP_PORT + i`,
    );
  const http = {
    host: LOOPBACK,
    port: first + index,
    isDefaultPort,
    tokensFile: resolve(dataDirectory, TOKENS_FILE_NAME),
    sharedTokenFile: resolve(dataDirectory, SHARED_TOKEN_NAME),
    doors: members.map((_, member) => httpAddress(false, LOOPBACK, first + member)),
  };
  return { http };
}

/**
 * HTTP settings of a node whose cluster.json is in `directory`; null unless the file or HTTP_PORT turns HTTP
 * on.
 */
export function fileHttp(
  { index, httpPort }: Environment,
  file: HttpOfFile,
  directory: string,
): HttpSettings | null {
  const { members, http, httpPorts } = file;
  if (httpPort === 'off' || (http === null && httpPort === undefined)) return null;
  const given = http ?? httpFileSchema.parse({ port: httpPort });
  const { host, plain, origins, tls = null } = given;
  const numbers = memberNumbers(file);
  const ownPosition = numbers.indexOf(index);
  const port = httpPort ?? httpPorts[ownPosition] ?? given.port;
  const doors = members.map((member, position) => {
    const memberPort = position === ownPosition ? port : (httpPorts[position] ?? http?.port ?? null);
    if (memberPort === null || (isLoopback(host) && !isLoopback(member.host))) return null;
    return httpAddress(tls !== null, member.host, memberPort);
  });
  return {
    host,
    port,
    plain,
    origins,
    tls: tls && { cert: resolve(directory, tls.cert), key: resolve(directory, tls.key) },
    tokensFile: resolve(directory, given.tokens),
    doors: listByNumber(numbers, doors, null),
  };
}

/** The address of an HTTP server: `http://127.0.0.1:2100`, or with https. */
export function httpAddress(hasTls: boolean, host: string, port: number): string {
  return `${hasTls ? 'https' : 'http'}://${isIPv6(host) ? `[${host}]` : host}:${port}`;
}
