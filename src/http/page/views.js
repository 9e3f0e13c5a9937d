/**
 * Switches between the log and the pairs. The page's URL names the view, so that the choice outlasts a
 * reload.
 */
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

/** Shows the view that the page's URL names. */
export function drawView() {
  for (const view of /** @type {const} */ (['log', 'pairs'])) {
    part(`${view}-view`).hidden = !isInView(view);
    part(`${view}-link`).setAttribute('aria-current', isInView(view) ? 'page' : 'false');
  }
}
