/**
 * The view of pairs. It holds one page, and reads that again when a poll shows that the log has grown. So its
 * work depends neither on the number of pairs nor on the rate of puts, and it needs no logs that a trim could
 * remove.
 */
import * as api from './api.js';
import { field, fillAndKeep, onSubmit, part, say } from './elements.js';
import { lookUpKey } from './keyHistory.js';
import { createPair, listenToDialog, openPair } from './pairDialog.js';
import { showPairs } from './pairRows.js';
import { pairPageSentence } from './pairWords.js';
import { isInView, showView } from './views.js';
import { counted } from './words.js';

/** @typedef {{ prefix: string, afters: string[] }} Place a prefix, and the `after` of each page since its first */

/** The page that the person has chosen. @type {Place} */
let wanted = { prefix: '', afters: [] };
/** @type {{ place: Place, page: import('./pairWords.js').PairPage, identity: string | null } | null} */
let shown = null;
/** A page that the node has refused, and that polls do not request again. @type {Place | null} */
let refused = null;
/**
 * The node's last `info`; null until one was read with the present token.
 * @type {import('./words.js').Info | null}
 */
let state = null;
/**
 * Ends the read in flight. There is one at most, since a browser has few connections.
 *
 * @type {AbortController | null}
 */
let reading = null;

/** @type {import('./pairRows.js').PairActions} */
const ACTIONS = {
  lookUp: (key) => {
    showView('log');
    void lookUpKey(key);
  },
  show: (key) => open('show', key),
  edit: (key) => open('edit', key),
  delete: (key) => open('delete', key),
};

export function listenForPairs() {
  onSubmit('prefix-form', () => listPairs(field('prefix').value));
  part('pairs-previous').addEventListener('click', () => {
    if (wanted.afters.length > 0) turnTo({ ...wanted, afters: wanted.afters.slice(0, -1) });
  });
  part('pairs-next').addEventListener('click', () => {
    const after = nextAfter();
    if (after !== null) turnTo({ ...wanted, afters: [...wanted.afters, after] });
  });
  part('pair-new').addEventListener('click', () => createPair(wanted.prefix));
  listenToDialog(() => void read());
}

/** Shows the first page of a prefix. @param {string} prefix */
export function listPairs(prefix) {
  fillAndKeep('prefix', prefix);
  turnTo({ prefix, afters: [] });
}

/** Drops all that was read with the previous token. */
export function forgetPairs() {
  reading?.abort();
  reading = state = shown = null;
  showPairs([], ACTIONS);
  for (const id of ['pairs-note', 'pairs-problem', 'pairs-result']) say(id, '');
}

/** Reads the page again if it may have changed. @param {import('./words.js').Info | null} info */
export function refreshPairs(info = state) {
  state = info;
  if (info === null) return;
  say('pairs-count', `${counted(info.pairs ?? 0, 'pair')} in the cluster`, 'hint');
  const isCurrent =
    shown?.place === wanted && shown.identity === info.identity && shown.page.index >= info.committedIndex;
  if (!isCurrent && reading === null && refused !== wanted) void read();
}

/** @param {Place} place */
function turnTo(place) {
  wanted = place;
  say('pairs-result', '');
  say('pairs-note', 'Looking…', 'hint');
  void read();
}

async function read() {
  reading?.abort();
  reading = null;
  if (state === null || document.hidden || !isInView('pairs')) return;
  const mine = (reading = new AbortController());
  const place = wanted;
  // The identity is from before the read. A restore in between then makes a change fail, and never succeed
  // wrongly.
  const { identity } = state;
  try {
    const page = await api.pairPage(place.prefix, place.afters.at(-1) ?? '', mine.signal);
    if (reading !== mine) return;
    shown = { place, page, identity };
    say('pairs-problem', '');
  } catch (thrown) {
    if (reading !== mine) return;
    if (thrown instanceof api.Refusal && [400, 403, 413].includes(thrown.status)) refused = place;
    if (shown?.place !== place) shown = null;
    say('pairs-problem', `${shown === null ? 'Not shown' : 'Not up to date'}: ${api.reason(thrown)}.`, 'bad');
  }
  reading = null;
  draw();
}

function draw() {
  const { prefix, afters } = wanted;
  showPairs(shown?.page.pairs ?? [], ACTIONS);
  say('pairs-note', shown === null ? '' : pairPageSentence(shown.page, prefix, afters.length + 1), 'hint');
  // A button with the attribute `disabled` would lose the focus.
  part('pairs-previous').setAttribute('aria-disabled', String(afters.length === 0));
  part('pairs-next').setAttribute('aria-disabled', String(nextAfter() === null));
}

function nextAfter() {
  return shown?.place === wanted ? shown.page.next : null;
}

/** @param {'show' | 'edit' | 'delete'} action @param {string} key */
function open(action, key) {
  const pair = shown?.page.pairs.find((each) => each.key === key);
  if (pair !== undefined) openPair(action, pair, shown?.identity ?? null);
}
