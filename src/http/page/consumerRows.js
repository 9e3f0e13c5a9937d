/** Draws the tables of consumers and of their events. */
import { consumerCells, pauseWords, stateWords } from './consumerWords.js';
import { newButton, newElement, part } from './elements.js';
import { keyWords, shortKey, visible } from './words.js';

/** @typedef {import('./consumerWords.js').Consumer} Consumer */

/** @param {readonly Consumer[]} consumers @param {(name: string) => void} choose */
export function showConsumers(consumers, choose) {
  const rows = consumers.flatMap((consumer) => {
    const name = newButton(keyWords(consumer.name), 'key', () => choose(consumer.name));
    const cells = [newElement('td', [name], 'whole-line'), ...labelledCells(consumerCells(consumer))];
    return [newElement('tr', cells), problemRow(consumer)];
  });
  showRows('consumer', rows);
}

/** The row exists without problems too, so that a new one moves no other row. @param {Consumer} consumer */
function problemRow(consumer) {
  const { name, problems } = consumer;
  const cell = newElement('td', '', 'whole-line problems bad');
  cell.colSpan = 8;
  cell.append(...pauseWords(consumer).map((pause) => newElement('p', `${shortKey(name)} ${pause}`, 'hint')));
  cell.append(...problems.map((problem) => newElement('p', `${shortKey(name)} ${visible(problem)}`)));
  return newElement('tr', [cell]);
}

/**
 * @param {readonly import('./consumerWords.js').ListedEvent[]} events
 * @param {(action: 'show' | 'retry' | 'skip', index: number) => void} act
 */
export function showEvents(events, act) {
  const rows = events.map((event) => {
    const { index, key } = event;
    const buttons = newElement('td', '', 'whole-line writes');
    for (const text of 'diedAt' in event && !event.isRevived ? ['Retry', 'Skip'] : ['Skip']) {
      const button = newButton(text, 'quiet', () => act(text === 'Skip' ? 'skip' : 'retry', index));
      // The label also keeps showRows from taking this for the button of another event.
      button.ariaLabel = `${text} #${index}`;
      buttons.append(button);
    }
    return newElement('tr', [
      ...labelledCells({
        index: newButton(`#${index}`, 'key', () => act('show', index)),
        key: shortKey(key ?? 'unknown'),
        state: stateWords(event),
      }),
      newElement('td', 'error' in event ? visible(event.error) : '', 'whole-line value'),
      buttons,
    ]);
  });
  showRows('event', rows);
}

/**
 * A narrow screen shows the labels instead of the table's head.
 *
 * @param {Record<string, string | Node>} contents
 */
function labelledCells(contents) {
  return Object.entries(contents).map(([label, content]) => {
    const cell = newElement('td', [content]);
    cell.dataset['label'] = label;
    return cell;
  });
}

/**
 * Replaces only the cells that differ, so that the others keep the focus and a selection.
 *
 * @param {'consumer' | 'event'} table
 * @param {readonly HTMLElement[]} rows
 */
function showRows(table, rows) {
  const body = part(`${table}-rows`);
  const drawn = [...body.children];
  for (const [at, row] of drawn.entries()) {
    if (at >= rows.length) row.remove();
    for (const [column, cell] of [...(rows[at]?.children ?? [])].entries())
      if (!cell.isEqualNode(row.children.item(column))) row.children[column]?.replaceWith(cell);
  }
  body.append(...rows.slice(drawn.length));
  part(`${table}-table`).hidden = rows.length === 0;
}
