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

/**
 * A sequence at a follower skips 200 conflicts in a few messages. It ends at a condition that the log has not reached. The push
 * after that one would meet its own condition.
 */
export function conflictsInSequence(it: Scenario): boolean {
  const leader = it.leader();
  const [pusher = 0] = it.followers();
  it.push(leader);
  it.expectEqualLogs();
  let forwards = 0;
  it.intercept((_from, _to, words) => {
    if (words.startsWith('forward')) forwards++;
    return null;
  });
  const records = it.beginSequence(pusher, [...Array<number>(201).fill(0), 1, 100, 2], true);
  it.until('all are answered', () => records.every(({ attempts }) => attempts[0] !== null));
  it.expectEqualLogs();
  return forwards < 10 && records.flatMap(({ index }, at) => (index === null ? [] : [at])).join() === '0,201';
}

/** Many pushes with one `since` are all made again under the next leader, at each node, and the last one first. */
export function repeatedLoad(it: Scenario): boolean {
  const leader = it.leader();
  it.push(leader);
  it.expectEqualLogs();
  const records = Array.from({ length: 60 }, (_, at) =>
    it.beginRetriedPush([leader], { session: String(at).padStart(16, 'd'), nonce: 0 }, 20_000),
  );
  it.until('all are stored', () => records.every(({ index }) => index !== null), 20_000);
  it.crash(leader);
  it.start(leader);
  it.leader();
  it.expectEqualLogs();
  for (const node of it.nodes) for (let at = records.length - 1; at >= 0; at--) it.beginRepeat(node, at);
  it.until('all are answered', () => records.every(({ attempts }) => !attempts.includes(null)), 20_000);
  it.expectEqualLogs();
  return records.every(({ attempts }) => attempts.every((each) => each !== null && 'entry' in each));
}
