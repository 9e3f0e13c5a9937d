import { toError } from '../../../../src/shared/errors';
import { DISK_POLL_MS } from '../../../../src/storage/StoreLimits';
import { Random } from '../../../support/Random';
import type { SimulatedStore } from '../../simulator/SimulatedStore';
import type { Pushed, Scenario, ScenarioOptions } from '../Scenario';

/** About a two hundredth of the sizes that users have. */
const SEGMENT_BYTES = 80_000;
const DISK_BYTES = 8 * SEGMENT_BYTES;
const VALUE = 'v'.repeat(3000);
const LONG_KEY = 'k'.repeat(1000);

/** Until every disk is checked, and every follower has reported, ms. */
const SETTLED_AFTER = 1500;

/** A cluster that needs more rounds of deletes and a trim to remove all pairs does not get out. */
const ROUNDS_MAX = 30;

export const SMALL_DISKS: ScenarioOptions = {
  limits: { COPY_BYTES_MAX: 100, DELETES_AFTER_TRIM: 4, FLUSH_ENTRIES_MAX: 4, APPEND_ENTRIES_MAX: 4 },
  settings: {
    store: {
      JOURNAL_BYTES: 16_384,
      JOURNAL_FILES_MAX: 4,
      SEGMENT_BYTES,
      BLOCK_BYTES: 2000,
      SEGMENT_SYNC_BYTES: 2000,
      SEGMENT_WRITE_BYTES: 300,
      CLOSING_PACE: 8,
    },
  },
};

/**
 * Users fill disks of different sizes with pairs and logs, and then with deletes. The rule: every trim works,
 * deletes work after each, and the cluster gets out by these two alone. No node ends for a full disk.
 */
export function getsOutOfFullDisks(scenario: Scenario): boolean {
  const users = new Users(scenario);
  const { random } = users;
  for (const store of users.stores) store.sizeBytes = DISK_BYTES + random.below(3) * SEGMENT_BYTES;
  scenario.wait(SETTLED_AFTER);
  users.write(random.pick([0, 0, 10]), 'log');
  users.write(random.pick([30, 60]), 'put');
  if (scenario.nodes.length > 1 && random.perMille(500)) users.shiftFiles();
  const rest = random.pick(['put', 'log'] as const);
  for (let round = 0; round < 2; round++) users.write(Infinity, rest);
  for (let round = 0; round < 2; round++) {
    expect(users.write(Infinity, 'delete')).toBeGreaterThan(0);
    if (random.perMille(300)) users.restartLeader();
    expect(users.trim()).toBeNull();
  }
  users.deleteAll();
  expect(users.write(1, 'put')).toBe(1);
  return true;
}

/**
 * Other files leave too little space for the copies of a file. The trim fails and stays cancelled, until
 * pairs are deleted.
 */
export function otherFilesFillDisks(scenario: Scenario): boolean {
  const users = new Users(scenario);
  for (const store of users.stores) store.sizeBytes = DISK_BYTES;
  users.write(60, 'put');
  const short =
    scenario.nodes.length > 1 && users.random.perMille(500) ? scenario.followers() : scenario.nodes;
  for (const node of short) users.stores[node]?.leaveFree(users.random.between(20_000, 60_000));
  scenario.wait(SETTLED_AFTER);
  expect(users.trim()).toMatchObject({ code: 'STORE_FULL' });
  // Space that comes for a while does not let the trim go on.
  for (const size of [2 * DISK_BYTES, DISK_BYTES]) {
    for (const store of users.stores) store.sizeBytes = size;
    scenario.wait(SETTLED_AFTER);
  }
  expect(scenario.cluster.checks.trimmedTo).toBe(0);
  users.deleteAll();
  return true;
}

/**
 * The disks are so small that all pairs are in the file that still grows. A delete of one is longer than its
 * value.
 */
export function oneGrowingFile(scenario: Scenario): boolean {
  const users = new Users(scenario);
  for (const store of users.stores)
    store.sizeBytes = users.random.between(3.75 * SEGMENT_BYTES, 3.85 * SEGMENT_BYTES);
  scenario.wait(SETTLED_AFTER);
  users.write(Infinity, 'short put');
  for (let round = 0; round < 3; round++) {
    expect(users.trim()).toBeNull();
    expect(users.write(Infinity, 'delete')).toBeGreaterThan(0);
  }
  expect(users.trim()).toBeNull();
  users.deleteAll();
  expect(users.write(1, 'put')).toBe(1);
  return true;
}

/** Another file leaves less space than any file has, and there is one small pair. */
export function oneSmallPair(scenario: Scenario): boolean {
  const users = new Users(scenario);
  for (const store of users.stores) store.sizeBytes = DISK_BYTES;
  scenario.expectAnswered(scenario.beginPut(scenario.leader(), 'a'));
  users.write(70, 'log');
  for (const store of users.stores) store.leaveFree(5000);
  scenario.wait(SETTLED_AFTER);
  expect(users.trim()).toBeNull();
  return true;
}

/** The users of a cluster with small disks. */
class Users {
  readonly random: Random;
  readonly stores: SimulatedStore[];
  private count = 0;

  constructor(private readonly scenario: Scenario) {
    this.random = new Random(scenario.cluster.settings.seed, 'small disks');
    this.stores = scenario.nodes.flatMap((node) => scenario.cluster.machine(node).disk.durable ?? []);
    const checkDisks = (): void => {
      for (const store of this.stores) store.checkDisk();
      scenario.cluster.at(scenario.cluster.now + 1000 * DISK_POLL_MS, checkDisks);
    };
    checkDisks();
  }

  /**
   * Writes in bursts until STORE_FULL, and returns how many were stored. Deletes name no pair, so they free
   * nothing.
   */
  write(countMax: number, kind: 'log' | 'put' | 'short put' | 'delete'): number {
    const { scenario, random } = this;
    const begin = (node: number): Pushed => {
      const number = ++this.count;
      if (kind === 'delete') return scenario.beginDelete(node, LONG_KEY);
      if (kind === 'short put') return scenario.beginPut(node, `${number}${LONG_KEY}`);
      const value = `${number}${VALUE}`;
      return kind === 'log'
        ? scenario.beginPush(node, null, value)
        : scenario.beginPut(node, `k${number}`, undefined, value);
    };
    let stored = 0;
    for (let isFull = false; !isFull && stored < countMax;) {
      const [node, length] = [
        random.pick(scenario.nodes),
        Math.min(countMax - stored, random.pick([1, 5, 40])),
      ];
      const count = this.storedOf(Array.from({ length }, () => begin(node)));
      stored += count;
      isFull = count < length;
    }
    scenario.wait(SETTLED_AFTER);
    return stored;
  }

  /** Trims all logs, and returns the error, if there is one. */
  trim(): Error | null {
    const { scenario } = this;
    const process = scenario.cluster.processAt(this.random.pick(scenario.nodes));
    const outcomes: (Error | null)[] = [];
    process?.handle(() => {
      process.mokka.trim(scenario.cluster.checks.committedLogs.length).then(
        () => outcomes.push(null),
        (thrown: unknown) => outcomes.push(toError(thrown)),
      );
    });
    scenario.until('the trim has ended', () => outcomes.length > 0, 120_000);
    scenario.wait(SETTLED_AFTER);
    this.expectRunning();
    return outcomes[0] ?? null;
  }

  /** Deletes all pairs, the oldest first. Trims whenever deletes are refused, and at the end. */
  deleteAll(): void {
    const { scenario } = this;
    const { pairs } = scenario.cluster.checks;
    for (let round = 0; round < ROUNDS_MAX && pairs.present.size > 0; round++) {
      const node = this.random.pick(scenario.nodes);
      expect(
        this.storedOf([...pairs.present.keys()].map((key) => scenario.beginDelete(node, key))),
      ).toBeGreaterThan(0);
      this.trim();
    }
    expect([pairs.present.size, this.trim()]).toEqual([0, null]);
    scenario.until(
      'the trimmed files are gone',
      () => this.stores.every(({ store }) => !store.spaceOnDisk.isFreeing),
      60_000,
    );
    scenario.wait(SETTLED_AFTER);
  }

  /**
   * Two members begin again at a floor inside a file, so that their files end elsewhere than those of the
   * third.
   */
  shiftFiles(): void {
    const { scenario } = this;
    scenario.trim(scenario.leader(), this.random.between(3, 20));
    for (const node of scenario.followers()) {
      scenario.wipe(node);
      scenario.start(node);
      scenario.until('the member is a voter again', () => scenario.membership(node) === 'voter');
    }
  }

  restartLeader(): void {
    const { scenario } = this;
    const leader = scenario.leader();
    scenario.crash(leader);
    scenario.start(leader);
    scenario.leader();
  }

  private storedOf(pushes: readonly Pushed[]): number {
    const hasEnded = ({ index, error }: Pushed): boolean => index !== null || error !== null;
    this.scenario.until('the writes have ended', () => pushes.every(hasEnded), 30_000);
    for (const { error } of pushes) if (error !== null) expect(error.message).toContain('no space');
    this.expectRunning();
    return pushes.filter(({ index }) => index !== null).length;
  }

  private expectRunning(): void {
    expect(this.scenario.nodes.filter((node) => this.scenario.cluster.processAt(node) === null)).toEqual([]);
  }
}
