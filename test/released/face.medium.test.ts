import { readFileSync } from 'node:fs';
import { asksForMore, growsType, isHeld } from '../face/lineHolds';
import { parameterMutants } from '../face/parameterMutants';
import { BY_TS_NODE } from '../support/processes/programs';
import { runToEnd } from '../support/processes/StartedProgram';
import { REPOSITORY } from '../support/repository';
import { EXCEPTIONS, RENAMED, RETYPED } from './faceExceptions';
import { sample, VERSIONS, type Version } from './samples';

/**
 * Programs that were written for a release keep working: what they could name then is there now. test/face/lineHolds.ts
 * says what is held of a line, and what is prose.
 */

let today: string[];
beforeAll(async () => {
  const { status, stdout, stderr } = await runToEnd([
    process.execPath,
    ...BY_TS_NODE,
    'test/face/face.ts',
    REPOSITORY,
  ]);
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  today = linesOf(stdout);
});

function linesOf(text: string): string[] {
  return text.trimEnd().split('\n');
}

function faceOf(version: Version): string[] {
  const face = linesOf(readFileSync(sample('face.txt', version), 'utf8'));
  // Fields of recorded answers: they are held by a replay.
  return face.filter((line) => !line.startsWith('json '));
}

/** What a line of the library is about, as `TCPMokka#.step`. */
function nameOf(line: string): string {
  return /^library \. (?:protected )?([^:?(]+)/.exec(line)?.[1] ?? line;
}

/** A released line whose type has today's names. */
function renamed(line: string): string {
  return line.replace(/inner \w+|: .*/g, (type) => type.replace(/\w+/g, (word) => RENAMED.get(word) ?? word));
}

/** A released line of a type that was not exported, as it reads once that type is. */
function exported(line: string): string {
  return line.replace(' inner ', ' ');
}

/** The ways in which a released line may read today. */
function spellingsOf(line: string): string[] {
  const retyped = RETYPED.map(([before, now]) => line.replace(before, now));
  return [...new Set([line, renamed(line), exported(line), ...retyped])];
}

test.each(['inner OnDurable | null', 'HardState.added: number'])(
  'a type that was renamed or exported since its release must not grow: %s',
  (line) => {
    expect(growsType(`library . ${line}`, faceOf('0.6.0').flatMap(spellingsOf))).toBe(true);
  },
);

test.each(VERSIONS)(
  'the public interface of %s is unchanged for its programs, apart from the listed exceptions',
  (version) => {
    const released = faceOf(version);
    expect(released.map(nameOf)).toEqual(expect.arrayContaining(['LogApi#.push', 'TCPMokka#.onTick']));
    // 0.6.0 gave earlier types required members, and unions more cases. No later release may do that.
    const mayGrow = VERSIONS.indexOf(version) < VERSIONS.indexOf('0.6.0');
    const holds = (line: string) => isHeld(line, today, released, mayGrow);
    const spellings = released.flatMap(spellingsOf);
    const broken = [
      ...released.filter((line) => !spellingsOf(line).some(holds)),
      ...today.filter(
        (line) => asksForMore(line, released) || (!mayGrow && growsType(line, spellings, today)),
      ),
    ];
    expect(new Set(broken.map(nameOf))).toEqual(new Set(EXCEPTIONS[version]));
  },
);

test('no function, method or constructor of 0.7.0 is held if its parameters change in number or type', () => {
  const released = faceOf('0.7.0').filter((line) => line.startsWith('library '));
  const mutants = released.flatMap((line) => parameterMutants(line).map((mutant) => ({ line, mutant })));
  expect(mutants.length).toBeGreaterThan(1000);
  expect(mutants.filter(({ line, mutant }) => isHeld(line, [mutant], [], false))).toEqual([]);
});

test('the declarations add no protected member and no LogApi member to those released', () => {
  const released = new Set(VERSIONS.flatMap(faceOf).map(nameOf));
  const internals = today.filter((line) => /^library \. (protected |LogApi#)/.test(line));
  expect(internals.map(nameOf).filter((name) => !released.has(name))).toEqual([]);
});

// A program with `declaration: true` does not compile if it infers a type that it cannot import (TS2742).
test('each type that a module names for the first time is exported by that module', () => {
  const innerTypesOf = (lines: string[]) =>
    new Set(lines.flatMap((line) => /^library \S+ inner \w+/.exec(line) ?? []));
  const released = innerTypesOf(VERSIONS.flatMap(faceOf).map(renamed));
  expect([...innerTypesOf(today)].filter((type) => !released.has(type))).toEqual([]);
});
