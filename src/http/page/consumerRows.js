/** Draws the tables of consumers and of failing events. */
import { consumerCells } from './consumerWords.js';
import { newButton, newElement, part } from './elements.js';
import { keyWords, number, shortKey, visible } from './words.js';

/** @typedef {import('./consumerWords.js').Consumer} Consumer */

/** @param {readonly Consumer[]} consumers @param {(name: string) => void} choose */
export function showConsumers(consumers, choose) {
  const rows = consumers.flatMap((consumer) => {
    const name = newElement('td', '', 'whole-line');
    name.append(newButton(keyWords(consumer.name), 'key', () => choose(consumer.name)));
    return [newRow(name, ...labelledCells(consumerCells(consumer))), problemRow(consumer)];
  });
  showRows('consumer', rows);
}

/** The row exists without problems too, so that a new one moves no other row. @param {Consumer} consumer */
function problemRow({ name, problems }) {
  const cell = newElement('td', '', 'whole-line problems bad');
  cell.colSpan = 6;
  cell.append(...problems.map((problem) => newElement('p', `${shortKey(name)} ${visible(problem)}`)));
  return newRow(cell);
}

/**
 * @param {NonNullable<Consumer['failing']>} events
 * @param {(index: number) => void} showLog
 */
export function showFailing(events, showLog) {
  const rows = events.map(({ index, key, attempts, error }) =>
    newRow(
      ...labelledCells({
        index: newButton(`#${index}`, 'key', () => showLog(index)),
        key: shortKey(key ?? 'unknown'),
        attempts: number(attempts),
      }),
      newElement('td', visible(error), 'whole-line value'),
    ),
  );
  showRows('failing', rows);
}

/**
 * A narrow screen shows the labels instead of the table's head.
 *
 * @param {Record<string, string | Node>} contents
 */
function labelledCells(contents) {
  return Object.entries(contents).map(([label, content]) => {
    const cell = newElement('td', '');
    cell.append(content);
    cell.dataset['label'] = label;
    return cell;
  });
}

/** @param {...HTMLElement} cells */
function newRow(...cells) {
  const row = document.createElement('tr');
  row.append(...cells);
  return row;
}

/**
 * Replaces only the cells that differ, so that the others keep the focus and a selection.
 *
 * @param {'consumer' | 'failing'} table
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
