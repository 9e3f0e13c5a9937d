/** Switches between the log and the pairs. The address has the view, so that it outlasts a reload. */
import { part } from './elements.js';

/** @typedef {'log' | 'pairs'} View */

/** @param {View} view */
export function isInView(view) {
  return (location.hash === '#pairs') === (view === 'pairs');
}

/** @param {View} view */
export function showView(view) {
  location.hash = view;
  drawView();
}

/** Shows the view that the address names. */
export function drawView() {
  for (const view of /** @type {const} */ (['log', 'pairs'])) {
    part(`${view}-view`).hidden = !isInView(view);
    part(`${view}-link`).setAttribute('aria-current', isInView(view) ? 'page' : 'false');
  }
}
