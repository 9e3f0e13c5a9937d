/** The view of consumers. It polls only while it is visible. */
import * as api from './api.js';
import { change, forgetChange, listenForChanges } from './consumerChanges.js';
import { showConsumers, showEvents } from './consumerRows.js';
import { eventSentence, listSentence, TOTALS } from './consumerWords.js';
import { field, part, say } from './elements.js';
import { whole } from './logLookUp.js';
import { repeat } from './repeat.js';
import { isInView, showView } from './views.js';
import { shortKey } from './words.js';

/** @typedef {import('./consumerWords.js').Kind} Kind */

/** Events on one page: as many as a person reads. */
const EVENTS_MAX = 50;
/** A page after the first is read this often, ms. A node counts all the consumer's records for it. */
const LATER_PAGE_MS = 10_000;

/** The consumer whose events are shown. @type {string | null} */
let chosen = null;
/** The consumers of the last poll. @type {readonly import('./consumerWords.js').Consumer[]} */
let listed = [];
/** The `after` of each page since the first. @type {number[]} */
let afters = [];
/** The `after` of the next page; undefined if there is none. @type {number | undefined} */
let nextAfter;
let pageReadAt = -Infinity;
let polling = new AbortController();

export function listenForConsumers() {
  /** @param {string} id @param {(name: string) => void} act */
  const onClick = (id, act) => part(id).addEventListener('click', () => chosen === null || act(chosen));
  onClick('change-pause', (name) => change(statusOf(name)?.pausedAt === null ? 'pause' : 'resume', { name }));
  onClick('change-retry', (name) => change('retry', { name }));
  onClick('change-dead', (name) => change('retry', { name, dead: true }));
  onClick('change-reset', (name) => change('reset', { name }));
  onClick('change-remove', (name) => change('remove', { name }));
  onClick('event-previous', () => afters.length === 0 || turnTo(afters.slice(0, -1)));
  onClick('event-next', () => nextAfter === undefined || turnTo([...afters, nextAfter]));
  part('event-kind').addEventListener('change', () => turnTo([]));
  listenForChanges(pollConsumers);
}

/** Drops all that was read with the previous token. */
export function forgetConsumers() {
  polling.abort();
  showConsumers([], choose);
  setChosen(null);
  forgetChange();
  say('consumers-note', 'Looking…', 'hint');
  say('consumers-problem', '');
}

/** Polls from now on if the view is shown, and otherwise ends the polls. */
export function pollConsumers() {
  polling.abort();
  pageReadAt = -Infinity;
  if (!isInView('consumers') || part('cluster').hidden) return;
  const { signal } = (polling = new AbortController());
  void repeat(
    signal,
    () => read(signal),
    (thrown) => say('consumers-problem', `Not up to date: ${api.reason(thrown)}.`, 'bad'),
  );
}

/** @param {AbortSignal} signal */
async function read(signal) {
  const list = await api.consumers('', signal);
  listed = list.consumers;
  showConsumers(listed, choose);
  say('consumers-note', listSentence(list), 'hint');
  if (statusOf(chosen) === undefined) setChosen(null);
  showButtons();
  if (chosen !== null && (afters.length === 0 || performance.now() > pageReadAt + LATER_PAGE_MS)) {
    const [consumer] = (await api.consumers(chosen, signal, afters.at(-1))).consumers;
    const kind = /** @type {Kind} */ (field('event-kind').value);
    pageReadAt = performance.now();
    showPage(consumer?.[kind] ?? [], consumer ? eventSentence(consumer, kind, afters.length + 1) : '');
  }
  say('consumers-problem', '');
}

/** @param {string | null} name */
function statusOf(name) {
  return listed.find((each) => each.name === name);
}

/** Shows the changes that can have an effect on the chosen consumer. */
function showButtons() {
  const { pausedAt, failingKeys = 0, pausedKeys = 0, deadEvents = 0, instance } = statusOf(chosen) ?? {};
  say('change-pause', pausedAt === null ? 'Pause' : 'Resume', 'quiet writes');
  part('change-retry').hidden = failingKeys + pausedKeys === 0;
  part('change-dead').hidden = deadEvents === 0;
  part('change-remove').hidden = instance !== null;
}

/** @param {readonly import('./consumerWords.js').ListedEvent[]} events @param {string} note */
function showPage(events, note) {
  nextAfter = events.length > EVENTS_MAX ? events[EVENTS_MAX - 1]?.index : undefined;
  showEvents(events.slice(0, EVENTS_MAX), (action, index) => {
    if (action === 'show') showLog(index);
    else if (chosen !== null) change(action, { name: chosen, index });
  });
  say('event-note', note, 'hint');
  // A button with the attribute `disabled` would lose the focus.
  part('event-previous').ariaDisabled = String(afters.length === 0);
  part('event-next').ariaDisabled = String(nextAfter === undefined);
}

/** @param {number[]} place the `after` of each page since the first */
function turnTo(place) {
  afters = place;
  showPage([], 'Looking…');
  pollConsumers();
}

/** Begins with the first kind of which the consumer has events. @param {string} name */
function choose(name) {
  setChosen(name);
  forgetChange();
  showButtons();
  field('event-kind').value =
    Object.entries(TOTALS).find(([, total]) => statusOf(name)?.[total])?.[0] ?? 'failing';
  part('event-title').focus();
  turnTo([]);
}

/** @param {number} index */
function showLog(index) {
  showView('log');
  // If the log is trimmed or forbidden, the reason appears below this field.
  part('look-index').focus();
  whole(index);
}

/** @param {string | null} name */
function setChosen(name) {
  chosen = name;
  part('event-section').hidden = name === null;
  say('event-title', name === null ? '' : `Events of ${shortKey(name)}`);
  showPage([], '');
}
