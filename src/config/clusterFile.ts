import { z } from 'zod';
import type { ChangedCluster, Retain } from '../api';
import type { StartError } from '../shared/errors';
import { MEMBERS_LISTED_MAX, MEMBERS_MAX, MEMBER_NUMBER_MAX } from '../limits/config';
import { RULES_MAX } from '../limits/erasure';
import { isReserved, RESERVED_PREFIX } from '../shared/consumers/records';
import { KEY_BYTES_MAX } from '../shared/limits';
import { httpFileSchema, httpPortSchema, type HttpOfFile } from './httpConfig';
import { isDemoKey } from './members/demoCluster';
import { type Fault, badConfig, strictFields, toFaults } from './input/faults';
import { isPublicKey, PUBLIC_KEY_HEX_LENGTH, shareAKey } from './members/keyPair';
import { buildMember, isLoopback, parseAddress } from './members/Member';
import { parseJson, readTextFile } from './input/textFile';

/** Shortest heartbeat, ms. Below it, timers and the sync of a vote take as long as the heartbeat itself. */
const HEARTBEAT_MS_MIN = 10;

/** Longest heartbeat, ms. Above it, a dead leader is noticed only after half a minute. */
const HEARTBEAT_MS_MAX = 10_000;

/** Longest election timeout, ms. */
const ELECTION_TIMEOUT_MS_MAX = 60_000;

/**
 * An election timeout has at least this number of heartbeats, so that one late heartbeat does not depose a
 * healthy leader (Raft, 5.6).
 */
const ELECTION_TIMEOUT_HEARTBEATS_MIN = 3;

/** The cluster's timing, ms. It is the same on every node. */
export interface ClusterSettings {
  /** Time between two heartbeats of a leader, ms. */
  readonly heartbeat: number;
  /** A follower that hears nothing from the leader for this time, ms, starts an election. */
  readonly electionTimeout: number;
}

export interface ClusterFile extends HttpOfFile {
  readonly changed: ChangedCluster | null;
  readonly settings: ClusterSettings;
  /** The file's `settings.retain`; null if it has none, so that every log is kept. */
  readonly retain: Retain | null;
  /**
   * The path in `settings.archive`, as written; null if the file has none, so that trimmed files are removed.
   */
  readonly archive: string | null;
  /** How many bytes of its disk each node's store may use for logs; null: all that is free. */
  readonly storeBytesMax: number | null;
}

/** The timing of a cluster whose file sets none. */
export const DEFAULT_SETTINGS: ClusterSettings = { heartbeat: 50, electionTimeout: 200 };

/** The allowed addresses, as the end of a message after "must be". */
export const ADDRESS_ALLOWED =
  'tcp://HOST:PORT, HOST a name, an IPv4 address or an IPv6 address in brackets (not 0.0.0.0 or ::), PORT 1 to 65535';

const PUBLIC_KEY_ALLOWED = `must be a publicKey of ${PUBLIC_KEY_HEX_LENGTH} hex digits as npx mokka-cluster gen-keys prints it`;

const addressSchema = z.string(`must be ${ADDRESS_ALLOWED}`).transform((text, context) => {
  const parsed = parseAddress(text);
  if (parsed !== null) return parsed;
  context.addIssue(`must be ${ADDRESS_ALLOWED}`);
  return z.NEVER;
});

const publicKeySchema = z.string(PUBLIC_KEY_ALLOWED).toLowerCase().refine(isPublicKey, PUBLIC_KEY_ALLOWED);

const memberFields = {
  address: addressSchema,
  publicKey: publicKeySchema,
  httpPort: httpPortSchema.optional(),
};

const FOUNDERS_ALLOWED = `must be the number of members that founded the cluster, 1 to ${MEMBERS_MAX}`;
const FINGERPRINT_ALLOWED = 'must be the fingerprint of the founders, 64 hex digits';

/** `cluster` of a cluster.json that was written after the members have changed. */
const clusterSchema = strictFields({
  founders: z.int(FOUNDERS_ALLOWED).min(1, FOUNDERS_ALLOWED).max(MEMBERS_MAX, FOUNDERS_ALLOWED),
  fingerprint: z
    .string(FINGERPRINT_ALLOWED)
    .toLowerCase()
    .regex(/^[0-9a-f]{64}$/, FINGERPRINT_ALLOWED),
  version: atLeast(1),
});

const NUMBER_ALLOWED = `must be the member's number, 0 to ${MEMBER_NUMBER_MAX}, in a file with cluster`;

/** `members[].number` in a file with `cluster`. */
const numberSchema: z.ZodType<number | undefined> = z
  .int(NUMBER_ALLOWED)
  .min(0, NUMBER_ALLOWED)
  .max(MEMBER_NUMBER_MAX, NUMBER_ALLOWED);

/** `members[].number` in a file without `cluster`. */
const noNumberSchema: z.ZodType<number | undefined> = z
  .undefined('needs cluster: copy the whole file that npx mokka-cluster members --write has written')
  .optional();

const MEMBERS_ALLOWED = 'must be a list of members, each with address and publicKey';
const MEMBERS_LEAST = 'must have at least one member';

const foundersSchema = z
  .array(strictFields({ ...memberFields, number: noNumberSchema }), MEMBERS_ALLOWED)
  .min(1, MEMBERS_LEAST)
  .max(
    MEMBERS_MAX,
    `must have at most ${MEMBERS_MAX} members: with more, Mokka's key combinations take seconds`,
  );

const numberedMembersSchema = z
  .array(strictFields({ ...memberFields, number: numberSchema }), MEMBERS_ALLOWED)
  .min(1, MEMBERS_LEAST)
  .max(MEMBERS_LISTED_MAX, `must have at most ${MEMBERS_LISTED_MAX} members, those being added included`);

const electionTimeoutSchema = wholeMilliseconds(
  HEARTBEAT_MS_MIN * ELECTION_TIMEOUT_HEARTBEATS_MIN,
  ELECTION_TIMEOUT_MS_MAX,
);

/**
 * The smallest allowed `retain.bytes` and `storeBytesMax`: four segments. That is twice the size of the
 * segment being written plus the previous segment.
 */
const RETAIN_BYTES_MIN = 64 * 1024 * 1024;

const daysSchema = z.number('must be a number of days').positive('must be more than 0 days');

const rulePrefixSchema = z
  .string()
  .refine(
    (prefix) => prefix.isWellFormed() && Buffer.byteLength(prefix) <= KEY_BYTES_MAX,
    `must be the beginning of a key: valid Unicode of at most ${KEY_BYTES_MAX} bytes`,
  )
  .refine(
    (prefix) => !isReserved(prefix),
    `is not allowed: no rule erases the keys under ${RESERVED_PREFIX}`,
  );

const RULES_ALLOWED = `must be an object with 1 to ${RULES_MAX} prefixes, like { "attempt/": { "days": 30 } }`;

/** `retain.prefixes`. It is parsed as a Map, because a record of zod drops the prefix `__proto__`. */
const rulesSchema = z
  .preprocess(
    (rules) => (z.core.util.isObject(rules) ? new Map(Object.entries(rules)) : rules),
    z
      .map(rulePrefixSchema, strictFields({ days: daysSchema }), RULES_ALLOWED)
      .min(1, RULES_ALLOWED)
      .max(RULES_MAX, RULES_ALLOWED),
  )
  .transform((rules) => Object.fromEntries(rules));

const retainSchema = strictFields({
  logs: atLeast(1).exactOptional(),
  bytes: atLeast(RETAIN_BYTES_MIN).exactOptional(),
  days: daysSchema.exactOptional(),
  prefixes: rulesSchema.exactOptional(),
}).refine((retain) => Object.keys(retain).length > 0, {
  error:
    'must have at least one of logs, bytes, days and prefixes; without settings.retain every log is kept',
});

const ARCHIVE_ALLOWED = 'must be the name of a directory';

const settingsSchema = strictFields({
  heartbeat: wholeMilliseconds(HEARTBEAT_MS_MIN, HEARTBEAT_MS_MAX).default(DEFAULT_SETTINGS.heartbeat),
  electionTimeout: electionTimeoutSchema.default(DEFAULT_SETTINGS.electionTimeout),
  http: httpFileSchema.optional(),
  retain: retainSchema.optional(),
  archive: z.string(ARCHIVE_ALLOWED).min(1, ARCHIVE_ALLOWED).optional(),
  storeBytesMax: atLeast(RETAIN_BYTES_MIN).optional(),
})
  .refine(({ retain, storeBytesMax = Infinity }) => (retain?.bytes ?? 0) < storeBytesMax, {
    path: ['retain', 'bytes'],
    error: 'must be less than settings.storeBytesMax: otherwise adds are refused before anything is trimmed',
  })
  .refine((settings) => settings.electionTimeout >= settings.heartbeat * ELECTION_TIMEOUT_HEARTBEATS_MIN, {
    path: ['electionTimeout'],
    error:
      `must be at least ${ELECTION_TIMEOUT_HEARTBEATS_MIN} heartbeats ` +
      `(defaults: heartbeat ${DEFAULT_SETTINGS.heartbeat}, electionTimeout ${DEFAULT_SETTINGS.electionTimeout})`,
  });

const clusterFileSchema = strictFields({
  members: foundersSchema,
  settings: settingsSchema.default(DEFAULT_SETTINGS),
  cluster: clusterSchema.optional(),
});

const changedClusterFileSchema = clusterFileSchema.extend({ members: numberedMembersSchema });

/** Reads the members of a file that may have faults. Fields that cannot be read become null. */
const readableMembersSchema = z
  .object({
    members: z.array(
      z
        .object({
          address: addressSchema.nullable().catch(null),
          publicKey: publicKeySchema.nullable().catch(null),
          number: z.number().nullable().catch(null),
        })
        .catch({ address: null, publicKey: null, number: null }),
    ),
  })
  .catch({ members: [] });

type ReadableMembers = z.infer<typeof readableMembersSchema>['members'];

/**
 * Reads and validates a cluster.json.
 *
 * @throws StartError BAD_CONFIG with all faults, each with the path of its field.
 */
export function readClusterFile(path: string): ClusterFile {
  return parseClusterFile(clusterFileText(path), clusterFileSource(path));
}

export function clusterFileText(path: string): string {
  return readTextFile(path, refusal(clusterFileSource(path)));
}

export function clusterFileSource(path: string): string {
  return `cluster file ${JSON.stringify(path)}`;
}

/**
 * Parses and validates the text of a cluster.json.
 *
 * @param source names the file in errors
 * @throws StartError BAD_CONFIG with all faults, each with the path of its field.
 */
export function parseClusterFile(text: string, source: string): ClusterFile {
  const content = parseJson(text, refusal(source));
  const hasCluster = z.core.util.isObject(content) && 'cluster' in content;
  const schema = hasCluster ? changedClusterFileSchema : clusterFileSchema;
  const parsed = schema.safeParse(content, { reportInput: true });
  const { members } = readableMembersSchema.parse(content);
  const faults = [
    ...(parsed.success ? [] : toFaults(parsed.error)),
    ...orderFaults(members.map(({ number }) => number)),
    ...duplicateFaults(members),
    ...demoKeyFaults(members),
  ];
  if (!parsed.success || faults.length > 0) throw badConfig(source, faults);
  const {
    http = null,
    retain = null,
    archive = null,
    storeBytesMax = null,
    ...settings
  } = parsed.data.settings;
  const { cluster } = parsed.data;
  return {
    members: parsed.data.members.map(({ address, publicKey }) =>
      buildMember(address.host, address.port, publicKey),
    ),
    changed:
      cluster === undefined
        ? null
        : {
            founders: { size: cluster.founders, fingerprint: cluster.fingerprint },
            version: cluster.version,
            numbers: parsed.data.members.flatMap(({ number = [] }) => number),
          },
    settings,
    http,
    retain,
    archive,
    storeBytesMax,
    httpPorts: parsed.data.members.map(({ httpPort = null }) => httpPort),
  };
}

function refusal(source: string): (reason: string) => StartError {
  return (reason) => badConfig(source, [{ path: '', message: reason }]);
}

function wholeMilliseconds(min: number, max: number): z.ZodType<number> {
  const allowed = `must be a whole number of ms from ${min} to ${max}`;
  return z.number(allowed).refine((ms) => Number.isInteger(ms) && ms >= min && ms <= max, allowed);
}

function atLeast(min: number): z.ZodType<number> {
  const allowed = `must be a whole number of at least ${min}`;
  return z.int(allowed).min(min, allowed);
}

/**
 * The faults of member numbers that are not in ascending order. In `numbers`, null is an unreadable number.
 */
function orderFaults(numbers: readonly (number | null)[]): Fault[] {
  return numbers.flatMap((number, at) => {
    const before = numbers[at - 1] ?? null;
    if (number === null || before === null || number > before) return [];
    const message = `must be more than members[${at - 1}].number: list the members by rising number, each once`;
    return [{ path: `members[${at}].number`, message }];
  });
}

/**
 * The faults of members that share an address or a key. Two nodes with one address cannot both listen. Two
 * nodes with one key are one voter that votes twice.
 */
function duplicateFaults(members: ReadableMembers): Fault[] {
  return members.flatMap(({ address, publicKey }, at) => {
    const before = members.slice(0, at);
    const sameAddress = before.findIndex(
      (other) => address?.host === other.address?.host && address?.port === other.address?.port,
    );
    const sameKey = before.findIndex(
      (other) => publicKey !== null && other.publicKey !== null && shareAKey(publicKey, other.publicKey),
    );
    const faults: Fault[] = [];
    if (address !== null && sameAddress >= 0)
      faults.push({
        path: `members[${at}].address`,
        message: `must differ from members[${sameAddress}].address`,
      });
    if (sameKey >= 0)
      faults.push({
        path: `members[${at}].publicKey`,
        message: `must differ from members[${sameKey}].publicKey`,
      });
    return faults;
  });
}

/**
 * The faults of addresses that other machines can reach, if any member has a demo key. Everybody knows the
 * secret of a demo key and can pose as that member.
 */
function demoKeyFaults(members: ReadableMembers): Fault[] {
  const demo = members.findIndex(({ publicKey }) => publicKey !== null && isDemoKey(publicKey));
  if (demo < 0) return [];
  return members.flatMap(({ address }, at) => {
    if (address === null || isLoopback(address.host)) return [];
    const message =
      `must be 127.0.0.1, ::1 or localhost while members[${demo}].publicKey is a demo key, ` +
      'whose secret is public: make keys with npx mokka-cluster gen-keys';
    return [{ path: `members[${at}].address`, message }];
  });
}
