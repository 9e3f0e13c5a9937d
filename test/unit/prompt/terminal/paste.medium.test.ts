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
import { Pastes, PASTES_LENGTH_MAX } from '../../../../src/prompt/terminal/Pastes';
import { EDITED_LENGTH_MAX } from '../../../../src/prompt/terminal/LineEditor';

const START = '\x1b[200~';
const END = '\x1b[201~';
const CTRL_C = '\x03';
const CTRL_W = '\x17';
const CTRL_Z = '\x1a';
const UNDO = '\x1f';
const BACKSPACE = '\x7f';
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

  test('within a line is one marker, and returns from the history', async () => {
    const value = 'x'.repeat(20_000);
    await send('add_log k <>', LEFT);
    await paste(value);
    expect(screen.shown).toEqual(['enter command > add_log k <[pasted 20 kB #1]|>']);
    await send('a', '\r', UP, 'b', '\r');
    expect(stored()).toEqual([`<${value}a>`, `<${value}a>b`]);
  });

  test.each([
    ['Backspace', [BACKSPACE]],
    ['Ctrl-W', [CTRL_W]],
    ['Delete', [LEFT, '\x1b[3~']],
  ])('is deleted whole by %s, and undo brings it back', async (_key, keys) => {
    await send('add_log k a');
    await paste('x'.repeat(5000));
    await send(...keys, '\r', 'add_log k a');
    await paste('y'.repeat(5000));
    await send(...keys, UNDO, '\r');
    expect(stored()).toEqual(['a', `a${'y'.repeat(5000)}`]);
  });

  test('stays when a key deletes the character before or after its marker', async () => {
    await send('add_log k <');
    await paste('x'.repeat(5000));
    await send('>', BACKSPACE, LEFT, BACKSPACE, '\r');
    expect(stored()).toEqual(['x'.repeat(5000)]);
  });

  test('is passed by the cursor in one step', async () => {
    await send('add_log k ');
    await paste('x'.repeat(5000));
    await send(LEFT, '<', '\x1b[C', '>', '\r');
    expect(stored()).toEqual([`<${'x'.repeat(5000)}>`]);
  });

  test('is refused if the line has only the start of a marker', async () => {
    await send('add_log k ');
    await paste('x'.repeat(5000));
    await send(LEFT, '\x1bd', ...Array.from('[pasted 5'), '\r');
    expect([stored(), screen.written]).toEqual([[], expect.stringContaining('no longer kept')]);
  });

  test('that looks like a marker is stored as text', async () => {
    await paste(`add_log k ${'x'.repeat(5000)}\n`);
    await paste('add_log k [pasted 5 kB #1]\n');
    expect(stored()[1]).toBe('[pasted 5 kB #1]');
  });

  test.each([
    [LINE_BYTES_MAX, 'TOO_LARGE:'],
    [PASTES_LENGTH_MAX + LINE_BYTES_MAX, 'BAD_ARGUMENT:'],
  ])('of over %d bytes gets one error, and the next command runs', async (bytes, code) => {
    await paste(`add_log k [\n${`"${'x'.repeat(996)}",\n`.repeat(bytes / 999)}1]`);
    await send('\r', 'add_log k next\r');
    expect(screen.written.match(/(?:TOO|BAD)_[A-Z]+:/g)).toEqual([code]);
    expect(stored()).toEqual(['next']);
  });

  test('of JSON with several lines is stored whole at Enter, and stays out of the history’s file', async () => {
    await send('info\r', 'add_log k ');
    await paste(`${JSON_LINES}\n`);
    expect(stored()).toEqual([]);
    await send('\r', UP, '\r');
    expect(stored()).toEqual([JSON_LINES, JSON_LINES]);
    expect(readFileSync(historyFile, 'utf8')).toBe('info\n');
  });

  test.each([
    ['JSON that is cut off', '{\n  "a": 1,'],
    ['JSON in a shell’s quotes', `'${JSON_LINES}'`],
    ['a certificate', '-----BEGIN-----\nMIIBszCC\n-----END-----'],
    ['wrapped base64', 'bW9ra2E=\nexit'],
    ['a text with comments', 'Our shop\n# Opening hours'],
    ['a runbook', 'To reset, type:\nadd_log flags off'],
    ['two lines', 'a: 1\nb: 2'],
    ['two lines of JSON', '{"a":1}\n{"a":2}'],
    ['variables', 'export A=1\nexport B=2\nexport C=3'],
    ['settings whose names resemble commands', 'a = 1\nmode = 2\nuser = 3'],
    ['YAML', 'name: a\nstatus: new\nlist: []'],
  ])('of %s is stored only when the user chooses the value, and then whole', async (_what, value) => {
    await paste(`add_log k ${value}\n`);
    await send('\r', '\r', '\r');
    expect(node.calls).toEqual([]);
    await send('v', '\r');
    expect(stored()).toEqual([value]);
  });

  test('of commands is shown in both meanings, and runs only when the user chooses the commands', async () => {
    await paste('add_log a 1\n\nnonsense\nadd_log b {\n]\nadd_log c 3\nadd_log d 4\n');
    await send('\r');
    expect(screen.shown.slice(1, -3)).toEqual([
      'As one value, for add_log a:',
      ...['  | 1', '  | ', '  | nonsense', '  | add_log b {', '  | ]', '  and 2 more lines'],
      'As commands:',
      ...['  | add_log a 1', '  | ', '  | nonsense', '  | add_log b {', '  | ]', '  and 2 more lines'],
    ]);
    expect(node.calls).toEqual([]);
    await send('c\r');
    expect(stored()).toEqual(['1', '3', '4']);
  });

  test.each(['info\nadd_log a 1', 'add_log a\nb c', 'add_log a\nb c\nd', 'add_log a 1\nb --force'])(
    'of %j cannot be stored as a value',
    async (text) => {
      await paste(text);
      await send('\r', 'v\r');
      expect([node.calls, screen.shown.at(-2)]).toEqual([[], expect.stringContaining('Enter c to run')]);
    },
  );

  test.each([
    ['Ctrl-C', CTRL_C, []],
    ['another command', 'add_log k next\r', ['next']],
  ])('that awaits the choice is dropped by %s', async (_how, keys, values) => {
    await paste('add_log k 1\nadd_log k 2');
    await send('\r', keys, 'c\r');
    expect([stored(), screen.written]).toEqual([values, expect.stringContaining('the paste was dropped')]);
  });

  test('of commands keeps the lines of each JSON value together', async () => {
    await paste(
      `add_log a 1\nadd_log_if 1 b ${JSON_LINES}\n\nadd_log c [1,\n2]\nadd_log d [draft\nadd_log e 5]`,
    );
    await send('\r', 'c\r');
    expect(stored()).toEqual(['1', JSON_LINES, '[1,\n2]', '[draft', '5]']);
  });

  test('of a transaction in several lines runs at Enter', async () => {
    const transact = jest
      .spyOn(node.transactions, 'transact')
      .mockImplementation((() => Promise.resolve([])) as never);
    await paste('transaction {\n"logs": [{"key": "a", "value": "1"}]\n}\n');
    expect(transact).not.toHaveBeenCalled();
    await send('\r');
    expect(transact).toHaveBeenCalledTimes(1);
  });

  test.each(['\f', '\x1b(B', '\x1b[1A', '\x15\x04', END])(
    'with %j after its first line runs nothing',
    async (code) => {
      await paste(`add_log k first\n${code}add_log k second\n`);
      await send('\r');
      expect(node.calls).toEqual([]);
      await send('v\r');
      expect(stored()).toEqual([expect.stringMatching(/^first\n.*add_log k second$/)]);
    },
  );

  test('with Ctrl-C twice does not stop the node', async () => {
    await paste(`add_log k a\nb${CTRL_C}c${CTRL_C}d\n`);
    await send('add_log k next\r');
    expect(stored()).toEqual(['next']);
  });

  test('of one line between blank ones is that line', async () => {
    await paste(' \nadd_log k 1\n\n  \n');
    await send('\r');
    expect(stored()).toEqual(['1']);
  });

  test('during tail keeps its first letter', async () => {
    await send('tail\r');
    await paste('add_log k 1\n');
    expect(stored()).toEqual(['1']);
  });

  test('with Ctrl-C in its middle stores nothing', async () => {
    await paste(`add_log k ${'x'.repeat(5000)}${CTRL_C}${'x'.repeat(5000)}\n`);
    await send('add_log k next\r');
    expect(stored()).toEqual(['next']);
  });

  test('of more commands than can run at once is ended by Ctrl-C', async () => {
    node.hold();
    await paste('add_log k v\n'.repeat(2 * COMMANDS_IN_FLIGHT_MAX));
    await send('\r', 'c\r', CTRL_C);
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
  await send('add_log k v\r'.repeat(20), '\r', 'c');
  input.write('\r');
  let turns = 0;
  for (; node.calls.length < 20; turns++) await turn();
  expect(turns).toBeGreaterThanOrEqual(19);
});

test('a bracketed paste that arrives byte by byte keeps its controls, and takes CRLF as one line end', async () => {
  const text = `add_log a \x1b[1m\x04\t\n${JSON_LINES}\n`.replaceAll('\n', '\r\n');
  for (const byte of Buffer.from(START + text + END)) input.write(Buffer.of(byte));
  await send('', '\r', 'v\r');
  expect(stored()).toEqual([`\x1b[1m\x04\t\n${JSON_LINES}`]);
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

test.each([1, 7, 12, 13])(
  'a paste without brackets in chunks of %d bytes runs nothing by itself',
  async (bytes) => {
    const text = 'add_log k 1\radd_log k 2\r';
    for (let at = 0; at < text.length; at += bytes) {
      input.write(text.slice(at, at + bytes));
      await pause(1);
    }
    await pause(PASTE_PAUSE_MS);
    await send('\r');
    expect(node.calls).toEqual([]);
    await send('v\r');
    expect(stored()).toEqual(['1\nadd_log k 2']);
  },
);

test.each(['K\xf6ln', 'caf\xe9'])('%s from a Latin-1 terminal is refused', async (value) => {
  for (const byte of Buffer.from(`add_log k ${value}\r`, 'latin1')) {
    input.write(Buffer.of(byte));
    await pause(PASTE_PAUSE_MS);
  }
  await pause(PASTE_PAUSE_MS);
  expect([node.calls, screen.written]).toEqual([[], expect.stringContaining('the line is not UTF-8')]);
});

test.each(['\x1b[01m\x1b[K', '\0', '\x07'])('%j does not split a paste without brackets', async (code) => {
  await send(`add_log k [\r${code}1]\r`, '\r');
  expect(stored()).toEqual(['[\n1]']);
});

test('a bracketed paste without its end mark ends at Enter after a pause', async () => {
  await send(`${START}add_log k v`);
  await pause(PASTE_BRACKETED_PAUSE_MS);
  await send('\r');
  expect(stored()).toEqual(['v']);
});

test('a line that arrives in one chunk with its Backspace is edited, not stored with that key', async () => {
  await send(`add_log k ab${BACKSPACE}c\r`);
  expect(stored()).toEqual(['ac']);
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

test('a long line that arrives in short parts stays short in the editor, and is stored whole', async () => {
  await send('add_log k ', ...Array.from({ length: 50 }, () => 'x'.repeat(100)));
  expect(screen.shown.join('').length).toBeLessThan(EDITED_LENGTH_MAX + 100);
  await send('\r');
  expect(stored()).toEqual(['x'.repeat(5000)]);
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
  await send(`add_log a 1\r${line}\radd_log b 2\r`, '\r', 'c\r');
  expect(node.calls).toEqual(['push a', call, 'push b']);
});

test('a line of several rows returns after Ctrl-Z, and overwrites nothing above it', async () => {
  prompt.notify('a notice');
  await send(`add_log k ${'x'.repeat(200)}`);
  const { shown } = screen;
  await send(CTRL_Z);
  expect(screen.shown).toEqual(shown);
});

test('the oldest paste is dropped when the pastes are too long together, and the later ones are kept', () => {
  const pastes = new Pastes();
  const half = 'x'.repeat(PASTES_LENGTH_MAX / 2);
  const oldest = pastes.keep('oldest');
  const later = [pastes.keep(half), pastes.keep(half)];
  expect(() => pastes.expand(oldest)).toThrow('no longer kept');
  expect(later.map((marker) => pastes.expand(marker) === half)).toEqual([true, true]);
});

test('a paste with an escape sequence is shown for the choice without it', async () => {
  await send(`${START}add_log k 1\r\x1b]0;title${END}`, '\r');
  expect(screen.written).toContain('As commands:');
  expect(screen.written).not.toContain('\x1b]0;');
});

test('a paste that is refused as one value says why', async () => {
  await send(`${START}add_log k 1\rb --force${END}`, '\r');
  expect(screen.written).toContain('As one value it is refused: --force would be stored');
});

test('a choice in capitals and with a space is accepted', async () => {
  await send(`${START}add_log k 1\r2${END}`, '\r', 'V \r');
  expect(stored()).toEqual(['1\n2']);
});

test('a pasted command between empty lines runs at Enter, without a choice', async () => {
  await send(`${START}\r\radd_log k 1\r\r${END}`, '\r');
  expect(stored()).toEqual(['1']);
});
