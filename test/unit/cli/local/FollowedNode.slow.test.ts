import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { FollowedNode } from '../../../../src/cli/local/FollowedNode';
import { eachLine } from '../../../../src/text/eachLine';
import { SOCKET_NAME } from '../../../../src/prompt/socket/CommandSocket';
import { temporaryFolder } from '../../../support/temporaryFolder';

let directory: string;
beforeEach(() => (directory = temporaryFolder()));

test('waits for a node that does not run yet, and reports that once, with its directory', async () => {
  const notices: string[] = [];
  const server = createServer((socket) => {
    socket.on('data', () => socket.write('{"command":"info","ok":true,"result":{"committedIndex":7}}\n'));
  });
  const listen = (text: string): void => {
    notices.push(text);
    server.listen(join(directory, SOCKET_NAME));
  };
  const node = new FollowedNode(directory, listen, new AbortController().signal);
  expect(await node.committedIndex()).toBe(7);
  expect(notices).toEqual([
    expect.stringMatching(/^no node runs on .*; waiting for the node \(Ctrl-C to stop\)$/),
  ]);
  expect(notices[0]).toContain(directory);
  node[Symbol.dispose]();
  await new Promise((resolve) => server.close(resolve));
});

test('stops waiting for a node when the signal is aborted', async () => {
  const ended = new AbortController();
  const node = new FollowedNode(directory, () => ended.abort(), ended.signal);
  await expect(node.committedIndex()).rejects.toMatchObject({ name: 'AbortError' });
});

describe('when a node’s data are replaced while it is down, following', () => {
  const FIRST = 'ab'.repeat(16);
  const RESTORED = 'cd'.repeat(16);
  let logs: readonly string[] = [];
  let identity: string | null = FIRST;
  let server: Server;
  const sockets = new Set<Socket>();

  const answerTo = (line: string): object => {
    const [name, from = '1'] = line.split(' ');
    const all = logs.map((hash, at) => ({ index: at + 1, hash }));
    if (name === 'info') return { ok: true, result: { committedIndex: logs.length, identity } };
    if (name === 'list')
      return { ok: true, result: { logs: all.slice(Number(from) - 1), next: all.length + 1 } };
    if (name === 'key_page') return { ok: true, result: { logs: all.slice(0, 1), next: all.length + 1 } };
    const found = all[Number(from) - 1];
    return found === undefined
      ? { ok: false, error: { code: 'NOT_FOUND', message: 'a quorum says so' } }
      : { ok: true, result: found };
  };
  const restore = (to: string | null, restored: readonly string[]): void => {
    [identity, logs] = [to, restored];
    for (const socket of sockets) socket.destroy();
  };
  beforeEach(async () => {
    [identity, logs] = [FIRST, ['1', '2', '3']];
    server = createServer((socket) => {
      sockets.add(socket);
      socket.on('close', () => sockets.delete(socket)).on('error', () => undefined);
      eachLine(socket, (line) => socket.write(`${JSON.stringify(answerTo(line))}\n`));
    });
    server.listen(join(directory, SOCKET_NAME));
    await once(server, 'listening');
  });
  afterEach(() => {
    restore(null, []);
    server.close();
  });

  const follow = (position?: { from: number | null; identity: string | null; key?: string }): FollowedNode =>
    new FollowedNode(directory, () => undefined, new AbortController().signal, position);
  const FOREIGN = { code: 'POSITION_FOREIGN' };

  test.each([
    ['it is another', RESTORED, ['1', '2', 'x', '4'], false],
    ['it is another, in a cluster with the same identity', FIRST, ['1', '2', 'x', '4'], false],
    ['it is gone', RESTORED, ['1', '2'], false],
    ['it is the same', RESTORED, ['1', '2', '3', '4'], true],
  ])('continues only if the last read log is unchanged: %s', async (_, to, restored, goesOn) => {
    const node = follow();
    await node.list(1, 10);
    restore(to, restored);
    if (goesOn) expect((await node.list(4, 10)).logs).toMatchObject([{ index: 4 }]);
    else await expect(node.committedIndex()).rejects.toMatchObject(FOREIGN);
    node.close();
  });

  test('fails with POSITION_FOREIGN if it has skipped logs of other keys, which may be of its key now', async () => {
    const node = follow({ from: 1, identity: null, key: 'a' });
    expect(await node.list(1, 3)).toMatchObject({ logs: [{ index: 1 }], next: 4 });
    restore(RESTORED, ['1', 'x', 'y', '4']);
    await expect(node.committedIndex()).rejects.toMatchObject(FOREIGN);
    node.close();
  });

  test('fails with POSITION_FOREIGN from a position in another cluster, or beyond the log', async () => {
    for (const position of [
      { from: 2, identity: RESTORED },
      { from: 5, identity: FIRST },
    ])
      await expect(follow(position).committedIndex()).rejects.toMatchObject(FOREIGN);
    const node = follow({ from: 4, identity: FIRST });
    expect(await node.committedIndex()).toBe(3);
    node.close();
  });

  test('waits until the node knows its cluster', async () => {
    const node = follow();
    await node.list(1, 10);
    restore(null, []);
    const request = node.committedIndex();
    await once(server, 'connection');
    restore(FIRST, ['1', '2', '3', '4']);
    expect(await request).toBe(4);
    node.close();
  });
});
