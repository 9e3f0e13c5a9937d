import { LateAppends } from '../../../../src/mokka/election/LateAppends';

const TICK_GAP_MS = 150;

let appends: LateAppends;

beforeEach(() => (appends = new LateAppends(TICK_GAP_MS)));

function tickThrough(from: number, to: number): void {
  for (let now = from; now <= to; now += 100) appends.tick(now);
}

test('each append is timed from the beginning of its call until its report', () => {
  appends.returned(2, 1000);
  appends.returned(1, 1100);
  tickThrough(1100, 1900);
  expect([appends.reported(1950), appends.reported(1960)]).toEqual([952, 861]);
});

test('the disk is silent since the first append that waits, or since its last report', () => {
  expect(appends.silentMs(900)).toBe(0);
  appends.returned(0, 1000);
  appends.returned(0, 1100);
  tickThrough(1100, 1500);
  expect(appends.silentMs(1500)).toBe(500);
  appends.reported(1500);
  expect(appends.silentMs(1520)).toBe(20);
  appends.reported(1520);
  expect(appends.silentMs(1600)).toBe(0);
});

test('time in which the program blocked the event loop does not count against the disk', () => {
  appends.returned(0, 1000);
  appends.tick(9000);
  expect([appends.silentMs(9000), appends.reported(9001)]).toEqual([TICK_GAP_MS, TICK_GAP_MS + 1]);
});
