import { WaitingEvents } from '../../../../src/consumers/status/WaitingEvents';

test('an event that the scan reads again for another consumer is counted once', () => {
  const events = new WaitingEvents({ isWaiting: () => true, minAgeMs: 0 } as never, () => null);
  const event = { index: 1, key: 'a', createdAt: 0 };
  events.take(event);
  events.passTo(2);
  events.take(event);
  expect(events.count).toBe(1);
});
