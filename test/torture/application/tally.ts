import type { Outcome } from './checks';
import { PAST_ORDERS } from './programs/pastOrders';

/** How often each thing happened that a run must include. `historyEnd` is the history's last log, or 0. */
export function tally(outcome: Omit<Outcome, 'counts'>, historyEnd: number): [string, number][] {
  const { log, answers, backups } = outcome;
  const answered = (kind: string): number => answers.filter(({ decision }) => decision.kind === kind).length;
  const deskDid = (what: string): number => outcome.deskLines.filter((line) => line.endsWith(what)).length;
  const old = log.claims.filter(({ key, ifKeyLast, isFloor }) => {
    return key.startsWith(PAST_ORDERS) && !isFloor && ifKeyLast <= historyEnd;
  });
  const counts: [string, number][] = [
    ['acknowledged orders', outcome.acknowledged.length],
    ['mails', outcome.mails.length],
    ['reminders', outcome.reminders.length],
    ['batches', outcome.batches.length],
    ['conditions that held', log.claims.length],
    ['conditions that held for a floor', log.claims.filter(({ isFloor }) => isFloor).length],
    ['conditions that got CONDITION_FAILED', answered('refused')],
    ['conditions that got TRIMMED', answered('trimmed')],
    ['backups at a node of the last release', backups.filter(({ version }) => version !== 'today').length],
    ['backups at a node of today', backups.filter(({ version }) => version === 'today').length],
    ['series that a trim has passed', backups.filter(({ newSeries }) => newSeries === 'trimmed').length],
    ['replies', log.replies.length],
    ['replies that Python has made', deskDid('python')],
    ['tickets that waited', deskDid('waits')],
    ['tickets that died', deskDid('dies')],
    ['restored series', outcome.restored.length],
  ];
  if (historyEnd > 0) counts.push(['conditions that held for a log of the history', old.length]);
  return counts;
}
