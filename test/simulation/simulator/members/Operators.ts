import type { MemberChange } from '../../../../src/api';
import { toError } from '../../../../src/shared/errors';
import { RequestError } from '../../../../src/shared/requestErrors';
import type { RegisteredMember } from '../../../../src/storage/MemberRegister';
import type { SimulatedCluster } from '../SimulatedCluster';
import type { SimulatedProcess } from '../SimulatedProcess';

/** The codes with which a change of members may fail. */
const FAILURES = [
  'NOT_FOUND',
  'CHANGE_REFUSED',
  'NO_LEADER',
  'BUSY',
  'NODE_UNREACHABLE',
  'UNKNOWN_OUTCOME',
  'HISTORIES_DIFFER',
];

/** A change of members that somebody asks for, its choices drawn. */
export interface Wish {
  readonly type: MemberChange['type'];
  /** Chooses the new machine, and the member that leaves. */
  readonly draw: number;
}

/** People who change the members while the cluster runs, start the new machines, and stop the old ones. */
export class Operators {
  /** Processes that have not answered yet, one for each question. */
  private readonly asked: SimulatedProcess[] = [];

  constructor(private readonly cluster: SimulatedCluster) {}

  /**
   * Asks a node for a change.
   *
   * @param done called with whether it answered that the change is saved.
   */
  ask(node: number, change: MemberChange, done: (isSaved: boolean) => void = () => undefined): void {
    const { cluster } = this;
    const process = cluster.processAt(node);
    if (process === null) {
      done(false);
      return;
    }
    const what = 'node' in change ? `${change.type} member ${change.node}` : change.type;
    const trace = (at: number, words: string): void =>
      cluster.trace.add(at, 'members', node, 0, () => `node ${node} is asked to ${what}: ${words}`);
    trace(cluster.now, 'asked');
    this.asked.push(process);
    const answered = (): void => void this.asked.splice(this.asked.indexOf(process), 1);
    process.handle(() => {
      void process.mokka.served.memberApi.changeMembers(change).then(
        () =>
          process.answer((at) => {
            answered();
            trace(at, 'done');
            this.startNew(change);
            done(true);
          }),
        (thrown: unknown) =>
          process.answer((at) => {
            answered();
            trace(at, toError(thrown).message);
            if (!(thrown instanceof RequestError) || !FAILURES.includes(thrown.code))
              cluster.violated(`a change of members fails with ${String(thrown)}`);
            done(false);
          }),
      );
    });
  }

  /**
   * The change that somebody wishes for, given the members that the cluster has; null: it is not possible.
   */
  changeOf({ type, draw }: Wish): MemberChange | null {
    const { cluster } = this;
    const members = this.members;
    const old = members[draw % members.length];
    const spare = cluster.nodes.filter((node) =>
      members.every(({ address }) => address !== cluster.addressOf(node)),
    );
    const next = spare[draw % Math.max(1, spare.length)];
    if (type === 'remove') return old === undefined ? null : { type, node: old.number };
    if (next === undefined) return null;
    const address = cluster.addressOf(next);
    if (type === 'add') return { type, address };
    return old === undefined ? null : { type, node: old.number, address };
  }

  /** By the newest register on a disk. */
  get members(): readonly Pick<RegisteredMember, 'number' | 'address' | 'role'>[] {
    const { cluster } = this;
    const { register, voters } = cluster.electorates.newest;
    return (
      register?.members ??
      voters.map((node) => ({ number: node, address: cluster.addressOf(node), role: 'voter' }))
    );
  }

  /** Whether no node that runs still owes an answer: what it was asked may yet be done. */
  get isAnswered(): boolean {
    return this.asked.every(({ alive }) => !alive);
  }

  /** The addresses of the members after a change. */
  after(change: MemberChange): string[] {
    const others = this.members.filter(({ number }) => !('node' in change) || number !== change.node);
    const left = others.map(({ address }) => address);
    return 'address' in change ? [...left, change.address] : left;
  }

  /** Stops the machines that are members no more. */
  stopFormer(): void {
    const { cluster } = this;
    for (const node of cluster.nodes) {
      if (cluster.members.includes(node)) continue;
      cluster.crash(node);
      cluster.machine(node).file = null;
    }
  }

  /** A member that was added gets the present cluster.json, and is started. */
  private startNew(change: MemberChange): void {
    if (!('address' in change)) return;
    const { cluster } = this;
    const node = cluster.nodes.find((each) => cluster.addressOf(each) === change.address);
    if (node === undefined) return;
    cluster.updateFile(node);
    cluster.start(node);
  }
}
