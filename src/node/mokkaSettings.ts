import type { NodeConfig } from '../config/ClusterConfig';
import type { TCPMokkaSettings } from '../TCPMokka';

/**
 * The settings of a TCPMokka that come from its configuration: its address and keys, the members, timing and
 * retention.
 */
export function mokkaSettings(config: NodeConfig): Omit<TCPMokkaSettings, 'logger' | 'store'> {
  const { address, listenAddress, keys, changed, heartbeat, electionTimeout, retain } = config;
  return {
    address,
    listenAddress,
    privateKey: keys.votingKey,
    secretKey: keys.secretKey,
    members: config.members.map((member) => member.address),
    changed,
    heartbeat,
    electionTimeout,
    retain,
  };
}
