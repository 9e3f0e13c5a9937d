import type { Writable } from 'node:stream';
import type { NodeInfo } from '../../api';
import { LINE_BYTES_MAX } from '../../limits/prompt';
import { IS_WINDOWS } from '../../system/platform';
import { waitAtMost } from '../../system/waitAtMost';
import { toError } from '../../shared/errors';
import { badArgument, RequestError } from '../../shared/requestErrors';
import { escapeControls } from '../../text/escapeControls';
import type { LogEntry } from '../../entry/Entry';
import { CommandQueue, type CommandAnswer } from '../lines/CommandQueue';
import { sourceOf, type CommandTarget, infoOf } from '../commands/CommandTarget';
import { complete, RecentKeys } from './completion';
import { followLogs } from '../commands/logLists';
import { keyWarning, changeWarning } from './warningsBeforeRun';
import { RefusedLine, type InputLine, tooLongLine } from '../../text/LineReader';
import type { Prompt, PromptEnd } from '../lines/Prompt';
import type { PromptHistory } from './PromptHistory';
import { paint, renderError, SHORTENED, wrap, type Style } from '../render/render';
import { renderLogs } from '../render/renderTables';
import { WaitingWrites } from '../commands/WaitingWrites';
import { PromptTurns } from '../answers/CommandLoad';
import { LineEditor } from './LineEditor';
import { PastedLines } from './PastedLines';
import { typedWrite } from './typedWrite';
import { StatusTerminal, type TerminalOutput } from './StatusTerminal';
import { TerminalInput, type Input, type TextInput } from './TerminalInput';
import { TerminalMode, type RawInput } from './TerminalMode';

const CTRL_Z = '\x1a';

const PASTE_DROPPED = 'the paste was dropped: nothing of it has run';

/** How often the terminal checks which node leads, ms. */
const LEADER_POLL_MS = 250;

/**
 * The delay in ms after Ctrl-Z before the terminal is set up again. The process must be suspended by then, so
 * that the timer only fires when the job continues.
 */
const TAKE_BACK_MS = 50;

export interface TerminalEnvironment {
  readonly input: RawInput;
  readonly output: TerminalOutput;
  readonly history: PromptHistory;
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
  private readonly ending = Promise.withResolvers<PromptEnd>();
  readonly ended = this.ending.promise;
  private readonly terminal: StatusTerminal;
  private readonly mode: TerminalMode;
  private readonly input: TerminalInput;
  private readonly editor: LineEditor;
  private readonly turns: PromptTurns;
  private readonly writes: WaitingWrites;
  private readonly queue: CommandQueue;
  private readonly keys = new RecentKeys();
  /** Entered lines that the queue cannot take yet. No more input is taken meanwhile. */
  private readonly lines: InputLine[] = [];
  /** The last line, if it was not run because of a warning. If the user enters it again, it is run. */
  private warnedLine: string | null = null;
  /** The entered paste whose meaning the user must choose. */
  private undecided: PastedLines | null = null;
  /** The pasted commands that the user has chosen to run, and that are not among `lines` yet. */
  private commands: Iterator<string> | null = null;
  private readonly leaderTimer: NodeJS.Timeout;
  private leader: string | null = null;
  private state: State = { is: 'typing' };

  constructor(
    private readonly target: CommandTarget,
    private readonly environment: TerminalEnvironment,
  ) {
    this.turns = target.load?.turns ?? new PromptTurns();
    this.writes = new WaitingWrites(
      () => infoOf(target),
      (text) => this.notify(text),
    );
    const run: CommandTarget['run'] = (command, given) =>
      command.effect === 'write' ? this.writes.wait(target.run(command, given)) : target.run(command, given);
    this.queue = new CommandQueue(
      { ...target, run },
      {
        deliver: (answer) => this.show(answer),
        mayDeliver: () => this.claimTime(),
        isStrictlyOrdered: true,
        progress: this.pump,
        unexpected: environment.unexpected,
      },
    );
    this.terminal = new StatusTerminal(environment.output, () => this.editor.cursorPosition);
    const history = environment.history.load();
    for (const line of [...history].reverse()) this.keys.note(line);
    const isDumb = process.env['TERM'] === 'dumb';
    this.editor = new LineEditor(this.terminal, {
      history,
      completer: (line) => complete(line, this.keys, target.commands),
      isDumb,
      onLine: (line) => this.onLine(line),
      onSuspend: () => this.suspend(),
      onClose: () => this.onClose(),
    });
    this.input = new TerminalInput(environment.input, {
      onInput: this.pump,
      onInterrupt: (hasDropped) => this.interrupt(hasDropped),
      onStall: () =>
        this.notify('waiting for the rest of the paste: Ctrl-C drops it, Enter takes it as it is'),
    });
    // The terminal has disappeared.
    environment.output.on('error', () => this.editor.close());
    // A console of Windows may not pass the marks of a paste on.
    this.mode = new TerminalMode(environment.input, environment.output, !isDumb && !IS_WINDOWS);
    this.mode.enter();
    this.leaderTimer = setInterval(() => void this.pollLeader(), LEADER_POLL_MS).unref();
    this.editor.draw();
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
    if (this.open) this.editor.writeAbove(stream, text);
    else stream.write(`${text}\n`);
  }

  private write(text: string): void {
    this.writeAbove(this.terminal, text);
  }

  private onInput(input: Input): void {
    // Ctrl-Z suspends the job, and new logs continue when the job does.
    const endsFollowing = this.state.is === 'following' && !('key' in input && input.key === CTRL_Z);
    if (endsFollowing || this.state.is === 'interrupted') this.enter({ is: 'typing' });
    // The key that stops the new logs is not typed. A paste is no key.
    if (!('key' in input))
      this.type(
        endsFollowing && !input.isPasted ? { ...input, text: input.text.replace(/^./su, '') } : input,
      );
    else if (!endsFollowing) this.editor.press(input.key);
  }

  private type({ text, isPasted }: TextInput): void {
    // A typed Tab can arrive together with the letters before it. In a value, there is nothing to complete.
    const completes = !isPasted && text.endsWith('\t') && !this.isInValue(text);
    this.editor.insert(completes ? text.slice(0, -1) : text);
    if (completes) this.editor.press('\t');
  }

  private isInValue(text: string): boolean {
    const write = typedWrite(this.editor.beforeCursor + text);
    return write !== null && !(write instanceof Error);
  }

  private onLine(shown: string): void {
    try {
      if (!this.decide(shown.trim().toLowerCase())) this.take(this.editor.pastes.expand(shown));
    } catch (thrown) {
      if (!(thrown instanceof RequestError)) throw thrown;
      this.lines.push(new RefusedLine(shown, thrown));
    }
    this.editor.draw();
  }

  /** Returns whether a line answers the question about a paste. Any other line drops that paste. */
  private decide(answer: string): boolean {
    const { undecided } = this;
    if (undecided === null) return false;
    const isValue = answer === 'v' || answer === 'value';
    if (answer === '' || (isValue && !undecided.mayBeValue)) {
      this.notify(undecided.choice);
      return true;
    }
    this.undecided = null;
    if (isValue) this.submit(undecided.text);
    else if (answer === 'c' || answer === 'commands') this.commands = undecided.commands();
    else this.notify(PASTE_DROPPED);
    return isValue || this.commands !== null;
  }

  private take(entered: string): void {
    const line = entered.includes('\n') ? withoutBlankEnds(entered) : entered;
    const paste = line.includes('\n') ? new PastedLines(line) : null;
    if (line.trim() !== '') this.environment.history.add(line);
    if (paste === null || paste.isJson) this.submit(line);
    else {
      this.undecided = paste;
      this.write(paste.describe(this.style.columns));
      this.notify(paste.choice);
    }
  }

  /** Passes a line on to the queue, unless it gets a warning first. */
  private submit(line: string): void {
    const checked = checkLine(line);
    this.keys.note(line);
    const mayWarn = typeof checked === 'string' && line !== this.warnedLine;
    const warning = mayWarn ? (changeWarning(line) ?? keyWarning(line)) : null;
    // People often press Enter after a paste that has ended its own line.
    if (line !== '') this.warnedLine = warning === null ? null : line;
    if (warning === null) this.lines.push(checked);
    else this.notify(escapeControls(warning));
  }

  /** Whether a line can be typed. */
  private get open(): boolean {
    return this.state.is !== 'closing' && this.state.is !== 'stopped';
  }

  private enter(state: State): void {
    if (this.state.is === 'following') this.state.end.abort();
    this.state = state;
  }

  /** Shows answers, and takes input while the queue accepts its lines. */
  private readonly pump = (): void => {
    this.queue.advance();
    this.offerLines();
    while (this.open && this.lines.length === 0 && this.hasInput && this.claimTime()) {
      this.takeInput();
      this.offerLines();
    }
    if (this.open && this.input.hasEnded && !this.hasInput) this.editor.close();
    if (this.queue.exited && this.state.is !== 'stopped') this.takeNoMore();
    if (this.state.is === 'stopped' && this.queue.idle) this.ending.resolve('exit');
  };

  private get hasInput(): boolean {
    return this.commands !== null || this.input.hasInput;
  }

  /** Takes the next pasted command, or else the next input. */
  private takeInput(): void {
    const command = this.commands?.next();
    if (command?.done === true) this.commands = null;
    else if (command !== undefined) this.submit(command.value);
    else {
      const input = this.input.take();
      if (input !== undefined) this.onInput(input);
    }
  }

  private offerLines(): void {
    while (
      this.state.is !== 'stopped' &&
      this.queue.hasCapacity &&
      this.lines.length > 0 &&
      this.claimTime()
    ) {
      const line = this.lines.shift();
      if (line !== undefined) this.queue.offer(line);
    }
  }

  /**
   * Returns true if the prompt may still work in this turn of the event loop. Otherwise it schedules `pump`
   * for a later turn. So heartbeats go out between pasted lines, and between the steps of a long one.
   */
  private claimTime(): boolean {
    if (!this.turns.over) return true;
    this.turns.soon(this.pump);
    return false;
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
    const hasMore = this.lines.length > 0 || this.hasInput || !this.editor.isEmpty;
    if (!this.open || !this.queue.idle || hasMore) return;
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

  private interrupt(hasDropped: boolean): void {
    if (this.state.is === 'following') {
      this.enter({ is: 'typing' });
      return;
    }
    if (this.undecided !== null) {
      this.undecided = null;
      this.editor.clear();
      this.notify(PASTE_DROPPED);
      return;
    }
    if (hasDropped || this.commands !== null) {
      this.enter({ is: 'typing' });
      this.commands = null;
      this.lines.length = 0;
      this.editor.clear();
      this.notify('the rest of the input was dropped');
    }
    // A Ctrl-C that ends the wait for unanswered writes does nothing else.
    if (this.writes.interrupt()) return;
    if (this.state.is === 'interrupted') {
      this.takeNoMore();
      return;
    }
    this.enter({ is: 'interrupted' });
    this.editor.clear();
    this.notify('Ctrl-C again, Ctrl-D or exit stops the node');
  }

  /**
   * Suspends all processes of the job, including npm. readline would only suspend this one. The shell waits
   * for npm, so it would not notice, and the user could type nothing.
   */
  private suspend(): void {
    const { stopJob = stopProcessGroup } = this.environment;
    this.editor.erase();
    this.mode.leave();
    stopJob();
    // Runs when the job continues. It runs at once if SIGTSTP suspended nothing, because no shell controls
    // jobs here.
    setTimeout(() => {
      if (!this.open) return;
      this.mode.enter();
      this.editor.restore();
    }, TAKE_BACK_MS);
  }

  /**
   * Called once, at the end of the input or by {@link takeNoMore}. The end of the input acts like a last line
   * with `exit`.
   */
  private onClose(): void {
    if (this.open) this.enter({ is: 'closing' });
    clearInterval(this.leaderTimer);
    this.input.close();
    this.mode.leave();
    this.terminal.hideStatus();
    // Removes an empty prompt. A line being typed stays visible.
    if (this.editor.isEmpty) this.editor.erase();
    else this.terminal.write('\n');
    if (this.state.is === 'closing') this.lines.push('exit');
    this.pump();
  }

  private takeNoMore(): void {
    this.enter({ is: 'stopped' });
    this.lines.length = 0;
    this.editor.close();
    this.pump();
  }

  private async pollLeader(): Promise<void> {
    const { currentInfo = () => infoOf(this.target).catch(() => null) } = this.environment;
    const info = await currentInfo();
    if (info === null) return;
    const text = info.leader === null ? 'no leader' : `node ${info.leader} leads, term ${info.currentTerm}`;
    if (text === this.leader || !this.open) return;
    const first = this.leader === null;
    this.leader = text;
    // Before the first election there is no leader to report.
    if (!(first && info.leader === null)) this.notify(text);
  }

  private get style(): Style {
    return { columns: this.terminal.columns, color: this.environment.color };
  }
}

function stopProcessGroup(): void {
  process.kill(0, 'SIGTSTP');
}

/** Removes the blank lines at both ends of a text. */
function withoutBlankEnds(text: string): string {
  const start = text.lastIndexOf('\n', text.length - text.trimStart().length) + 1;
  const end = text.indexOf('\n', text.trimEnd().length);
  return text.slice(start, end === -1 ? undefined : end);
}

function checkLine(line: string): InputLine {
  // Bytes that are not UTF-8 were replaced when the input was decoded.
  if (line.includes('\uFFFD'))
    return new RefusedLine(
      line.slice(0, 64),
      badArgument(
        'the line is not UTF-8, or has U+FFFD: set the terminal to UTF-8, and give binary data as hex or base64',
      ),
    );
  return Buffer.byteLength(line) <= LINE_BYTES_MAX ? line : tooLongLine(line.slice(0, 64), LINE_BYTES_MAX);
}
