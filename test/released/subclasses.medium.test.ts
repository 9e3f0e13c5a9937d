import { createLogger } from 'bunyan';
import ts from 'typescript';
import type * as Library from '../../src';
import { freePort } from '../support/ports';
import { moduleIn, TODAY, unpackRelease, type Release } from './Release';
import { VERSIONS, type Version } from './samples';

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
  const names = [value, value.prototype].flatMap((each) => Object.getOwnPropertyNames(each));
  const visit = (node: ts.Node): void => {
    const isOfThis =
      ts.isPropertyAccessExpression(node) && node.expression.kind === ts.SyntaxKind.ThisKeyword;
    if (
      (isOfThis || ts.isPropertyDeclaration(node)) &&
      (ts.isIdentifier(node.name) || ts.isStringLiteral(node.name))
    )
      names.push(node.name.text);
    node.forEachChild(visit);
  };
  visit(ts.createSourceFile('class.js', `(${value.toString()})`, ts.ScriptTarget.Latest));
  return [...names, ...membersOf(Object.getPrototypeOf(value))];
}

function gainedMembers(released: unknown, today: unknown): string[] {
  const before = new Set(membersOf(released));
  return [...new Set(membersOf(today))].filter((name) => !before.has(name));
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

test('the comparison finds the private fields and methods that 0.6.0 gave the base classes of TCPMokka', () => {
  const [before, after] = (['0.5.0', '0.6.0'] as const).map(
    (version) => exportsOf(unpackRelease(version), 'index')['TCPMokka'],
  );
  expect(gainedMembers(before, after)).toEqual(expect.arrayContaining(['flusher', 'lateAppends', 'wrote']));
});

test('a node and a store whose own members have the names that 0.6.0 took store a log', async () => {
  const { generateKeyPair, MemoryLogStore, TCPMokka } = moduleIn(TODAY, 'index') as typeof Library;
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
  const { publicKey, secretKey, votingKey: privateKey } = generateKeyPair();
  const address = `tcp://127.0.0.1:${await freePort()}/${publicKey}`;
  const logger = createLogger({ name: 'own', streams: [] });
  const settings = { address, members: [address], heartbeat: 50, electionTimeout: 200 };
  const node = new OwnNode({ ...settings, logger, store: new OwnStore(), privateKey, secretKey });
  node.connect();
  try {
    expect(await node.logApi.push('key', { value: 'value' })).toMatchObject({ index: 1 });
  } finally {
    await node.disconnect();
  }
});
