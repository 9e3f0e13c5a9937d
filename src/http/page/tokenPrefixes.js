/**
 * Shows the prefixes to which a token is confined, and lets the person choose the one that the page follows.
 */
import { newElement, part, say } from './elements.js';
import { shortKey } from './words.js';

/**
 * @param {readonly string[]} prefixes none if the token has all keys
 * @param {(prefix: string) => void} follow called at once, and after each choice
 */
export function offerPrefixes(prefixes, follow) {
  const choice = /** @type {HTMLSelectElement} */ (part('token-prefix'));
  choice.replaceChildren(...prefixes.map((prefix) => newElement('option', shortKey(prefix))));
  choice.onchange = () => follow(prefixes[choice.selectedIndex] ?? '');
  choice.hidden = prefixes.length < 2;
  const [first = ''] = prefixes;
  say('token-only-prefix', prefixes.length === 1 ? shortKey(first) : '');
  part('token-prefixes').hidden = prefixes.length === 0;
  follow(first);
}
