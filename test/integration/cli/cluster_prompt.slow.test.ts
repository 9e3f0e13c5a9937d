import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isFree } from '../../support/ports';
import { temporaryFolder } from '../../support/temporaryFolder';
import { inTerminal, PromptTerminal } from './PromptTerminal';

/** `npm start` as a person sees it: a real terminal, tmux's. */

/** A prompt with an empty line, and the status line under it, as the last two rows that have something. */
const idle = (status: RegExp): RegExp => new RegExp(`\nenter command >\n${status.source}$`);

let terminal: PromptTerminal;
afterEach(() => terminal.close());

inTerminal(
  'the prompt shows a failover: the node in use is killed, another takes adds, and the first is restarted',
  async () => {
    terminal = await PromptTerminal.open(120);
    await terminal.shows(idle(/node 0 \w+er {2}node 1 \w+er {2}node 2 \w+er {2}term \d+ {2}0 logs/));
    terminal.type('add_log super test');
    await terminal.shows(/^index +1$[^]*^value +test$/m);
    await terminal.shows(idle(/node 0 \w+er {2}node 1 \w+er {2}node 2 \w+er {2}term \d+ {2}1 log/));
    terminal.type('kill 0');
    await terminal.shows(/node 0 was killed by SIGKILL, the others go on\n/);
    await terminal.shows(idle(/node 0 stopped {2}node 1 \w+er {2}node 2 \w+er {2}term \d+ {2}1 log/));
    terminal.type('add_log lost test');
    await terminal.shows(/NODE_UNREACHABLE: the node of this prompt does not answer/);
    // Lines that reach a busy prompt together are a paste. So each one waits until the last was read.
    terminal.type('use 1');
    await terminal.shows(/> use 1\ncommands go to node 1/);
    terminal.type('add_log after failover');
    await terminal.shows(/^index +2$[^]*^value +failover$/m);
    terminal.press('-l', 'add_log being typed');
    await terminal.shows(/\nenter command > add_log being typed\nnode 0 stopped .* {2}2 logs$/);
    terminal.press('C-c');
    terminal.type('start 0');
    await terminal.shows(/^starting node 0$/m);
    terminal.type('use 0');
    await terminal.shows(/> use 0\ncommands go to node 0/);
    // Typed while the node still starts: it waits for it.
    terminal.type('info');
    await terminal.shows(/^node +0 \((follower|candidate)\)$/m);
    await terminal.shows(idle(/node 0 follower {2}node 1 \w+er {2}node 2 \w+er {2}term \d+ {2}2 logs/));
    terminal.type('list 1');
    await terminal.shows(/1 {2}\S+ \S+ {2}super {2}test\n2 {2}\S+ \S+ {2}after {2}failover/);
    expect(terminal.screen.match(/ {2}term \d+/g)).toHaveLength(1);
    terminal.type('exit');
    await terminal.shows(/\nenter command > exit\nended with 0$/);
    for (const offset of [0, 1, 2]) expect(await isFree(terminal.port + offset)).toBe(true);
  },
);

inTerminal(
  'at 40 columns the status line takes one row below input, completions and history, and Ctrl-C twice erases it',
  async () => {
    terminal = await PromptTerminal.open(40, 'NO_COLOR=1');
    const status = /0 \w+er 1 \w+er 2 \w+er term \d+/;
    await terminal.shows(idle(status));
    expect(terminal.colored).not.toContain('\x1b[');
    const rows = ['add_log key a long line ', 'that goes over three rows of a terminal ', 'as narrow'];
    const long = new RegExp(
      `\nenter command > ${rows.map((row) => row.trimEnd()).join('\n')}\n${status.source}$`,
    );
    terminal.press('-l', rows.join(''));
    await terminal.shows(long);
    terminal.press('Enter');
    await terminal.shows(/^index +1$/m);
    terminal.press('Up');
    await terminal.shows(long);
    terminal.press('C-c');
    await terminal.shows(idle(status));
    terminal.press('-l', 'get_');
    terminal.press('Tab');
    await terminal.shows(new RegExp(`\nenter command > get_log\n${status.source}$`));
    terminal.type('1');
    // The second time: the first is the add's answer.
    await terminal.shows(/(?:^value +a long line that goes over th$[^]*){2}/m);
    await terminal.shows(idle(status));
    terminal.press('C-c');
    terminal.press('C-c');
    await terminal.shows(/\nCtrl-C again, Ctrl-D or exit stops the\nnode\nended with 0$/);
    expect(terminal.screen).not.toMatch(status);
  },
);

inTerminal('SIGTERM ends the prompt with status 0 and erases the status line', async () => {
  terminal = await PromptTerminal.open(80);
  await terminal.shows(
    idle(/(?=.*leader)node 0 \w+er {2}node 1 \w+er {2}node 2 \w+er {2}term \d+ {2}0 logs/),
  );
  expect(terminal.colored).toContain('\x1b[36mnode');
  process.kill(terminal.pid, 'SIGTERM');
  await terminal.shows(/\nended with 0$/);
  expect(terminal.screen).not.toContain('follower');
});

inTerminal(
  'data/token has the token of the nodes when the prompt appears, even if they start late',
  async () => {
    const delay = join(temporaryFolder(), 'delay.cjs');
    // It holds the nodes, which alone have a channel to their parent, until it is emptied.
    writeFileSync(
      delay,
      `while (process.send && require('node:fs').statSync(__filename).size > 0)
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);`,
    );
    terminal = await PromptTerminal.open(120, `NODE_OPTIONS='--require ${delay}'`);
    await terminal.shows(idle(/node 0 starting {2}node 1 starting {2}node 2 starting .*/));
    const token = readFileSync(join(terminal.dataDirectory, 'token'), 'utf8').trim();
    writeFileSync(delay, '');
    await terminal.showsNotice(new RegExp(`^in a browser: \\S+#token=${token}$`, 'm'));
  },
);
