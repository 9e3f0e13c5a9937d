/**
 * The public face of a built clone: what programs can name of it, one thing a line, sorted. A release keeps it as face.txt
 * beside its other samples:
 *
 *   npx ts-node test/face/face.ts CLONE SAMPLES > test/released/COMMIT/face.txt
 *
 * SAMPLES is the folder with that release's lines.json; without it the fields of the answers at a prompt are left out.
 */
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { answerLines } from './answers';
import { commandLines } from './commands';
import { configurationLines } from './configuration';
import { httpLines } from './http';
import { libraryLines } from './library';

/** What the face needs of a package.json. That of 0.1.0 has neither `bin` nor `exports`. */
export interface Manifest {
  readonly types: string;
  readonly bin?: Readonly<Record<string, string>>;
  readonly exports?: Readonly<Record<string, string | { readonly types: string }>>;
  readonly scripts: Readonly<Record<string, string>>;
}

async function faceOf(clone: string, samples: string | undefined): Promise<string[]> {
  const manifest = JSON.parse(readFileSync(join(clone, 'package.json'), 'utf8')) as Manifest;
  // These are other processes', and run while the types are read here.
  const commands = commandLines(clone, manifest);
  const lines = [
    ...libraryLines(clone, manifest),
    // 0.1.0 has no HTTP, and no page of settings.
    ...(manifest.bin === undefined ? [] : [...httpLines(clone), ...configurationLines(clone)]),
    ...(samples === undefined ? [] : answerLines(samples)),
    ...(await commands),
  ];
  return [...new Set(lines.map((line) => line.replace(/\s+/g, ' ').replaceAll(clone, '').trim()))].sort();
}

async function main([clone = '.', samples]: readonly string[]): Promise<void> {
  const lines = await faceOf(resolve(clone), samples);
  process.stdout.write(`${lines.join('\n')}\n`);
}

void main(process.argv.slice(2));
