/** The interface between `bin/runProgram` and each program of `mokka-cluster`. */
import type { ProgressLine } from '../../system/ProgressLine';
import type { Style } from '../../prompt/render/render';
import type { Options, Values } from './parseOptions';

/** A program's access to its process: environment variables, output, terminal and signals. */
export interface Shell {
  readonly env: NodeJS.ProcessEnv;
  readonly style: Style;
  readonly out: (line: string) => void;
  /** Writes to stdout, without a line end. */
  readonly write: (text: string) => void;
  readonly err: (line: string) => void;
  /** Whether `err` writes to a terminal, where a person reads it. */
  readonly errIsTerminal?: boolean;
  /** Whether `out` writes to a terminal. */
  readonly outIsTerminal?: boolean;
  readonly progress: ProgressLine;
  /** Resolves when `out` can take more. Rejects if `signal` is aborted first. */
  readonly drained: (signal: AbortSignal) => Promise<void>;
  /** Asks the user, and resolves with the answer. Missing without a terminal. */
  readonly ask?: (question: string, signal: AbortSignal) => Promise<string>;
  /** After this call, Ctrl-C and SIGTERM abort the returned signal instead of ending the process. */
  readonly catchSignals: () => AbortSignal;
}

/** Whether an answer to {@link Shell.ask} agrees. */
export function isYes(answer: string): boolean {
  return /^\s*y(es)?\s*$/i.test(answer);
}

export interface Output {
  /** Lines for stdout. */
  readonly lines?: readonly string[];
  /** Text for stdout, which gets no line end. */
  readonly text?: string;
  /** With --json, this is printed instead of the lines. */
  readonly result?: unknown;
  /** Lines for stderr. */
  readonly warnings?: readonly string[];
  /** The exit status (default 0). */
  readonly status?: number;
}

export interface Program<O extends Options = Options> {
  /** The output of --help. */
  readonly help: string;
  /** All options but --help. */
  readonly options: O;
  /** Whether the program accepts arguments other than options. */
  readonly takesWords?: true;
  /** Can refuse the call before its options are parsed. */
  readonly check?: () => void;
  /** @param args the program's arguments before they were parsed */
  run(
    values: Values<O>,
    words: readonly string[],
    shell: Shell,
    args: readonly string[],
  ): Output | Promise<Output>;
}

export const JSON_OPTION = {
  json: { type: 'boolean', help: 'print the result or the error as one line of JSON' },
} as const;

/** Makes a program whose help is `usage`, followed by a row for each option. */
export function defineProgram<const O extends Options>(
  usage: string,
  program: Omit<Program<O>, 'help'>,
): Program<O> {
  const rows = optionRows(program.options);
  const width = Math.max(...rows.map((row) => row.usage.length));
  const lines = rows.map((row) => `  ${row.usage.padEnd(width)}  ${row.summary}`);
  return { ...program, help: [usage, '', ...lines].join('\n').trimEnd() };
}

/** The rows of help for the options that have a `help` text. */
export function optionRows(options: Options): { usage: string; summary: string }[] {
  return Object.entries(options).flatMap(([name, { value = '', help }]) =>
    help === undefined ? [] : { usage: `--${name} ${value}`.trim(), summary: help },
  );
}
