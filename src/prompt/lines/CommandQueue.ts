import { toError } from '../../shared/errors';
import { RequestError } from '../../shared/requestErrors';
import { READ_BYTES_RESERVED } from '../../limits/prompt';
import type { InputLine } from '../../text/LineReader';
import { Deque } from '../../collections/Deque';
import { type BudgetPart, CommandLoad } from '../answers/CommandLoad';
import type { Command, Effect } from '../commands/Command';
import type { CommandTarget } from '../commands/CommandTarget';
import { findCommand, parseArguments, shownName, splitLine, type SplitLine } from '../commands/CommandTable';

/**
 * Commands of one prompt or pipe that may be unanswered at once. No more input is read until some are
 * answered.
 */
export const COMMANDS_IN_FLIGHT_MAX = 256;

/** The answer to one line. `command` is null when the line contains no known command. */
export type CommandAnswer =
  | {
      readonly name: string;
      readonly command: Command;
      readonly result: unknown;
      readonly warning?: string | null;
    }
  | { readonly name: string; readonly command: Command | null; readonly error: RequestError };

export interface QueueEnvironment {
  /** Called with the answers, in the order of the lines. */
  readonly deliver: (answer: CommandAnswer) => void;
  /**
   * Whether an answer can be delivered now. While it cannot, no reading command starts. If left out, it
   * always can.
   */
  readonly mayDeliver?: () => boolean;
  /**
   * Whether a write waits for all earlier commands but writes, so that no answer shows a later line's write.
   * If left out, it overlaps with `read` and `inspect`. Otherwise a pipe that reads each of its logs back
   * would need a sync for each.
   */
  readonly isStrictlyOrdered?: boolean;
  /** Called when {@link CommandQueue.advance} may have something to do. */
  readonly progress: () => void;
  /** Called for errors that are no RequestError. They are bugs, and are answered as INTERNAL. */
  readonly unexpected: (error: Error) => void;
}

/** A valid command of a line. */
interface Task {
  readonly command: Command;
  readonly run: () => Promise<unknown>;
  /** The length of the command's arguments, in characters. */
  readonly length: number;
  /** A notice that the line was probably meant otherwise, from {@link Command.warning}. */
  readonly warning: string | null;
}

/** A line whose answer is not delivered yet. */
class Line {
  /** Bytes that the line takes from the prompt's memory budget. */
  bytes = 0;
  started = false;
  answer: CommandAnswer | null = null;

  constructor(
    readonly name: string,
    /** The line's command; null if the line is invalid, and is answered at once. */
    readonly task: Task | null,
  ) {}

  get effect(): Effect | null {
    return this.task?.command.effect ?? null;
  }

  get answered(): boolean {
    return this.answer !== null;
  }
}

/**
 * Runs the commands of one input, and delivers their answers in the order of the lines. The commands
 * themselves may overlap, as {@link Effect} allows. After `exit` no line is taken.
 */
export class CommandQueue {
  private readonly load: CommandLoad;
  private readonly budget: BudgetPart;
  /**
   * The lines whose answers are not delivered yet, oldest first. `before` counts them, to decide whether a
   * new line may start.
   */
  private readonly lines = new Deque<Line>();
  private readonly before: LinesBefore;
  private unstarted = 0;
  /**
   * Bytes of delivered answers. They count against the prompt's memory budget until the output accepts
   * another answer.
   */
  private deliveredBytes = 0;
  private lacksBytes = false;
  private exiting = false;

  constructor(
    private readonly target: CommandTarget,
    private readonly environment: QueueEnvironment,
  ) {
    this.before = new LinesBefore(environment.isStrictlyOrdered);
    this.load = target.load ?? new CommandLoad();
    this.budget = this.load.budget.open(environment.progress);
  }

  /** Whether the queue accepts another line now. */
  get hasCapacity(): boolean {
    return !this.exiting && !this.lacksBytes && this.lines.length < COMMANDS_IN_FLIGHT_MAX;
  }

  get idle(): boolean {
    return this.lines.length === 0;
  }

  /** Whether the next answer waits for the node. */
  get waitsForNode(): boolean {
    const first = this.lines.at(0);
    return first?.started === true && !first.answered;
  }

  /** Whether `exit` was answered. */
  get exited(): boolean {
    return this.exiting && this.idle;
  }

  /** Takes a line. Only call this while `hasCapacity`. An empty line is skipped. */
  offer(line: InputLine): void {
    const refused = typeof line !== 'string';
    const split = splitLine(refused ? line.head : line);
    if (refused) this.refuse(split?.name ?? '', null, line.error);
    else if (split !== null) this.dispatch(split);
  }

  /** Delivers all answers and starts all commands that can be delivered or started now. */
  advance(): void {
    this.deliverReady();
    this.startReady();
  }

  private refuse(name: string, command: Command | null, error: RequestError): void {
    const line = new Line(shownName(name), null);
    line.answer = { name: line.name, command, error };
    this.add(line);
    this.deliverReady();
  }

  private dispatch({ name, text }: SplitLine): void {
    let command: Command | null = null;
    let given: unknown;
    try {
      command = findCommand(name, this.target.commands);
      given = parseArguments(command, text);
      command = command.variantFor?.(given) ?? command;
    } catch (thrown) {
      this.refuse(name, command, this.requestError(thrown));
      return;
    }
    const { effect } = command;
    const warning = command.warning?.(given, text) ?? null;
    const run = this.target.run.bind(undefined, command, given);
    const line = new Line(name, { command, run, length: text.length, warning });
    if (effect === 'exit') this.exiting = true;
    this.unstarted++;
    const first = this.lines.length === 0;
    const mayStart = this.before.allow(effect);
    this.add(line);
    if (mayStart) this.start(line, first);
  }

  private add(line: Line): void {
    this.lines.push(line);
    this.before.count(line);
  }

  private startReady(): void {
    if (this.unstarted === 0) return;
    this.lacksBytes = false;
    const before = new LinesBefore(this.environment.isStrictlyOrdered);
    for (let at = 0, line = this.lines.at(0); line !== undefined; line = this.lines.at(++at)) {
      const { effect, started } = line;
      if (effect !== null && !started && before.allow(effect) && !this.start(line, at === 0)) return;
      before.count(line);
    }
  }

  /**
   * Starts a line's command. Returns false and does nothing when neither this line nor a later one can start
   * now.
   */
  private start(line: Line, first: boolean): boolean {
    const { task } = line;
    if (task === null) return true;
    const { effect } = task.command;
    if (reads(effect) || effect === 'inspect') {
      // No more reads for a program that does not read its answers.
      if (this.environment.mayDeliver?.() === false) return false;
      if (this.load.turns.over) {
        this.load.turns.soon(this.environment.progress);
        return false;
      }
    }
    const bytes = reads(effect) ? READ_BYTES_RESERVED : task.length;
    // All other lines may be waiting for the first one, so it must not wait for the budget.
    if (first) this.budget.take(bytes);
    else if (!this.budget.tryTake(bytes)) {
      this.lacksBytes = true;
      return false;
    }
    line.bytes = bytes;
    this.before.count(line, -1);
    line.started = true;
    this.before.count(line);
    this.unstarted--;
    this.run(line, task);
    return true;
  }

  /**
   * Runs a line's command, and records the answer. This is no async function, because its promises would cost
   * more than the rest.
   */
  private run(line: Line, { command, run, warning }: Task): void {
    const { name } = line;
    this.resultOf(run).then(
      (result) => this.end(line, { name, command, result, warning }),
      (thrown: unknown) => this.end(line, { name, command, error: this.requestError(thrown) }),
    );
  }

  private resultOf(run: Task['run']): Promise<unknown> {
    try {
      return run();
    } catch (thrown) {
      return Promise.reject(toError(thrown));
    }
  }

  private end(line: Line, answer: CommandAnswer): void {
    this.before.count(line, -1);
    line.answer = answer;
    this.before.count(line);
    if (reads(line.effect)) {
      const reserved = line.bytes;
      line.bytes = Math.min(reserved, 'result' in answer ? heldBytes(answer.result) : 0);
      this.budget.release(reserved - line.bytes);
    }
    this.environment.progress();
  }

  private deliverReady(): void {
    const { deliver, mayDeliver = () => true } = this.environment;
    for (let line = this.lines.at(0); line?.answer != null && mayDeliver(); line = this.lines.at(0)) {
      this.lines.shift();
      this.before.count(line, -1);
      this.deliveredBytes += line.bytes;
      deliver(line.answer);
    }
    if (this.deliveredBytes === 0 || !mayDeliver()) return;
    const bytes = this.deliveredBytes;
    this.deliveredBytes = 0;
    this.budget.release(bytes);
  }

  private requestError(thrown: unknown): RequestError {
    if (thrown instanceof RequestError) return thrown;
    const error = toError(thrown);
    this.environment.unexpected(error);
    return new RequestError('INTERNAL', `unexpected error: ${error.message}`, { cause: error });
  }
}

function reads(effect: Effect | null): boolean {
  return effect === 'read' || effect === 'lookup';
}

/** Counts the lines before a line, by their kinds and states. */
class LinesBefore {
  private lines = 0;
  private openWrites = 0;
  private unstartedWrites = 0;
  private openLookups = 0;
  private openBarriers = 0;

  constructor(private readonly isStrictlyOrdered = false) {}

  /** Whether a command with this effect may start after the counted lines. */
  allow(effect: Effect): boolean {
    if (this.openBarriers > 0) return false;
    if (effect === 'write') return this.unstartedWrites === 0 && this.openLookups === 0;
    if (reads(effect)) return this.openWrites === 0;
    return this.lines === 0;
  }

  /** Adds a line, or removes it (-1). */
  count({ effect, started, answered }: Line, by: 1 | -1 = 1): void {
    this.lines += by;
    if (answered || effect === null) return;
    if (effect === 'write') {
      this.openWrites += by;
      if (!started) this.unstartedWrites += by;
    } else if (effect === 'control' || effect === 'exit') this.openBarriers += by;
    else if (effect === 'lookup' || this.isStrictlyOrdered) this.openLookups += by;
  }
}

/** A JavaScript string takes up to two bytes a character. */
const CHARACTER_BYTES = 2;

/** The approximate memory of any value in addition to its text. */
const VALUE_BYTES = 16;

/** The approximate memory of a result, bytes. For a log, nearly all of that is its strings. */
function heldBytes(result: unknown): number {
  if (typeof result === 'string') return VALUE_BYTES + CHARACTER_BYTES * result.length;
  if (typeof result !== 'object' || result === null) return VALUE_BYTES;
  let bytes = VALUE_BYTES;
  for (const part of Object.values(result)) bytes += heldBytes(part);
  return bytes;
}
