import { EventEmitter, on } from 'node:events';
import { setImmediate as turn } from 'node:timers/promises';
import { LiveReaders, type Follows } from '../../../scripts/bench/load/LiveReaders';
import type { FollowOptions, LogEntry } from '../../../src/client';

/** Yields the logs that a test gives it. */
class FakeClient extends EventEmitter implements Follows {
  async *follow({ signal }: FollowOptions = {}): AsyncGenerator<LogEntry, void, undefined> {
    for await (const [index] of on(this, 'log', signal === undefined ? {} : { signal }))
      yield { index: Number(index) } as LogEntry;
  }
}

describe('LiveReaders', () => {
  test('reports a log only when the last of two readers has it', async () => {
    const [first, last] = [new FakeClient(), new FakeClient()];
    const readers = new LiveReaders([first, last], 7);
    for (const index of [7, 8]) {
      const arrival = readers.nextArrival();
      first.emit('log', index);
      expect(await Promise.race([arrival, turn('not yet')])).toBe('not yet');
      const sentAt = performance.now();
      last.emit('log', index);
      expect(await arrival).toBeGreaterThanOrEqual(sentAt);
    }
    await readers.close();
  });

  test('fails when a reader skips a log', async () => {
    const client = new FakeClient();
    const arrival = new LiveReaders([client], 7).nextArrival();
    client.emit('log', 8);
    await expect(arrival).rejects.toThrow('one of 1 readers failed: it got log 8 instead of 7');
  });

  test('fails at the next log when a reader has failed between two logs', async () => {
    const client = new FakeClient();
    const readers = new LiveReaders([client], 1);
    client.emit('error', new Error('too many streams'));
    await turn();
    await expect(readers.nextArrival()).rejects.toThrow('too many streams');
  });
});
