import { asksForMore, growsType, isHeld } from './lineHolds';

const CHANGED: readonly (readonly [string, string, string])[] = [
  [
    'a parameter more that may be left out',
    'library . value f: (a: A) => B',
    'library . value f: (c: A, d?: D) => B',
  ],
  ['what a parameter takes besides', 'library . new X(a: A): X', 'library . new X(b: A | (B & C)): X'],
  [
    'a member more of an object',
    'library . X.get: () => { a(index: number): Promise<A | null>; }',
    'library . X.get: () => { b: B; a(index: number): Promise<A | null>; }',
  ],
  ['a new state', "library . X.state: 'on' | 'off'", "library . X.state: 'off' | 'stuck' | 'on'"],
  ['a constructor’s parameter more', 'library . new X(a: A): X', 'library . new X(a: A, b?: B): X'],
  [
    'a new value in an answer',
    'http GET /a answers 200 b: body.c string x|y',
    'http GET /a answers 200 b: body.c string x|z|y',
  ],
  [
    'a wider range, in other words',
    'environment PORT (unit: port; default: 20; range: 1 to 65433)',
    'environment PORT (unit: port; default: 20, as ever; range: any from 1 to 65533)',
  ],
  [
    'an argument more that may be left out',
    'command list FROM [COUNT]',
    'command list INDEX [COUNT] [--all]',
  ],
  [
    'an option that the overview does not name any more',
    'option mokka-cluster --out',
    'option gen-keys --out',
  ],
];

test.each(CHANGED)('isHeld accepts a compatible change: %s', (_what, released, today) => {
  expect(isHeld(released, ['other', today])).toBe(true);
});

const BROKEN: readonly (readonly [string, string, string])[] = [
  ['a parameter more', 'library . value f: (a: A) => B', 'library . value f: (a: A, d: D) => B'],
  ['a parameter that takes less', 'library . value f: (a: A | B) => B', 'library . value f: (a: A) => B'],
  ['a parameter less', 'library . value f: (a: A, b?: B) => B', 'library . value f: (a: A) => B'],
  ['another type', 'library . X.y: readonly A[]', 'library . X.y: readonly B[]'],
  [
    'a result that may be missing',
    'library . X.y: () => Promise<A | B>',
    'library . X.y: () => Promise<A | B | null>',
  ],
  ['a member less', 'library . X.y: { a: A; b: B; }', 'library . X.y: { a: A; }'],
  ['a state less', "library . X.state: 'on' | 'off'", "library . X.state: 'on' | 'of'"],
  ['another name', 'library . X.y: A', 'library . X.z: A'],
  [
    'another default',
    'environment PORT (unit: port; default: 20; range: 1 to 65433)',
    'environment PORT (unit: port; default: 21; range: 1 to 65433)',
  ],
  [
    'a narrower range',
    'environment PORT (unit: port; default: 20; range: 1 to 65433)',
    'environment PORT (unit: port; default: 20; range: 2 to 65433)',
  ],
  ['an argument more', 'command list FROM [COUNT]', 'command list FROM TO [COUNT]'],
  ['an option less', 'option token --file', 'option verify --file'],
  ['another status', 'error code BUSY exit status 12', 'error code BUSY exit status 11'],
];

test.each(BROKEN)('isHeld rejects a breaking change: %s', (_what, released, today) => {
  expect(isHeld(released, ['other', today])).toBe(false);
});

test('asksForMore flags an addition only if existing programs must supply it', () => {
  const released = [
    'library . XOptions.a: A',
    'library . Info.a: A',
    'http POST /a',
    'http POST /a takes b: body.c string',
    'cluster.json members (default: required)',
  ];
  const asks = (line: string): boolean => asksForMore(line, released);
  for (const line of [
    ...released,
    'library . XOptions.b?: B',
    'library . Info.b: B',
    'library . OtherOptions.b: B',
    'http POST /b takes b: body.d string',
    'http POST /a takes b: body.d? string',
    'http POST /a header D?',
    'cluster.json name (default: none)',
  ])
    expect([line, asks(line)]).toEqual([line, false]);
  for (const line of [
    'library . XOptions.b: B',
    'http POST /a takes b: body.d string',
    'http POST /a header D',
    'cluster.json name (default: required)',
  ])
    expect([line, asks(line)]).toEqual([line, true]);
});

test.each([
  ["'on' | 'off' | null", 'State | null', true],
  ['State', "'off' | 'on'", true],
  ["'on' | 'stuck'", 'State', false],
  ['{ first: number; } | null', 'Range | null', true],
  ['Range', '{ first: string; }', false],
  ['{ a: A; }', '{ a: A; b?: B; }', true],
  ['() => { a: A; }', '() => { a: A; b(): B; }', false],
  ['{ a?(): A; }', '{ a(): A; }', false],
  ["Promise<'on' | 'off'>", "Promise<'on' | 'off' | 'stuck'>", false],
  ['State', "State | 'stuck'", false],
  ["(state: 'on') => void", '(state: State) => void', false],
  ["(state: 'on' | 'off') => void", '(renamed: State) => void', true],
  ['(options?: { a: A; }) => void', '(options?: { a: A; b?: B; }) => void', true],
  ['(a: A) => void', '(a: A, b?: B) => void', false],
  ['(a: A) => void', '(a?: A) => void', false],
  ['(a?: A[]) => void', '(...a: A[]) => void', false],
  ['<T>(a: T) => void', '<T extends A>(a: T) => void', false],
  ['(a: A) => void', '{ (a: A): void; (b: B): void; }', false],
  ['{ (a: A): void; (b: B): void; }', '{ (b: B): void; (a: A): void; }', false],
  ['{ f(a: A): void; g(): void; }', '{ g(): void; f(b: A): void; }', true],
  ["(listener: (state: 'on') => void) => void", '(listener: (state: State) => void) => void', false],
])('where types must not grow, isHeld of %s by %s is %s', (released, today, holds) => {
  const types = ["library . State | 'on'", "library . State | 'off'", 'library . inner Range.first: number'];
  expect(isHeld(`library . X.y: ${released}`, [`library . X.y: ${today}`, ...types], types, false)).toBe(
    holds,
  );
});

test.each([
  ['Pairs.hold: () => void', true],
  ['Pairs.[dispose]: () => void', true],
  ['Pairs.size: number', true],
  ['inner Logs.count: number', true],
  ["Code | 'LOCK_LOST'", true],
  ["Change | { type: 'expired'; }", true],
  ["Change | { type: 'put'; at: number; }", true],
  ['new Store(a: B): Store', true],
  ['new Store(renamed: A): Store', false],
  ['Pairs.hold?: () => void', false],
  ['Pairs.get: (key?: string) => void', false],
  ['Lock.key: string', false],
  ["Code | 'BUSY'", false],
  ["Change | { type: 'put'; more?: true; }", false],
])('growsType of %s is %s', (line, grows) => {
  const released = [
    'Pairs.get: () => void',
    'Pairs.size?: number',
    'new Store(a: A): Store',
    'inner Logs.last: number',
    "Code | 'BUSY'",
    "Change | { type: 'put'; }",
  ];
  expect(
    growsType(
      `library . ${line}`,
      released.map((each) => `library . ${each}`),
    ),
  ).toBe(grows);
});

test.each(['XOptions.onChange?:', 'inner OnChange |'])(
  'the callback %s must not get another case',
  (owner) => {
    const line = (parameter: string) => `library . ${owner} (${parameter}) => void`;
    const holds = (parameter: string) => isHeld(line('a: A'), [line(parameter)], [], false);
    expect(['b: A', 'a: A | null'].map(holds)).toEqual([true, false]);
  },
);

test('a case with optional members may get a name', () => {
  const released = 'library . Change | { last?: true; more?: never; }';
  const named = 'library . Change | Ready';
  const today = [
    named,
    'library . inner Ready.last?: true | undefined',
    'library . inner Ready.more?: undefined',
  ];
  expect(isHeld(released, today, [released], false)).toBe(true);
  expect(growsType(named, [released], today)).toBe(false);
  expect(growsType(named, [released], [...today, 'library . inner Ready.at: number'])).toBe(true);
});
