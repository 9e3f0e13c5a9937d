import type { LogReader } from '../../api';
import { badArgument } from '../../shared/requestErrors';
import { toBase64 } from '../commands/addWords';
import type { Command } from '../commands/Command';
import { listJson } from '../commands/entryJson';
import { decodedKey } from '../commands/keyCommands';
import { wholeNumber } from '../commands/wholeNumber';
import { renderList, type LogList } from '../render/renderTables';

const NAME = 'key_page';
const USAGE = `${NAME} FROM KEY`;

/** The line that requests the next logs of a key. */
export function keyPageLine(key: string, from: number): string {
  return `${NAME} ${from} ${toBase64(key)}`;
}

/**
 * The command that reads a page of one key's logs, from an index on. Prompts do not have it, and help does
 * not show it.
 */
export function keyPageCommand(
  log: Pick<LogReader, 'entries'>,
): Command<{ from: number; key: string }, LogList> {
  return {
    name: NAME,
    usage: USAGE,
    summary: 'for mokka-cluster tail --follow --key',
    effect: 'read',
    internal: true,
    parse: (text) => {
      const [index = '', key = '', ...rest] = text.split(' ');
      const from = wholeNumber(index);
      if (from === null || rest.length > 0) throw badArgument(`write ${USAGE}, with the key in base64`);
      return { from, key: decodedKey(key) };
    },
    run: (_, options) => log.entries(options),
    json: listJson,
    render: renderList,
  };
}
