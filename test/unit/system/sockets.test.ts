import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { join, relative } from 'node:path';
import { text } from 'node:stream/consumers';
import { PIPE_SECRET_MS_MAX } from '../../../src/limits/prompt';
import { NamedPipes } from '../../../src/system/NamedPipes';
import { unixSockets } from '../../../src/system/unixSockets';
import { temporaryFolder } from '../../support/temporaryFolder';

let temporary = '';
jest.mock('node:os', () => ({ ...jest.requireActual<object>('node:os'), tmpdir: () => temporary }));

const NAME = 'commands.sock';

let directory: string;
let server: Server;
let pipes: NamedPipes;
let served: number;
beforeEach(() => {
  // These tests use Unix sockets as pipes, and TMPDIR may be too long for a socket's path.
  directory = temporaryFolder('/tmp');
  pipes = new NamedPipes(join(directory, 'pipe-'));
  server = createServer();
  served = 0;
});
afterEach(() => {
  jest.useRealTimers();
  server.close();
});

function echo(client: Socket): void {
  served++;
  client.on('error', () => undefined).once('data', (data) => client.end(data));
}

function pipePath(): string {
  return join(directory, `pipe-${readFileSync(join(directory, NAME)).toString('hex', 0, 16)}`);
}

/** Ends the server as a kill does, which leaves the file, and lets another take the pipe's name. */
async function replaceServer(serve: (client: Socket) => void): Promise<void> {
  await once(server.close(), 'close');
  server = createServer((client) => serve(client.on('error', () => undefined)));
  await once(server.listen(pipePath()), 'listening');
}

describe('a named pipe', () => {
  beforeEach(() => pipes.listen(server, directory, NAME, echo));

  test('whose file a client can read carries its bytes, and no secret', async () => {
    const socket = await pipes.connect(directory, NAME);
    socket.write('info\n');
    expect(await text(socket)).toBe('info\n');
  });

  test.each([
    ['a wrong secret', 'x'.repeat(16)],
    ['half a secret', 'x'.repeat(8)],
    ['nothing', ''],
  ])('closes on a client that sends %s, and sends it nothing', async (_what, sent) => {
    expect(await text(connect(pipePath()).end(sent))).toBe('');
    expect(served).toBe(0);
  });

  test('has its secrets in a file that is closed to other users', () => {
    expect(statSync(join(directory, NAME)).mode & 0o077).toBe(0);
  });

  test('is recognised by its file, even one that a crash has emptied, and no other file is mistaken for it', () => {
    const path = join(directory, NAME);
    expect(pipes.isSocket(statSync(path))).toBe(true);
    writeFileSync(path, '');
    expect(pipes.isSocket(statSync(path))).toBe(true);
    writeFileSync(path, 'notes');
    expect(pipes.isSocket(statSync(path))).toBe(false);
  });

  test('closes on a client that stays silent', async () => {
    jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate'] });
    const answer = text(connect(pipePath()));
    await once(server, 'connection');
    jest.advanceTimersByTime(PIPE_SECRET_MS_MAX);
    expect([await answer, served]).toEqual(['', 0]);
  });

  test('that another process has taken over is refused, even if that process repeats the secret', async () => {
    await replaceServer(echo);
    await expect(pipes.connect(directory, NAME)).rejects.toMatchObject({ code: 'ECONNRESET' });
  });

  test('whose process does not answer passes a probe, and fails a connection with ETIMEDOUT', async () => {
    await replaceServer((client) => client.resume());
    await pipes.probe(directory, NAME);
    jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate'] });
    const connecting = pipes.connect(directory, NAME);
    jest.advanceTimersByTime(PIPE_SECRET_MS_MAX);
    await expect(connecting).rejects.toMatchObject({ code: 'ETIMEDOUT' });
  });

  test('whose process has ended, or whose file is empty, fails a probe', async () => {
    await once(server.close(), 'close');
    await expect(pipes.probe(directory, NAME)).rejects.toMatchObject({ code: 'ENOENT' });
    writeFileSync(join(directory, NAME), '');
    await expect(pipes.probe(directory, NAME)).rejects.toMatchObject({ code: 'ECONNREFUSED' });
  });
});

describe('a Unix socket with a long path', () => {
  let long: string;
  beforeEach(() => {
    long = join(directory, 'd'.repeat(120));
    mkdirSync(long);
  });

  test.each([
    ['missing', () => join(directory, 'missing')],
    ['too long', () => long],
    ['short', () => directory],
  ])('works when TMPDIR is %s, and leaves nothing there', async (_how, folder) => {
    temporary = folder();
    await unixSockets.listen(server, long, NAME, echo);
    const socket = await unixSockets.connect(long, NAME);
    socket.write('info\n');
    expect(await text(socket)).toBe('info\n');
    expect(readdirSync(directory, { recursive: true, encoding: 'utf8' })).toHaveLength(2);
  });

  test.each([
    ['is relative', () => relative(process.cwd(), long)],
    ['is long only in bytes', () => mkdtempSync(join(directory, 'é'.repeat(45)))],
  ])('is made in its directory when the path %s', async (_how, pathOf) => {
    temporary = directory;
    const path = pathOf();
    await unixSockets.listen(server, path, NAME, echo);
    expect(readdirSync(path)).toEqual([NAME]);
  });

  test('names TMPDIR when no link to it is short enough', async () => {
    temporary = join(directory, 'missing');
    await expect(unixSockets.listen(server, long, 'n'.repeat(90), echo)).rejects.toMatchObject({
      code: 'STORE_FAILED',
      message: expect.stringContaining('set TMPDIR') as unknown,
    });
  });
});
