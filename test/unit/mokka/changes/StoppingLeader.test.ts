import { StoppingLeader } from '../../../../src/mokka/changes/Handover';

type Parts = ConstructorParameters<typeof StoppingLeader>;

const silent = (): void => undefined;
const info = jest.fn();
const handOver = jest.fn();
let log: { leads: boolean; leader: string | null };
let logApi: { idle: boolean };
let leader: StoppingLeader;

beforeEach(() => {
  jest.resetAllMocks();
  log = { leads: true, leader: 'm' };
  logApi = { idle: true };
  const election = { handOver };
  const view = { memberIndex: (peer: string) => 'abc'.indexOf(peer) };
  const logger = { info, error: silent, warn: silent, debug: silent, trace: silent };
  leader = new StoppingLeader(...([log, logApi, election, {}, view, logger] as unknown as Parts));
});

test('it leads as long as its log does', () => {
  expect(leader.leads()).toBe(true);
  log.leads = false;
  expect(leader.leads()).toBe(false);
});

test.each([
  ['nobody leads', null, true, false],
  ['its pushes wait', 'a', false, false],
  ['another leads and its pushes are answered', 'a', true, true],
])('when %s it is done: %#', (_when, leads, idle, done) => {
  log.leader = leads;
  logApi.idle = idle;
  expect(leader.done()).toBe(done);
});

test('it asks the successor to lead, and says so by its number', () => {
  leader.ask('c');
  expect(handOver.mock.calls).toEqual([['c']]);
  expect(info.mock.calls).toEqual([[{ event: 'handover' }, 'asking node 2 to lead']]);
});
