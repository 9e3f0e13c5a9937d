import { createLogger, RingBuffer } from 'bunyan';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import { MemoryLogStore } from '../../../src/storage/MemoryLogStore';
import { TCPMokka } from '../../../src/TCPMokka';

test('the records of a refused connection and of an absent address have an event', async () => {
  const ring = new RingBuffer({ limit: 100 });
  const { publicKey, secretKey, votingKey } = generateKeyPair();
  const address = `tcp://127.0.0.1:1/${publicKey}`;
  const node = new TCPMokka({
    address,
    members: [address],
    privateKey: votingKey,
    secretKey,
    heartbeat: 50,
    electionTimeout: 200,
    store: new MemoryLogStore(),
    logger: createLogger({ name: 'program', streams: [{ type: 'raw', stream: ring }] }),
  });
  node['logRefusal']('a stranger', 'it is no member');
  node['logAbsent'](['::1']);
  await node.disconnect();
  expect(ring.records).toMatchObject([{ event: 'refused' }, { event: 'address_absent' }]);
});

test('a node whose limits contradict each other does not load', () => {
  const limits = '../../../src/limits/process';
  jest.isolateModules(() => {
    jest.doMock(limits, () => ({ ...jest.requireActual<object>(limits), STOP_MS_MAX: 1 }));
    expect(() => jest.requireActual<object>('../../../src/TCPMokka')).toThrow('a stop has time left');
  });
});
