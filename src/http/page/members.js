/** Draws the members. */
import { keptToken } from './api.js';
import { newElement, part } from './elements.js';
import { behindWords, clockWords, visible } from './words.js';

/**
 * The rows that are shown. Unchanged rows are not drawn again, so that a selection or a click is not lost.
 */
let rowsShown = '';

/**
 * @param {readonly import('./words.js').Member[]} members
 * @param {number} own the node that served the page
 */
export function showMembers(members, own) {
  const rows = JSON.stringify(members.map((member) => ({ ...member, clockOffset: clockCell(member, own) })));
  if (rows === rowsShown) return;
  rowsShown = rows;
  const focused = document.activeElement?.id ?? '';
  part('members').replaceChildren(
    ...members.map((member) => {
      const row = document.createElement('tr');
      row.append(nameCell(member, own), newElement('td', member.role), reachableCell(member));
      row.append(behindCell(member), newElement('td', clockCell(member, own)));
      return row;
    }),
  );
  // If the focus was on a link, it returns to that link in the new row.
  if (focused.startsWith('member-link-')) document.getElementById(focused)?.focus();
}

/** @param {import('./words.js').Member} member @param {number} own */
function clockCell({ node, clockOffset }, own) {
  return node === own ? 'this one' : clockWords(clockOffset);
}

/** @param {import('./words.js').Member} member @param {number} own */
function nameCell({ node, address, version, http }, own) {
  const cell = document.createElement('td');
  const name = `node ${node}`;
  if (node === own) cell.append(newElement('strong', name), newElement('small', 'this page'));
  else if (http === null || !/^https?:\/\//.test(http)) cell.append(name);
  else cell.append(memberLink(name, node, http));
  cell.append(withAddresses(address.replace(/^tcp:\/\//, '')));
  cell.append(newElement('small', `version ${visible(version ?? 'unknown')}`));
  return cell;
}

/** A text that wraps after a dot or a colon, and so not inside a number. @param {string} text */
function withAddresses(text) {
  const element = newElement('small', '');
  for (const piece of visible(text).split(/(?<=[.:])/)) element.append(piece, document.createElement('wbr'));
  return element;
}

/**
 * A link to the page of another node. That page has another origin, and so needs the token again. A click
 * adds the token, which is never left in the link.
 *
 * @param {string} name
 * @param {number} node
 * @param {string} http
 */
function memberLink(name, node, http) {
  const link = newElement('a', name);
  link.id = `member-link-${node}`;
  link.href = `${http}/`;
  link.rel = 'noreferrer';
  link.addEventListener('click', () => {
    link.href = `${http}/#token=${keptToken() ?? ''}`;
    setTimeout(() => (link.href = `${http}/`));
  });
  return link;
}

/** @param {import('./words.js').Member} member */
function reachableCell({ reachable, reason }) {
  const cell = newElement('td', reachable ? 'yes' : 'no', reachable ? 'well' : 'bad');
  if (!reachable && reason !== undefined) cell.append(withAddresses(reason));
  return cell;
}

/** @param {import('./words.js').Member} member */
function behindCell({ behind, loadsPairs, erasing }) {
  const cell = newElement('td', behind === 0 && loadsPairs === true ? 'loading pairs' : behindWords(behind));
  if (erasing !== undefined) cell.append(newElement('small', `erasure not done: ${erasing}`));
  return cell;
}
