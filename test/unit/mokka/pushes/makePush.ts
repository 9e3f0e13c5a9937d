import { PendingPush, type PushContent } from '../../../../src/mokka/pushes/PendingPushes';

const CONTENT: PushContent = {
  id: { session: '00000000000000aa', nonce: 1 },
  key: 'k',
  value: 'v',
  bytes: 100,
  kv: null,
  ttlMs: null,
  named: false,
  since: null,
  isForeign: false,
  condition: null,
  deadline: null,
};

/** A push as LogApi makes it, of which a test says what matters. */
export function makePush(
  { acceptedAt = 0, ...content }: Partial<PushContent> & { acceptedAt?: number },
  place = 1,
): PendingPush {
  const silent = (): void => undefined;
  return new PendingPush({ ...CONTENT, ...content }, place, acceptedAt, {
    resolve: silent,
    reject: silent,
    sequence: null,
    position: 0,
  });
}
