import type { Scenario } from '../Scenario';

/** A try of a transaction is late. The next one is refused, because the log has not reached a condition. Then the log grows. */
export function refusedBeforeReached(scenario: Scenario): boolean {
  const leader = scenario.leader();
  const [late = 0] = scenario.followers();
  scenario.push(leader);
  scenario.expectEqualLogs();
  scenario.intercept((from, _to, words) => (from === late && words.startsWith('forward') ? [800] : null));
  const tries = { nodes: [late, leader], deadline: 3000, patience: 50_000 };
  const move = { from: 'bank/0', to: 'bank/1', amount: 1, event: 'moves/0', readsEvent: false, notes: 0 };
  const isAcknowledged = scenario.bank.move({ ...move, ...tries, ahead: 1 });
  scenario.wait(600);
  scenario.push(leader);
  scenario.wait(1000);
  return isAcknowledged();
}
