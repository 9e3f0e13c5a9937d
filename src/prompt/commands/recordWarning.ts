/** Warns a person before a command changes the records of a consumer. */
import { isRecordKey } from '../../shared/consumers/records';
import { quoted } from '../../text/escapeControls';
import type { Command } from './Command';

export const RECORD_RISK =
  'A change can make a consumer repeat or lose events. To mend or remove one, use npx mokka-cluster consumers.';

/** The warning for a command with these arguments; null if it changes no record. */
export function recordWarning(command: Command, given: unknown): string | null {
  const key = command.changedPairs?.(given).find(isRecordKey);
  if (key === undefined) return null;
  return `${quoted(key)} is a record of a consumer. ${RECORD_RISK}`;
}
