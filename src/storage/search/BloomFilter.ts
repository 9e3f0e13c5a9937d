import { KeyHash, mix } from '../keys/KeyHash';

/** A filter then accepts about one in 3,000 other keys. Each costs a read, and 10 GB have 600 filters. */
const BITS_A_KEY = 21;

/** All bits of a key are in one block, so a test misses the processor's cache once. */
const BLOCK_BYTES = 32;

/** A key sets one bit in each part of its block. */
const PARTS = 8;
const PART_BYTES = BLOCK_BYTES / PARTS;

/** The 64 bits of a key's hash: one half chooses a block, and the other its bits. */
export interface Fingerprint {
  readonly block: number;
  readonly bits: number;
}

/** Hashes keys for all filters that have this seed. */
export class FilterHash {
  private readonly ofBlock: KeyHash;
  private readonly ofBits: KeyHash;

  constructor(readonly seed: string) {
    this.ofBlock = new KeyHash(`${seed} block`);
    this.ofBits = new KeyHash(`${seed} bits`);
  }

  of(bytes: Buffer, from: number, to: number): Fingerprint {
    // The sums of keys that count up lie on a line. Without the mix, such keys would share their bits.
    return { block: mix(mix(this.ofBlock.sumOf(bytes, from, to))), bits: this.ofBits.sumOf(bytes, from, to) };
  }
}

/** A blocked Bloom filter: a set of keys that may wrongly include a key, but never wrongly excludes one. */
export class BloomFilter {
  /** Scales a hash of 31 bits to a block. */
  private readonly scale: number;

  constructor(readonly bytes: Uint8Array) {
    this.scale = bytes.length / BLOCK_BYTES / 2 ** 31;
  }

  /** An empty filter with the size for this many different keys. */
  static forKeys(count: number): BloomFilter {
    return new BloomFilter(new Uint8Array(BLOCK_BYTES * Math.ceil((count * BITS_A_KEY) / 8 / BLOCK_BYTES)));
  }

  add({ block, bits }: Fingerprint): void {
    const { bytes } = this;
    for (let part = 0, start = this.startOf(block), state = bits; part < PARTS; part++) {
      state = mix(state);
      const at = start + part * PART_BYTES + (state >>> 30);
      bytes[at] = (bytes[at] ?? 0) | bitOf(state);
    }
  }

  mayHave({ block, bits }: Fingerprint): boolean {
    const { bytes } = this;
    for (let part = 0, start = this.startOf(block), state = bits; part < PARTS; part++) {
      state = mix(state);
      if (((bytes[start + part * PART_BYTES + (state >>> 30)] ?? 0) & bitOf(state)) === 0) return false;
    }
    return true;
  }

  private startOf(block: number): number {
    return BLOCK_BYTES * Math.floor((block >>> 1) * this.scale);
  }
}

/** The upper two bits of a state choose a byte of a part, and the next three a bit of that byte. */
function bitOf(state: number): number {
  return 1 << ((state >>> 27) & 7);
}
