import { Recovery } from '../../../../src/client/consumers/Recovery';
import { BLAMED, FAILED, keyAt, LOCK, partsWith, PREVIOUS, upTo } from './parts';

describe('the only event that was listed at a crash', () => {
  const saved = { lock: PREVIOUS, running: [1], otherCalls: 0 };

  test('is blamed only if no other call was allowed', () => {
    expect(new Recovery(partsWith([1]), saved).blamed?.first).toBe(1);
    expect(new Recovery(partsWith([1]), { ...saved, otherCalls: 1 }).blamed).toBeNull();
  });

  test('is not blamed if it has a mark', () => {
    const parts = partsWith([1]);
    parts.backlog.inheritMark({ keyHash: keyAt(1).hash, index: 1 }, PREVIOUS + 1);
    expect(new Recovery(parts, saved).blamed).toBeNull();
  });

  test('is not blamed if it was skipped', () => {
    const parts = partsWith([1]);
    parts.store.isSkipped = (index) => index === 1;
    expect(new Recovery(parts, saved).blamed).toBeNull();
  });
});

describe('the events that run alone', () => {
  test('include a blamed one, if release 0.7.0 has dropped their list', () => {
    const parts = partsWith([1, 2]);
    parts.backlog.failures.set(1, BLAMED).set(2, FAILED);
    expect(new Recovery(parts, {}).record()).toEqual({ alone: [1] });
  });

  test('are kept after a clean stop, unless they are done', () => {
    const recovery = new Recovery(partsWith([2]), { alone: [1, 2] });
    recovery.update();
    expect(recovery.record()).toEqual({ alone: [2] });
  });

  test('lose one that fails without a crash, which needs a save', () => {
    const recovery = new Recovery(partsWith([1]), { alone: [1] });
    expect([recovery.acquit(1), recovery.runsAlone(1)]).toEqual([true, false]);
  });

  test('are saved without the oldest, if they exceed 1,128', () => {
    const recovery = new Recovery(partsWith([]), { lock: PREVIOUS, alone: upTo(1128), running: [1129] });
    expect(recovery.record().alone).toEqual(upTo(1129).slice(1));
  });
});

describe('a batch that was listed at a crash', () => {
  const saved = { lock: PREVIOUS, running: [1], otherCalls: 0, batchSize: 20 };

  test('is still split after a further crash between two of its events', () => {
    const split = new Recovery(partsWith([1]), saved).record();
    const recovery = new Recovery(partsWith([2]), { lock: PREVIOUS, running: [], otherCalls: 0, ...split });
    expect(recovery.mayJoinBatch(2)).toBe(false);
  });

  test('is not split if other calls were allowed, and those count as lost', () => {
    const recovery = new Recovery(partsWith([1], { concurrency: 1 }), { ...saved, otherCalls: 100 });
    expect(recovery.record()).toEqual({ alone: [1], lostCalls: 104 });
  });
});

test('a listed call is no batch if its event runs alone, or has failed', () => {
  const parts = partsWith([1, 2, 3]);
  parts.backlog.failures.set(2, FAILED);
  const recovery = new Recovery(parts, { alone: [1] });
  expect(upTo(3).map((index) => recovery.mayJoinBatch(index))).toEqual([false, false, true]);
});

describe('the lost calls', () => {
  test('after a crash of counted calls are their number, and four for each slot', () => {
    const recovery = new Recovery(partsWith([1], { concurrency: 3 }), { lock: PREVIOUS, otherCalls: 100 });
    expect(recovery.record()).toEqual({ lostCalls: 112 });
  });

  test('fall with each chosen call, except for the first retry of an inherited failure', () => {
    const parts = partsWith([1, 2]);
    parts.backlog.failures.set(1, FAILED);
    const recovery = new Recovery(parts, { lock: PREVIOUS, lostCalls: 10 });
    const left = [1, 2, 1].map((index) => {
      recovery.chosen(index);
      recovery.acquit(index);
      return recovery.record().lostCalls;
    });
    expect(left).toEqual([10, 9, 8]);
  });
});

describe('an instance after two crashes', () => {
  const saved = { lock: PREVIOUS, otherCalls: 64 };

  test.each([
    [PREVIOUS - 1, { needsRounds: true, followsCrash: true }],
    [PREVIOUS, { needsRounds: false, followsCrash: true }],
    [LOCK - 1, { needsRounds: false, followsCrash: true }],
    [LOCK, { needsRounds: false, followsCrash: false }],
  ])('that has done all events before %d has %j', (next, state) => {
    const parts = partsWith([]);
    parts.backlog.next = next;
    const recovery = new Recovery(parts, saved);
    recovery.update();
    expect(recovery).toMatchObject(state);
  });

  test('is past them if only a blamed event is left', () => {
    const parts = partsWith([1]);
    parts.backlog.failures.set(1, BLAMED);
    const recovery = new Recovery(parts, saved);
    recovery.update();
    expect(recovery).toMatchObject({ needsRounds: false, followsCrash: false });
  });

  test('needs a save for the first failure of an event, and none for its second', () => {
    const recovery = new Recovery(partsWith([1]), saved);
    expect([recovery.acquit(1), recovery.acquit(1)]).toEqual([true, false]);
  });
});

test('a retry from before a clean start ends no pause after the next crash', () => {
  const parts = partsWith([1]);
  Object.assign(parts.store, { retries: 3 });
  const saved = { lock: PREVIOUS, ...new Recovery(parts, {}).record() };
  expect(new Recovery(parts, saved).pausesFirst).toBe(true);
});
