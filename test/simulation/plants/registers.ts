import {
  buildPartialSignature,
  buildPublicKeysRoot,
  buildPublicKeysRootForTerm,
} from 'mokka/dist/consensus/utils/cryptoUtils';
import type { MemberRegister } from '../../../src/storage/MemberRegister';
import type { Plant } from '../simulator/Plant';
import type { SimulatedMokka } from '../simulator/SimulatedMokka';
import { plantField, plantInLeaders, storeWith } from './inside';

/** Bugs of changing members. */
const ofMembers = { changesMembers: true } as const;

export const twoChangesAtOnce: Plant = {
  ...ofMembers,
  name: 'two-changes-at-once',
  story: 'A leader changes the members again before a majority has the last change on disk.',
  onStart(mokka) {
    const changes = mokka['memberRequests']['parts'].changes;
    plantField(changes, 'saved', changes['saved'], { isSaved: true });
    mokka['savedRegisters'].hasRegister = () => true;
  },
};

export const removalByOldAnswer: Plant = {
  name: 'removal-by-old-answer',
  story: 'A leader removes a voter, and counts on another that has not answered since the request.',
  scenario: 'removal-after-unseen-wipe',
  onStart(mokka) {
    mokka['savedRegisters'].hasRegister = () => true;
  },
};

export const lateVoterIsRemoved: Plant = {
  name: 'late-voter-is-removed',
  story: 'A leader takes a voter that has answered no append yet for one that lost its disk.',
  scenario: 'replacement-of-late-voter',
  onStart(mokka) {
    mokka['savedRegisters'].lacksDisk = (member) => mokka['replicatedLog'].leading?.behindOf(member) === null;
  },
};

export const wipedMemberAllowsChange: Plant = {
  ...ofMembers,
  name: 'wiped-member-allows-change',
  story: 'Before a change, a leader counts a member that lost its disk as being in its term.',
  onStart(mokka) {
    const saved = mokka['savedRegisters'];
    const heard = saved.heard.bind(saved);
    saved.heard = (member, report) => heard(member, { ...report, voter: true });
  },
};

export const changeBeforeOwnCommit: Plant = {
  ...ofMembers,
  name: 'change-before-own-commit',
  story: 'A new leader changes the members before it has committed an entry of its term.',
  onStart(mokka) {
    const log = mokka['replicatedLog'];
    const name: keyof typeof log = 'isCommitShared';
    Object.defineProperty(log, name, { get: () => log.leading?.isCommitShared === true });
  },
};

export const voteForOlderRegister: Plant = {
  name: 'vote-for-older-register',
  story: 'A node votes for a candidate that counts by an older register of members.',
  scenario: 'older-register',
  onStart(mokka) {
    const election = mokka['election'];
    const preVote = election['preVote'];
    const answerVote = election['answerVote'].bind(election);
    const answer = preVote.answer.bind(preVote);
    election['answerVote'] = (packet) =>
      answerVote({ ...packet, data: { ...packet.data, ...registerOf(mokka) } });
    preVote.answer = (packet, now) =>
      answer({ ...packet, data: { ...packet.data, ...registerOf(mokka) } }, now);
    // Mokka takes only a vote that is signed for the candidate's voters. So this node knows them.
    votersBy.set(mokka.publicKey, () => mokka['electorate'].voters);
    mokka['node'].signVote = (candidate, term, nonce) => {
      const voters = buildPublicKeysRoot([...(votersBy.get(candidate)?.() ?? [])].sort());
      const root = buildPublicKeysRootForTerm(voters, term, nonce, candidate);
      return buildPartialSignature(mokka.privateKey, term, nonce, root);
    };
  },
};

/** The voters by the register of each node that was started last, by its public key. */
const votersBy = new Map<string, () => readonly string[]>();

/** The version field of a packet whose sender has the same register as this node. */
function registerOf(mokka: SimulatedMokka): { members?: [number, number] } {
  const { term, version } = mokka['electorate'].version;
  return term === 0 ? {} : { members: [term, version] };
}

export const registerBeforeDisk: Plant = {
  ...ofMembers,
  name: 'register-before-disk',
  story: 'A node reports a register of members before it is on its disk.',
  store(disk) {
    let inMemory: MemberRegister | null = null;
    return storeWith(disk, {
      get memberRegister(): MemberRegister | null {
        return inMemory ?? disk.memberRegister;
      },
      setMemberRegister(register: MemberRegister): void {
        if (inMemory !== null) disk.setMemberRegister(inMemory);
        inMemory = register;
      },
    });
  },
};

export const learnerCounts: Plant = {
  ...ofMembers,
  name: 'learner-counts',
  story: 'A new member counts towards a commit before it is a voter.',
  onStart(mokka) {
    plantInLeaders(mokka, (replication) => {
      const members = replication['members'];
      const all = Object.create(members, { isVoter: { value: () => true } }) as typeof members;
      plantField(replication, 'members', members, all);
    });
  },
};

export const removedMemberCounts: Plant = {
  ...ofMembers,
  name: 'removed-member-counts',
  story: 'A leader counts a member that it has removed.',
  onStart(mokka) {
    const members = mokka['electorate'];
    const former = new Set<string>();
    const isVoter = members.isVoter.bind(members);
    const has = members.has.bind(members);
    const adopt = members.adopt.bind(members);
    members.adopt = (register) => {
      for (const voter of members.voters) former.add(voter);
      adopt(register);
    };
    members.isVoter = (publicKey) => isVoter(publicKey) || former.has(publicKey);
    members.has = (publicKey) => has(publicKey) || former.has(publicKey);
  },
};

export const readmitUnderOlderRegister: Plant = {
  ...ofMembers,
  name: 'readmit-under-older-register',
  story: 'A member that lost its disk counts again before a majority without it has the present register.',
  onStart(mokka) {
    mokka['savedRegisters'].mayReadmit = () => true;
  },
};
