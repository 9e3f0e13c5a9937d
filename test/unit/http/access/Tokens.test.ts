import { chmodSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { Socket } from 'node:net';
import { join } from 'node:path';
import { TOKENS_MAX } from '../../../../src/limits/http';
import { Authorizer, type AdmittedRequest } from '../../../../src/http/access/Authorizer';
import {
  type Grant,
  type Scope,
  randomToken,
  formatTokenFile,
  hashToken,
  readTokenFile,
} from '../../../../src/http/access/tokenFile';
import { Tokens } from '../../../../src/http/access/Tokens';
import { writeTokens } from '../../../support/fakes/FakeHttpNode';
import { temporaryFolder } from '../../../support/temporaryFolder';

let directory: string;
let path: string;
let unreadable: Error[];
let tokens: Tokens;

beforeEach(() => {
  directory = temporaryFolder();
  path = join(directory, 'tokens.json');
  unreadable = [];
  tokens = new Tokens(path, 'given', (error) => unreadable.push(error));
});
afterEach(() => {
  tokens.close();
});

describe('a token file that a node polls', () => {
  test('may be created after the start', async () => {
    await tokens.open();
    expect(tokens.grantOf('given')?.scopes).toContain('admin');
    writeTokens(path, ['read']);
    await tokens['poll']();
    expect(tokens.grantOf('token-of-read')?.scopes).toEqual(['read']);
    expect(tokens.grantOf('given')?.scopes).toContain('admin');
  });

  test('revokes its tokens when it is removed, but not the token of the constructor', async () => {
    writeTokens(path, ['read']);
    await tokens.open();
    rmSync(path);
    await tokens['poll']();
    expect(tokens.grantOf('token-of-read')).toBeNull();
    expect(tokens.grantOf('given')?.scopes).toContain('admin');
    expect(unreadable).toEqual([]);
  });

  test('keeps its last tokens while it is unreadable, and that is reported once', async () => {
    writeTokens(path, ['read']);
    await tokens.open();
    writeFileSync(path, 'half of a fi');
    await tokens['poll']();
    await tokens['poll']();
    expect(tokens.grantOf('token-of-read')?.scopes).toEqual(['read']);
    expect(unreadable).toMatchObject([{ code: 'BAD_KEY' }]);
    writeTokens(path, ['append']);
    await tokens['poll']();
    expect(tokens.grantOf('token-of-read')).toBeNull();
    expect(tokens.grantOf('token-of-append')?.scopes).toEqual(['append']);
  });
});

test('a token file that is open to other users removes tokens, and adds or widens none', async () => {
  const stored = (token: string, scope: Scope) => ({
    sha256: hashToken(token).toString('hex'),
    scopes: [scope],
  });
  const valid = () => ['kept', 'stolen', 'widened', 'added'].filter((token) => tokens.grantOf(token));
  const before = ['kept', 'stolen', 'widened'].map((token) => stored(token, 'read'));
  writeFileSync(path, formatTokenFile(before), { mode: 0o600 });
  await tokens.open();
  chmodSync(path, 0o644);
  for (const listed of [
    [stored('kept', 'read'), stored('widened', 'admin'), stored('added', 'read')],
    before,
  ]) {
    writeFileSync(path, formatTokenFile(listed));
    await tokens['poll']();
    expect([valid(), tokens.problem]).toEqual([['kept'], expect.stringContaining('takes no new')]);
  }
  chmodSync(path, 0o600);
  await tokens['poll']();
  expect([valid(), tokens.problem]).toEqual([['kept', 'stolen', 'widened'], null]);
});

test('a changed token file that does not parse loses its tokens after a minute, until it is mended', async () => {
  const now = jest.spyOn(performance, 'now');
  const stateAt = async (ms: number) => {
    now.mockReturnValue(ms);
    await tokens['poll']();
    return [tokens.grantOf('token-of-read') !== null, tokens.problem?.split(':')[0]];
  };
  writeTokens(path, ['read']);
  await tokens.open();
  writeFileSync(path, '{');
  const warned = [true, 'This node will refuse all tokens of its file after 60 s'];
  expect([await stateAt(0), await stateAt(59_999)]).toEqual([warned, warned]);
  expect(await stateAt(60_000)).toEqual([false, 'This node refuses all tokens of its file']);
  expect(tokens.grantOf('given')).not.toBeNull();
  writeTokens(path, ['read']);
  expect(await stateAt(61_000)).toEqual([true, undefined]);
  writeFileSync(path, '[');
  expect(await stateAt(62_000)).toEqual(warned);
  now.mockRestore();
});

test('a token file that is replaced by one of the same length is read again', async () => {
  writeTokens(path, ['read']);
  await tokens.open();
  const sha256 = hashToken('another').toString('hex');
  writeFileSync(`${path}.new`, formatTokenFile([{ sha256, scopes: ['read'] }]), { mode: 0o600 });
  renameSync(`${path}.new`, path);
  await tokens['poll']();
  expect([tokens.grantOf('token-of-read')?.scopes, tokens.grantOf('another')?.scopes]).toEqual([
    undefined,
    ['read'],
  ]);
});

test('a token file whose stat fails keeps its last tokens, and that is reported once', async () => {
  const inside = join(directory, 'inside');
  mkdirSync(inside);
  writeTokens(join(inside, 'tokens.json'), ['read']);
  const deeper = new Tokens(join(inside, 'tokens.json'), null, (error) => unreadable.push(error));
  await deeper.open();
  rmSync(inside, { recursive: true });
  writeFileSync(inside, 'no directory');
  for (let poll = 0; poll < 3; poll++) await deeper['poll']();
  expect(deeper.grantOf('token-of-read')?.scopes).toEqual(['read']);
  expect(unreadable).toMatchObject([{ code: 'BAD_KEY' }]);
  await expect(deeper.open()).rejects.toMatchObject({ code: 'BAD_KEY' });
  deeper.close();
});

describe('readTokenFile', () => {
  const stored = { sha256: hashToken('a').toString('hex'), scopes: ['read'] as const };
  test.each<[string, object[]]>([
    ['a token without a scope', [{ ...stored, scopes: [] }]],
    ['an unknown scope', [{ ...stored, scopes: ['write'] }]],
    ['an unknown field', [{ ...stored, expires: 1 }]],
    ['too many tokens', Array.from({ length: TOKENS_MAX + 1 }, () => stored)],
  ])('refuses %s with BAD_KEY', (_, list) => {
    writeFileSync(path, JSON.stringify({ tokens: list }), { mode: 0o600 });
    expect(() => readTokenFile(path)).toThrow(expect.objectContaining({ code: 'BAD_KEY' }) as Error);
  });

  test('accepts TOKENS_MAX tokens', () => {
    writeFileSync(path, formatTokenFile(Array.from({ length: TOKENS_MAX }, () => stored)), { mode: 0o600 });
    expect(readTokenFile(path)).toHaveLength(TOKENS_MAX);
  });
});

/** Checks a request on a new connection. */
function authorize(known: Tokens, authorization: string, scope: Scope): void {
  new Authorizer(known).check({ headers: { authorization }, socket: new Socket() }, scope);
}

test('a new token has 256 bits, and Bearer is accepted in any case and with extra spaces', () => {
  const token = randomToken();
  expect(Buffer.from(token, 'base64url')).toHaveLength(32);
  for (const drawn of [token, 'a.b~c+d/e-f==']) {
    const known = new Tokens(null, drawn, () => undefined);
    for (const authorization of [`Bearer ${drawn}`, `bearer   ${drawn} `])
      expect(() => authorize(known, authorization, 'read')).not.toThrow();
  }
});

test.each([
  ['Bearer nobody', 401, 'error="invalid_token"'],
  ['Bearer given and more', 401, 'realm'],
  ['Bearer token-of-read', 403, 'scope="append"'],
])('%s is refused with its status and a challenge', async (authorization, status, challenge) => {
  writeTokens(path, ['read']);
  await tokens.open();
  expect(() => authorize(tokens, authorization, 'append')).toThrow(
    expect.objectContaining({
      status,
      headers: { 'www-authenticate': expect.stringContaining(challenge) as string },
    }) as Error,
  );
});

describe('the cached authorization of a connection', () => {
  const socket = new Socket();
  let authorizer: Authorizer;
  const outcomeOf = (authorization: string, scope: Scope = 'read'): string => {
    try {
      authorizer.check({ headers: { authorization }, socket }, scope);
      return 'let in';
    } catch (thrown) {
      return (thrown as { code: string }).code;
    }
  };
  beforeEach(async () => {
    writeTokens(path, ['read', 'append']);
    await tokens.open();
    authorizer = new Authorizer(tokens);
  });

  test('is reused without hashing, and grants only its own scopes', () => {
    const hashed = jest.spyOn(tokens, 'grantOf');
    for (let request = 0; request < 3; request++) expect(outcomeOf('Bearer token-of-read')).toBe('let in');
    expect(outcomeOf('Bearer token-of-read', 'append')).toBe('FORBIDDEN');
    expect(hashed).toHaveBeenCalledTimes(1);
    expect(outcomeOf('Bearer token-of-append', 'append')).toBe('let in');
    expect(outcomeOf('Bearer token-of-rea')).toBe('UNAUTHENTICATED');
    expect(outcomeOf('Bearer token-of-reax')).toBe('UNAUTHENTICATED');
    expect(outcomeOf('')).toBe('UNAUTHENTICATED');
  });

  test('is dropped when its token is revoked', async () => {
    expect(outcomeOf('Bearer token-of-read')).toBe('let in');
    writeTokens(path, ['append']);
    await tokens['poll']();
    expect(outcomeOf('Bearer token-of-read')).toBe('UNAUTHENTICATED');
    writeTokens(path, ['append', 'read']);
    await tokens['poll']();
    expect(outcomeOf('Bearer token-of-read')).toBe('let in');
    rmSync(path);
    await tokens['poll']();
    expect(outcomeOf('Bearer token-of-read')).toBe('UNAUTHENTICATED');
  });
});

test.each([
  [{ scopes: ['read'], prefixes: [] }, 'must not be empty'],
  [{ scopes: ['read'], prefixes: [''] }, 'must not be empty'],
  [{ scopes: ['read'], prefixes: ['\ud83d'] }, 'the beginning of a key'],
  [{ scopes: ['admin'], prefixes: ['a'] }, 'takes no prefix'],
  [{ scopes: ['read'], prefixes: 'a' }, 'must hold'],
  [{ scopes: ['read'], prefixes: null }, 'must hold'],
  [{ scopes: ['read'], prefix: 'a' }, 'must hold'],
])('a file with the token %j is refused, and never grants all keys', (grant, reason) => {
  writeFileSync(path, JSON.stringify({ tokens: [{ sha256: '0'.repeat(64), ...grant }] }), { mode: 0o600 });
  expect(() => readTokenFile(path)).toThrow(reason);
});

function writeGrants(...grants: Partial<Grant>[]): void {
  const sha256 = hashToken('token').toString('hex');
  const stored = grants.map((grant) => ({ sha256, scopes: ['read' as const], ...grant }));
  writeFileSync(path, formatTokenFile(stored), { mode: 0o600 });
}

test('a prefix may be as long as a key, and the prefixes of a later token are counted in bytes too', () => {
  const longest = { prefixes: ['é'.repeat(512)] };
  writeGrants(longest, { prefixes: [...longest.prefixes, 'ü'.repeat(512)] });
  expect(() => readTokenFile(path)).toThrow(/token 2: .*2048 bytes together/);
});

test('of the requests of one token, those end that began with other prefixes than it has now', async () => {
  writeGrants({ prefixes: ['new/'] });
  await tokens.open();
  const incoming = { headers: { authorization: 'Bearer token' }, socket: new Socket() };
  const requests = [['new/'], ['old/'], ['new/', 'old/'], undefined].map((prefixes) => ({
    exchange: { incoming, refuse: jest.fn() },
    scope: 'read',
    prefixes,
  }));
  new Authorizer(tokens).checkAgain(requests as unknown as AdmittedRequest[]);
  expect(requests.map(({ exchange }) => exchange.refuse.mock.calls.length)).toEqual([0, 1, 1, 1]);
});

test('a token file that is open to other users removes a token whose prefixes have changed', async () => {
  writeGrants({ prefixes: ['a/', 'b/'] });
  await tokens.open();
  chmodSync(path, 0o644);
  writeGrants({ prefixes: ['a/'] });
  await tokens['poll']();
  expect(tokens.grantOf('token')).toBeNull();
});

test('a token file that parses again after a minute gets its tokens back, even if it is open to other users', async () => {
  const now = jest.spyOn(performance, 'now');
  const isValidAt = async (ms: number) => {
    now.mockReturnValue(ms);
    await tokens['poll']();
    return tokens.grantOf('token') !== null;
  };
  writeGrants({});
  await tokens.open();
  chmodSync(path, 0o644);
  writeFileSync(path, '{');
  expect([await isValidAt(0), await isValidAt(60_000)]).toEqual([true, false]);
  writeGrants({});
  expect([await isValidAt(61_000), tokens.problem]).toEqual([true, expect.stringContaining('takes no new')]);
  now.mockRestore();
});
