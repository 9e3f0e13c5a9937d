/** The surroundings of a schedule, and the times that the client must keep in them. All times are in ms. */
export interface Profile {
  readonly name: string;
  /** `single`: one after the other, so that a majority mostly stays healthy. `storm`: many at once. */
  readonly faults: 'none' | 'single' | 'storm';
  /** How long the programs work. */
  readonly lasts: number;
  readonly hasBalancer: boolean;
  /** Between a program and a node. */
  readonly roundTrip: number;
  readonly bytesPerMs: number;
  /** Between two nodes; 0: they are near. */
  readonly nodesRoundTrip: number;
  readonly sync: number;
  /** How many values of 1 MiB a program appends. */
  readonly longValues: number;
  /** A call ends within this time while a majority is healthy. */
  readonly callWithin: number;
  /** A reader that waits gets a committed log within this time. */
  readonly logWithin: number;
}

/** A transaction may take this many times as long as another call, because it may run again. */
export const TRANSACTION_TIME_FACTOR = 5;

const DIRECT: Profile = {
  name: 'direct',
  faults: 'single',
  lasts: 20_000,
  hasBalancer: false,
  roundTrip: 2,
  bytesPerMs: 100_000,
  nodesRoundTrip: 0,
  sync: 0,
  longValues: 0,
  callWithin: 2000,
  logWithin: 3000,
};

const BALANCER: Profile = {
  ...DIRECT,
  name: 'balancer',
  hasBalancer: true,
  callWithin: 5000,
  logWithin: 5000,
};

/** Slow is not dead: each call succeeds within its default deadline. */
const SLOW: Profile = { ...DIRECT, faults: 'none', lasts: 40_000, callWithin: 60_000, logWithin: 60_000 };

/** Seeds take these in turn, so the last digit of a seed chooses its profile. */
export const PROFILES: readonly Profile[] = [
  DIRECT,
  DIRECT,
  BALANCER,
  BALANCER,
  { ...DIRECT, name: 'storm', faults: 'storm' },
  { ...BALANCER, name: 'balancer-storm', faults: 'storm' },
  { ...DIRECT, name: 'calm', faults: 'none' },
  { ...SLOW, name: 'slow-syncs', sync: 500 },
  { ...SLOW, name: 'distant', roundTrip: 400, nodesRoundTrip: 400 },
  { ...SLOW, name: 'thin-link', roundTrip: 40, bytesPerMs: 250, longValues: 2 },
];

export function profileOf(seed: number): Profile {
  const profile = PROFILES[seed % PROFILES.length] ?? DIRECT;
  // A consumer goes on with its backlog after the programs have ended.
  return usesConsumer(seed) ? { ...profile, lasts: 12_000 } : profile;
}

/** The programs of each fourth round of profiles use pairs too: the seeds 10 to 19, 50 to 59, and so on. */
export function usesPairs(seed: number): boolean {
  return Math.floor(seed / PROFILES.length) % 4 === 1;
}

/** Those of another such round use pairs and transactions: 30 to 39, 70 to 79, and so on. */
export function usesTransactions(seed: number): boolean {
  return Math.floor(seed / PROFILES.length) % 4 === 3;
}

/** In each fourth round with transactions, most of these use one pair: 110 to 119, 270 to 279, and so on. */
export function usesBusyKey(seed: number): boolean {
  return Math.floor(seed / PROFILES.length) % 16 === 11;
}

/**
 * With the seeds 600 to 699, 1600 to 1699, and so on, the programs hold locks instead. Their clocks are then up to 5 % slow. Further
 * faults stop the whole cluster, cut off one program, or set wall clocks.
 */
export function usesLocks(seed: number): boolean {
  return Math.floor(seed / 100) % 10 === 6 && !usesConsumer(seed);
}

/** All seeds from this one on have a consumer. Random seeds are lower. */
export const CONSUMER_SEEDS = 10_000_000_000;

/**
 * With those seeds, and with 800 to 899, 1800 to 1899, and so on, the programs append events for a consumer
 * instead. Its instances are further processes. They have the faults of locks too, and they crash.
 */
export function usesConsumer(seed: number): boolean {
  return seed >= CONSUMER_SEEDS || Math.floor(seed / 100) % 10 === 8;
}

/** From this seed to the next constant, events crash or block their process, except in the slow profiles. */
export const HARM_SEEDS = 50_000_000_000;

/** From this seed on, trims often pass the consumer, and an operator mends it. */
export const OPERATOR_SEEDS = 100_000_000_000;

/** Add this to one of those three constants, for consumers with `minAgeMs`, `RetryLater` and batches. */
export const WITH_WAITS_AND_BATCHES = 20_000_000_000;

/**
 * Add this to any of those six, for dead events, little room for records, and saves that end their leader's
 * hold. An operator then also revives, pauses and resumes.
 */
export const WITH_DEATHS = 10_000_000_000;

export function usesWaitsAndBatches(seed: number): boolean {
  return addedTo(seed) >= WITH_WAITS_AND_BATCHES;
}

export function usesDeaths(seed: number): boolean {
  return addedTo(seed) % WITH_WAITS_AND_BATCHES >= WITH_DEATHS;
}

function addedTo(seed: number): number {
  return seed - ([OPERATOR_SEEDS, HARM_SEEDS, CONSUMER_SEEDS].find((each) => seed >= each) ?? seed);
}

/** In each third hundred with locks, the key of a lock also gets plain logs: 2600 to 2699, 5600 to 5699, and so on. */
export function appendsToLock(seed: number): boolean {
  return usesLocks(seed) && Math.floor(seed / 1000) % 3 === 2;
}
