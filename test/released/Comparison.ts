/** Texts for people: their words may change. */
const PROSE = ['message', 'detail', 'title', 'advice', 'summary', 'usage', 'happened', 'warning'];

/**
 * What is measured, or drawn by an election or a clock: another number or name of the same type is as good.
 */
const MEASURED = [
  'term',
  'currentTerm',
  'createdAt',
  'nonce',
  'leader',
  'state',
  'role',
  'mokka-role',
  'leads',
  'behind',
];

/**
 * Texts with numbers of their cluster in them, as ports, identities and releases, by which they may differ.
 */
const NUMBERED = ['address', 'http', 'since', 'mokka-since', 'identity', 'version'];

/** A log in an answer. */
interface Log {
  readonly index: number;
  readonly log: object;
}

interface Place {
  readonly path: string;
  /** Whether all values here are determined. */
  readonly exactly: boolean;
}

/**
 * Compares the answers that programs of a release got with those that they get today. What is new is no
 * difference.
 */
export class Comparison {
  /** What programs would miss, each with its path. */
  readonly differences: string[] = [];
  /** Today's hash for each that was answered then: what was one log is to be one log. */
  private readonly hashes = new Map<string, unknown>();

  /** @param lastKept index of the last log that both have: up to it, all of a log is the same. */
  constructor(private readonly lastKept: number) {}

  compare(path: string, released: unknown, today: unknown): void {
    this.compareParts({ path, exactly: false }, released, today);
  }

  private compareParts({ path, exactly }: Place, released: unknown, today: unknown): void {
    if (Array.isArray(released))
      this.compareLists({ path, exactly }, released, Array.isArray(today) ? today : []);
    else if (isObject(released)) {
      const isKept = isLog(released) && released.index <= this.lastKept;
      for (const [name, field] of Object.entries(released)) {
        const place = { path: `${path}.${name}`, exactly: exactly || isKept };
        this.compareParts(place, field, isObject(today) ? today[name] : undefined);
      }
    } else if (
      released !== today &&
      (exactly || !this.isAsGood(path.split('.').at(-1) ?? '', released, today))
    )
      this.differences.push(`${path}: ${json(released)} was answered, and now ${json(today)}`);
  }

  /**
   * Commands, checks and codes have names, and there may be more of them; other lists are as long as they
   * were.
   */
  private compareLists(
    { path, exactly }: Place,
    released: readonly unknown[],
    today: readonly unknown[],
  ): void {
    const named = released.length > 0 && released.every((item) => nameOf(item) !== undefined);
    if (!named) this.compareParts({ path: `${path}.length`, exactly: true }, released.length, today.length);
    for (const [at, item] of released.entries()) {
      const now = named ? today.find((other) => nameOf(other) === nameOf(item)) : today[at];
      this.compareParts({ path: `${path}[${nameOf(item) ?? at}]`, exactly }, item, now);
    }
  }

  /** Whether a value means the same, though it is another. */
  private isAsGood(name: string, released: unknown, today: unknown): boolean {
    // Unknown until the two have asked each other for a vote.
    if (name === 'clockOffset') return today === null || typeof today === 'number';
    // A busy machine has slow disks.
    if (name === 'problem') return today === null || typeof today === 'string';
    if (typeof released !== typeof today || released === null || today === null) return false;
    if (PROSE.includes(name) || MEASURED.includes(name)) return true;
    if (typeof released !== 'string' || typeof today !== 'string') return false;
    // Methods of a path: there may be more of them.
    if (name === 'allow') return released.split(', ').every((method) => today.split(', ').includes(method));
    if (NUMBERED.includes(name)) return withoutNumbers(released) === withoutNumbers(today);
    return (name === 'hash' || name === 'etag') && this.isSameHash(released, today);
  }

  private isSameHash(released: string, today: string): boolean {
    const [before, now] = [released, today].map((text) => /^"?([0-9a-f]{64})"?$/.exec(text)?.[1]);
    if (before === undefined || now === undefined) return false;
    if (!this.hashes.has(before)) this.hashes.set(before, now);
    return this.hashes.get(before) === now;
  }
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}

function isLog(value: object): value is Log {
  return 'index' in value && typeof value.index === 'number' && 'log' in value;
}

function nameOf(item: unknown): string | undefined {
  if (!isObject(item)) return undefined;
  const { name, code } = item;
  return typeof name === 'string' ? name : typeof code === 'string' ? code : undefined;
}

function withoutNumbers(text: string): string {
  return text.replace(/[0-9a-f]{16,}|\d+/g, '#');
}

function json(value: unknown): string {
  return value === undefined ? 'nothing' : JSON.stringify(value);
}
