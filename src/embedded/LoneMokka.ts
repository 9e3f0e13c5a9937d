import { DEFAULT_SETTINGS } from '../config/clusterFile';
import { generateKeyPair } from '../config/members/keyPair';
import { buildMember } from '../config/members/Member';
import type { ElectionLogger } from '../mokka/election/ElectionNode';
import type { LogStore } from '../storage/LogStore';
import { TCPMokka } from '../TCPMokka';

/** The only member of a new cluster, with new keys and without a port. */
export class LoneMokka extends TCPMokka {
  /** @param store must be empty */
  constructor(store: LogStore, logger: ElectionLogger) {
    const { publicKey, votingKey: privateKey, secretKey } = generateKeyPair();
    const { address } = buildMember('127.0.0.1', 0, publicKey);
    store.setMembership('voter');
    super({ ...DEFAULT_SETTINGS, address, members: [address], privateKey, secretKey, logger, store });
  }

  override initialize(): void {
    // Opens no port, since no other member ever connects to this node.
  }

  /** Starts the node without waiting for an election timeout, since no other member can lead. */
  override connect(): void {
    super.connect();
    this.election.leaderGone();
  }
}
