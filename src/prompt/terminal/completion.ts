import { KEY_BYTES_MAX } from '../../shared/limits';
import { HISTORY_LINE_LENGTH_MAX } from '../../limits/prompt';
import type { Command } from '../commands/Command';
import { COMMANDS, splitLine } from '../commands/CommandTable';

/** Recent keys that completion offers. */
export const RECENT_KEYS_MAX = 100;

/** A key after `add_log`, with or without quotes. */
const TYPED_KEY = /^ *("(?:[^"\\]|\\["\\])*"|[^ "][^ ]*)/;

/** A line that ends in an unfinished key, with or without quotes. The group is that key. */
const BEGUN_KEY =
  /^(?:add_log|get|history|erase|kv +(?:put|get|delete|list)) +("(?:[^"\\]|\\.)*|[^ "][^ ]*|)$/;

/** The keys of recent `add_log` and `kv put` lines, newest last, for completion. */
export class RecentKeys {
  private readonly keys = new Set<string>();

  /** Adds a line's key, if it has one. */
  note(line: string): void {
    const split = splitLine(line.slice(0, HISTORY_LINE_LENGTH_MAX));
    const isPut = split?.name === 'kv put' && !/^ *--/.test(split.text);
    const key = split?.name === 'add_log' || isPut ? TYPED_KEY.exec(split.text)?.[1] : undefined;
    if (key === undefined || key.length > KEY_BYTES_MAX) return;
    this.keys.delete(key);
    this.keys.add(key);
    for (const oldest of this.keys) {
      if (this.keys.size <= RECENT_KEYS_MAX) break;
      this.keys.delete(oldest);
    }
  }

  /** The keys with this beginning, newest first. */
  startingWith(start: string): string[] {
    return [...this.keys].filter((key) => key.startsWith(start)).reverse();
  }
}

/** node:readline's completer. Returns the possible completions, and the text that they complete. */
export function complete(
  line: string,
  keys: RecentKeys,
  commands: readonly Command[] = COMMANDS,
): [string[], string] {
  if (line.length > HISTORY_LINE_LENGTH_MAX) return [[], line];
  const word = line.trimStart();
  if (/^(?:kv )?[^ ]*$/.test(word))
    return [commands.map(({ name }) => `${name} `).filter((name) => name.startsWith(word)), word];
  const key = BEGUN_KEY.exec(word)?.[1];
  return key === undefined ? [[], line] : [keys.startingWith(key).map((each) => `${each} `), key];
}
