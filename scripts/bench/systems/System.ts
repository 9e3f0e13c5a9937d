import type { Target } from '../clients/Client';
import type { Role } from '../options';
import type { Row, Run } from '../Run';

/** Servers of each peer: the fewest of which one may fail. */
export const PEER_SIZE = 3;

/** A system that is installed, and can be loaded through its npm client. */
export interface System {
  readonly name: string;
  /** The names and versions of its server, and of its npm packages. */
  readonly server: string;
  readonly client: string;
  /** The durability of an acknowledged log. */
  readonly acknowledges: string;
  /** Starts new servers without logs, and waits until they serve. */
  readonly start: (run: Run) => Promise<Servers>;
}

/** The running servers of a system. */
export interface Servers {
  /** The server that is loaded, and its role. */
  readonly target: Target;
  readonly role: Role;
  /** The term of the leader, if the bench can query it. */
  readonly term?: () => Promise<number>;
  /** Rows about the servers themselves, after their loads. */
  readonly rows?: () => Promise<Row[]>;
  /** Ends them and removes their data. */
  readonly end: () => Promise<void>;
}

export const MAJORITY_SYNCED = 'synced by a majority';

/** The order in which systems are measured. In each round another one is the first. A system without peers gets one round. */
export function* inTurns<T>(systems: readonly T[], rounds: number): Generator<{ system: T; round: number }> {
  for (let round = 1; round <= (systems.length === 1 ? 1 : rounds); round++) {
    const first = (round - 1) % systems.length;
    for (const system of [...systems.slice(first), ...systems.slice(0, first)]) yield { system, round };
  }
}
