/** Switches between the views. The page's URL names the view, so that the choice outlasts a reload. */
import { part } from './elements.js';

const VIEWS = /** @type {const} */ (['log', 'pairs', 'consumers']);

/** @typedef {typeof VIEWS[number]} View */

export function shownView() {
  return VIEWS.find((view) => location.hash === `#${view}`) ?? 'log';
}

/** @param {View} view */
export function isInView(view) {
  return view === shownView();
}

/** @param {View} view */
export function showView(view) {
  location.hash = view;
  drawView();
}

/** Shows the view that the page's URL names. */
export function drawView() {
  for (const view of VIEWS) {
    part(`${view}-view`).hidden = !isInView(view);
    part(`${view}-link`).setAttribute('aria-current', isInView(view) ? 'page' : 'false');
  }
}
