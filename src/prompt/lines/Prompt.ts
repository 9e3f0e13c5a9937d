/**
 * Why a prompt has ended: the user typed `exit` or closed the terminal, the input ended, or nobody reads the
 * output.
 */
export type PromptEnd = 'exit' | 'input-ended' | 'output-closed';

/** A running prompt, for people at a terminal or for a pipe. */
export interface Prompt {
  /** Resolves when no more lines will be taken, and all taken lines are answered. Never rejects. */
  readonly ended: Promise<PromptEnd>;
  /** Takes no more lines. Resolves when all taken lines are answered, or after `deadline` ms. */
  stop(deadline: number): Promise<void>;
  /** Shows a line between the answers, if a person reads them. */
  notify(text: string): void;
}
