import { PendingPush, type PushContent, PushDeadlines } from '../../../../src/mokka/pushes/PendingPushes';

const CONTENT: PushContent = {
  id: { session: '00000000000000aa', nonce: 1 },
  ...{
    key: 'k',
    value: 'v',
    bytes: 100,
    kv: null,
    named: false,
    isForeign: false,
    ifLast: null,
    ifKeyLast: null,
  },
  ...{ deadline: null, acceptedAt: 0 },
};

/** A push as LogApi makes it, of which a test says what matters. */
export function makePush(content: Partial<PushContent>, place = 1): PendingPush {
  const push = { ...CONTENT, ...content };
  const dueAt = PushDeadlines.dueAt(push.acceptedAt, push.deadline);
  const silent = (): void => undefined;
  return new PendingPush(push, place, dueAt, null, {
    resolve: silent,
    reject: silent,
    sequence: null,
    position: 0,
  });
}
