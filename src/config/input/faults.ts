import { z } from 'zod';
import { StartError } from '../../shared/errors';
import { escapeControls } from '../../text/escapeControls';

/**
 * Faults of the configuration that the error of a failed start lists. The message is one line, and nobody
 * corrects more at once.
 */
const CONFIG_FAULTS_SHOWN_MAX = 20;

const QUOTED_LENGTH_MAX = 64;

/** A fault in one field. `message` continues the field's path: "must be …", "is not …". */
export interface Fault {
  readonly path: string;
  readonly message: string;
}

/**
 * Converts zod's issues to faults. The path of the root is ''. After a parse with `reportInput`, a fault
 * names the quotes around a number or a boolean.
 */
export function toFaults(error: z.ZodError): Fault[] {
  return error.issues.flatMap((issue) => {
    const { path } = issue;
    const message = isQuoted(issue) ? `${issue.message}: remove the quotes around it` : issue.message;
    if (issue.code !== 'unrecognized_keys') return [{ path: z.core.toDotPath(path), message }];
    return issue.keys.map((key) => ({ path: z.core.toDotPath([...path, cut(key)]), message }));
  });
}

/** Whether a value would have the right type without its quotes. */
function isQuoted(issue: z.core.$ZodIssue): boolean {
  if (issue.code !== 'invalid_type' || typeof issue.input !== 'string') return false;
  if (issue.expected === 'boolean') return ['true', 'false'].includes(issue.input);
  return issue.expected === 'number' && issue.input.trim() !== '' && Number.isFinite(Number(issue.input));
}

/** Makes one BAD_CONFIG error, with one line for all faults of `source` (a file or the environment). */
export function badConfig(source: string, faults: readonly Fault[]): StartError {
  const shown = faults
    .slice(0, CONFIG_FAULTS_SHOWN_MAX)
    .map(({ path, message }) => `${path} ${message}`.trim());
  if (faults.length > shown.length) shown.push(`and ${faults.length - shown.length} more`);
  return new StartError('BAD_CONFIG', escapeControls(`${source}: ${shown.join('; ')}`));
}

export function badVariable(name: string, message: string): StartError {
  return badConfig('environment', [{ path: name, message }]);
}

/** A strict object: unknown fields are faults, and the message lists the allowed ones. */
export function strictFields<Shape extends z.ZodRawShape>(shape: Shape): z.ZodObject<Shape, z.core.$strict> {
  const allowed = Object.keys(shape).join(', ');
  return z.strictObject(shape, {
    error: (issue) =>
      issue.code === 'unrecognized_keys'
        ? `is not a known field: expected one of ${allowed}`
        : `must be an object with ${allowed}`,
  });
}

/** A value for a message, quoted and cut if it is long. Never use it for a value that may be secret. */
export function quote(text: string): string {
  return JSON.stringify(cut(text));
}

function cut(text: string): string {
  return text.length > QUOTED_LENGTH_MAX ? `${text.slice(0, QUOTED_LENGTH_MAX)}…` : text;
}
