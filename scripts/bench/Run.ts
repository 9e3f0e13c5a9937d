import type { BenchOptions } from './options';
import type { ProgressLine } from '../../src/system/ProgressLine';
import type { RunLife } from './RunLife';

/** The name under which this product's rows appear beside those of peers. */
export const OURS = 'mokka-cluster';

/** The value of one column of a row. */
export type Cell = string | number | boolean | null | readonly number[];

/**
 * One line of what was measured: a JSON object, or a row of the table of its measure. Units end the columns'
 * names.
 */
export interface Row {
  readonly measure:
    | 'add'
    | 'against'
    | 'application'
    | 'idle servers'
    | 'get'
    | 'nodes'
    | 'failover'
    | 'pause'
    | 'catch-up'
    | 'restart'
    | 'grow'
    | 'median'
    | 'ratio'
    | 'versions'
    | 'http'
    | 'followers'
    | 'readers'
    | 'keys'
    | 'names'
    | 'kv'
    | 'consumers'
    | 'watches'
    | 'slow disk'
    | 'import'
    | 'backup'
    | 'erase'
    | 'outbox'
    | 'idle';
  readonly [column: string]: Cell;
}

/** The context of each measure. */
export interface Run {
  readonly options: BenchOptions;
  /** Where clusters make their data directories. */
  readonly directory: string;
  readonly life: RunLife;
  readonly progress: ProgressLine;
  /** Takes a row that is done. */
  readonly report: (row: Row) => void;
}
