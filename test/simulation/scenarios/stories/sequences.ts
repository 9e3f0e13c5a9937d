import type { Scenario } from '../Scenario';

/** The message with the first pushes of a sequence is lost, and the next one arrives. */
export function lostForward(it: Scenario): boolean {
  const leader = it.leader();
  const [pusher = 0] = it.followers();
  it.push(leader);
  it.expectEqualLogs();
  let forwards = 0;
  it.intercept((_from, _to, words) => (words.startsWith('forwardInOrder') && ++forwards === 1 ? [] : null));
  const records = it.beginSequence(pusher, [null, null, null, null]);
  it.until('all are answered', () => records.every(({ index }) => index !== null));
  it.expectEqualLogs();
  return forwards > 2;
}

/** The condition of the second push of a sequence fails. */
export function refusedInSequence(it: Scenario): boolean {
  const leader = it.leader();
  it.push(leader);
  it.expectEqualLogs();
  const sequences = it.nodes.map((node) => it.beginSequence(node, [null, 100, null]));
  it.until('all are answered', () => sequences.flat().every(({ attempts }) => attempts[0] !== null));
  it.expectEqualLogs();
  return sequences.every(
    (records) => records.map(({ index }) => index !== null).join() === 'true,false,false',
  );
}
