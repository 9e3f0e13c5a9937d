import { execFileSync } from 'node:child_process';
import { closeSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { givenToken, remoteClusterOf } from '../../../../src/cli/remote/remoteCluster';
import { toError } from '../../../../src/shared/errors';
import { PIPE_WAIT_MS_MAX } from '../../../../src/config/input/textFile';
import { temporaryFolder } from '../../../support/temporaryFolder';

const SECRET = 'the-secret_1';

let directory: string;
beforeEach(() => (directory = temporaryFolder()));

function fileWith(content: string | Buffer): string {
  writeFileSync(join(directory, 'file'), content);
  return join(directory, 'file');
}

function refusalOf(attempt: () => unknown): string {
  try {
    attempt();
  } catch (thrown) {
    expect(thrown).toMatchObject({ code: 'BAD_ARGUMENT' });
    return toError(thrown).message;
  }
  throw new Error('it was not refused');
}

test('addresses with spaces, last slashes and repetitions are each taken once, in their order', () => {
  const cluster = remoteClusterOf({ url: ' https://b:1/, http://a:2/log/ ,,HTTPS://B:1' }, {});
  expect(cluster?.endpoints).toEqual(['https://b:1', 'http://a:2/log']);
});

test.each([
  '',
  ',',
  'host:2100',
  'tcp://host:2000',
  'http://',
  `http://me:${SECRET}@a`,
  `http://a?t=${SECRET}`,
])('--url %j is refused with an example, and without a secret', (url) => {
  const message = refusalOf(() => remoteClusterOf({ url }, {}));
  expect(message).toMatch(/^--url .* like http:/);
  expect(message).not.toContain(SECRET);
});

test('a token file with a byte-order mark and CRLF is read, and counts before MOKKA_TOKEN', () => {
  expect(givenToken({ 'token-file': fileWith(`\uFEFF${SECRET}\r\n`) }, { MOKKA_TOKEN: 'other' })).toBe(
    SECRET,
  );
  expect(givenToken({}, { MOKKA_TOKEN: `${SECRET}\r` })).toBe(SECRET);
  expect(givenToken({}, { MOKKA_TOKEN: '' })).toBeUndefined();
});

test.each([
  ['is not UTF-8', () => fileWith(Buffer.from(`\uFEFF${SECRET}`, 'utf16le'))],
  ['is empty', () => fileWith('\n')],
  ['other than a token', () => fileWith(`Bearer ${SECRET}`)],
  ['does not exist', () => SECRET],
])('a token file is refused with "%s", and without the token', (cause, path) => {
  const message = refusalOf(() => givenToken({ 'token-file': path() }, {}));
  expect(message).toContain(cause);
  expect(message).not.toContain(SECRET);
});

describe('the file of --ca', () => {
  const pems = rootCertificates.slice(0, 2).map((pem) => `${pem.trim()}\n`);
  const caOf = (content: string | Buffer): string | undefined =>
    remoteClusterOf({ url: 'https://a', ca: fileWith(content) }, {})?.ca;
  const withoutLineEnds = (text = ''): string => text.replaceAll('\n', '');

  test('gives all its certificates, in spite of a byte-order mark, CRLF and comments', () => {
    const ca = caOf(`\uFEFF${pems.join('# the next\n')}`.replaceAll('\n', '\r\n'));
    expect(withoutLineEnds(ca)).toBe(withoutLineEnds(pems.join('')));
  });

  test.each([
    ['in UTF-8', Buffer.from(pems.join(''), 'utf16le')],
    ['has no certificate', SECRET],
    ['damaged', '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----'],
  ])('is refused with "%s"', (cause, content) => {
    expect(refusalOf(() => caOf(content))).toContain(cause);
  });
});

test('a pipe of --token-file that its writer never closes is refused after the time limit', () => {
  const path = join(directory, 'pipe');
  execFileSync('mkfifo', [path]);
  const writer = openSync(path, 'r+');
  let now = 0;
  const clock = jest.spyOn(performance, 'now').mockImplementation(() => (now += PIPE_WAIT_MS_MAX / 2));
  try {
    expect(refusalOf(() => givenToken({ 'token-file': path }, {}))).toContain('did not end within');
  } finally {
    clock.mockRestore();
    closeSync(writer);
  }
});

test('a named pipe of --token-file is read when its writer comes late', () => {
  const path = join(directory, 'late');
  execFileSync('mkfifo', [path]);
  const pause = jest.spyOn(Atomics, 'wait').mockImplementationOnce(() => {
    writeFileSync(path, SECRET);
    return 'timed-out';
  });
  try {
    expect(givenToken({ 'token-file': path }, {})).toBe(SECRET);
  } finally {
    pause.mockRestore();
  }
});
