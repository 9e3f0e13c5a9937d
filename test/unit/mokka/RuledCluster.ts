import { performance as nodePerformance } from 'node:perf_hooks';
import type { Retain } from '../../../src/api';
import { EntryKind, entryOrder, isErased, logParts, type Entry } from '../../../src/entry/Entry';
import { MemoryLogStore } from '../../../src/storage/MemoryLogStore';
import { PROTOCOL_VERSION } from '../../../src/transport/hello';
import { memberKeys } from '../../simulation/simulator/SimulatedCluster';
import { SimulatedMokka } from '../../simulation/simulator/SimulatedMokka';
import { stoppedConsumer } from '../../support/consumers/stoppedConsumer';
import { outcomeOf } from '../client/consumers/TestedNode';

const KEYS = memberKeys.slice(0, 3);
const MEMBERS = KEYS.map(({ publicKey }, at) => `tcp://10.0.0.${at}:2000/${publicKey}`);

/** The entries of one file, as the stores report them. */
const FILE_ENTRIES = 25;

const NOTHING = (): void => undefined;
const SILENT = { error: NOTHING, warn: NOTHING, info: NOTHING, debug: NOTHING, trace: NOTHING };

/** Three real nodes in memory with `retain.prefixes`, for each test of the file. All clocks are one fake. */
export class RuledCluster {
  readonly nodes = new Map<number, SimulatedMokka>();
  stores: MemoryLogStore[] = [];
  private retain: Retain = {};

  constructor() {
    beforeEach(() => {
      jest.useFakeTimers({ doNotFake: ['nextTick', 'queueMicrotask', 'setImmediate', 'clearImmediate'] });
      jest.spyOn(nodePerformance, 'now').mockImplementation(() => performance.now());
      this.stores = KEYS.map(() => new MemoryLogStore());
    });
    afterEach(async () => {
      await this.stop();
      jest.useRealTimers().restoreAllMocks();
    });
  }

  get leader(): SimulatedMokka {
    const leader = this.nodes.values().find(({ leads }) => leads);
    if (leader === undefined) throw new Error('no node leads');
    return leader;
  }

  /** The keys of the erased logs. */
  get erased(): string[] {
    return this.entries.filter(isErased).map((entry) => logParts(entry).key);
  }

  /** Each order, as `KEY AFTER TO`. */
  get orders(): string[] {
    const orders = this.entries.filter(({ kind }) => kind === EntryKind.Order).map(entryOrder);
    return orders.map(({ key, after, to }) => `${key} ${after} ${to}`);
  }

  /** Starts the nodes that do not run, and waits for a leader. */
  async start(prefixes = this.retain.prefixes): Promise<void> {
    this.retain = prefixes === undefined ? {} : { prefixes };
    for (const [at, store] of this.stores.entries()) if (!this.nodes.has(at)) this.startNode(at, store);
    await this.until(() => this.nodes.values().some(({ leads }) => leads));
    await this.pass(300);
  }

  async stop(indexes = [...this.nodes.keys()]): Promise<void> {
    for (const at of indexes) {
      const [node, store] = [this.nodes.get(at), this.stores[at]];
      if (node === undefined || store === undefined) continue;
      await this.awaited(node.disconnect());
      this.nodes.delete(at);
      this.stores[at] = MemoryLogStore.from(store.snapshot());
      for (const other of this.nodes.values()) other.emit('link', node.publicKey, false);
    }
  }

  /** All nodes are down while the clocks move, so none sees a jump. */
  async restartAfter(ms: number, prefixes = this.retain.prefixes): Promise<void> {
    await this.stop();
    jest.setSystemTime(Date.now() + ms);
    await this.start(prefixes);
    await this.pass(1000);
  }

  async pass(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= 10) {
      jest.advanceTimersByTime(10);
      for (let turn = 0; turn < 4; turn++) await new Promise(setImmediate);
    }
  }

  async awaited<Result>(promise: Promise<Result>): Promise<Result> {
    const call = outcomeOf(promise);
    await this.until(() => call.outcome !== 'open');
    return promise;
  }

  /** Appends a log for each of these keys, and returns the index of the last one. */
  async append(...keys: string[]): Promise<number> {
    const pushes = keys.map((key) => this.leader.logApi.push(key, { value: 'value' }));
    return (await this.awaited(Promise.all(pushes))).at(-1)?.index ?? 0;
  }

  async put(key: string, value = 'value'): Promise<void> {
    await this.awaited(this.leader.logApi.push(key, { value }, { kv: 'put' }));
  }

  async saveConsumer(name: string, needed: number, keyPrefix = ''): Promise<void> {
    for (const { key, value } of stoppedConsumer(name, needed, keyPrefix).reverse())
      await this.put(key, value);
  }

  private get entries(): Entry[] {
    const { leader } = this;
    return Array.from({ length: leader.commitIndex }, (_, at) => leader.entryAt(at + 1) ?? []).flat();
  }

  private async until(holds: () => boolean): Promise<void> {
    for (let ms = 0; !holds(); ms += 10) {
      if (ms > 20_000) throw new Error('the cluster is stuck');
      await this.pass(10);
    }
  }

  private startNode(at: number, store: MemoryLogStore): void {
    const nodeOf = (name: string) => this.nodes.get(MEMBERS.findIndex((member) => member.includes(name)));
    store.trimmable = () =>
      Array.from({ length: store.commitIndex / FILE_ENTRIES }, (_, file) => ({
        last: (file + 1) * FILE_ENTRIES,
        bytes: 1,
      })).filter(({ last }) => last > store.floor.index);
    const node: SimulatedMokka = new SimulatedMokka(
      {
        ...{ address: MEMBERS[at] ?? '', privateKey: KEYS[at]?.votingKey ?? '', members: MEMBERS },
        ...{ heartbeat: 50, electionTimeout: 200, retain: this.retain, store, logger: SILENT },
      },
      {
        send: (address, packet) =>
          setImmediate(() => nodeOf(address)?.take(packet, node.publicKey, PROTOCOL_VERSION)),
        isLinked: (publicKey) => nodeOf(publicKey) !== undefined,
        versionTo: (publicKey) => (nodeOf(publicKey) === undefined ? null : PROTOCOL_VERSION),
        levelRaised: NOTHING,
      },
    );
    node.protectConsumers();
    for (const member of MEMBERS) node.nodeApi.join(member);
    node.connect();
    const others = [...this.nodes.values()];
    this.nodes.set(at, node);
    for (const other of others) {
      other.emit('link', node.publicKey, true);
      node.emit('link', other.publicKey, true);
    }
  }
}
