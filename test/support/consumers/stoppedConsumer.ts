import { formatRecord, recordKeysOf } from '../../../src/shared/consumers/records';

/** The puts of a stopped consumer that needs the logs from an index on. */
export function stoppedConsumer(name: string, needed: number, keyPrefix = '') {
  const [keys, generation] = [recordKeysOf(name), 'g'];
  const progress = { generation, next: needed, behind: {}, marksFrom: 1, needed };
  return [
    { key: keys.control, value: formatRecord({ generation, keyPrefix, order: 'key' }), kv: 'put' as const },
    { key: keys.progress, value: formatRecord(progress), kv: 'put' as const },
  ];
}
