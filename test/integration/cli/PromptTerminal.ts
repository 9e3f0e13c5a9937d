import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { endTmux, processesBelow } from '../../../scripts/transcripts/processes';
import { hasTerminals } from '../../../scripts/transcripts/Terminal';
import { freeStartPort } from '../../support/ports';
import { unless } from '../../support/processes/disturbances';
import { withoutNotices } from '../../support/cluster/notices';
import { until } from '../../support/until';
import { REPOSITORY } from '../../support/repository';

const WITHIN_MS = 120_000;

/** The lines of `npm start` about the leader. On a busy machine there may be an election at any time. */
const LEADER_NOTICE = /^(?:node \d leads, term \d+|no leader)$\n?/gm;

/** The command line of its program. The name of the process is its main thread's on later versions of Node.js. */
const START = /^(\S*\/)?node .*mokkaCluster\.js start/;

/** `npm start` in a terminal of a number of columns. */
export class PromptTerminal {
  readonly #directory = mkdtempSync(join(tmpdir(), 'mokka-prompt-'));
  readonly dataDirectory = join(this.#directory, 'data');

  private constructor(readonly port: number) {}

  static async open(columns: number, env = ''): Promise<PromptTerminal> {
    const terminal = new PromptTerminal(await freeStartPort());
    const variables = `DATA_DIR=${terminal.dataDirectory} START_PORT=${terminal.port} ${env}`;
    const command = `${variables} npm start; echo ended with $?; exec sleep 600`;
    terminal.#tmux('new-session', '-d', '-x', `${columns}`, '-y', '50', '-c', REPOSITORY, command);
    terminal.#tmux('set-option', 'status', 'off');
    return terminal;
  }

  /** Types a line. */
  type(line: string): void {
    this.press('-l', line);
    this.press('Enter');
  }

  /** Pastes a text. `isBracketed`: whether the terminal marks it, if the program has requested that. */
  paste(text: string, isBracketed: boolean): void {
    const file = join(this.#directory, 'paste');
    writeFileSync(file, text);
    this.#tmux('load-buffer', file);
    this.#tmux('paste-buffer', ...(isBracketed ? ['-p'] : []));
  }

  /** Presses keys, by tmux's names. */
  press(...keys: string[]): void {
    this.#tmux('send-keys', ...keys);
  }

  /** Waits until the screen shows this. */
  async shows(text: RegExp): Promise<void> {
    await this.#waitFor(text, () => this.screen);
  }

  /** Waits until it shows what a node may print at any time. */
  async showsNotice(text: RegExp): Promise<void> {
    await this.#waitFor(text, () => this.#allRows);
  }

  /** The rows that have something, as they are shown, less what nodes may print at any time. */
  get screen(): string {
    return withoutNotices(this.#allRows).replace(LEADER_NOTICE, '');
  }

  /** As {@link screen}, with the escape codes of its colours. */
  get colored(): string {
    return this.#tmux('capture-pane', '-p', '-e');
  }

  /** The process that `npm start` runs. */
  get pid(): number {
    const pane = Number(this.#tmux('display-message', '-p', '#{pane_pid}'));
    const found = processesBelow(pane).findLast(({ command }) => START.test(command));
    if (found === undefined) throw new Error('npm start does not run');
    return found.pid;
  }

  close(): void {
    endTmux(join(this.#directory, 'tmux.sock'));
    rmSync(this.#directory, { recursive: true, force: true });
  }

  async #waitFor(text: RegExp, rows: () => string): Promise<void> {
    const poll = (): true | undefined => (text.test(rows()) ? true : undefined);
    await until(WITHIN_MS, `${String(text)} on the screen`, poll, () => this.#allRows);
  }

  get #allRows(): string {
    const rows = this.#tmux('capture-pane', '-p', '-S', '-200').split('\n');
    return rows
      .map((row) => row.trimEnd())
      .join('\n')
      .trimEnd();
  }

  #tmux(...given: string[]): string {
    const command = ['-f', '/dev/null', '-S', join(this.#directory, 'tmux.sock'), ...given];
    return execFileSync('tmux', command, { encoding: 'utf8' });
  }
}

/** A test that needs a terminal. */
export const inTerminal = unless(
  hasTerminals() ? null : 'the prompt of npm start, since tmux is not installed',
);
