import { LISTEN_VARIABLES } from '../../config/members/listenAddress';
import { MiB } from '../../limits/bytes';
import { FILLS_UP_FROM } from '../../storage/room/StoreRoom';
import type { LogLimits } from '../context';
import { spaceAdvice, type Shortage } from '../pairs/spaceAdvice';
import type { ClocksApart } from './MemberClocks';

/** The facts from which a node explains why nothing can be committed now. */
export interface Facts {
  readonly membership: 'none' | 'rejoining' | 'voter';
  readonly hasLeader: boolean;
  readonly isRemoved: boolean;
  readonly lacksRegister: boolean;
  readonly size: number;
  readonly quorum: number;
  /** Whether this node is empty, and listens for an existing cluster before it forms one. */
  readonly isListening: boolean;
  /** Whether a node with an unknown key has connected lately, and claims to be of this cluster. */
  readonly isCalledByStranger: boolean;
  readonly refusing: readonly string[];
  readonly missing: readonly string[];
  readonly foreign: readonly string[];
  /** Set if this node and its leader, or this leader and its followers, have committed different logs. */
  readonly diverged: DivergedHistory | null;
  /** Peers without a link, each with the reason and since when (ms ago) where known. */
  readonly unreachable: readonly { name: string; reason: string | undefined; forMs: number }[];
  /** The address at which the other members dial this node. */
  readonly address: string;
  /** Where this node listens, if that is not `address`, and no peer is connected to it. */
  readonly unreachedAt: string | null;
  /** The leader that another member, `heardBy`, has reported. It may be that member itself. */
  readonly leaderOfOthers: { readonly name: string; readonly heardBy: string } | null;
  /** Members that lost their data, and so cannot vote. This node may be among them. */
  readonly lost: readonly string[];
  /** Peers that this node has connected to, but that have not connected to this node. */
  readonly notReaching: readonly string[];
  /** Voters with a link that have sent nothing for several elections, while this node had no leader. */
  readonly silent: readonly string[];
  /** The disk with the slowest writes, where they are not quick; times in ms. */
  readonly slowDisk: {
    readonly whose: string;
    readonly writeMs: number;
    readonly heartbeat: number;
    readonly electionTimeout: number;
  } | null;
}

/** The members whose committed entries differ from this node's, and the first difference. */
export interface DivergedHistory {
  readonly names: readonly string[];
  /** Number of the first log that differs. */
  readonly from: number;
}

/**
 * A member that cannot be reached for less than this, ms, may be starting: nobody needs to do anything yet.
 */
const MAY_START_MS = 10_000;

/** Checks for one cause of a problem. Returns its description, or null if it does not apply. */
type Cause = (facts: Facts) => string | null;

/** Causes that a person must decide about, whether a leader is known or not. */
const ALWAYS: readonly Cause[] = [removed, unfitStore, twoClusters, twoHistories];

/** Causes while no leader is known; the first that is the case is named. */
const WITHOUT_LEADER: readonly Cause[] = [
  formedBefore,
  unknownToPeers,
  notFormed,
  leaderUnheard,
  missedChange,
  majorityLost,
  tooFewReachable,
  tooFewVoters,
  unreached,
  ignored,
  rejoining,
  slowDisk,
];

/** The warning for a node whose cluster.json lists other members or addresses than the cluster has. */
export const FILE_OLDER =
  'This node started with an older cluster.json (if you have edited its addresses, see docs/members.md#move-the-whole-cluster): write a current one with npx mokka-cluster members --write FILE, then restart this node.';

/**
 * The warning that a second cluster with the same founders may exist. It rests only on the claim of an
 * unknown node.
 */
export const SECOND_CLUSTER =
  'A node that is not a member has connected, and claims to belong to another cluster with the same founders. If this node lost its data and started with an old cluster.json, it has begun a second cluster: send it no more logs, and see docs/recovery.md#a-second-cluster. Otherwise stop that node.';

const COPY_CURRENT_FILE =
  'Run npx mokka-cluster members --write FILE at a current member, copy FILE over this node’s cluster.json, and restart this node.';

const UNHEARD_REMOVAL = 'docs/recovery.md#a-removal-and-a-lost-disk';

const KEEP_DATA = 'Keep its data directory until the other members have a leader, and all are up to date.';

const RESTORE =
  'npx mokka-cluster backup --all on each node that has data, also on removed members, and restore all members from the backup with the highest last term, then last index';

const DECIDE =
  'A data directory is an old copy, or from before all data were lost. Decide which history to keep (npx mokka-cluster backup --all saves a node’s own first), stop the nodes that have the other one, move their data directories away, and start them again with a current cluster.json: they get the log from the remaining nodes.';

/**
 * One sentence that says why nothing can be committed now and what to do, or null when commits are possible.
 */
export function describeProblem(facts: Facts): string | null {
  const { unreachedAt, address } = facts;
  const cause = firstCause(facts);
  if (cause === null || unreachedAt === null) return cause;
  return `${cause} This node listens on ${unreachedAt}, as ${LISTEN_VARIABLES} says (listenAddress in a program), and no member is connected there. Forward ${address} to it, or set MOKKA_LISTEN_ADDRESS=${address.replace('tcp://', '')}, which takes precedence.`;
}

/**
 * The problem of a node whose sync hangs. It is reported instead of any other problem, since it may be their
 * cause.
 */
export function hangingDisk(place: string): string {
  return `A write to ${place} does not end, so this node stores nothing. Check its disk.`;
}

function firstCause(facts: Facts): string | null {
  const causes = facts.hasLeader ? ALWAYS : [...ALWAYS, ...WITHOUT_LEADER];
  for (const cause of causes) {
    const sentence = cause(facts);
    if (sentence !== null) return sentence;
  }
  if (facts.hasLeader) return null;
  return 'No leader is elected yet; an election usually takes less than a second. If this persists, check the logs of all nodes.';
}

function removed({ isRemoved }: Facts): string | null {
  if (!isRemoved) return null;
  return `This node was removed from the cluster. Stop it. ${KEEP_DATA}`;
}

function unfitStore({ lacksRegister }: Facts): string | null {
  if (!lacksRegister) return null;
  return 'The members of the cluster have changed, and this node’s store cannot save them. Add memberRegister and setMemberRegister to the program’s LogStore (docs/library.md), and restart it.';
}

/** The number of pairs, and the bytes of their keys and values. */
interface PairSize {
  readonly count: number;
  readonly bytes: number;
}

export interface DiskRoom {
  /** The directory of this node's store. */
  readonly place: string;
  readonly isFull: boolean;
  /** The part of its allowed disk space that the store uses, 0 to 1. */
  readonly fill: number;
  /** On the leader: names of the followers whose disks are full. */
  readonly fullFollowers: readonly string[];
  /** Whether adds are refused, as a leader knows. */
  readonly refusesAdds: boolean;
  /** Set if this node's disk lacks the space for the next trim. */
  readonly shortage: Shortage | null;
  readonly pairs: PairSize;
  /** Bytes of the files that a trim could remove. */
  readonly fileBytes: () => number;
  /** The number of the last trimmed log. */
  readonly floor: number;
  /** The number of the last log in the oldest file that a trim could remove; without one, `floor`. */
  readonly firstFileEnd: () => number;
  /** The first log that a consumer needs, or Infinity; null if that is not known. */
  readonly firstKept: () => number | null;
}

const MAKE_ROOM =
  'Trim the log (trim INDEX --yes, or settings.retain), free disk space, or raise settings.storeBytesMax and restart the node.';

/**
 * Pairs are named as a cause of a full store from this share of its files on. Below it, a trim frees most of
 * the space.
 */
const PAIRS_FILL_FROM = 1 / 4;

/**
 * One sentence that says which disks are full, or that this node's disk is nearly full, and what to do; null
 * while there is room.
 */
export function describeRoom(room: DiskRoom): string | null {
  const { place, isFull, fill, fullFollowers, refusesAdds, shortage } = room;
  const full = [...(isFull ? [`this node (${place})`] : []), ...fullFollowers];
  if (full.length > 0) {
    const effect = refusesAdds ? 'nothing can be added' : 'adds fail unless a quorum of the nodes has space';
    const rest =
      shortage === null
        ? `reads, elections and trims still work. ${roomAdvice(room)}`
        : `reads and elections still work. A trim ${spaceAdvice(shortage, 'this node’s disk')}.`;
    return `No space for more logs on ${list(full)}: ${effect}; ${rest}${consumerAdvice(room)}`;
  }
  if (fill < FILLS_UP_FROM) return null;
  return `${place} uses ${Math.floor(100 * fill)} % of its allowed disk space. ${roomAdvice(room)}${consumerAdvice(room)}`;
}

/** The advice names no consumer, because probes and tokens with prefixes get it too. */
function consumerAdvice({ floor, firstFileEnd, firstKept }: DiskRoom): string {
  const first = firstKept();
  if (first === Infinity) return '';
  if (first === null)
    return ' Consumers may still need logs, and this node cannot confirm which: see info at another node, or try again.';
  return ` ${safeTrim(first, floor)}: see mokka-cluster consumers.${usefulTrim(first, floor, firstFileEnd())}`;
}

function safeTrim(needed: number, floor: number): string {
  if (needed <= floor)
    return `A consumer needs log ${needed}, which is trimmed, and a further trim may remove more of its events`;
  const safe = needed - 1 > floor ? `the highest safe index for a trim is ${needed - 1}` : 'no trim is safe';
  return `A consumer still needs log ${needed}, so ${safe}`;
}

/** If no safe trim frees a file, says which trim does. An operator who guesses would lose events in vain. */
function usefulTrim(needed: number, floor: number, firstFileEnd: number): string {
  if (firstFileEnd < needed || firstFileEnd <= floor) return '';
  return ` A trim frees a file on this node only if its index is at least ${firstFileEnd}.`;
}

function roomAdvice({ pairs, fileBytes }: DiskRoom): string {
  if (pairs.bytes < MiB || pairs.bytes < PAIRS_FILL_FROM * fileBytes()) return MAKE_ROOM;
  return `Pairs hold ${Math.floor(pairs.bytes / MiB)} MiB, which no trim frees: delete pairs, then trim up to the last delete. Otherwise free disk space, or raise settings.storeBytesMax and restart the node.`;
}

/**
 * Says that the pairs are near one of their limits, or at it, and what to do; null while they are far from
 * both.
 */
export function describePairLimits(
  { count, bytes }: PairSize,
  { PAIRS_MAX, PAIR_BYTES_MAX }: Pick<LogLimits, 'PAIRS_MAX' | 'PAIR_BYTES_MAX'>,
): string | null {
  const share = Math.max(count / PAIRS_MAX, bytes / PAIR_BYTES_MAX);
  if (share < FILLS_UP_FROM) return null;
  return `The pairs use ${Math.floor(100 * share)} % of their limit: ${count} of ${PAIRS_MAX} pairs, with ${Math.floor(bytes / MiB)} of ${PAIR_BYTES_MAX / MiB} MiB. A put beyond it fails with STORE_FULL. Delete pairs: neither a trim nor more disk space helps.`;
}

const UNITS = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
] as const;

/**
 * One sentence that names the clock that is wrong, or two clocks that disagree, and what to do; null while
 * all clocks roughly agree.
 */
export function describeClocks(
  apart: ClocksApart | null,
  name: (publicKey: string) => string,
): string | null {
  if (apart === null) return null;
  const [one = '', other] = apart.members.map(name);
  const by = inUnits(Math.abs(apart.ms));
  if (other !== undefined)
    return `The clocks of ${one} and ${other} are ${by} apart: correct the wrong one, preferably with NTP. Until then settings.retain.days uses the earlier one.`;
  return `The clock of ${one} is ${by} ${apart.ms > 0 ? 'ahead of' : 'behind'} the others’: correct it, preferably with NTP. Until then the cluster uses the other clocks.`;
}

function inUnits(ms: number): string {
  const [unit, length] = UNITS.find(([, each]) => ms >= 2 * each) ?? UNITS[2];
  return `${Math.round(ms / length)} ${unit}s`;
}

function twoClusters({ foreign }: Facts): string | null {
  if (foreign.length === 0) return null;
  return `${list(foreign)} and this node hold the data of two clusters that had the same keys, and refuse each other. ${DECIDE}`;
}

function twoHistories({ diverged }: Facts): string | null {
  if (diverged === null) return null;
  return `${list(diverged.names)} and this node have committed different logs, from log ${diverged.from} on. ${DECIDE}`;
}

function formedBefore({ membership, isCalledByStranger }: Facts): string | null {
  if (membership !== 'none' || !isCalledByStranger) return null;
  return `This node has no data, and will not form a new cluster: a node that is not in its cluster.json reports that the cluster already exists. ${COPY_CURRENT_FILE} To begin a new cluster instead, stop the nodes of the old one.`;
}

/**
 * Peers refuse this node as unknown. Either side may have missed a change of members, and nothing in a
 * refusal shows which.
 */
function unknownToPeers({ refusing }: Facts): string | null {
  if (refusing.length === 0) return null;
  return `This node is not known as a member by ${list(refusing)}. It may have been removed: if npx mokka-cluster members there shows a leader and not this node, stop this node. Otherwise one side missed a change of members: run npx mokka-cluster members --write FILE on both. If the version is higher here, copy FILE over the cluster.json of ${list(refusing)}, and restart ${refusing.length === 1 ? 'that node' : 'those nodes'}. If it is higher there, stop this node. ${KEEP_DATA} If too many of them lost their data, this node’s backup may be needed: see ${UNHEARD_REMOVAL}.`;
}

function missedChange({ isCalledByStranger, unreachable }: Facts): string | null {
  if (!isCalledByStranger || unreachable.length === 0) return null;
  return `The members may have changed while this node was away: an unknown node claims to belong to this cluster. ${COPY_CURRENT_FILE} If that node is a removed member, stop it. Not reachable: ${list(unreachable.map(describePeer))}.`;
}

function notFormed({ membership, isListening, missing, unreachable }: Facts): string | null {
  if (membership !== 'none') return null;
  if (isListening && unreachable.length === 0)
    return 'This node has no data. It listens for an existing cluster for a moment, and then forms a new one.';
  if (missing.length === 0)
    return (
      'This node has no data, and no member with data answers it. npx mokka-cluster members at another node shows whether it is a member; ' +
      'if all members lost their data, restore a backup.'
    );
  const mayStart = unreachable.every(({ forMs }) => forMs < MAY_START_MS);
  const withReason = new Map(unreachable.map((peer) => [peer.name, describePeer(peer)]));
  const names = list(missing.map((name) => withReason.get(name) ?? name));
  return `A new cluster forms when all its members have met; still missing: ${names}. ${mayStart ? 'If this persists, start them, or fix the connection.' : 'Start them, or fix the connection. If they were removed, this cluster.json is old: copy the current one, and restart this node.'}`;
}

/** The others have a leader: this node alone is cut off from it, one way or both. */
function leaderUnheard({ leaderOfOthers, unreachable, address }: Facts): string | null {
  if (leaderOfOthers === null || leaderOfOthers.name === 'this node') return null;
  const { name, heardBy } = leaderOfOthers;
  const leads = `${capital(name)} is the leader, as ${heardBy === name ? 'it' : heardBy} reports`;
  const cut = unreachable.find((peer) => peer.name === name);
  return cut === undefined
    ? `${leads}. It can be reached from here, but cannot reach this node at ${address}: check that every member's cluster.json has this address, and that no firewall blocks it. The other nodes accept adds.`
    : `${leads}, but this node has no link to it: ${describePeer(cut)}. Fix the connection between the two. The other nodes accept adds.`;
}

function majorityLost({ size, quorum, lost }: Facts): string | null {
  if (size - lost.length >= quorum) return null;
  return `${lost.length} of ${size} members lost their data (${list(lost)}), so no leader can be elected, and logs that only they held are gone. Bring the data directory of one of them back, or save what is left with ${RESTORE} (docs/backup.md).`;
}

/**
 * Too few reachable members can vote. Members that lost their data cannot vote until a leader has brought
 * them up to date.
 */
function tooFewVoters({ size, quorum, lost, unreachable }: Facts): string | null {
  const voters = size - new Set([...lost, ...unreachable.map(({ name }) => name)]).size;
  if (voters >= quorum || lost.length === 0) return null;
  return `${voters} of ${size} members can vote and ${quorum} are needed: ${list(lost)} lost the data and cannot vote until a leader has sent the log again; not reachable: ${list(unreachable.map(describePeer))}. Start them, or fix the connection.`;
}

/**
 * Too few peers can connect to this node, although it can connect to them. Each direction has its own link.
 */
function unreached({ size, quorum, unreachable, notReaching, address }: Facts): string | null {
  if (size - unreachable.length - notReaching.length >= quorum) return null;
  return `${capital(list(notReaching))} can be reached from here, but cannot reach this node at ${address}: check that every member's cluster.json has this address, and that no firewall blocks it.`;
}

/**
 * Too many linked voters are silent. One cause: a voter whose register no longer lists this node ignores it,
 * even if this node has a later register.
 */
function ignored({ size, quorum, silent, lost, unreachable }: Facts): string | null {
  const away = unreachable.map(({ name }) => name);
  if (silent.length === 0 || size - new Set([...silent, ...lost, ...away]).size >= quorum) return null;
  const start = away.length === 0 ? '' : ` Start ${list(away)}, which cannot be reached.`;
  return `No leader can be elected: ${list(silent)} can be reached, but no answer comes.${start} A silent node may be frozen, or may have saved a removal of this node: see info there. Keep this node’s data directory, which may have the only copy of the last logs. If info there says that too many members lost their data, follow ${UNHEARD_REMOVAL}. As a last resort, run ${RESTORE}.`;
}

function slowDisk({ slowDisk: slow }: Facts): string | null {
  if (slow === null) return null;
  const { whose, writeMs, heartbeat, electionTimeout } = slow;
  return `No leader is elected yet; elections are slow, because ${whose} takes ${writeMs} ms for a write, with electionTimeout ${electionTimeout} ms and heartbeat ${heartbeat} ms. If this persists, use a faster disk, or raise both settings.`;
}

function tooFewReachable({ size, quorum, unreachable }: Facts): string | null {
  const reachable = size - unreachable.length;
  if (reachable >= quorum) return null;
  return `${reachable} of ${size} members are reachable and ${quorum} are needed; not reachable: ${list(unreachable.map(describePeer))}. Start them, or fix the connection.`;
}

function rejoining({ membership }: Facts): string | null {
  if (membership !== 'rejoining') return null;
  return 'This node lost its data and is waiting for a leader to send it the log; a majority of the others must be up.';
}

function describePeer({ name, reason, forMs }: Facts['unreachable'][number]): string {
  return `${name} (for ${Math.round(forMs / 1000)} s${reason === undefined ? '' : `: ${reason}`})`;
}

function capital(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

function list(names: readonly string[]): string {
  return names.length === 0 ? 'none' : names.join(', ');
}

export const LOADS_PAIRS =
  'This node has started, and is loading its pairs. Wait until it is ready before you stop another member.';
