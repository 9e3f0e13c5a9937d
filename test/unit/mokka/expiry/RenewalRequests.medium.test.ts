import { RequestError } from '../../../../src/shared/requestErrors';
import { decodeLogMessage, encodeLogMessage } from '../../../../src/mokka/messages/codec';
import type { LogMessage } from '../../../../src/mokka/messages/LogMessage';
import { RenewalRequests, type RenewalRequestsParts } from '../../../../src/mokka/requests/RenewalRequests';
import { contextWith } from '../contextWith';
import { ExpiryBus } from './ExpiryBus';

const LOCK = { pairs: [{ key: 'lock', index: 1 }] };
const many = (length: number) => ({ pairs: Array.from({ length }, () => ({ key: 'lock', index: 1 })) });

/** The renewals of one node, in a cluster that `a` leads. */
function renewalsOf(name: string, parts: Partial<RenewalRequestsParts> = {}) {
  const bus = new ExpiryBus();
  bus.put(1000, 'lock');
  const sent: (LogMessage & { id?: number })[] = [];
  const confirmLeadership = jest.fn<
    undefined,
    Parameters<RenewalRequestsParts['election']['confirmLeadership']>
  >();
  const renewals = new RenewalRequests({
    ...contextWith({ send: (_, message) => sent.push(message) }),
    log: bus.log(name),
    election: { confirmLeadership, votesInTerm: 1 },
    gate: { refusal: () => null },
    features: { obstacleTo: () => null },
    ...parts,
  });
  const answer = (at: number, results: ('renewed' | 'changed')[] | null) =>
    renewals.receive('a', { type: 'renewed', id: sent[at]?.id ?? 0, results });
  const confirm = (at: number, leads: boolean) => confirmLeadership.mock.calls[at]?.[0](leads);
  return { bus, renewals, sent, answer, confirm, confirmLeadership };
}

test('a leader answers when a quorum has confirmed it, and asks again after a failure', async () => {
  const { renewals, confirm } = renewalsOf('a');
  const renewed = renewals.renew(LOCK);
  confirm(0, false);
  renewals.tick(1);
  expect(renewals.idle).toBe(false);
  confirm(1, true);
  await expect(renewed).resolves.toEqual(['renewed']);
});

test('a leader counts the follower that asks, and a node that does not lead says so at once', () => {
  const message = {
    type: 'renew',
    id: 5,
    votesInTerm: 1,
    pairs: [{ key: Buffer.from('lock'), logNumber: 1 }],
  } as const;
  const [leader, follower] = [renewalsOf('a'), renewalsOf('c')];
  for (const { renewals } of [leader, follower]) renewals.receive('b', message);
  expect([leader.sent, leader.confirmLeadership.mock.calls[0]?.[1]]).toEqual([
    [],
    { peer: 'b', votesInTerm: 1 },
  ]);
  leader.confirm(0, true);
  expect([...leader.sent, ...follower.sent]).toEqual([
    { type: 'renewed', id: 5, results: ['renewed'] },
    { type: 'renewed', id: 5, results: null },
  ]);
});

test('a follower forwards each renewal at once, and an answer counts only for its own', async () => {
  const { renewals, answer } = renewalsOf('b');
  const [first, second] = [renewals.renew(LOCK), renewals.renew(LOCK)];
  answer(1, ['changed']);
  answer(0, ['changed', 'changed']);
  answer(0, ['renewed']);
  await expect(Promise.all([first, second])).resolves.toEqual([['renewed'], ['changed']]);
});

test('a follower ignores the answer to a renewal of its earlier process', () => {
  const [earlier, { renewals }] = [renewalsOf('b'), renewalsOf('b')];
  void earlier.renewals.renew(LOCK);
  void renewals.renew(LOCK);
  renewals.receive('a', { type: 'renewed', id: earlier.sent[0]?.id ?? 0, results: ['renewed'] });
  expect(renewals.idle).toBe(false);
});

test('a renewal wakes an idle node', () => {
  const schedule = jest.fn();
  void renewalsOf('b', { flushes: { schedule } }).renewals.renew(LOCK);
  expect(schedule).toHaveBeenCalled();
});

test('a follower repeats a renewal after a failure, in a new term and after 300 ms, and gives up after 10 s', async () => {
  const { bus, renewals, sent, answer } = renewalsOf('b');
  const renewed = renewals.renew(LOCK);
  const triesAt = (now: number) => {
    renewals.tick(now);
    return sent.length;
  };
  expect([triesAt(299), triesAt(300)]).toEqual([1, 2]);
  answer(1, null);
  expect([triesAt(301), triesAt(302)]).toEqual([3, 3]);
  bus.elect('c', 2);
  expect([triesAt(303), triesAt(9999)]).toEqual([4, 5]);
  renewals.tick(10_000);
  await expect(renewed).rejects.toMatchObject({ code: 'NO_LEADER' });
});

test('a follower ends a renewal in flight when it stops', async () => {
  const { renewals } = renewalsOf('b');
  const renewed = renewals.renew(LOCK);
  renewals.close();
  await expect(renewed).rejects.toMatchObject({ code: 'NODE_UNREACHABLE' });
  expect(renewals.idle).toBe(true);
});

test.each([
  ['BAD_ARGUMENT', { pairs: [{ key: '', index: 1 }] }, {}],
  ['BAD_ARGUMENT', { pairs: [{ key: 'lock', index: 1.5 }] }, {}],
  ['TOO_LARGE', many(1001), {}],
  ['POSITION_FOREIGN', { ...LOCK, identity: 'ab'.repeat(16) }, {}],
  ['NODE_UNREACHABLE', LOCK, { gate: { refusal: () => new RequestError('NODE_UNREACHABLE', 'stopped') } }],
  ['CHANGE_REFUSED', LOCK, { features: { obstacleTo: () => new RequestError('CHANGE_REFUSED', 'old') } }],
])('a renewal that gets %s is not sent', async (code, renewal, parts) => {
  const { renewals, sent } = renewalsOf('b', parts);
  const refused = renewals.renew(renewal);
  expect(sent).toEqual([]);
  await expect(refused).rejects.toMatchObject({ code });
});

test('a node refuses a renewal while 65,000 pairs wait, and takes it when some are answered', async () => {
  const { renewals, sent, answer } = renewalsOf('b');
  const waiting = Array.from({ length: 65 }, () => renewals.renew(many(1000)));
  const refused = renewals.renew(many(1000));
  expect(sent).toHaveLength(65);
  await expect(refused).rejects.toMatchObject({ code: 'BUSY' });
  answer(0, Array<'renewed'>(1000).fill('renewed'));
  waiting.push(renewals.renew(many(1000)));
  expect(sent).toHaveLength(66);
  renewals.close();
  await Promise.allSettled(waiting);
});

test('a renewal without pairs counts as one of the 65,536 that may wait', async () => {
  const { renewals, sent } = renewalsOf('b');
  for (const length of [...Array<number>(65).fill(1000), 535, 0]) void renewals.renew(many(length));
  const refused = renewals.renew(many(0));
  expect(sent).toHaveLength(67);
  await expect(refused).rejects.toMatchObject({ code: 'BUSY' });
});

test.each([
  ['an empty key', [{ key: Buffer.alloc(0), logNumber: 1 }]],
  ['a key of 1025 bytes', [{ key: Buffer.alloc(1025), logNumber: 1 }]],
  ['1001 pairs', Array.from({ length: 1001 }, () => ({ key: Buffer.from('k'), logNumber: 1 }))],
])('the message of a renewal with %s is malformed', (_, pairs) => {
  const bytes = encodeLogMessage({ type: 'renew', id: 1, votesInTerm: 1, pairs }, 11);
  expect(() => decodeLogMessage(bytes, 11)).toThrow('malformed');
});
