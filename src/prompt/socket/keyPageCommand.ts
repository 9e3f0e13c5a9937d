import type { KeyOptions, LogReader, PageOptions } from '../../api';
import { badArgument } from '../../shared/requestErrors';
import { toBase64 } from '../commands/addWords';
import type { Command } from '../commands/Command';
import { listJson } from '../commands/entryJson';
import { decodedKey } from '../commands/keyCommands';
import { wholeNumber } from '../commands/wholeNumber';
import { renderList, type LogList } from '../render/renderTables';
import { isReserved } from '../../shared/consumers/records';

const NAME = 'key_page';
const USAGE = `${NAME} FROM KEY [prefix]`;

/**
 * The line that requests the next logs of a key or of a prefix under `_mokka/`, or else at most `count` of
 * all logs. A node of 0.8.0 takes no prefix.
 */
export function pageLine({ key, keyPrefix = '' }: KeyOptions, from: number, count: number): string {
  if (key !== undefined) return `${NAME} ${from} ${toBase64(key)}`;
  return isReserved(keyPrefix) ? `${NAME} ${from} ${toBase64(keyPrefix)} prefix` : `list ${from} ${count}`;
}

/**
 * The command that reads a page of the logs of a key or a prefix, from an index on. Prompts do not have it,
 * and help does not show it.
 */
export function keyPageCommand(log: Pick<LogReader, 'entries'>): Command<PageOptions, LogList> {
  return {
    name: NAME,
    usage: USAGE,
    summary: 'for mokka-cluster tail --follow --key',
    effect: 'read',
    internal: true,
    parse: (text) => {
      const [index = '', key = '', kind, ...rest] = text.split(' ');
      const from = wholeNumber(index);
      if (from === null || (kind ?? 'prefix') !== 'prefix' || rest.length > 0)
        throw badArgument(`write ${USAGE}, with the key in base64`);
      return { from, [kind === undefined ? 'key' : 'keyPrefix']: decodedKey(key) };
    },
    run: (_, options) => log.entries(options),
    json: listJson,
    render: renderList,
  };
}
