import { LOG_LIMITS } from '../../../../src/mokka/context';
import { LeaderCalls, type Reply } from '../../../../src/mokka/requests/LeaderCalls';
import { RequestError } from '../../../../src/shared/requestErrors';
import { contextWith } from '../contextWith';

const WAIT_MS = 10_000;

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

interface Served {
  readonly by: string;
  readonly signal: AbortSignal;
  readonly reply: (reply: Reply | null) => void;
}

/** Three nodes, of which `a` leads at first. Their services answer when a test says so. */
class Nodes {
  readonly served: Served[] = [];
  obstacle: RequestError | null = null;
  isLossy = false;
  private readonly state = { term: 0, leader: 'a' };
  private readonly calls = new Map(['a', 'b', 'c'].map((name) => [name, this.callsOf(name)]));

  constructor() {
    this.elect('a');
  }

  at(name: string): LeaderCalls {
    const calls = this.calls.get(name);
    if (calls === undefined) throw new Error(`no node ${name}`);
    return calls;
  }

  elect(leader: string): void {
    Object.assign(this.state, { term: this.state.term + 1, leader });
    for (const calls of this.calls.values()) calls.leaderChanged();
  }

  call(name: string, signal = new AbortController().signal): Promise<unknown> {
    return this.at(name)
      .call({}, WAIT_MS, signal)
      .then(
        ({ content }) => content,
        (thrown: unknown) => (thrown as RequestError).code,
      );
  }

  answerLast(): void {
    const last = this.served.at(-1);
    last?.reply({ content: { by: last.by }, entries: [] });
  }

  private callsOf(name: string): LeaderCalls {
    const { state, served } = this;
    const calls = new LeaderCalls({
      ...contextWith({
        clock: Date,
        send: (to, message) => {
          if (!this.isLossy && (message.type === 'call' || message.type === 'called'))
            this.at(to).receive(name, message);
        },
      }),
      log: {
        get term() {
          return state.term;
        },
        get leads() {
          return state.leader === name;
        },
        get agreedLeader() {
          return state.leader;
        },
      },
      gate: { refusal: () => null },
      features: { obstacleTo: () => this.obstacle },
    });
    calls.newService = () => ({
      serve: (_, signal) => new Promise((reply) => served.push({ by: name, signal, reply })),
      close: () => served.filter(({ by }) => by === name).forEach(({ reply }) => reply(null)),
    });
    return calls;
  }
}

test.each(['a', 'b', 'c'])('a call at %s that waits goes to a new leader at once', async (name) => {
  const nodes = new Nodes();
  const outcome = nodes.call(name);
  nodes.isLossy = true;
  nodes.elect('b');
  await jest.advanceTimersByTimeAsync(0);
  nodes.isLossy = false;
  await jest.advanceTimersByTimeAsync(100);
  nodes.answerLast();
  expect([await outcome, nodes.served.map(({ by }) => by)]).toEqual([{ by: 'b' }, ['a', 'b']]);
});

test('a call whose caller has left is aborted at the leader', async () => {
  const [nodes, caller] = [new Nodes(), new AbortController()];
  const outcome = nodes.call('b', caller.signal);
  caller.abort();
  await jest.advanceTimersByTimeAsync(100);
  expect([await outcome, nodes.served.map(({ signal }) => signal.aborted)]).toEqual(['NO_LEADER', [true]]);
});

test('a new link aborts the calls of the old one, and they are sent again', async () => {
  const nodes = new Nodes();
  const outcome = nodes.call('b');
  nodes.at('a').linkChanged('b');
  nodes.at('b').linkChanged('a');
  await jest.advanceTimersByTimeAsync(100);
  expect(nodes.served.map(({ signal }) => signal.aborted)).toEqual([true, false]);
  nodes.answerLast();
  expect(await outcome).toEqual({ by: 'a' });
});

test('a lost call is sent again after its wait, and fails at its deadline', async () => {
  const nodes = new Nodes();
  nodes.isLossy = true;
  const outcome = nodes.call('b');
  nodes.isLossy = false;
  await jest.advanceTimersByTimeAsync(WAIT_MS + LOG_LIMITS.PUSH_RETRY_MS - 1);
  expect(nodes.served).toHaveLength(0);
  await jest.advanceTimersByTimeAsync(100);
  expect(nodes.served).toHaveLength(1);
  await jest.advanceTimersByTimeAsync(WAIT_MS + LOG_LIMITS.READ_DEADLINE_MS);
  expect(await outcome).toBe('NO_LEADER');
});

test('a reply that takes longer than one try counts, and the call is served once', async () => {
  const nodes = new Nodes();
  const outcome = nodes.call('b');
  await jest.advanceTimersByTimeAsync(WAIT_MS + 2 * LOG_LIMITS.PUSH_RETRY_MS);
  expect(nodes.served).toHaveLength(1);
  nodes.answerLast();
  expect(await outcome).toEqual({ by: 'a' });
});

test('no call is sent while a running member is too old', async () => {
  const nodes = new Nodes();
  nodes.obstacle = new RequestError('CHANGE_REFUSED', 'too old');
  expect([await nodes.call('b'), nodes.served]).toEqual(['CHANGE_REFUSED', []]);
});
