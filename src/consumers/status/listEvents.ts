/** Lists the failing, the paused and the dead events of one consumer. */
import { logParts } from '../../entry/Entry';
import type { GuardedNode } from '../../mokka/requests/KeptLogs';
import type { ConsumerStatus } from '../../shared/consumers/consumerStatus';
import { formatWaiting, isDeath, isRevived, isWaitingValue } from '../../shared/consumers/eventRecords';
import { ERROR_LENGTH_MAX, LISTED_EVENTS_MAX } from '../../shared/consumers/recordLimits';
import { parseRecord } from '../../shared/consumers/records';
import type { SavedConsumer } from '../../shared/consumers/SavedConsumer';
import { shortened } from '../../shared/consumers/shortened';
import type { EventCount } from './EventCounts';
import { EventRecords } from '../records/EventRecords';

type Reads = GuardedNode['reads'];

/** The events that are read in one turn of the event loop. Each may have a megabyte. */
const EVENTS_A_TURN = 8;

export async function listEvents(
  reads: Reads,
  consumer: SavedConsumer,
  count: EventCount,
  {
    after = 0,
    prefixes,
  }: { readonly after?: number | undefined; readonly prefixes?: readonly string[] | undefined },
): Promise<Pick<ConsumerStatus, 'failing' | 'paused' | 'dead'>> {
  const { name, control } = consumer;
  const records = new EventRecords(reads.pairs, name, control?.generation ?? '');
  const withKeys = async <Event extends { readonly index: number }>(
    events: readonly Event[],
  ): Promise<(Event & { key: string | null })[]> => {
    const found = [];
    for (const [at, event] of events.entries()) {
      if (at % EVENTS_A_TURN === 0) await reads.turn();
      const [entry] = event.index > reads.floor.logNumber ? reads.readFrom(event.index, 1, 1) : [];
      const key = entry === undefined ? null : logParts(entry).key;
      found.push({ ...event, key: key !== null && isWithin(key, prefixes) ? key : null });
    }
    return found;
  };
  const earlier = [...consumer.failures].filter(([index]) => index > after).slice(0, LISTED_EVENTS_MAX);
  const failing = await withPairs(
    reads,
    count.failing.list,
    (each) => records.keys.waiting + formatWaiting(each),
  );
  const dead = await withPairs(reads, count.dead.list, (each) => records.keyOf(each));
  return {
    failing: await withKeys(
      earlier.length > 0
        ? earlier.map(([index, { attempts, error }]) => ({ index, attempts, error }))
        : failing.map(({ index, attempts, value }) => ({
            index,
            attempts,
            error: errorIn(parseRecord(value, isWaitingValue)),
          })),
    ),
    paused: await withKeys(
      count.paused.list.map(({ index, dueAt, kind }) => ({
        index,
        until: dueAt,
        allKeys: kind === 'allKeys',
      })),
    ),
    dead: await withKeys(
      dead.map((record) => {
        const death = parseRecord(record.value, isDeath);
        return {
          index: record.index,
          attempts: typeof death === 'string' ? 1 : death.attempts,
          error: errorIn(death),
          diedAt: record.createdAt,
          isRevived: isRevived(control ?? {}, record),
        };
      }),
    ),
  };
}

export function isWithin(text: string, prefixes: readonly string[] = ['']): boolean {
  return prefixes.some((prefix) => text.startsWith(prefix));
}

/** Adds each record's value. It leaves out a record that is gone by now. */
async function withPairs<Found>(
  reads: Reads,
  records: readonly Found[],
  keyOf: (record: Found) => string,
): Promise<(Found & { readonly value: string; readonly createdAt: number })[]> {
  const found = [];
  for (let rest = records; rest.length > 0;) {
    const { results } = await reads.pairs.getMany(rest.map(keyOf));
    for (const [at, record] of rest.slice(0, results.length).entries()) {
      const pair = results[at];
      if (pair != null && 'value' in pair)
        found.push({ ...record, value: pair.value, createdAt: pair.createdAt });
    }
    rest = rest.slice(results.length);
  }
  return found;
}

function errorIn(record: string | { readonly error: string }): string {
  return typeof record === 'string' ? `(the record is ${record})` : shortened(record.error, ERROR_LENGTH_MAX);
}
