import { nameOf, type Electorates } from './members/Electorates';
import type { SimulatedProcess } from './SimulatedProcess';

/** A node has saved another value of this. `voters`: a register in which other members vote. */
export type Transition = 'register' | 'voters' | 'term' | 'level';

interface Waiter {
  readonly transition: Transition;
  skipped: number;
  readonly call: (node: number) => void;
}

/** Finds the transitions of all nodes, for faults that are aimed at them. */
export class Transitions {
  private readonly last = new Map<number, Record<Transition, string | number>>();
  private readonly waiters = new Set<Waiter>();

  constructor(private readonly electorates: Electorates) {}

  /** Calls back once, at the next such transition after some are skipped. Each transition goes to the earliest waiter only. */
  onNext(transition: Transition, skipped: number, call: Waiter['call']): void {
    this.waiters.add({ transition, skipped, call });
  }

  /** After an event of a process. */
  stepped({ node, disk }: SimulatedProcess): void {
    if (disk.saved.length === 0) return;
    const { version, voters } = this.electorates.by(disk.memberRegister);
    const now = {
      register: nameOf(version),
      voters: voters.join(),
      term: disk.hardState.term,
      level: disk.level,
    };
    const before = this.last.get(node) ?? now;
    this.last.set(node, now);
    const waiter = [...this.waiters].find(({ transition }) => before[transition] !== now[transition]);
    if (waiter === undefined || waiter.skipped-- > 0) return;
    this.waiters.delete(waiter);
    waiter.call(node);
  }
}
