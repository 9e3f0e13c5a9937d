import { typeHolds, type Definitions, type TypeRules } from './typeHolds';

/**
 * What of a face's lines is held. Names are: of exports, members, commands, options, variables, fields, routes, scripts and
 * codes. So is what a program gives and gets by them: types, arguments, units, defaults, ranges. Prose is not: the words that
 * explain a default or a range, and the names that a usage has for its arguments.
 */

interface Kind {
  /** Its first group names the thing, the second one says what it is. */
  readonly pattern: RegExp;
  /** Whether what the thing was for programs of a release is still true of what it is today. */
  readonly holds: (released: string, today: string, rules: TypeRules) => boolean;
}

/** One case of a union. */
const CASE = /^(library \S+ (?:inner )?\w+ \| )(.+)$/;

/** A required member of an interface, a public one of a class, or a static one. */
const REQUIRED_MEMBER = /^(library \S+ (?:inner )?\w+#?\.)[^\s?:]+: /;

/** One overload of a constructor. */
const CONSTRUCTOR = /^(library \S+ new \w+[<(])/;

/** Lines of another kind are held as they are. */
const KINDS: readonly Kind[] = [
  { pattern: /^(library \S+ new \w+)(\(.+)$/, holds: constructorHolds },
  { pattern: /^(library \S+ (?:value |protected |inner )?[^\s:]+): (.+)$/, holds: typeHolds },
  { pattern: CASE, holds: typeHolds },
  { pattern: /^(http .+: body\S* string) (\S+)$/, holds: enumerationHolds },
  { pattern: /^((?:environment|cluster\.json) \S+) ?(.*)$/, holds: limitsHold },
  { pattern: /^((?:command|program) \S+) ?(.*)$/, holds: usageHolds },
  { pattern: /^option (?=.* (--\S+)$)(.+) /, holds: optionHolds },
];

/**
 * What a program must give: a line that is new, and asks for more where a release has the thing that its first group names,
 * breaks the programs of that release. LogStore is what programs may implement.
 */
const DEMANDS = [
  /^(library \S+ (?:\w+(?:Settings|Options)|LogStore)\.)\w+: /,
  /^(http \S+ \S+ takes \S+: body\S*\.)\w+ /,
  /^(http \S+ \S+) (?:path|query|header) [^?]+$/,
  /^(cluster\.json (?:\S+\.)?)\w+ .*default: required/,
  /^(environment )\S+ .*default: required/,
];

/**
 * Whether a released line is there today, as it was or with no more than additions.
 *
 * @param face all lines of the release
 * @param mayGrow see {@link TypeRules}
 */
export function isHeld(
  released: string,
  today: readonly string[],
  face: readonly string[] = [],
  mayGrow = true,
): boolean {
  if (today.includes(released)) return true;
  const rules = {
    released: definitionsIn(released, face, today),
    today: definitionsIn(released, today),
    mayGrow,
  };
  return KINDS.some(({ pattern, holds }) => {
    const [, name, what = ''] = pattern.exec(released) ?? [];
    return today.some((line) => {
      const [, other, now = ''] = pattern.exec(line) ?? [];
      return name !== undefined && other === name && holds(what, now, rules);
    });
  });
}

/** Whether a line of today asks for something that programs of a release do not give. */
export function asksForMore(line: string, released: readonly string[]): boolean {
  const isNew = !released.some((before) => before === line || isSameThing(before, line));
  return (
    isNew &&
    DEMANDS.some((pattern) => {
      const [, place] = pattern.exec(line) ?? [];
      return place !== undefined && released.some((before) => before.startsWith(place));
    })
  );
}

/**
 * Whether a line of today gives a released type a required member, or a released union another case. Then a program's own
 * implementation, or its switch over all cases, no longer compiles. Another overload of a constructor counts too.
 *
 * @param today all lines of today, for the types that a case names
 */
export function growsType(line: string, released: readonly string[], today: readonly string[] = []): boolean {
  const [, owner] = CASE.exec(line) ?? CONSTRUCTOR.exec(line) ?? REQUIRED_MEMBER.exec(line) ?? [];
  if (owner === undefined || released.includes(line)) return false;
  const parts = released.filter((before) => before.startsWith(owner));
  const otherTypes = today.filter((each) => !each.startsWith(owner));
  const isKnown = (before: string) =>
    REQUIRED_MEMBER.test(line)
      ? isSameThing(before, line)
      : isHeld(before, [line, ...otherTypes], released, false);
  return parts.length > 0 && !parts.some(isKnown);
}

/** The types of the module that a line belongs to, each as the first of these faces lists it. */
function definitionsIn(line: string, ...faces: (readonly string[])[]): Definitions {
  const module = line.split(' ', 2).join(' ');
  return (name) => {
    for (const face of faces)
      for (const owner of [`${module} ${name}`, `${module} inner ${name}`]) {
        const after = (start: string) =>
          face.filter((each) => each.startsWith(start)).map((each) => each.slice(start.length));
        const [cases, members] = [after(`${owner} | `), after(`${owner}.`)];
        if (cases.length > 0) return cases.join(' | ');
        if (members.length > 0) return `{ ${members.join('; ')} }`;
      }
    return undefined;
  };
}

function isSameThing(released: string, today: string): boolean {
  return KINDS.some(({ pattern }) => {
    const [, name] = pattern.exec(released) ?? [];
    return name !== undefined && name === pattern.exec(today)?.[1];
  });
}

function constructorHolds(released: string, today: string, rules: TypeRules): boolean {
  return typeHolds(`{ new ${released} }`, `{ new ${today} }`, rules);
}

function enumerationHolds(released: string, today: string): boolean {
  const values = today.split('|');
  return released.split('|').every((value) => values.includes(value));
}

/** `unit: port; default: 2000; range: 1 to 65433`: the same unit and default, and a range that is no narrower. */
function limitsHold(released: string, today: string): boolean {
  const [before, now] = [limitsOf(released), limitsOf(today)];
  const numbers = (text = ''): number[] => [...text.matchAll(/\d+/g)].map(([digits]) => Number(digits));
  /** Its first word is the default, and the others explain it. */
  const value = (text = ''): unknown[] => [/^[^\s:;,]*/.exec(text)?.[0], ...numbers(text)];
  const [low = -Infinity, high = Infinity] = numbers(before.get('range'));
  const [lowNow = -Infinity, highNow = Infinity] = numbers(now.get('range'));
  return (
    before.get('unit') === now.get('unit') &&
    String(value(before.get('default'))) === String(value(now.get('default'))) &&
    lowNow <= low &&
    highNow >= high
  );
}

function limitsOf(text: string): ReadonlyMap<string, string> {
  const cells = text.replace(/^\(|\)$/g, '').split(/; (?=(?:unit|default|range): )/);
  return new Map(cells.map((cell) => [cell.split(': ')[0] ?? '', cell.replace(/^\w+: /, '')]));
}

/** Of what, an option is. The overview names some options of its commands: they are held where they belong. */
function optionHolds(released: string, today: string): boolean {
  return released === today || released === 'mokka-cluster';
}

/** `KEY [COUNT]`: the same words that are needed, and at least the same that may be left out. */
function usageHolds(released: string, today: string): boolean {
  const [before, now] = [wordsOf(released), wordsOf(today)];
  return (
    String(before.needed) === String(now.needed) &&
    before.optional.every((word) => now.optional.includes(word))
  );
}

function wordsOf(usage: string): {
  readonly needed: readonly string[];
  readonly optional: readonly string[];
} {
  const words = usage.replace(/[A-Z]+/g, 'ARGUMENT').match(/\[[^\]]*\]|\S+/g) ?? [];
  return {
    needed: words.filter((word) => !word.startsWith('[')),
    optional: words.filter((word) => word.startsWith('[')),
  };
}
