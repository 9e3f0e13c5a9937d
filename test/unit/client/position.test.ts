import type { ServerResponse } from 'node:http';
import { connect, type FollowOptions, type LogClient } from '../../../src/client';
import { clientOf, errorOf, fake, stopFakes } from '../../support/fakes/clientFixture';
import { entry, refuse, respond, type FakeNode } from '../../support/fakes/FakeNode';

/** A follower's position is one of a cluster: after a restore the logs before it may be others. */

afterEach(stopFakes);

const FIRST = 'ab'.repeat(16);
const RESTORED = 'cd'.repeat(16);
/** Stands for a log beyond the prefixes of the token. */
const HIDDEN = 'hidden';

/** A node whose log can be replaced, as by a restore. */
class Restorable {
  private readonly followers = new Set<ServerResponse>();
  /** The values in the log, in order. */
  private logs: string[] = [];
  /** Which cluster it says it is; null: it does not. */
  identity: string | null = FIRST;

  static async start(logs: readonly string[]): Promise<[Restorable, FakeNode]> {
    const node = new Restorable();
    node.logs = [...logs];
    const served = await fake(({ url = '' }, answer) => node.serve(url, answer));
    return [node, served];
  }

  /** It stops, and comes back with these logs. */
  restore(identity: string | null, logs: readonly string[]): void {
    this.identity = identity;
    this.logs = [...logs];
    for (const follower of this.followers) follower.destroy();
    this.followers.clear();
  }

  private serve(url: string, answer: ServerResponse): void {
    const from = Number(/from=(\d+)/.exec(url)?.[1]);
    if (Number.isNaN(from)) {
      const index = Number(url.split('/').at(-1));
      if (index > this.logs.length) refuse(answer, 404, 'NOT_FOUND');
      else if (this.logs[index - 1] === HIDDEN) refuse(answer, 403, 'FORBIDDEN', { prefixes: ['key'] });
      else respond(answer, 200, this.entryAt(index));
      return;
    }
    answer.writeHead(200, this.identity === null ? {} : { 'mokka-since': `${this.identity}-7` });
    answer.write('\n');
    for (let index = from; index <= this.logs.length; index++)
      answer.write(`${JSON.stringify(this.entryAt(index))}\n`);
    this.followers.add(answer);
  }

  private entryAt(index: number): object {
    const value = this.logs[index - 1] ?? '';
    // Covers all before it.
    const hash = this.logs.slice(0, index).join('/');
    return { index, term: 1, hash, createdAt: 1, log: { key: 'key', value: { value, nonce: 1 } } };
  }
}

/** Takes so many logs, does something, and goes on to take as many as there are. */
async function follow(
  log: LogClient,
  options: FollowOptions,
  count: number,
  then: () => void = () => undefined,
): Promise<string[]> {
  const stop = new AbortController();
  const given: string[] = [];
  for await (const { log: one } of log.follow({ ...options, signal: stop.signal })) {
    given.push(one.value.value);
    if (given.length === count) then();
    if (one.value.value === 'end') stop.abort();
  }
  return given;
}

const logsTo = (last: number, text = 'log'): string[] =>
  Array.from({ length: last }, (_, at) => `${text} ${at + 1}`);

test('a follower that names its cluster is not given the logs of another', async () => {
  const [node, served] = await Restorable.start([...logsTo(5), 'end']);
  expect(await follow(clientOf([served]), { from: 5, identity: FIRST }, 0)).toEqual(['log 5', 'end']);
  node.restore(RESTORED, [...logsTo(5), 'end']);
  for (const from of [1, 5, 9]) {
    const error = await errorOf(follow(clientOf([served]), { from, identity: FIRST }, 0));
    expect(error).toMatchObject({ code: 'POSITION_FOREIGN' });
    expect(error.message).toContain(RESTORED);
  }
});

test('a follower that names its cluster waits for a node that knows its own', async () => {
  const [node, served] = await Restorable.start([]);
  node.identity = null;
  const following = follow(clientOf([served]), { from: 2, identity: FIRST }, 0);
  while (served.requests.length < 2) await new Promise(setImmediate);
  node.restore(FIRST, ['one', 'end']);
  expect(await following).toEqual(['end']);
});

describe('when the cluster is restored, a follower', () => {
  test('fails with POSITION_FOREIGN if its last log is now a different one', async () => {
    const [node, served] = await Restorable.start(logsTo(20));
    const restored = [...logsTo(10), ...logsTo(15, 'other')];
    const following = follow(clientOf([served]), {}, 20, () => node.restore(RESTORED, restored));
    expect(await errorOf(following)).toMatchObject({ code: 'POSITION_FOREIGN' });
  });

  test('fails with POSITION_FOREIGN if its last log is gone', async () => {
    const [node, served] = await Restorable.start(logsTo(20));
    const following = follow(clientOf([served]), {}, 20, () => node.restore(RESTORED, logsTo(10)));
    expect(await errorOf(following)).toMatchObject({ code: 'POSITION_FOREIGN' });
  });

  test('fails with POSITION_FOREIGN if its last log is now beyond its prefixes', async () => {
    const [node, served] = await Restorable.start(logsTo(1));
    const following = follow(clientOf([served]), {}, 1, () => node.restore(RESTORED, [HIDDEN, 'end']));
    expect(await errorOf(following)).toMatchObject({ code: 'POSITION_FOREIGN' });
  });

  test('continues if all logs that it got were restored', async () => {
    const [node, served] = await Restorable.start(logsTo(20));
    const restored = [...logsTo(20), 'end'];
    const given = await follow(clientOf([served]), {}, 20, () => node.restore(RESTORED, restored));
    expect(given).toEqual(restored);
  });
});

test('a follower that reconnects sends its last index as Last-Event-ID', async () => {
  const [node, served] = await Restorable.start(logsTo(3));
  const restored = [...logsTo(3), 'end'];
  await follow(clientOf([served]), { from: 2 }, 2, () => node.restore(FIRST, restored));
  expect(served.requests.map(({ headers }) => headers['last-event-id'])).toEqual([undefined, '3']);
});

test('entries sends the given identity, and throws POSITION_FOREIGN from the node', async () => {
  const node = await fake((_, answer) => refuse(answer, 409, 'POSITION_FOREIGN'));
  const request = clientOf([node]).entries({ from: 5, identity: FIRST });
  expect(await errorOf(request)).toMatchObject({ code: 'POSITION_FOREIGN' });
  expect(node.requests[0]?.url).toContain(`&identity=${FIRST}`);
});

test('a read makes a browser revalidate its cached answer', async () => {
  const modes: unknown[] = [];
  const log = connect({
    endpoints: ['http://127.0.0.1:1'],
    fetch: (_, init) => {
      modes.push(Reflect.get(init ?? {}, 'cache'));
      return Promise.resolve(Response.json(entry(1)));
    },
  });
  await log.get(1);
  expect(modes).toEqual(['no-cache']);
});

test.each(['x', `${FIRST}-7`])('follow and entries refuse the malformed identity %s', async (identity) => {
  const log = clientOf([await fake(() => undefined)]);
  expect(await errorOf(follow(log, { identity }, 0))).toMatchObject({ code: 'BAD_ARGUMENT' });
  expect(await errorOf(log.entries({ identity }))).toMatchObject({ code: 'BAD_ARGUMENT' });
});
