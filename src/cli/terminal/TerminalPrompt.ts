import { clearScreenDown, createInterface, moveCursor, type Interface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import type { NodeInfo } from '../../api';
import { LINE_BYTES_MAX } from '../../limits';
import { waitAtMost } from '../../system/waitAtMost';
import { RequestError, toError } from '../../errors';
import { escapeControls } from '../../text/escapeControls';
import type { LogEntry } from '../../entry/Entry';
import { CommandQueue, type CommandAnswer } from '../lines/CommandQueue';
import { sourceOf, type CommandTarget } from '../commands/CommandTarget';
import { complete, RecentKeys } from './completion';
import { followLogs } from '../commands/logLists';
import { keyWarning } from './quotedKey';
import { RefusedLine, type InputLine } from '../../text/LineReader';
import type { Prompt, PromptEnd } from '../lines/Prompt';
import type { PromptHistory } from './PromptHistory';
import { paint, renderError, SHORTENED, wrap, type Style } from '../render/render';
import { renderLogs } from '../render/renderTables';
import { WaitingWrites } from '../commands/WaitingWrites';
import { interceptKeys, repairPaste, rowsAboveCursor, rowsBelowCursor, type Key } from './readlineInternals';
import { StatusTerminal, type CursorPosition, type TerminalOutput } from './StatusTerminal';

const PROMPT = 'enter command > ';

/** How often the terminal checks which node leads, ms. */
const LEADER_POLL_MS = 250;

/**
 * The delay in ms after Ctrl-Z before the terminal is set up again. The process must be suspended by then, so
 * that the timer only fires when the job continues.
 */
const TAKE_BACK_MS = 50;

/** The streams, settings and callbacks of a {@link TerminalPrompt}. */
export interface TerminalEnvironment {
  readonly input: Readable & { setRawMode?(raw: boolean): unknown };
  readonly output: TerminalOutput;
  readonly history: PromptHistory;
  /** Whether to use colours. */
  readonly color: boolean;
  /** Called for unexpected errors, which are answered as INTERNAL. */
  readonly unexpected: (error: Error) => void;
  /**
   * The node's current info, or null when it does not answer. It is used to show the leader. If left out, the
   * node's `info` is used.
   */
  readonly currentInfo?: () => NodeInfo | null;
  /** Suspends the terminal's current job until the shell continues it. If left out, SIGTSTP is sent. */
  readonly stopJob?: () => void;
}

type State =
  /** The user can type a line. */
  | { readonly is: 'typing' }
  /** As 'typing', but the last key was Ctrl-C. A second Ctrl-C stops the node. */
  | { readonly is: 'interrupted' }
  /** New logs are shown until a key is pressed. */
  | { readonly is: 'following'; readonly end: AbortController }
  /** No more lines can be typed. The typed ones are still run, and `exit` after them. */
  | { readonly is: 'closing' }
  /** No more lines are run. Running ones are still answered. */
  | { readonly is: 'stopped' };

/**
 * The prompt for people. Answers, notices and log records are written above the line being typed. That line
 * is then drawn again, so it is always the last one; only a status line may be below it. Ctrl-C ends the wait
 * for adds, or clears the line. Ctrl-C twice, or Ctrl-D on an empty line, means `exit`. Ctrl-Z suspends the
 * job.
 */
export class TerminalPrompt implements Prompt {
  readonly ended: Promise<PromptEnd>;
  private readonly environment: TerminalEnvironment;
  private readonly terminal: StatusTerminal;
  private readonly interface: Interface;
  private readonly target: CommandTarget;
  private readonly writes: WaitingWrites;
  private readonly queue: CommandQueue;
  private readonly keys = new RecentKeys();
  /** Typed lines that the queue cannot take yet, as after pasting many lines. */
  private readonly lines: InputLine[] = [];
  /** The last line, if it was not run because of a warning. If the user enters it again, it is run. */
  private warnedLine: string | null = null;
  private readonly leaderTimer: NodeJS.Timeout;
  private resolveEnded: (end: PromptEnd) => void = () => undefined;
  private leader: string | null = null;
  private state: State = { is: 'typing' };

  constructor(target: CommandTarget, environment: TerminalEnvironment) {
    this.ended = new Promise((resolve) => (this.resolveEnded = resolve));
    this.environment = environment;
    this.target = target;
    this.writes = new WaitingWrites(target.info, (text) => this.notify(text));
    const prepare: CommandTarget['prepare'] = (command, given, text) => {
      const run = target.prepare(command, given, text);
      return command.effect === 'write' ? () => this.writes.wait(run()) : run;
    };
    this.queue = new CommandQueue(
      { ...target, prepare },
      {
        deliver: (answer) => this.show(answer),
        progress: () => this.pump(),
        unexpected: environment.unexpected,
      },
    );
    this.terminal = new StatusTerminal(environment.output, () => this.cursorPosition());
    const history = environment.history.load();
    for (const line of [...history].reverse()) this.keys.note(line);
    this.interface = createInterface({
      input: environment.input,
      output: this.terminal,
      terminal: true,
      prompt: PROMPT,
      history,
      removeHistoryDuplicates: true,
      completer: (line: string) => complete(line, this.keys, target.commands),
    });
    interceptKeys(this.interface, (key) => this.endsFollowing(key));
    this.listen();
    this.leaderTimer = setInterval(() => void this.pollLeader(), LEADER_POLL_MS).unref();
    this.interface.prompt();
  }

  async stop(deadline: number): Promise<void> {
    this.takeNoMore();
    await waitAtMost(deadline, this.ended);
  }

  notify(text: string): void {
    this.write(paint(wrap(text, this.style.columns), 'cyan', this.style));
  }

  /** Shows the result of `render` in the status line, until the prompt ends. */
  showStatus(render: (style: Style) => string): void {
    if (this.open) this.terminal.showStatus((columns) => render({ ...this.style, columns }));
  }

  /** Writes lines above the line being typed. `stream` is stdout or stderr, which are the same terminal. */
  writeAbove(stream: Writable, text: string): void {
    if (!this.open) {
      stream.write(`${text}\n`);
      return;
    }
    this.eraseLine();
    // readline moves up by this number of rows before it draws the line. The new text must be above them.
    stream.write(`${text}\n${'\n'.repeat(rowsAboveCursor(this.interface))}`);
    this.interface.prompt(true);
  }

  private write(text: string): void {
    this.writeAbove(this.terminal, text);
  }

  private listen(): void {
    const { input, history } = this.environment;
    this.interface.on('line', (line) => {
      this.keys.note(line);
      if (line.trim() !== '') history.add(line);
      const warning = line === this.warnedLine ? null : keyWarning(line);
      this.warnedLine = warning === null ? null : line;
      if (warning === null) this.lines.push(checkLength(line));
      else this.notify(escapeControls(warning));
      this.interface.prompt();
      this.pump();
    });
    this.interface.on('SIGINT', () => this.interrupt());
    this.interface.on('SIGTSTP', () => this.suspend());
    this.interface.on('close', () => this.onClose());
    input.prependListener('keypress', (_text, key?: Key) => repairPaste(this.interface, key));
    input.on('keypress', (_text, key?: Key) => {
      const isCtrlC = key?.name === 'c' && key.ctrl === true;
      if (this.state.is === 'interrupted' && !isCtrlC) this.enter({ is: 'typing' });
    });
    // The terminal has disappeared. readline also emits the error of its input itself.
    input.on('error', () => undefined);
    this.interface.on('error', () => this.interface.close());
    this.environment.output.on('error', () => this.interface.close());
  }

  /** Whether a line can be typed. */
  private get open(): boolean {
    return this.state.is !== 'closing' && this.state.is !== 'stopped';
  }

  private enter(state: State): void {
    if (this.state.is === 'following') this.state.end.abort();
    this.state = state;
  }

  private pump(): void {
    this.queue.advance();
    while (this.state.is !== 'stopped' && this.queue.hasCapacity) {
      const line = this.lines.shift();
      if (line === undefined) break;
      this.queue.offer(line);
    }
    if (this.queue.exited && this.state.is !== 'stopped') this.takeNoMore();
    if (this.state.is === 'stopped' && this.queue.idle) this.resolveEnded('exit');
    if (this.open && this.lines.length > 0) this.interface.pause();
    else if (this.open) this.interface.resume();
  }

  private show(answer: CommandAnswer): void {
    if (!('result' in answer)) {
      this.write(renderError(answer.error, this.style));
      return;
    }
    const { command, result } = answer;
    const shown = { isShortened: false };
    const text = command.render(result, { ...this.style, onShortened: () => (shown.isShortened = true) });
    if (text !== '') this.write(text);
    if (shown.isShortened) this.notify(`${SHORTENED}: at a shell, --json prints them whole`);
    for (const caveat of command.caveats?.(result) ?? []) this.notify(caveat);
    const note = answer.warning ?? command.note?.(result) ?? null;
    if (note !== null) this.notify(note);
    if (command.follow !== undefined) void this.follow(command.follow(result));
  }

  /**
   * Shows logs as they are committed, until a key is pressed. Does nothing if the user has already begun a
   * line, or lines are waiting.
   */
  private async follow({ from, key }: { from: number; key: string | undefined }): Promise<void> {
    if (!this.open || !this.queue.idle || this.lines.length > 0 || this.interface.line !== '') return;
    const following: State = { is: 'following', end: new AbortController() };
    this.enter(following);
    this.notify('new logs appear here as they arrive; press any key to stop');
    const show = (logs: readonly LogEntry[]): void => this.write(renderLogs(logs, this.style));
    try {
      await followLogs(sourceOf(this.target, key), from, show, following.end.signal);
    } catch (thrown) {
      this.notify(escapeControls(`no more logs are shown: ${toError(thrown).message}`));
    }
    if (this.state === following) this.enter({ is: 'typing' });
  }

  /**
   * Stops showing new logs at a key press. Returns true if it did, and the key is then not typed. Ctrl-Z is
   * an exception: it suspends the job, and the logs continue when the job does.
   */
  private endsFollowing(key: Key | undefined): boolean {
    const isCtrlZ = key?.name === 'z' && key.ctrl === true;
    if (this.state.is !== 'following' || isCtrlZ) return false;
    this.enter({ is: 'typing' });
    return true;
  }

  private interrupt(): void {
    // A Ctrl-C that ends the wait for unanswered writes does nothing else.
    if (this.writes.interrupt()) return;
    if (this.state.is === 'interrupted') {
      this.takeNoMore();
      return;
    }
    this.enter({ is: 'interrupted' });
    this.interface.write(null, { ctrl: true, name: 'e' });
    this.interface.write(null, { ctrl: true, name: 'u' });
    this.notify('Ctrl-C again, Ctrl-D or exit stops the node');
  }

  /**
   * Suspends all processes of the job, including npm. readline would only suspend this one. The shell waits
   * for npm, so it would not notice, and the user could type nothing.
   */
  private suspend(): void {
    const { input, stopJob = stopProcessGroup } = this.environment;
    this.eraseLine();
    input.setRawMode?.(false);
    stopJob();
    // Runs when the job continues. It runs at once if SIGTSTP suspended nothing, because no shell controls
    // jobs here.
    setTimeout(() => {
      if (!this.open) return;
      input.setRawMode?.(true);
      this.interface.prompt(true);
    }, TAKE_BACK_MS);
  }

  /**
   * Called once, at the end of the input or by {@link takeNoMore}. The end of the input acts like a last line
   * with `exit`.
   */
  private onClose(): void {
    if (this.open) this.enter({ is: 'closing' });
    clearInterval(this.leaderTimer);
    this.terminal.hideStatus();
    // Removes an empty prompt. A line being typed stays visible.
    if (this.interface.line === '') this.eraseLine();
    else this.terminal.write('\n');
    if (this.state.is === 'closing') this.lines.push('exit');
    this.pump();
  }

  private takeNoMore(): void {
    this.enter({ is: 'stopped' });
    this.lines.length = 0;
    this.interface.close();
    this.pump();
  }

  /** Removes the line being typed from the screen. The cursor is then at the line's beginning. */
  private eraseLine(): void {
    const { rows, cols } = this.interface.getCursorPos();
    moveCursor(this.terminal, -cols, -rows);
    clearScreenDown(this.terminal);
  }

  /** The cursor's position in the prompt and the line being typed. */
  private cursorPosition(): CursorPosition {
    return { rowsBelow: rowsBelowCursor(this.interface), column: this.interface.getCursorPos().cols };
  }

  private async pollLeader(): Promise<void> {
    const info = await this.currentInfo();
    if (info === null) return;
    const text = info.leader === null ? 'no leader' : `node ${info.leader} leads, term ${info.currentTerm}`;
    if (text === this.leader || !this.open) return;
    const first = this.leader === null;
    this.leader = text;
    // Before the first election there is no leader to report.
    if (!(first && info.leader === null)) this.notify(text);
  }

  private async currentInfo(): Promise<NodeInfo | null> {
    if (this.environment.currentInfo !== undefined) return this.environment.currentInfo();
    try {
      return await this.target.info();
    } catch {
      return null;
    }
  }

  private get style(): Style {
    return { columns: this.terminal.columns, color: this.environment.color };
  }
}

function stopProcessGroup(): void {
  process.kill(0, 'SIGTSTP');
}

function checkLength(line: string): InputLine {
  if (Buffer.byteLength(line) <= LINE_BYTES_MAX) return line;
  return new RefusedLine(
    line.slice(0, 64),
    new RequestError(
      'TOO_LARGE',
      `the line is longer than ${LINE_BYTES_MAX} bytes; the whole line was ignored`,
    ),
  );
}
