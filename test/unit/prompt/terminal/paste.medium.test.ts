import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';
import { localTarget } from '../../../../src/prompt/commands/CommandTarget';
import { PromptHistory } from '../../../../src/prompt/terminal/PromptHistory';
import { TerminalPrompt } from '../../../../src/prompt/terminal/TerminalPrompt';
import { LINE_BYTES_MAX } from '../../../../src/limits/prompt';
import { PASTE_BRACKETED_PAUSE_MS, PASTE_PAUSE_MS } from '../../../../src/prompt/terminal/TerminalInput';
import { COMMANDS_TURN_MS } from '../../../../src/prompt/answers/CommandLoad';
import { COMMANDS_IN_FLIGHT_MAX } from '../../../../src/prompt/lines/CommandQueue';
import { VALUE_BYTES_MAX } from '../../../../src/limits/log';
import { temporaryFolder } from '../../../support/temporaryFolder';
import { FakeNode } from '../FakeNode';
import { Screen } from './Screen';

const START = '\x1b[200~';
const END = '\x1b[201~';
const CTRL_C = '\x03';
const CTRL_W = '\x17';
const CTRL_Z = '\x1a';
const UNDO = '\x1f';
const BACKSPACE = '\x7f';
const HOME = '\x1b[H';
const LEFT = '\x1b[D';
const UP = '\x1b[A';
/** The size of a terminal's chunks on Linux. */
const CHUNK_BYTES = 4095;
const JSON_LINES = JSON.stringify({ text: 'a "}" b', list: [1, { deep: '🐊' }] }, null, '\t');

let node: FakeNode;
let input: PassThrough;
let screen: Screen;
let prompt: TerminalPrompt;
let historyFile: string;

beforeEach(() => {
  jest.useFakeTimers({ doNotFake: ['setImmediate', 'nextTick', 'queueMicrotask'] });
  node = new FakeNode();
  input = Object.assign(new PassThrough(), { setRawMode: () => undefined });
  screen = new Screen(80, 24);
  historyFile = join(temporaryFolder(), 'history');
  const unexpected = (error: Error): never => {
    throw error;
  };
  prompt = new TerminalPrompt(localTarget({ node }), {
    input,
    output: screen,
    history: new PromptHistory(historyFile, unexpected),
    color: false,
    unexpected,
    stopJob: () => undefined,
    currentInfo: () => null,
  });
});
afterEach(async () => {
  jest.useRealTimers();
  await prompt.stop(0);
});

async function pause(ms: number): Promise<void> {
  jest.advanceTimersByTime(ms);
  for (let count = 0; count < 5; count++) await turn();
}

/** Sends each text in chunks, with a pause after it. */
async function send(...texts: string[]): Promise<void> {
  for (const text of texts) {
    const bytes = Buffer.from(text);
    for (let at = 0; at < bytes.length; at += CHUNK_BYTES) input.write(bytes.subarray(at, at + CHUNK_BYTES));
    await turn();
    await pause(PASTE_PAUSE_MS);
  }
}

const stored = (): string[] => node.entries.map(({ log }) => log.value.value);

describe.each([
  ['with brackets', START, END],
  ['without brackets', '', ''],
])('a paste %s', (_how, start, end) => {
  const paste = (text: string): Promise<void> => send(start + text.replaceAll('\n', '\r') + end);

  test.each([10_000, VALUE_BYTES_MAX])(
    'of %d bytes is stored whole, and draws less than 4 kB',
    async (bytes) => {
      const value = 'é\t茶🐊'.repeat(Math.floor(bytes / 10));
      await paste(`add_log k ${value}\n`);
      expect(stored().map((each) => each === value)).toEqual([true]);
      expect(screen.written.length).toBeLessThan(4000);
    },
  );

  test('within a line can be edited, and returns from the history', async () => {
    const value = 'x'.repeat(5000);
    await send('add_log k <>', LEFT);
    await paste(`${value} abc`);
    await send(LEFT, BACKSPACE, 'B', '\r', UP, CTRL_W, CTRL_W, '!', '?', UNDO, '\r');
    expect(stored()).toEqual([`<${value} aBc>`, `<${value} !`]);
  });

  test('longer than the screen shows its start and the text at the cursor, above the status', async () => {
    prompt.showStatus(() => 'the status');
    prompt.notify('a notice');
    await paste(`add_log k ${'x'.repeat(5000)}yz`);
    await send(LEFT);
    expect(screen.shown.join('')).toMatch(
      /^a noticeenter command > add_log k x+\[… 4600 more …\]x+y\|zthe status$/,
    );
    await send(HOME);
    expect(screen.shown.join('')).toMatch(
      /^a noticeenter command > \|add_log k x+\[… 4212 more …\]the status$/,
    );
  });

  test('beyond the limit of a line gets one error, and the next command runs', async () => {
    await paste(
      `add_log k [\n${`"${'x'.repeat(1000)}",\n`.repeat(LINE_BYTES_MAX / 300)}1]\nadd_log k next\n`,
    );
    expect(screen.written.match(/(?:TOO|BAD)_[A-Z]+:/g)).toEqual(['TOO_LARGE:']);
    expect(stored()).toEqual(['next']);
  });

  test('of JSON with several lines is stored whole at Enter, and stays out of the history’s file', async () => {
    await send('info\r', 'add_log k ');
    await paste(JSON_LINES);
    expect(stored()).toEqual([]);
    await send('\r', UP, '\r');
    expect(stored()).toEqual([JSON_LINES, JSON_LINES]);
    expect(readFileSync(historyFile, 'utf8')).toBe('info\n');
  });

  test('of JSON between commands runs each of them', async () => {
    await paste(`add_log a 1\nadd_log_if 1 b ${JSON_LINES}\n\n# next\nadd_log c [1,\n2]\n`);
    expect(stored()).toEqual(['1', JSON_LINES, '[1,\n2]']);
  });

  test.each([
    ['JSON that is cut off', '{\n  "a": 1,'],
    ['the first line of JSON', '{'],
    ['JSON in a shell’s quotes', `'${JSON_LINES}'`],
    ['a certificate', '-----BEGIN-----\nMIIBszCC\n-----END-----'],
    ['the first line of JSON with a comment', '{ // ports'],
    ['the first line of a certificate', '-----BEGIN CERTIFICATE-----'],
    ['two lines', 'a: 1\nb: 2'],
    ['two lines of JSON', '{"a":1}\n{"a":2}'],
    ['variables', 'export A=1\nexport B=2\nexport C=3'],
    ['settings whose names resemble commands', 'a = 1\nmode = 2\nuser = 3'],
    ['YAML', 'name: a\nstatus: new\nlist: []'],
  ])('of %s is stored only when it is entered again, and then whole', async (_what, value) => {
    await paste(`add_log k ${value}`);
    await send('\r');
    expect(stored()).toEqual([]);
    expect(screen.written).toContain('Nothing is stored yet');
    await send(UP, '\r');
    expect(stored()).toEqual([value]);
  });

  test.each(['a: 1\nb: 2', '{\n"a": 1,\n}'])(
    'of %j before a command stores no part of it, and does not advise the arrow up',
    async (value) => {
      await paste(`add_log k ${value}\nadd_log k next\n`);
      expect(stored()).toEqual(['next']);
      expect(screen.written).toContain('without the commands after it');
    },
  );

  test('of commands with typos, comments and open brackets runs line by line', async () => {
    await paste('add_log a {\nadd_log b 2\nnonsense\nadd_log c 3\nad_log d 4\n# a\n# b\nadd_log e [draft\n');
    expect(stored()).toEqual(['{', '2', '3', '[draft']);
    expect(screen.written.match(/BAD_COMMAND/g)).toHaveLength(4);
  });

  test('with Ctrl-C in its middle stores nothing', async () => {
    await paste(`add_log k ${'x'.repeat(5000)}${CTRL_C}${'x'.repeat(5000)}\n`);
    await send('add_log k next\r');
    expect(stored()).toEqual(['next']);
  });

  test('of more commands than can run at once is ended by Ctrl-C', async () => {
    node.hold();
    await paste('add_log k v\n'.repeat(2 * COMMANDS_IN_FLIGHT_MAX));
    await send(CTRL_C);
    expect(screen.written).toContain('the rest of the input was dropped');
    expect(node.calls).toHaveLength(COMMANDS_IN_FLIGHT_MAX);
  });
});

test('a paste of slow commands lets the event loop turn between them', async () => {
  const { push } = node.logApi;
  node.logApi.push = (...given) => {
    jest.advanceTimersByTime(COMMANDS_TURN_MS);
    return push(...given);
  };
  input.write('add_log k v\r'.repeat(20));
  let turns = 0;
  for (; node.calls.length < 20; turns++) await turn();
  expect(turns).toBeGreaterThanOrEqual(19);
});

test('a bracketed paste that arrives byte by byte keeps its controls, and takes CRLF as one line end', async () => {
  const text = `add_log a \x1b[1m\x04\t\nadd_log b ${JSON_LINES}\n`.replaceAll('\n', '\r\n');
  for (const byte of Buffer.from(START + text + END)) input.write(Buffer.of(byte));
  await pause(0);
  expect(stored()).toEqual(['\x1b[1m\x04\t', JSON_LINES]);
});

test('a bracketed paste is stored whole, wherever it stalls', async () => {
  const value = '[1,\n2]';
  const text = `${START}add_log k ${value}${END}`;
  // The first two characters alone are keys: Escape and Alt-[.
  for (let at = 3; at < text.length; at++) {
    await send(text.slice(0, at));
    await pause(10 * PASTE_BRACKETED_PAUSE_MS);
    await send(text.slice(at), '\r');
  }
  expect(stored()).toEqual(Array.from(text.slice(3), () => value));
});

test('a stalled paste says so, and Ctrl-C drops it', async () => {
  await send(`${START}add_log k first line\r`);
  await pause(PASTE_BRACKETED_PAUSE_MS);
  expect(screen.written).toContain('waiting for the rest of the paste');
  await send(CTRL_C, 'add_log k next\r');
  expect(stored()).toEqual(['next']);
});

test('commands without brackets run line by line, wherever a chunk ends', async () => {
  const text = 'add_log a 1\r  add_log b 2\r';
  for (let at = 0; at < text.length; at++) await send(text.slice(0, at), text.slice(at));
  expect(stored().join(' ')).toBe('1 2 '.repeat(text.length).trim());
});

test.each(['\x1b[01m\x1b[K', '\0', '\x07'])('%j does not split a paste without brackets', async (code) => {
  await send(`add_log k [\r${code}1]\r`);
  expect(stored()).toEqual(['[\n1]']);
});

test('a bracketed paste without its end mark ends at Enter after a pause', async () => {
  await send(`${START}add_log k v`);
  await pause(PASTE_BRACKETED_PAUSE_MS);
  await send('\r');
  expect(stored()).toEqual(['v']);
});

test('JSON that arrives key by key stores nothing', async () => {
  await send(...Array.from('add_log k {\r"a": 1\r}\r'));
  expect(stored()).toEqual([]);
});

test('a terminal that ends during a paste stores no part of the value', async () => {
  input.end('add_log k the first ha');
  await prompt.ended;
  expect(stored()).toEqual([]);
});

test('a long line keeps only a few copies for undo', async () => {
  await send(
    `add_log k ${'x'.repeat(VALUE_BYTES_MAX - 20)}`,
    ...Array.from('0123456789ab'),
    UNDO.repeat(12),
    '\r',
  );
  expect(stored()[0]?.slice(-5)).toBe('x0123');
});

test('the terminal marks pastes only while the prompt is open', async () => {
  expect(screen.marksPastes).toBe(true);
  await send('exit\r');
  expect(screen.marksPastes).toBe(false);
});

test.each([
  ['get a', 'latest a'],
  ['get_log 2', 'get 2'],
  ['info', 'info'],
])('a pasted %s runs before the add of the next line', async (line, call) => {
  await send(`add_log a 1\r${line}\radd_log b 2\r`);
  expect(node.calls).toEqual(['push a', call, 'push b']);
});

test('a line of several rows returns after Ctrl-Z, and overwrites nothing above it', async () => {
  prompt.notify('a notice');
  await send(`add_log k ${'x'.repeat(200)}`);
  const { shown } = screen;
  await send(CTRL_Z);
  expect(screen.shown).toEqual(shown);
});
