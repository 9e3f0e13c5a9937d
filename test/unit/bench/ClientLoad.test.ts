import { setImmediate as turn } from 'node:timers/promises';
import type { Client } from '../../../scripts/bench/clients/Client';
import { ClientLoad } from '../../../scripts/bench/clients/ClientLoad';
import type { Load } from '../../../scripts/bench/load/load';

const LOAD: Load = {
  ...{ command: 'add_log', inflight: 4, length: { requests: 10 } },
  ...{ keyBytes: 16, valueBytes: 100, entries: 0 },
};

/** Holds one log for each key, and counts `miscount` more. */
class FakeClient implements Client {
  readonly keys = new Set<string>();
  inflight = 0;
  inflightMax = 0;

  constructor(private readonly miscount = 0) {}

  async append(key: string): Promise<void> {
    this.inflightMax = Math.max(this.inflightMax, ++this.inflight);
    await turn();
    this.inflight--;
    this.keys.add(key);
  }

  count(): Promise<number> {
    return Promise.resolve(this.keys.size + this.miscount);
  }
}

const run = (loads: ClientLoad): Promise<unknown> => loads.run(LOAD, () => undefined);

describe('ClientLoad', () => {
  test('gives each of several clients one append at a time', async () => {
    const clients = [new FakeClient(5), new FakeClient()];
    const unopened = [...clients];
    const loads = new ClientLoad(() => Promise.resolve(unopened.shift() ?? new FakeClient()), 0);
    await loads.run({ ...LOAD, inflight: 2, clients: 2 }, () => undefined);
    expect(clients.map(({ inflightMax }) => inflightMax)).toEqual([1, 1]);
  });

  test('keeps the requested number in flight, and repeats no key in a second load', async () => {
    const client = new FakeClient();
    const loads = new ClientLoad(() => Promise.resolve(client), 0);
    await run(loads);
    expect(await run(loads)).toMatchObject({ operations: 10 });
    expect([client.keys.size, client.inflightMax]).toEqual([20, 4]);
  });

  test.each([9, 11])('fails when the system holds %i logs of 10 that it acknowledged', async (held) => {
    await expect(run(new ClientLoad(() => Promise.resolve(new FakeClient(held - 10)), 0))).rejects.toThrow(
      `the 10 logs that it acknowledged (it holds ${held})`,
    );
  });

  test('fails with the error of an append that is refused', async () => {
    const client = { append: () => Promise.reject(new Error('no room')), count: () => Promise.resolve(0) };
    await expect(run(new ClientLoad(() => Promise.resolve(client), 0))).rejects.toThrow('no room');
  });
});
