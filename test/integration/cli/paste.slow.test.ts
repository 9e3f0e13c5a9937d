import { VALUE_BYTES_MAX } from '../../../src/limits/log';
import { inTerminal, PromptTerminal } from './PromptTerminal';

let terminal: PromptTerminal;
afterEach(() => terminal.close());

inTerminal(
  'npm start stores a pasted value of 1 MiB and pasted JSON whole, with and without brackets',
  async () => {
    terminal = await PromptTerminal.open(120);
    await terminal.showsNotice(/node \d leads/);
    for (const key of ['bracketed', 'plain']) {
      const paste = (text: string): void => terminal.paste(text, key === 'bracketed');
      paste(`kv put ${key} {\n  "dark": true\n}\n`);
      await terminal.shows(new RegExp(String.raw`^key +${key}\nvalue +\{\\x0a  "dark": true\\x0a\}$`, 'm'));
      paste(`transaction {\n  "logs": [{"key": "${key}", "value": "together"}]\n}\n`);
      await terminal.shows(new RegExp(`${key} +together$`, 'm'));
      paste(`add_log ${key} ${'x'.repeat(VALUE_BYTES_MAX)}\n`);
      await terminal.shows(
        new RegExp(String.raw`^key +${key}\nvalue[x\s]+… \(${VALUE_BYTES_MAX} characters\)`, 'm'),
      );
    }
    expect(terminal.screen).not.toContain('BAD_');
  },
);
