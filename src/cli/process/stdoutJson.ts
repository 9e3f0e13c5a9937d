import { escapeControlsInJson } from '../../text/escapeControls';

/** A value as JSON for stdout. JSON allows some characters that steer a terminal, so they are escaped there. */
export function stdoutJson(value: object): string {
  const json = JSON.stringify(value);
  return process.stdout.isTTY ? escapeControlsInJson(json) : json;
}
