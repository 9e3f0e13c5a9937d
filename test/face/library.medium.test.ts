import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { newFolder } from '../released/samples';
import { libraryLines } from './library';

const DECLARATIONS = `
  interface Settings { port: number }
  interface Snapshot { index: number }
  interface Pages extends Iterable<string> { kind: Kind }
  interface Parts { count: number }
  declare const enum Kind { Log, Trim }
  type OnDone = (failed: boolean) => void;
  declare class Store {
    constructor(settings: Settings);
    static from(snapshot: Snapshot): Store;
    read(done: OnDone): Pages;
    protected parts: Parts;
  }
  export { Store };
`;

test('the face lists the inner types that the public part of a class names', () => {
  const clone = newFolder();
  writeFileSync(join(clone, 'index.d.ts'), DECLARATIONS);
  const lines = libraryLines(clone, { types: 'index.d.ts', scripts: {} });
  expect(lines.flatMap((line) => line.split(' inner ').slice(1)).sort()).toEqual([
    'Kind | Kind.Log',
    'Kind | Kind.Trim',
    'OnDone | (failed: boolean) => void',
    'Pages.[iterator]: unknown',
    'Pages.kind: Kind',
    'Settings.port: number',
    'Snapshot.index: number',
  ]);
});
