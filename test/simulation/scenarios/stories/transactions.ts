import type { Scenario } from '../Scenario';

/** A try of a transaction is late. The next one is refused, because the log has not reached a condition. Then the log grows. */
export function refusedBeforeReached(it: Scenario): boolean {
  const leader = it.leader();
  const [late = 0] = it.followers();
  it.push(leader);
  it.expectEqualLogs();
  it.intercept((from, _to, words) => (from === late && words.startsWith('forward') ? [800] : null));
  const tries = { nodes: [late, leader], deadline: 3000, patience: 50_000 };
  const move = { from: 'bank/0', to: 'bank/1', amount: 1, event: 'moves/0', readsEvent: false, notes: 0 };
  const isAcknowledged = it.bank.move({ ...move, ...tries, ahead: 1 });
  it.wait(600);
  it.push(leader);
  it.wait(1000);
  return isAcknowledged();
}
