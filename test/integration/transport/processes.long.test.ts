import { ANSWER_MS_MAX, LINK_BYTES_UNANSWERED_MAX } from '../../../src/limits/connections';
import type { TCPMokka } from '../../../src/TCPMokka';
import type { LinkState } from '../../../src/transport/Link';
import {
  makeMembers,
  MemberProcess,
  startMember,
  until,
  type TestMember,
} from '../../support/embedded/members';

jest.mock('../../../src/mokka/ReplicatedMokka', () =>
  jest.requireActual<object>('../../support/embedded/FakeReplicatedMokka'),
);
// There are no elections to warm up for, and in jest's sandbox a round of it takes a second.
jest.mock('../../../src/mokka/MokkaNode', () => ({ warmUpVoting: () => () => undefined }));

const MiB = 1024 * 1024;

/** So long the node's own event loop is blocked, ms: less than after which a peer is given up. */
const BLOCK_MS = ANSWER_MS_MAX / 2;

let members: TestMember[];
let node: TCPMokka;
let child: MemberProcess;
let peerKey: string;
let peerAddress: string;

beforeEach(async () => {
  members = await makeMembers(2);
  [node] = members.slice(0, 1).map((self) => startMember(self, members)) as [TCPMokka];
  [peerKey] = [...node.nodes.keys()] as [string];
  peerAddress = node.nodes.get(peerKey)?.address ?? '';
  await startChild();
});

afterEach(async () => {
  await child.kill();
  await node.disconnect();
});

async function startChild(): Promise<void> {
  child = new MemberProcess();
  await child.ready();
  child.send({ do: 'start', self: 1, members });
  await until('both ends are up', () => isUp() && child.reports.some(({ is }) => is === 'link'));
}

function isUp(): boolean {
  return node.linkState(peerKey).connected;
}

function packets(): { bytes: number; at: number }[] {
  return child.reports.flatMap((report) => (report.is === 'packet' ? [report] : []));
}

function block(ms: number): number {
  const end = Date.now() + ms;
  while (Date.now() < end);
  return end;
}

test('a packet leaves before write returns: it arrives while the sender blocks its event loop', async () => {
  for (const bytes of [100, 100_000]) {
    const before = packets().length;
    const blockedUntil = await new Promise<number>((resolve) =>
      setImmediate(() => {
        node.write(peerAddress, Buffer.alloc(bytes));
        resolve(block(BLOCK_MS));
      }),
    );
    await until('the packet has come', () => packets().length === before + 1);
    expect(packets().at(-1)?.at).toBeLessThan(blockedUntil - 100);
  }
});

test('packets written in two blocked turns of the event loop each arrive before their block ends', async () => {
  const ends: number[] = [];
  await new Promise<void>((resolve) => {
    const turn = (): void => {
      node.write(peerAddress, Buffer.alloc(100));
      ends.push(block(BLOCK_MS));
      if (ends.length < 2) setImmediate(turn);
      else resolve();
    };
    setImmediate(turn);
  });
  await until('both packets have come', () => packets().length === 2);
  packets().forEach(({ at }, i) => expect(at).toBeLessThan((ends[i] ?? 0) - 100));
});

test('the link to a killed peer goes down before any timeout, and comes up when the peer listens again', async () => {
  const down = new Promise<LinkState>((resolve) => node.once('link', () => resolve(node.linkState(peerKey))));
  child.signal('SIGKILL');
  const { connected, reason } = await down;
  expect(connected).toBe(false);
  expect(reason).not.toContain('has not answered');
  await child.kill();
  child = new MemberProcess();
  await child.ready();
  child.send({ do: 'start', self: 1, members });
  await until('its own link is up', () => child.reports.some(({ is }) => is === 'link'));
  await until('the link to it is up', isUp);
});

test('a frozen peer costs a bounded amount of memory, and is linked again when it wakes', async () => {
  child.signal('SIGSTOP');
  const memory = (): number => process.memoryUsage().external;
  const before = memory();
  let written = 0;
  let peak = 0;
  while (isUp()) {
    node.write(peerAddress, Buffer.alloc(MiB));
    written += MiB;
    peak = Math.max(peak, memory() - before);
    expect(written).toBeLessThanOrEqual(LINK_BYTES_UNANSWERED_MAX + MiB);
    await new Promise((resolve) => setImmediate(resolve));
  }
  expect(node.linkState(peerKey).reason).toContain('too many requests unanswered');
  expect(peak).toBeLessThan(64 * MiB);
  for (let i = 0; i < 100; i++) node.write(peerAddress, Buffer.alloc(MiB));
  child.signal('SIGCONT');
  await until('the link is up again', isUp);
});

test('the link to a frozen peer goes down when its responses are overdue', async () => {
  child.signal('SIGSTOP');
  node.write(peerAddress, Buffer.from('are you there?'));
  await until('the link is down', () => !isUp());
  expect(node.linkState(peerKey).reason).toContain('has not answered');
  child.signal('SIGCONT');
  await until('the link is up again', isUp);
  expect(node.sockets.get(peerAddress)?.callbacks).toEqual({});
});

test('an idle link to a frozen peer goes down, though no packet is written to it', async () => {
  child.signal('SIGSTOP');
  await until('the link is down', () => !isUp());
  expect(node.linkState(peerKey).reason).toContain('has not answered');
  child.signal('SIGCONT');
  await until('the link is up again', isUp);
});

test('an idle link stays up, and its requests are answered', async () => {
  let downs = 0;
  node.on('link', () => downs++);
  const link = node.sockets.get(peerAddress);
  if (link === undefined) throw new Error('no link');
  await until('some were sent', () => link.ids >= 3);
  await until('all are answered', () => Object.keys(link.callbacks).length === 0);
  expect(downs).toBe(0);
  expect(packets()).toEqual([]);
});

test('a node that blocks its own event loop keeps the link to a peer that has answered', async () => {
  let downs = 0;
  node.on('link', () => downs++);
  node.write(peerAddress, Buffer.from('one'));
  block(3500);
  const before = packets().length;
  node.write(peerAddress, Buffer.from('two'));
  await until('both are there', () => packets().length >= before + 1);
  expect(downs).toBe(0);
});
