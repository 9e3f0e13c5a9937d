import type { Condition, TransactionLog } from '../../../../src/api';
import { EntryKind, entryPairs } from '../../../../src/entry/Entry';
import { encodePayload, type PairWrite } from '../../../../src/entry/payload';
import { framedBytes } from '../../../../src/entry/entryFrames';
import { LOG_LIMITS, type LogLimits } from '../../../../src/mokka/context';
import type { PairCondition } from '../../../../src/mokka/messages/pushCondition';
import { encodeTransaction } from '../../../../src/mokka/pushes/transactions';
import { CheckpointFile } from '../../../../src/storage/durable/CheckpointFile';
import { MemoryLogStore } from '../../../../src/storage/MemoryLogStore';
import { CrashingDisk } from '../../../support/storage/CrashingDisk';
import { LogBus, SESSION } from '../replication/LogBus';

const FILE_ENTRIES = 10;

/** A store with files of ten entries each, and a checkpoint. */
export class FiledStore extends MemoryLogStore {
  readonly disk = new CrashingDisk();
  keptRoom = 0;
  override readonly keepsRuns = true;
  override readonly pairs = {
    keepRoom: (bytes: number) => void (this.keptRoom = bytes),
    checkpoint: new CheckpointFile(this.disk, () => this.room === 'some'),
  };

  override trimmable() {
    const files = [];
    for (let last = FILE_ENTRIES; last < this.commitIndex; last += FILE_ENTRIES) {
      const first = Math.max(last - FILE_ENTRIES, this.floor.index) + 1;
      if (first <= last)
        files.push({ last, bytes: framedBytes(this.read(first, Infinity, last + 1 - first)) });
    }
    return files;
  }
}

/** Three logs with pairs. `a` leads at first. */
export class PairBus extends LogBus {
  leading = 'a';
  private nonce = 0;

  constructor(limits: Partial<LogLimits> = {}) {
    super(['a', 'b', 'c'], { ...LOG_LIMITS, ...limits });
    for (const name of this.names) {
      const store = new FiledStore();
      store.setMembership('voter');
      this.start(name, store);
    }
    this.elect('a', 1);
  }

  override store(name: string) {
    const store = super.store(name);
    if (!(store instanceof FiledStore)) throw new Error(`${name} has another store`);
    return store;
  }

  write(
    kv: PairWrite | null,
    key: string,
    value = '',
    wanted: number | PairCondition | null = null,
    nonce = ++this.nonce,
  ) {
    const id = { session: SESSION, nonce };
    const payload = encodePayload({ id, key, value, kv });
    const condition = typeof wanted === 'number' ? ({ kind: 'ifIndex', logNumber: wanted } as const) : wanted;
    const push = { id, since: null, condition, payload };
    const log = this.log(this.leading);
    return log.prepareProposal(push) ? log.propose(push, null) : 'waits';
  }

  /** Proposes a transaction. It searches for as long as that takes. */
  transact(logs: TransactionLog[], conditions: Condition[] = [], nonce = ++this.nonce) {
    const id = { session: SESSION, nonce };
    const transaction = encodeTransaction(id, { logs, conditions });
    const push = {
      id,
      since: null,
      condition: null,
      payload: transaction.payload,
      transaction,
    };
    const log = this.log(this.leading);
    while (!log.prepareProposal(push));
    return log.propose(push, null);
  }

  /** Commits logs with the keys k0, k1, … */
  fill(kv: PairWrite | null, count: number, value = 'v') {
    for (let at = 0; at < count; at++) this.write(kv, `k${at}`, value);
    this.run();
  }

  /** Lets all nodes replicate, index, trim and save checkpoints. */
  run(rounds = 20) {
    for (let round = 0; round < rounds; round++) {
      this.now += 10;
      this.settle(this.leading);
      for (const [name, log] of this.logs) {
        log.saveCommitIndex(this.now);
        log.trim(Infinity);
        log.pairs.tick();
        this.store(name).disk.endLater();
      }
    }
  }

  proposeTrimOfAll() {
    this.leader(this.leading).proposeTrim(this.log(this.leading).localLog.commitIndex);
  }

  /** A node's pairs, as `key=value@index`. */
  pairsOf(name: string) {
    const { pairs, localLog } = this.log(name);
    while (pairs.isBehind) pairs.step();
    return [...pairs.index.from('')].map(([, { entryIndex, logNumber }]) => {
      const entry = localLog.entryAt(entryIndex);
      const [pair] = entry === null ? [] : entryPairs(entry, logNumber);
      return `${String(pair?.key)}=${String(pair?.value)}@${logNumber}`;
    });
  }

  /** The copies and trims that `b` received: the number of pairs for a copy, and 'trim' for a trim. */
  copiesAndTrims() {
    return this.sent
      .flatMap(({ to, message }) => (to === 'b' && message.type === 'append' ? message.entries : []))
      .filter(({ kind }) => kind === EntryKind.Copy || kind === EntryKind.Trim)
      .map((entry) => (entry.kind === EntryKind.Trim ? 'trim' : entryPairs(entry).length));
  }
}
