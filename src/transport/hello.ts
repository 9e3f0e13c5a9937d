import type { ClusterName } from '../api';
import { isUnknownIdentity, mayBeSameCluster } from '../entry/RestoredEnd';
import { ProtocolError } from '../shared/errors';

/**
 * The highest version of the protocol between nodes that this release supports. A link uses the highest
 * version that both ends support. So releases with a common version can run in one cluster.
 */
export const PROTOCOL_VERSION = 12;

/** The lowest version of the protocol between nodes that this release supports. */
export const PROTOCOL_VERSION_LOWEST = 11;

/** The first frame in each direction of a link. It identifies the sender's cluster. */
export interface Hello {
  /** The highest protocol version that the sender supports: its {@link PROTOCOL_VERSION}. */
  readonly protocolVersion: number;
  /**
   * The lowest protocol version that the sender accepts: its {@link PROTOCOL_VERSION_LOWEST}, or a higher one
   * that the cluster's level needs.
   */
  readonly lowestVersion: number;
  /** The number of members that founded the cluster. */
  readonly clusterSize: number;
  /** The fingerprint of the founders' keys: see ClusterName. */
  readonly fingerprint: string;
  /**
   * Identifies the cluster, among all that had the same members: 32 hex digits. null: the sender does not
   * know it yet. If its log was restored, it sends an {@link unknownIdentity} then.
   */
  readonly identity: string | null;
}

const MAGIC = Buffer.from('\x02mokka');
const VERSION_AT = MAGIC.length;
const SIZE_AT = VERSION_AT + 2;
const FINGERPRINT_AT = SIZE_AT + 1;
const LOWEST_AT = FINGERPRINT_AT + 32;
const IDENTITY_AT = LOWEST_AT + 2;
const HELLO_BYTES = IDENTITY_AT + 16;
const NO_IDENTITY = '0'.repeat(32);

/** The hello of a node in this cluster, with this identity. */
export function helloOf(
  { size, fingerprint }: ClusterName,
  identity: string | null,
  lowestVersion = PROTOCOL_VERSION_LOWEST,
): Hello {
  return {
    protocolVersion: PROTOCOL_VERSION,
    lowestVersion,
    clusterSize: size,
    fingerprint,
    identity,
  };
}

/** Encodes a hello, which is the only argument of its frame. */
export function encodeHello(hello: Hello): Buffer {
  const bytes = Buffer.alloc(HELLO_BYTES);
  MAGIC.copy(bytes);
  bytes.writeUInt16BE(hello.protocolVersion, VERSION_AT);
  bytes.writeUInt8(hello.clusterSize, SIZE_AT);
  bytes.write(hello.fingerprint, FINGERPRINT_AT, 'hex');
  bytes.writeUInt16BE(hello.lowestVersion, LOWEST_AT);
  bytes.write(hello.identity ?? NO_IDENTITY, IDENTITY_AT, 'hex');
  return bytes;
}

/** Whether a frame is a hello. Requests and answers are not, since they end with an id. */
export function isHello(args: readonly Buffer[]): boolean {
  return args.length === 1 && args[0]?.subarray(0, MAGIC.length).equals(MAGIC) === true;
}

/**
 * Reads a hello. It accepts the longer hello of a later protocol version.
 *
 * @throws ProtocolError when the frame is not a hello.
 */
export function decodeHello(args: readonly Buffer[]): Hello {
  const [bytes] = args;
  if (bytes === undefined || !isHello(args)) throw new ProtocolError('the first frame is not a hello');
  if (bytes.length < HELLO_BYTES) throw new ProtocolError('the hello is cut short');
  const identity = bytes.toString('hex', IDENTITY_AT, HELLO_BYTES);
  return {
    protocolVersion: bytes.readUInt16BE(VERSION_AT),
    lowestVersion: bytes.readUInt16BE(LOWEST_AT),
    clusterSize: bytes.readUInt8(SIZE_AT),
    fingerprint: bytes.toString('hex', FINGERPRINT_AT, LOWEST_AT),
    identity: identity === NO_IDENTITY ? null : identity,
  };
}

/** The highest protocol version that both ends of a link support; null when there is none. */
export function commonVersion(own: Hello, theirs: Hello): number | null {
  const highest = Math.min(own.protocolVersion, theirs.protocolVersion);
  return highest >= Math.max(own.lowestVersion, theirs.lowestVersion) ? highest : null;
}

/**
 * Why two nodes must refuse each other, with the field that differs; null when their configurations agree.
 */
export function helloMismatch(own: Hello, theirs: Hello): string | null {
  if (commonVersion(own, theirs) === null)
    return `protocol version ${theirs.protocolVersion} there, ${own.protocolVersion} here: run releases that know a common one on all nodes`;
  if (own.clusterSize !== theirs.clusterSize)
    return `cluster size ${theirs.clusterSize} there, ${own.clusterSize} here: give all nodes the same configuration`;
  if (own.fingerprint !== theirs.fingerprint)
    return (
      `members' public keys differ (fingerprint ${theirs.fingerprint.slice(0, 16)} there, ` +
      `${own.fingerprint.slice(0, 16)} here): give all nodes the same configuration`
    );
  return null;
}

/**
 * Why a node with the same configuration must still be refused: its data belong to another cluster. null when
 * they do not.
 */
export function identityMismatch(own: Hello, theirs: Hello): string | null {
  if (own.identity === null || theirs.identity === null) return null;
  if (mayBeSameCluster(own.identity, theirs.identity)) return null;
  return `its data belong to another cluster that had the same keys (identity ${inWords(theirs.identity)} there, ${inWords(own.identity)} here): info says what to do`;
}

/** Whether a node knows its cluster's identity. */
export function knowsIdentity({ identity }: Hello): boolean {
  return identity !== null && !isUnknownIdentity(identity);
}

function inWords(identity: string): string {
  return isUnknownIdentity(identity) ? 'not known yet' : identity.slice(0, 16);
}
