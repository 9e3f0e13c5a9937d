import { runInNewContext } from 'node:vm';
import { createLogger } from 'bunyan';
import ts from 'typescript';
import type * as Library from '../../src';
import { freePort } from '../support/ports';
import { moduleIn, TODAY, unpackRelease, type Release } from './Release';
import { newFolder, ownerOf, VERSIONS, type Version } from './samples';

/**
 * A program's subclass may use any name that its release left free. A later member of that name would overwrite the program's, or be
 * overwritten. The declarations omit `@internal` members, so this test reads the compiled classes.
 */

/** Public members that programs of 0.6.0 need. docs/upgrading.md lists them. */
const GAINED: Partial<Record<Version, readonly string[]>> = {
  '0.5.0': [
    'DurableLogStore.keepsRuns',
    'LmdbLogStore.keepsRuns',
    'LogClient.clusterIdentity',
    'LogClient.transaction',
    'MemoryLogStore.keepsRuns',
  ],
};

/** The names that a class and its base classes define, or use on `this`. Symbols are no names. */
function membersOf(value: unknown): string[] {
  if (typeof value !== 'function' || value.prototype === undefined) return [];
  const statics = Object.getOwnPropertyNames(value).map((name) => `static ${name}`);
  const names = [...statics, ...Object.getOwnPropertyNames(value.prototype)];
  const visit = (node: ts.Node): void => {
    // There, `this` is no instance of the class.
    if (isStatic(node) || (ts.isFunctionLike(node) && ts.isObjectLiteralExpression(node.parent))) return;
    for (const key of keysIn(node)) if (ts.isIdentifier(key) || ts.isStringLiteral(key)) names.push(key.text);
    node.forEachChild(visit);
  };
  visit(ts.createSourceFile('class.js', `(${value.toString()})`, ts.ScriptTarget.Latest, true));
  return [...names, ...membersOf(Object.getPrototypeOf(value))];
}

function isStatic(node: ts.Node): boolean {
  return ts.isClassElement(node) && (ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Static) !== 0;
}

/** The keys in a field's declaration, `this.key`, `this['key']` and `Object.assign(this, { key })`. */
function keysIn(node: ts.Node): ts.Node[] {
  if (ts.isPropertyDeclaration(node)) return [node.name];
  if (node.kind !== ts.SyntaxKind.ThisKeyword) return [];
  const { parent } = node;
  if (ts.isPropertyAccessExpression(parent)) return [parent.name];
  if (ts.isElementAccessExpression(parent)) return [parent.argumentExpression].filter(ts.isStringLiteral);
  if (!ts.isCallExpression(parent) || !parent.getText().startsWith('Object.assign(this,')) return [];
  const sources = parent.arguments.filter(ts.isObjectLiteralExpression);
  return sources.flatMap(({ properties }) => properties.flatMap(({ name }) => name ?? []));
}

function gainedMembers(released: unknown, today: unknown): string[] {
  const before = new Set(membersOf(released));
  return [...new Set(membersOf(today))].filter(
    (name) => !before.has(name) && !name.startsWith('mokka-cluster:'),
  );
}

function exportsOf(release: Release, path: string) {
  return moduleIn(release, path) as Record<string, unknown>;
}

test.each(VERSIONS.slice(VERSIONS.indexOf('0.5.0')))(
  'no class that %s exports has gained a member that a subclass could overwrite',
  (version) => {
    const release = unpackRelease(version);
    const gained = ['index', 'client/index'].flatMap((path) =>
      Object.entries(exportsOf(release, path)).flatMap(([name, released]) =>
        gainedMembers(released, exportsOf(TODAY, path)[name]).map((member) => `${name}.${member}`),
      ),
    );
    expect(gained.sort()).toEqual(GAINED[version] ?? []);
  },
);

test.each([
  ['name; open; get length() {}', ['length', 'name', 'open']],
  ['static added = 1', ['static added']],
  ["[KEY]() { this['a'] = 1; Object.assign(this, { b: 1 }); return { f: () => this.c }; }", ['a', 'b', 'c']],
  ['[KEY]() { this[KEY] = { f() { return this.other; } }; }', []],
])('with `%s`, a class gains %j', (members, gained) => {
  const classWith = (more: string): unknown =>
    runInNewContext(`(class Store { static open = 1; ${more} })`, { KEY: Symbol() });
  expect(gainedMembers(classWith(''), classWith(members))).toEqual(gained);
});

test('the comparison finds the private fields and methods that 0.6.0 gave the base classes of TCPMokka', () => {
  const [before, after] = (['0.5.0', '0.6.0'] as const).map(
    (version) => exportsOf(unpackRelease(version), 'index')['TCPMokka'],
  );
  expect(gainedMembers(before, after)).toEqual(expect.arrayContaining(['flusher', 'lateAppends', 'wrote']));
});

const { DurableLogStore, generateKeyPair, MemoryLogStore, TCPMokka } = moduleIn(
  TODAY,
  'index',
) as typeof Library;

async function expectStoresLog(Node: typeof TCPMokka, store: Library.LogStore): Promise<void> {
  const { publicKey, secretKey, votingKey: privateKey } = generateKeyPair();
  const address = `tcp://127.0.0.1:${await freePort()}/${publicKey}`;
  const logger = createLogger({ name: 'own', streams: [] });
  const settings = { address, members: [address], heartbeat: 50, electionTimeout: 200 };
  const node = new Node({ ...settings, logger, store, privateKey, secretKey });
  node.connect();
  try {
    expect(await node.logApi.push('key', { value: 'value' })).toMatchObject({ index: 1 });
  } finally {
    await node.disconnect();
  }
}

test('a node and a store whose own members have the names that 0.6.0 took store a log', async () => {
  class OwnNode extends TCPMokka {
    flusher = null;
    readerReports = null;
    renewalRequests = null;
    lateAppends = null;
    wrote = null;
  }
  class OwnStore extends MemoryLogStore {
    get space(): never {
      throw new Error('the node has read a member of the program');
    }
  }
  await expectStoresLog(OwnNode, new OwnStore());
});

test('a store in a Proxy that takes each key for a text stores a log', async () => {
  const store = await DurableLogStore.open({ directory: newFolder(), ...ownerOf(0) });
  const labels = new Set<string>();
  const get = (target: object, key: string, proxy: unknown): unknown => {
    labels.add(`store.${key}`);
    return Reflect.get(target, key, proxy);
  };
  await expectStoresLog(TCPMokka, new Proxy<Library.LogStore>(store, { get })).finally(() => store.close());
  expect(labels).toContain('store.append');
});
