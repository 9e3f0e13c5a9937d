import { VALUE_BYTES_MAX } from '../../../src/limits/log';
import { inTerminal, PromptTerminal } from './PromptTerminal';

let terminal: PromptTerminal;
afterEach(() => terminal.close());

inTerminal(
  'npm start stores a pasted value of 1 MiB pasted JSON and a chosen text whole, with and without brackets',
  async () => {
    terminal = await PromptTerminal.open(120);
    await terminal.showsNotice(/node \d leads/);
    for (const key of ['bracketed', 'plain']) {
      const paste = (text: string): void => terminal.paste(text, key === 'bracketed');
      const enter = async (text: string): Promise<void> => {
        paste(text);
        await terminal.shows(/^enter command > \[pasted \d+ B #\d\]$(?![^]*^enter command)/m);
        terminal.press('Enter');
      };
      await enter(`kv put ${key} {\n  "dark": true\n}\n`);
      await terminal.shows(new RegExp(String.raw`^key +${key}\nvalue +\{\\x0a  "dark": true\\x0a\}$`, 'm'));
      await enter(`transaction {\n  "logs": [{"key": "${key}", "value": "together"}]\n}\n`);
      await terminal.shows(new RegExp(`${key} +together$`, 'm'));
      await enter(`add_log ${key} first\nexit\n`);
      await terminal.shows(/Ctrl-C drops the paste\.\nenter command > ?$(?![^]*^enter command)/m);
      terminal.type('v');
      await terminal.shows(new RegExp(String.raw`^key +${key}\nvalue +first\\x0aexit$`, 'm'));
      paste(`add_log ${key} ${'x'.repeat(VALUE_BYTES_MAX)}\n`);
      await terminal.shows(
        new RegExp(String.raw`^key +${key}\nvalue[x\s]+… \(${VALUE_BYTES_MAX} characters\)`, 'm'),
      );
    }
    expect(terminal.screen).not.toContain('BAD_');
  },
);
