/** The faults of nodes and programs. Each fault resolves when its process runs again. */
import { rmSync } from 'node:fs';
import type { Application } from './Application';
import { LOCK_TTL_MS } from './programs/model';
import type { Service } from './Service';

/** `length` is from 0 to 1, and says which part of its longest time a fault lasts. */
type NodeFault = (application: Application, index: number, length: number) => Promise<void>;
type ProgramFault = (
  application: Application,
  service: Service,
  instance: number,
  length: number,
) => Promise<void>;

/** Several election timeouts. */
const DOWN_MS_MAX = 3000;
/** Half of the freezes outlast a lock. */
const FROZEN_PROGRAM_MS_MAX = 2 * LOCK_TTL_MS;

export const NODE_FAULTS = {
  async kill({ nodes, supervisor }, index, length) {
    await nodes.stop(index, 'SIGKILL');
    await supervisor.pause(length * DOWN_MS_MAX);
    nodes.start(index);
  },
  async freeze({ nodes, supervisor }, index, length) {
    await supervisor.freeze(nodes.cluster.node(index).child, length * DOWN_MS_MAX);
  },
  async deploy({ nodes }, index) {
    await nodes.stop(index, 'SIGTERM');
    nodes.start(index);
  },
  async wipe({ nodes }, index) {
    await nodes.stop(index, 'SIGKILL');
    rmSync(nodes.cluster.directoryOf(index), { recursive: true });
    nodes.start(index);
  },
} satisfies Record<string, NodeFault>;

export const PROGRAM_FAULTS = {
  async kill({ supervisor }, service, instance, length) {
    await supervisor.stop(service.processOf(instance), 'SIGKILL');
    await supervisor.pause(length * DOWN_MS_MAX);
    await service.start(instance);
  },
  async freeze({ supervisor }, service, instance, length) {
    await supervisor.freeze(service.processOf(instance), length * FROZEN_PROGRAM_MS_MAX);
  },
  async deploy({ supervisor }, service, instance) {
    const predecessor = service.processOf(instance);
    await service.start(instance);
    await supervisor.stop(predecessor, 'SIGTERM');
  },
} satisfies Record<string, ProgramFault>;

export type NodeFaultKind = keyof typeof NODE_FAULTS;
export type ProgramFaultKind = keyof typeof PROGRAM_FAULTS;

export const NODE_FAULT_KINDS = Object.keys(NODE_FAULTS) as NodeFaultKind[];
export const PROGRAM_FAULT_KINDS = Object.keys(PROGRAM_FAULTS) as ProgramFaultKind[];
