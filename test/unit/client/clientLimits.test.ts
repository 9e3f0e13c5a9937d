import * as client from '../../../src/client/clientLimits';
import { FOLLOW_COMMENT_MS, HTTP_REQUESTS_MAX } from '../../../src/limits/http';
import { REMEMBERED_PUSHES_MAX } from '../../../src/limits/log';
import { PUSH_DEADLINE_MS } from '../../../src/limits/pushes';
import { LIST_BYTES_MAX } from '../../../src/limits/reads';

// The client imports nothing of a node, so src/limits/relations.ts cannot assert these.
test.each([
  ['waits longer than a node needs for a write', PUSH_DEADLINE_MS, client.CLIENT_IDLE_MS],
  ['waits longer than a quiet stream is silent', FOLLOW_COMMENT_MS, client.CLIENT_IDLE_MS],
  ['reads a page in which each byte is escaped', 6 * LIST_BYTES_MAX, client.CLIENT_ANSWER_LENGTH_MAX],
  ['leaves requests of a node to other clients', client.CLIENT_IN_FLIGHT_MAX, HTTP_REQUESTS_MAX],
  [
    'ends a stream while nodes remember its writes',
    client.CLIENT_STREAM_LOG_GROWTH_MAX,
    REMEMBERED_PUSHES_MAX,
  ],
])('by its limits, the client %s', (_, lower, higher) => {
  expect(lower).toBeLessThan(higher);
});
