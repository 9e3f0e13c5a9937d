import type { Readable, Writable } from 'node:stream';
import { badArgument, errorFields } from '../../shared/requestErrors';
import { waitAtMost } from '../../system/waitAtMost';
import { LineReader, RefusedLine, type InputLine } from '../../text/LineReader';
import { ANSWER_PIECE_LENGTH } from '../../limits/prompt';
import { AnswerWriter, piecesOf, type TextPieces } from '../answers/AnswerWriter';
import { CommandLoad, type PromptTurns } from '../answers/CommandLoad';
import type { CommandContext } from '../commands/Command';
import { JOINED } from '../commands/CommandTable';
import { localTarget } from '../commands/CommandTarget';
import { ONLY_CR } from '../commands/suggestions';
import { CommandQueue, type CommandAnswer } from './CommandQueue';
import type { Prompt, PromptEnd } from './Prompt';

export interface PipeEnvironment {
  readonly input: Readable;
  readonly output: Writable;
  /** Called for unexpected errors, which are answered as INTERNAL. */
  readonly unexpected: (error: Error) => void;
}

/** The states in their order; any of them may be skipped. From 'stopped' on, no line is taken. */
type State =
  /** The input is open. */
  | 'reading'
  /** The input has ended. Its remaining lines are still taken. */
  | 'input-ended'
  /** The process is stopping. Remaining lines are dropped. */
  | 'stopped'
  /** As 'stopped', because nobody reads the answers. */
  | 'output-closed';

/**
 * The prompt when stdin is not a terminal. Each line gets exactly one line of JSON, in the order of the
 * lines. The input is paused while too many commands run, or while the reader of the output is slow. When
 * nobody reads the output any more, no more lines are taken, and the node goes on as a service.
 */
export class PipePrompt implements Prompt {
  private readonly ending = Promise.withResolvers<PromptEnd>();
  readonly ended = this.ending.promise;
  private readonly input: Readable;
  private readonly reader = new LineReader();
  private readonly queue: CommandQueue;
  private readonly turns: PromptTurns;
  private readonly writer: AnswerWriter;
  private state: State = 'reading';
  private pumpScheduled = false;

  constructor(context: CommandContext, { input, output, unexpected }: PipeEnvironment) {
    this.input = input;
    const { load = new CommandLoad() } = context;
    this.turns = load.turns;
    this.writer = new AnswerWriter(output, {
      turns: load.turns,
      onDrain: () => this.pumpSoon(),
      onClosed: () => this.takeNoMore('output-closed'),
    });
    this.queue = new CommandQueue(localTarget({ ...context, load }), {
      deliver: (answer) => this.writer.write(answerJson(answer)),
      mayDeliver: () => this.writer.isWritable,
      progress: () => this.pumpSoon(),
      unexpected,
    });
    input.on('data', (chunk: Buffer) => {
      this.reader.push(chunk);
      this.pump();
    });
    input.on('end', () => this.endInput());
    // An error ends the input too, as when a terminal has disappeared or stdin is a directory.
    input.on('error', () => this.endInput());
    input.on('close', () => this.endInput());
  }

  /** Whether the oldest unanswered command has started, and waits for the node. */
  get waitsForNode(): boolean {
    return this.queue.waitsForNode;
  }

  async stop(deadline: number): Promise<void> {
    this.takeNoMore('stopped');
    await waitAtMost(deadline, this.ended);
  }

  notify(): void {
    // stdout has only answers.
  }

  private endInput(): void {
    if (this.state !== 'reading') return;
    this.state = 'input-ended';
    this.reader.end();
    this.pump();
  }

  private takeNoMore(state: 'stopped' | 'output-closed'): void {
    if (this.state !== 'output-closed') this.state = state;
    this.input.destroy();
    this.pump();
  }

  /**
   * Runs `pump` once for all answers that come together. It runs before the node continues, and perhaps
   * blocks on a sync to disk. When the prompts have used up their time in this turn of the event loop, it
   * runs in a later one.
   */
  private pumpSoon(): void {
    if (this.pumpScheduled) return;
    this.pumpScheduled = true;
    const pump = (): void => {
      this.pumpScheduled = false;
      this.pump();
    };
    if (this.turns.over) this.turns.soon(pump);
    else process.nextTick(pump);
  }

  /**
   * Advances the queue, and takes more lines while the queue and the writer accept them. Otherwise the input
   * is paused.
   */
  private pump(): void {
    this.queue.advance();
    const more = this.offerLines();
    if (this.queue.exited || (this.queue.idle && this.state !== 'reading' && !more)) void this.finish();
    else if (more) this.input.pause();
    else this.input.resume();
  }

  /** Passes input lines to the queue while it accepts them. Returns whether more lines may be buffered. */
  private offerLines(): boolean {
    while (this.state === 'reading' || this.state === 'input-ended') {
      if (!this.queue.hasCapacity || !this.writer.isWritable) return true;
      if (this.turns.over) {
        this.pumpSoon();
        return true;
      }
      const line = this.reader.next();
      if (line === null) return false;
      this.queue.offer(this.reader.sawLineFeed ? line : onlyLine(line));
    }
    return false;
  }

  private async finish(): Promise<void> {
    await this.writer.flush();
    // Lets the queue release its memory budget: all answers are written.
    this.queue.advance();
    if (this.queue.exited) this.ending.resolve('exit');
    else this.ending.resolve(this.state === 'output-closed' ? 'output-closed' : 'input-ended');
  }
}

/**
 * Checks an input that has no LF at all. If commands follow its CRs, the CRs were meant as line ends, and the
 * input is refused: an add would store all later commands as its value, for ever. Any other CR is part of a
 * value.
 */
function onlyLine(line: InputLine): InputLine {
  const text = typeof line === 'string' ? line : line.head;
  if (!JOINED.followCr(text)) return line;
  const first = text.trimStart().split('\r', 1).join();
  return new RefusedLine(first, badArgument(`${ONLY_CR}; nothing was done`));
}

/** The line of JSON that answers a line when stdin is not a terminal. It includes the LF. */
export function answerJson(answer: CommandAnswer): TextPieces {
  if (!('result' in answer)) {
    const { code, message } = answer.error;
    const error = { code, message, ...errorFields(answer.error) };
    return `${JSON.stringify({ command: answer.name, ok: false, error })}\n`;
  }
  const { name, command, result, warning = null } = answer;
  const json = command.json?.(result) ?? JSON.stringify(result);
  const head = headOf(name);
  const end = warning === null ? '}\n' : `,"warning":${JSON.stringify(warning)}}\n`;
  if (typeof json === 'string' && json.length <= ANSWER_PIECE_LENGTH) return `${head}${json}${end}`;
  return longAnswer(head, typeof json === 'string' ? piecesOf(json) : json, end);
}

/** Caches the beginning of the last answer. Most lines have the same command as the one before. */
let last = { name: '', head: '' };

/** The text before a command's result. Names of commands need no escaping. */
function headOf(name: string): string {
  if (name !== last.name) last = { name, head: ['{"command":"', name, '","ok":true,"result":'].join('') };
  return last.head;
}

function* longAnswer(head: string, json: Iterable<string>, end: string): Generator<string> {
  yield head;
  yield* json;
  yield end;
}
