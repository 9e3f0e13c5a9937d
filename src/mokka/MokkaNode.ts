import type { Mokka } from 'mokka';
import NodeStates from 'mokka/dist/consensus/constants/NodeStates';
import {
  buildPartialSignature,
  buildPublicKeysRoot,
  buildPublicKeysRootForTerm,
  buildSharedPublicKeyX,
  buildSharedSignature,
  partialSignatureVerify,
  verify,
} from 'mokka/dist/consensus/utils/cryptoUtils';
import { getCombinations } from 'mokka/dist/consensus/utils/utils';
import type { ElectionNode, Role } from './election/ElectionNode';
import { type Members, quorumOf } from './members/Members';
import { PacketType, type SenderState } from './messages/ElectionPacket';

/** Adapts npm's Mokka to the interface that the election's rules use. */
export class MokkaNode implements ElectionNode {
  constructor(
    private readonly mokka: Mokka,
    /** Starts asynchronous work, and handles its rejection. */
    private readonly begin: (work: () => Promise<void>) => void,
    private readonly members: Members,
    private readonly onMembers: () => void,
    private readonly senderState: () => SenderState,
  ) {}

  get publicKey(): string {
    return this.mokka.publicKey;
  }

  get peers(): readonly string[] {
    return this.members.peers;
  }

  get role(): Role {
    if (this.mokka.state === NodeStates.LEADER) return 'leader';
    return this.mokka.state === NodeStates.CANDIDATE ? 'candidate' : 'follower';
  }

  get term(): number {
    return this.mokka.term;
  }

  get leader(): string | null {
    return this.mokka.leaderPublicKey === '' ? null : this.mokka.leaderPublicKey;
  }

  get proof(): string | null {
    return this.mokka.proof;
  }

  get candidacyNonce(): number {
    return this.mokka.vote.nonce;
  }

  becomeFollower(term: number): void {
    this.mokka.setState(NodeStates.FOLLOWER, term, '');
  }

  becomeCandidate(votesWithinMs: number): void {
    const { mokka, members } = this;
    if (members.quorum === 1) {
      this.electSelf();
      return;
    }
    mokka.electionTimeout = votesWithinMs;
    this.countBy(members.voters);
    // Mokka's `promote` runs a candidacy, and has nothing to do with learners. It reads the voters before its
    // first await.
    this.begin(() => mokka.nodeApi.promote());
    this.countByElectors();
  }

  signVote(candidate: string, term: number, nonce: number): string {
    return this.sign(candidate, term, nonce).signature;
  }

  membersChanged(): void {
    this.onMembers();
    this.countByElectors();
  }

  /**
   * Makes Mokka check a leader's proof against the members that could elect that leader. After a `join`,
   * Mokka would count all peers.
   */
  countByElectors(): void {
    if (this.members.register !== null) this.countBy(this.members.electors);
  }

  /**
   * Sets the members whose votes count. Mokka reads them from two public fields (docs/consensus.md, mokka
   * 12).
   */
  private countBy(publicKeys: readonly string[]): void {
    if (this.members.register === null) return;
    const sorted = [...publicKeys].sort();
    this.mokka.publicKeysRoot = buildPublicKeysRoot(sorted);
    this.mokka.publicKeysCombinationsInQuorum = getCombinations(sorted, quorumOf(sorted.length));
  }

  /**
   * Makes the cluster's only voter the leader at once. Mokka cannot do that, because its quorum needs a
   * peer's vote (docs/consensus.md, mokka 10).
   */
  private electSelf(): void {
    const { mokka } = this;
    const { publicKey } = mokka;
    mokka.setState(NodeStates.CANDIDATE, mokka.term + 1, '');
    // Learners, which may come later in this term, follow only a leader with a proof.
    const nonce = Date.now();
    const { root, signature } = this.sign(publicKey, mokka.term, nonce);
    const shared = buildSharedPublicKeyX([publicKey], mokka.term, nonce, root);
    const proof = `${nonce}:${shared}:${buildSharedSignature([signature])}`;
    mokka.setState(NodeStates.LEADER, mokka.term, publicKey, proof, nonce);
  }

  private sign(candidate: string, term: number, nonce: number): { root: string; signature: string } {
    const { publicKeysRoot, privateKey, nodes } = this.mokka;
    const { register, voters } = this.members;
    // Mokka computes `publicKeysRoot` only when a peer joins.
    const isMade = register === null && nodes.size > 0;
    const votersRoot = isMade ? publicKeysRoot : buildPublicKeysRoot([...voters].sort());
    const root = buildPublicKeysRootForTerm(votersRoot, term, nonce, candidate);
    return { root, signature: buildPartialSignature(privateKey, term, nonce, root) };
  }

  send(to: string, type: number, data: object): void {
    const { mokka } = this;
    // Mokka's own `message` fails if the peer was removed from Mokka's `nodes` meanwhile.
    const node = mokka.nodes.get(to);
    if (node === undefined) return;
    if (type === PacketType.HEARTBEAT || type === PacketType.HEARD) {
      // Skip the middleware's await, so that HEARD is sent in the frame that answers its heartbeat.
      const complete = mokka.messageApi.packet(type, Object.assign(this.senderState(), data));
      node.write(node.address, Buffer.from(JSON.stringify(complete)));
      return;
    }
    const packet = mokka.messageApi.packet(type, data);
    this.begin(async () => {
      const complete = await mokka.resMiddleware(packet, to);
      node.write(node.address, Buffer.from(JSON.stringify(complete)));
    });
  }
}

/**
 * The warm-up rounds after which V8 has compiled the arithmetic of votes. The first candidacy took 56 ms
 * without them, and 10 ms with them.
 */
const ROUNDS = 6;

/**
 * The interval between warm-up rounds, ms. A round takes up to 80 ms at first, and heartbeats are due
 * meanwhile.
 */
const ROUND_EVERY_MS = 250;

/**
 * Runs Mokka's arithmetic of votes and proofs until V8 has compiled it. Elections are rare, so each one would
 * run slow code without this (docs/consensus.md, mokka 11). Returns a function that cancels the warm-up.
 */
export function warmUpVoting(privateKey: string, publicKey: string): () => void {
  let rounds = 0;
  const timer = setInterval(() => {
    voteForOneself(privateKey, publicKey);
    if (++rounds === ROUNDS) clearInterval(timer);
  }, ROUND_EVERY_MS);
  voteForOneself(privateKey, publicKey);
  return () => clearInterval(timer);
}

function voteForOneself(privateKey: string, publicKey: string): void {
  const term = 1;
  const nonce = 1;
  const root = buildPublicKeysRootForTerm(buildPublicKeysRoot([publicKey]), term, nonce, publicKey);
  const shared = buildSharedPublicKeyX([publicKey], term, nonce, root);
  const signature = buildPartialSignature(privateKey, term, nonce, root);
  partialSignatureVerify(signature, publicKey, nonce, term, root);
  verify(signature, shared);
}
