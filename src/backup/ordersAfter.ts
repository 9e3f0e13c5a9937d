import { setImmediate as nextTurn } from 'node:timers/promises';
import { EntryKind, entryOrder } from '../entry/Entry';
import { ORDERS_NAMED_MAX, RESTORE_STEP_BYTES } from '../limits/backups';
import { FileError } from '../shared/errors';
import { BackupReader } from './BackupReader';
import type { RestorePoint } from './RestorePoints';
import { Series } from './Series';
import type { Backup } from './SeriesReader';

/** The orders of one key or prefix. Those of `retain.prefixes` have `isRule`. */
export type NamedOrder = ({ readonly key: string } | { readonly keyPrefix: string }) & {
  readonly isRule?: true;
};

export interface LaterOrders {
  readonly orders: readonly NamedOrder[];
  /** Whether there may be others: there are too many, or a later file is bad or missing. */
  readonly isIncomplete: boolean;
}

/**
 * The orders after a point that may cover logs up to it. It reads only the files whose format can have
 * orders, and goes on after a bad one: a restore until the point must work without them.
 */
export async function ordersAfter(backup: Backup, point: RestorePoint): Promise<LaterOrders> {
  const orders = new Map<string, NamedOrder>();
  let isIncomplete = backup instanceof Series && backup.chain.at(-1)?.last !== backup.lastIndex;
  for (const open of filesAfter(backup, point.index)) {
    try {
      using reader = open();
      for (const page of reader.head.hasErasures === true ? reader.pages(RESTORE_STEP_BYTES) : []) {
        const later = page.filter(({ kind, index }) => kind === EntryKind.Order && index > point.index);
        for (const { key, isPrefix, after, keepsPuts } of later.map(entryOrder)) {
          if (after >= point.logNumber) continue;
          const order: NamedOrder = {
            ...(isPrefix ? { keyPrefix: key } : { key }),
            ...(keepsPuts && { isRule: true }),
          };
          if (orders.size < ORDERS_NAMED_MAX) orders.set(JSON.stringify(order), order);
          else isIncomplete = true;
        }
        await nextTurn();
      }
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      isIncomplete = true;
    }
  }
  return { orders: [...orders.values()], isIncomplete };
}

function filesAfter(backup: Backup, index: number): (() => BackupReader)[] {
  if (!(backup instanceof Series)) return [() => BackupReader.open(backup)];
  return backup.files.filter(({ last }) => last > index).map((file) => () => backup.open(file));
}
