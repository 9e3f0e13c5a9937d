import { AddCounts } from '../../../../src/mokka/pushes/AddCounts';
import { buildEntry, entryHasPayload, hasKey, type Entry } from '../../../../src/entry/Entry';
import { encodePayload, type PushId } from '../../../../src/entry/payload';
import { GENESIS } from '../../../../src/entry/LogPoint';
import { FORWARDS_IN_FLIGHT_MAX } from '../../../../src/limits/pushes';
import { PUSH_BYTES_OWN } from '../../../../src/mokka/pushes/WaitingCallers';
import { LOG_LIMITS } from '../../../../src/mokka/context';
import type { LogMessage } from '../../../../src/mokka/messages/LogMessage';
import type { RefusedAnswer } from '../../../../src/mokka/messages/shapes';
import { LogApi, type LogApiParts, type PushLog } from '../../../../src/mokka/pushes/LogApi';

export const SESSION = '00000000000000aa';
export const IDENTITY = 'ab'.repeat(16);
export const COMMITTED = 44;
const NO_ID = { session: SESSION, nonce: 0 };

/** How many pushes with the key `key` and the value `value` a node with {@link FEW} takes at once. */
export const FEW_MAX = FORWARDS_IN_FLIGHT_MAX + 100;
export const FEW = {
  ...LOG_LIMITS,
  PUSHES_WAITING_BYTES_MAX:
    FEW_MAX * (PUSH_BYTES_OWN + encodePayload({ id: NO_ID, key: 'key', value: 'value' }).length),
};

/** The pushing half of a node that follows another, and what commits an entry in its log. */
export function follower(
  leader: string | null = 'leader',
  limits = LOG_LIMITS,
  features: LogApiParts['features'] = { obstacleTo: () => null },
): {
  api: LogApi;
  sent: LogMessage[];
  pass: (ms: number) => void;
  commit: (entry: Entry) => void;
  /** The node hears that the cluster has committed up to an index. Its own log stays as it is. */
  hearOfCommit: (index: number) => void;
  /** The node's log is trimmed up to an index. */
  trim: (index: number) => void;
  /** The committed entries whose ids the node remembers. A test adds them. */
  remembered: Entry[];
  /** The last log number of each push that was answered. */
  answeredLogs: number[];
  counts: AddCounts;
} {
  const sent: LogMessage[] = [];
  const entries: Entry[] = [];
  const remembered: Entry[] = [];
  const answeredLogs: number[] = [];
  let now = 0;
  let forwards = false;
  let floor = GENESIS;
  let clusterCommitIndex = COMMITTED;
  const log: PushLog = {
    leads: false,
    takesPushes: false,
    agreedLeader: leader,
    agreesWithLeader: leader !== null,
    get clusterCommitIndex() {
      return clusterCommitIndex;
    },
    prepareProposal: () => true,
    localLog: {
      identity: IDENTITY,
      get commitIndex() {
        return COMMITTED + entries.length;
      },
      get floor() {
        return floor;
      },
      entryAt: (index) => entries[index - COMMITTED - 1] ?? null,
      lastOfKey: (key, below) => entries.findLast((entry) => entry.index < below && hasKey(entry, key)) ?? 1,
      names: NO_NAMES,
      pushEntries: {
        answerTo: (_push, index) => entries[index - COMMITTED - 1] ?? null,
        rememberedEntry: ({ payload }) => remembered.find((entry) => entryHasPayload(entry, payload)) ?? null,
      },
    },
  };
  const counts = new AddCounts();
  const api: LogApi = new LogApi(SESSION, {
    features,
    limits,
    log,
    gate: { isNotYetOpen: false, refusal: () => null },
    answered: { answered: (logNumber) => void answeredLogs.push(logNumber) },
    counts,
    outbox: {
      send: (_peer, message) => sent.push(message),
      supports: () => true,
    },
    flushes: {
      schedule: () => {
        if (forwards) return;
        forwards = true;
        api.forward();
        forwards = false;
      },
    },
    clock: { now: () => now },
    wallClock: { now: () => 1 },
  });
  /** As after a step of the node: it flushes while there is work, which ends. */
  const afterStep = (): void => {
    while (api.hasWork || api.isSearching) {
      api.search(1);
      api.findCommitted();
      api.forward();
    }
  };
  const answered = api.answered.bind(api);
  api.answered = (message) => {
    answered(message);
    afterStep();
  };
  const leaderChanged = api.leaderChanged.bind(api);
  api.leaderChanged = () => {
    leaderChanged();
    afterStep();
  };
  const pass = (ms: number): void => {
    now += ms;
    api.tick(now);
    afterStep();
  };
  const commit = (entry: Entry): void => {
    entries.push(entry);
    api.findCommitted();
    afterStep();
  };
  const hearOfCommit = (index: number): void => {
    clusterCommitIndex = index;
  };
  const trim = (index: number): void => {
    floor = { ...GENESIS, index };
  };
  return { api, sent, pass, commit, hearOfCommit, trim, remembered, answeredLogs, counts };
}

/** The leader refuses the call that now waits with this push's id. */
export function refuseCall(
  api: LogApi,
  refusal: Omit<RefusedAnswer, 'serial'>,
  commitIndex = COMMITTED,
): void {
  const serial = api['pending'].find(refusal)?.serial ?? 0;
  api.answered({ type: 'answers', term: 1, commitIndex, committed: [], refused: [{ ...refusal, serial }] });
}

/** An entry as a leader makes it of a push. */
export function entryOf(id: PushId, value: string): Entry {
  return buildEntry(
    { index: 9, term: 3, logNumber: 8, createdAt: 5 },
    encodePayload({ id, key: 'key', value }),
    null,
  );
}

export const NO_NAMES = { isComplete: true, hurry: () => undefined, find: () => undefined };
