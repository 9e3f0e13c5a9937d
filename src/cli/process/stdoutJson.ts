import { escapeControlsInJson } from '../../text/escapeControls';

/**
 * A value as JSON for stdout. JSON allows some control characters that a terminal would act on. They are
 * escaped if stdout is a terminal.
 */
export function stdoutJson(value: object): string {
  const json = JSON.stringify(value);
  return process.stdout.isTTY ? escapeControlsInJson(json) : json;
}
