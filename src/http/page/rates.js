/** Draws the adds per second. */
import { part, say } from './elements.js';
import { counted, number, rateWords } from './words.js';

/** Points of the line of rates: two minutes, at one point a second. */
const RATES_SHOWN_MAX = 120;

/** The committed index in the node's latest `info`, and when that came. */
let committed = { index: 0, at: 0 };
/** The recent adds per second, the latest last. @type {number[]} */
const rates = [];

/** @param {number} index the node's `committedIndex` */
export function showRate(index) {
  const now = Date.now();
  if (committed.at !== 0 && now > committed.at) {
    rates.push(Math.max(0, (1000 * (index - committed.index)) / (now - committed.at)));
    rates.splice(0, rates.length - RATES_SHOWN_MAX);
    say('rate', rateWords(rates.at(-1) ?? 0));
    drawLine();
  }
  committed = { index, at: now };
}

function drawLine() {
  const most = Math.max(1, ...rates);
  const step = 300 / (RATES_SHOWN_MAX - 1);
  const left = 300 - step * (rates.length - 1);
  const points = rates.map(
    (rate, at) => `${(left + step * at).toFixed(1)},${(78 - (74 * rate) / most).toFixed(1)}`,
  );
  part('line').firstElementChild?.setAttribute('points', points.join(' '));
  say(
    'rate-range',
    `the last ${counted(rates.length, 'second')}; at most ${number(Math.round(most))}`,
    'hint',
  );
}
