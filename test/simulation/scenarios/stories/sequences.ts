import type { Scenario } from '../Scenario';

/** The message with the first pushes of a sequence is lost, and the next one arrives. */
export function lostForward(scenario: Scenario): boolean {
  const leader = scenario.leader();
  const [pusher = 0] = scenario.followers();
  scenario.push(leader);
  scenario.expectEqualLogs();
  let forwards = 0;
  scenario.intercept((_from, _to, words) =>
    words.startsWith('forwardInOrder') && ++forwards === 1 ? [] : null,
  );
  const records = scenario.beginSequence(pusher, [null, null, null, null]);
  scenario.until('all are answered', () => records.every(({ index }) => index !== null));
  scenario.expectEqualLogs();
  return forwards > 2;
}

/** The condition of the second push of a sequence fails. */
export function refusedInSequence(scenario: Scenario): boolean {
  const leader = scenario.leader();
  scenario.push(leader);
  scenario.expectEqualLogs();
  const sequences = scenario.nodes.map((node) => scenario.beginSequence(node, [null, 100, null]));
  scenario.until('all are answered', () => sequences.flat().every(({ attempts }) => attempts[0] !== null));
  scenario.expectEqualLogs();
  return sequences.every(
    (records) => records.map(({ index }) => index !== null).join() === 'true,false,false',
  );
}

/**
 * A sequence at a follower skips 200 conflicts in a few messages. It ends at a condition that the log has not
 * reached. The push after that one would meet its own condition.
 */
export function conflictsInSequence(scenario: Scenario): boolean {
  const leader = scenario.leader();
  const [pusher = 0] = scenario.followers();
  scenario.push(leader);
  scenario.expectEqualLogs();
  let forwards = 0;
  scenario.intercept((_from, _to, words) => {
    if (words.startsWith('forward')) forwards++;
    return null;
  });
  const records = scenario.beginSequence(pusher, [...Array<number>(201).fill(0), 1, 100, 2], true);
  scenario.until('all are answered', () => records.every(({ attempts }) => attempts[0] !== null));
  scenario.expectEqualLogs();
  return forwards < 10 && records.flatMap(({ index }, at) => (index === null ? [] : [at])).join() === '0,201';
}

/**
 * Many pushes with one `since` are all made again under the next leader, at each node, and the last one
 * first.
 */
export function repeatedLoad(scenario: Scenario): boolean {
  const leader = scenario.leader();
  scenario.push(leader);
  scenario.expectEqualLogs();
  const records = Array.from({ length: 60 }, (_, at) =>
    scenario.beginRetriedPush([leader], { session: String(at).padStart(16, 'd'), nonce: 1 }, 20_000),
  );
  scenario.until('all are stored', () => records.every(({ index }) => index !== null), 20_000);
  scenario.crash(leader);
  scenario.start(leader);
  scenario.leader();
  scenario.expectEqualLogs();
  for (const node of scenario.nodes)
    for (let at = records.length - 1; at >= 0; at--) scenario.beginRepeat(node, at);
  scenario.until('all are answered', () => records.every(({ attempts }) => !attempts.includes(null)), 20_000);
  scenario.expectEqualLogs();
  return records.every(({ attempts }) => attempts.every((each) => each !== null && 'entry' in each));
}
