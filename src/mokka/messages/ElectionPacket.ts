import { z } from 'zod';
import { ProtocolError } from '../../shared/errors';
import { memberRegister, NO_REGISTER, type RegisterVersion } from '../../storage/MemberRegister';
import { describeIssues, incarnation, entryNumber, number } from './fields';
import { KiB } from '../../limits/bytes';

/**
 * Packets of the election: Mokka's own three, and those that this project's election rules add. All are
 * Mokka's JSON packets. Incoming packets are checked here and nowhere else. The schema of a field also limits
 * its size.
 */

/**
 * One packet of the election, bytes. The longest has the addresses of all members, up to 8 KiB. Longer JSON
 * is not parsed.
 */
export const ELECTION_PACKET_BYTES_MAX = 12 * KiB;

/** Types 10 to 12 are Mokka's. Types from 20 on are this project's. */
export const PacketType = {
  /** Mokka's heartbeat, with the leader's proof. */
  HEARTBEAT: 10,
  /** Mokka's request for a vote. */
  VOTE: 11,
  /** Mokka's answer to a request for a vote. It is a vote only if it has a signature. */
  VOTED: 12,
  /** Asks whether the receiver would vote for the sender (Raft dissertation, 9.6). */
  PRE_VOTE: 20,
  PRE_VOTED: 21,
  /** Answer to a heartbeat. */
  HEARD: 22,
  /**
   * Asks who leads: from a member that has not joined the cluster yet, or waits for readmission. Each member
   * also sends it on a new link, so that both ends know each other's state.
   */
  HELLO: 23,
  HELLO_ANSWER: 24,
  /** The leader asks a follower to take over (Raft dissertation, 3.10). */
  HANDOVER: 25,
  /** The members of the cluster, for a node that has an older register of them. */
  MEMBERS: 26,
} as const;

const publicKey = z.string().regex(/^[0-9a-f]{130}$/);
/** A version as in package.json. The longest one has a date and the hash of a commit. */
const version = z.string().regex(/^[0-9A-Za-z.+-]{1,128}$/);

/**
 * The part of every packet that describes its sender:
 * - `lastTerm`, `lastPosition`: the last entry of its log, to compare which log is more up to date (Raft,
 *   5.4.1).
 * - `votes`: whether it may vote.
 * - `writeMs`: how long its writes to disk take, ms; 0 if they are quick.
 * - `version`: the release that it runs. People see it, and no decision depends on it.
 * - `level`: the cluster's level as the sender has saved it. Left out at level 0. See ClusterLevel.
 * - `members`: term and version of its register of members. Left out if it has none.
 * - `savesNoMembers`: set if its store cannot save a register.
 * - `keepsNoPairs`: set if its store cannot keep pairs.
 * - `keepsNoRuns`: set if its store can keep pairs, but no transactions.
 * - `erasesNothing`: set if its store can keep transactions, but cannot erase.
 * - `erasedTo`, `erasureFails`, `lastOrder`, `erasing`: see ErasureReports.
 * - `loadsPairs`: set while it loads its pairs after its start.
 * - `disksFull`, `keepsLogs`: set by a leader whose trims pass every log, or may have to keep some. See
 *   KeptLogs.
 * - `trimsTo`: with `keepsLogs`, the last log of the trims that the leader has begun.
 * - `clockPauseMs`: for how much longer it distrusts the clocks after a jump of the cluster's time. Left out
 *   if there is none. See ClockJumps.
 * - `clockPauseId`: identifies that period of distrust.
 *
 * A node ignores the fields that it does not know.
 */
const senderState = {
  lastTerm: entryNumber,
  lastPosition: entryNumber,
  votes: z.boolean(),
  writeMs: number,
  version: version.optional(),
  level: number.min(1).optional(),
  members: z.tuple([entryNumber, number]).optional(),
  savesNoMembers: z.boolean().optional(),
  keepsNoPairs: z.boolean().optional(),
  keepsNoRuns: z.boolean().optional(),
  erasesNothing: z.boolean().optional(),
  erasedTo: entryNumber.optional(),
  erasureFails: z.boolean().optional(),
  lastOrder: entryNumber.optional(),
  erasing: z
    .array(
      z.object({
        node: number,
        erasedTo: entryNumber,
        state: z.enum(['working', 'blocked', 'unreachable']),
      }),
    )
    .optional(),
  loadsPairs: z.boolean().optional(),
  disksFull: z.boolean().optional(),
  keepsLogs: z.boolean().optional(),
  trimsTo: entryNumber.optional(),
  clockPauseMs: number.optional(),
  clockPauseId: number.optional(),
};

/** The leader that the sender follows, or the sender itself if it leads. Only `info` uses this. */
const leader = publicKey.nullable();

const header = {
  state: z.number().int().min(0).max(3),
  term: entryNumber,
  publicKey,
  proof: z
    .string()
    .max(512)
    .regex(/^\d{1,16}:[0-9a-f]{2,130}:[0-9a-f]{1,130}$/)
    .nullable(),
  timestamp: number,
};

/** A number that the sender chooses and the answer repeats. */
const round = number;

function packet<Type extends number, Data extends z.ZodRawShape>(type: Type, data: Data) {
  return z.object({ ...header, type: z.literal(type), data: z.object({ ...senderState, ...data }) });
}

const signature = z.string().regex(/^[0-9a-f]{1,64}$/);

const packetSchema = z.discriminatedUnion('type', [
  // `pauseMs`: the next heartbeat comes this much later than usual. See Leadership.
  packet(PacketType.HEARTBEAT, { round, pauseMs: number.optional() }),
  packet(PacketType.VOTE, { nonce: number }),
  packet(PacketType.VOTED, { nonce: number, signature: signature.nullable() }),
  packet(PacketType.PRE_VOTE, { round }),
  packet(PacketType.PRE_VOTED, { round, agrees: z.boolean(), leader }),
  // For 0.8.0: its leader pauses its heartbeats only if all followers send `knowsPauses`.
  packet(PacketType.HEARD, { round, incarnation, voter: z.boolean(), knowsPauses: z.boolean().optional() }),
  packet(PacketType.HELLO, { incarnation, round, termAtLeast: entryNumber }),
  packet(PacketType.HELLO_ANSWER, { incarnation, round, leader }),
  packet(PacketType.HANDOVER, {}),
  packet(PacketType.MEMBERS, { register: memberRegister }),
]);

export type ElectionPacket = z.infer<typeof packetSchema>;
export type PacketOf<Type extends ElectionPacket['type']> = Extract<ElectionPacket, { type: Type }>;

export type SenderState = z.infer<z.ZodObject<typeof senderState>>;
/** The data of a type of packet, without the {@link SenderState}. */
export type PacketData<Type extends ElectionPacket['type']> = Omit<PacketOf<Type>['data'], keyof SenderState>;

/** Which register of members the sender of a packet has. */
export function versionOf({ members }: Pick<SenderState, 'members'>): RegisterVersion {
  return members === undefined ? NO_REGISTER : { term: members[0], version: members[1] };
}

let compiledSchema: typeof packetSchema | undefined;

/**
 * Reads a packet and checks that it is from the member whose link it came on.
 *
 * @throws ProtocolError
 */
export function decodeElectionPacket(bytes: Buffer, from: string): ElectionPacket {
  if (bytes.length > ELECTION_PACKET_BYTES_MAX)
    throw new ProtocolError(`an election packet of ${bytes.length} bytes`);
  let json: unknown;
  try {
    json = JSON.parse(bytes.toString('utf8'));
  } catch (cause) {
    throw new ProtocolError('an election packet is not JSON', { cause });
  }
  const parsed = (compiledSchema ??= z.compile(packetSchema)).safeParse(json);
  if (!parsed.success)
    throw new ProtocolError(`an election packet is malformed: ${describeIssues(parsed.error)}`);
  if (parsed.data.publicKey !== from)
    throw new ProtocolError('an election packet names a sender that does not match its link');
  return parsed.data;
}

const BRACE = '{'.charCodeAt(0);

/**
 * Whether a received message is a packet of the election (JSON) and not a message of the log (a msgpack
 * array). Neither starts like one of axon's own encodings, `s:` and `j:`.
 */
export function isElectionPacket(bytes: Buffer): boolean {
  return bytes[0] === BRACE;
}
