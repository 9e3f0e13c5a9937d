import { findCommand, splitLine } from '../commands/CommandTable';
import { recordWarning } from '../commands/recordWarning';

/** A warning for a line that changes a consumer's record; null for other lines. */
export function changeWarning(line: string): string | null {
  const { name = '', text = '' } = splitLine(line) ?? {};
  try {
    const command = findCommand(name);
    const warning = command.changedPairs === undefined ? null : recordWarning(command, command.parse(text));
    return warning && `Nothing is changed yet: ${warning} To run the line anyway, enter it again.`;
  } catch {
    // The queue will report what is wrong with the line.
    return null;
  }
}
