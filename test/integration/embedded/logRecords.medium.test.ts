import { createLogger, RingBuffer } from 'bunyan';
import { generateKeyPair, MemoryLogStore, TCPMokka, type TCPMokkaSettings } from '../../../src/index';
import { freePort } from '../../support/ports';

/** Starts and stops a cluster of one in this process. */
async function runNode(logger: TCPMokkaSettings['logger']): Promise<void> {
  const { publicKey, secretKey, votingKey: privateKey } = generateKeyPair();
  const port = await freePort();
  const address = `tcp://127.0.0.1:${port}/${publicKey}`;
  const settings = {
    address,
    members: [address],
    listenAddress: `127.0.0.1:${port}`,
    heartbeat: 50,
    electionTimeout: 200,
  };
  const mokka = new TCPMokka({ ...settings, logger, store: new MemoryLogStore(), privateKey, secretKey });
  mokka.connect();
  await mokka.disconnect();
}

test('the records that a node writes at its start have an event', async () => {
  const ring = new RingBuffer({ limit: 100 });
  await runNode(createLogger({ name: 'program', streams: [{ type: 'raw', stream: ring }] }));
  expect(ring.records).toMatchObject([{ event: 'initializing' }, { event: 'listen_address' }]);
});

test('a logger without children gets the text of those records as its only argument', async () => {
  const [info, other] = [jest.fn(), jest.fn()];
  await runNode({ info, error: other, warn: other, debug: other, trace: other });
  expect(info.mock.calls).toEqual([
    [expect.stringMatching(/^initializing/)],
    [expect.stringMatching(/^listening on/)],
  ]);
});
