import { ANSWER_HEARTBEATS, APPEND_RESEND_MS } from '../../../src/limits/replication';
import { PUSH_RETRY_MS } from '../../../src/limits/pushes';
import { ANSWER_MS_MAX } from '../../../src/limits/connections';
import { limitsFor } from '../../../src/mokka/context';

test.each([
  [50, APPEND_RESEND_MS, PUSH_RETRY_MS],
  [500, ANSWER_HEARTBEATS * 500, ANSWER_HEARTBEATS * 500],
  [5000, ANSWER_MS_MAX, ANSWER_MS_MAX],
])(
  'with a heartbeat of %i ms an append is sent again after %i ms, and a push after %i ms',
  (heartbeat, append, push) => {
    expect(limitsFor(heartbeat, {})).toMatchObject({ APPEND_RESEND_MS: append, PUSH_RETRY_MS: push });
  },
);

test.each([
  [10, 150],
  [500, 1500],
])(
  'with a heartbeat of %i ms, %i ms between two answers of a quorum count for renewable pairs',
  (heartbeat, ms) => {
    expect(limitsFor(heartbeat, {}).QUORUM_GAP_MS_MAX).toBe(ms);
  },
);
