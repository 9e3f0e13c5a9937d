/**
 * Shows the prefixes to which a token is confined, and lets the person choose the one that the page follows.
 */
import { field, fillAndKeep, keptIn, part, say } from './elements.js';
import { followLogs } from './lastLogs.js';
import { listPairs } from './pairList.js';
import { shortKey } from './words.js';

/**
 * Also starts the lists of logs and pairs: with the token's first prefix, or after a reload with their own.
 *
 * @param {readonly string[]} prefixes none if the token has all keys
 */
export function offerPrefixes(prefixes) {
  const choice = field('token-prefix');
  choice.replaceChildren(...prefixes.map((prefix) => new Option(shortKey(prefix), prefix)));
  choice.onchange = () => {
    fillAndKeep(choice.id, choice.value);
    followLogs(choice.value);
    listPairs(choice.value);
  };
  choice.hidden = prefixes.length < 2;
  const [first = ''] = prefixes;
  say('token-only-prefix', prefixes.length === 1 ? shortKey(first) : '');
  part('token-prefixes').hidden = prefixes.length === 0;
  choice.value = keptIn(choice.id) ?? first;
  followLogs(keptIn('logs-prefix') ?? first);
  listPairs(keptIn('prefix') ?? first);
}
