/** How the limits depend on each other. A node checks this when it loads. */
import { invariant } from '../shared/errors';
import { KEY_BYTES_MAX, TRANSACTION_BYTES_MAX, TRANSACTION_LOGS_MAX } from '../shared/limits';
import * as connections from './connections';
import * as election from './election';
import * as http from './http';
import * as log from './log';
import * as pairs from './pairs';
import * as process from './process';
import * as prompt from './prompt';
import * as pushes from './pushes';
import * as reads from './reads';
import * as replication from './replication';
import * as transfer from './transfer';
import * as trims from './trims';

function assertBelow(lower: number, higher: number, rule: string): void {
  invariant(lower < higher, () => `${rule}, but ${lower} is not below ${higher}`);
}

/** The most characters that JSON writes for one byte. */
const ESCAPED = 6;
const LOG_BYTES_MAX = KEY_BYTES_MAX + log.VALUE_BYTES_MAX;
const WRITE_BYTES_MAX = Math.max(LOG_BYTES_MAX, TRANSACTION_BYTES_MAX);

assertBelow(LOG_BYTES_MAX, prompt.LINE_BYTES_MAX, 'the largest log fits into a command');
assertBelow(6 * LOG_BYTES_MAX, http.HTTP_WRITE_BYTES_MAX, 'the largest log fits a body with any escapes');
assertBelow(ESCAPED * LOG_BYTES_MAX, transfer.IMPORT_LINE_BYTES_MAX, 'each exported log can be imported');
assertBelow(http.HTTP_WRITE_BYTES_MAX, http.HTTP_BYTES_MAX, 'the largest body gets its memory');
assertBelow(
  Math.max(replication.APPEND_BYTES_MAX, pushes.FORWARD_BYTES_MAX) + WRITE_BYTES_MAX,
  connections.PACKET_BYTES_MAX,
  'a full message and the largest write fit into a packet',
);
assertBelow(TRANSACTION_LOGS_MAX, replication.APPEND_ENTRIES_MAX, 'a transaction fits into one append');
assertBelow(
  replication.APPEND_BYTES_IN_FLIGHT_MAX + pushes.FORWARD_BYTES_IN_FLIGHT_MAX,
  connections.LINK_BYTES_UNANSWERED_MAX,
  'a link carries all that is in flight',
);
assertBelow(
  pushes.FORWARDS_IN_FLIGHT_MAX,
  connections.LINK_REQUESTS_UNANSWERED_MAX,
  'a link carries each push in a message of its own',
);
assertBelow(log.FLUSH_EXPIRIES_MAX, log.FLUSH_ENTRIES_MAX, 'expiries leave room in a flush');
assertBelow(
  trims.SPARE_PER_UNCOMMITTED * log.UNCOMMITTED_BYTES_MAX,
  trims.AMPLE_SPACE_BYTES,
  'a disk whose space is not reported can take all uncommitted entries',
);
assertBelow(
  http.HTTP_REQUESTS_MAX + http.HTTP_OPEN_READS_MAX,
  reads.KEY_READS_MAX,
  'HTTP alone cannot use up the reads by key',
);
assertBelow(http.HTTP_KEEP_OPEN_CHANGES_MAX, http.HTTP_CHANGES_MAX, 'idle requests leave room for writes');
assertBelow(http.HTTP_KEEP_OPEN_READS_MAX, http.HTTP_OPEN_READS_MAX, 'idle requests leave room for reads');

assertBelow(
  replication.APPEND_RESEND_MS,
  connections.ANSWER_MS_MAX,
  'an append is resent before its link ends',
);
assertBelow(pushes.PUSH_RETRY_MS, pushes.PUSH_DEADLINE_MS, 'a push is retried before its deadline');
assertBelow(
  connections.RETRY_MS_MAX,
  election.FORM_LISTEN_MS,
  'a cluster finds a new node before it forms its own',
);
assertBelow(
  2 * replication.READERS_REPORT_MS,
  replication.READERS_REPORT_VALID_MS,
  'one report of readers may be lost',
);
assertBelow(
  election.FULL_LEADER_HANDOVER_MS,
  pairs.COPY_SPACE_WAIT_MS,
  'a full leader hands over before a trim fails',
);
assertBelow(http.FOLLOW_COMMENT_MS, http.HTTP_IDLE_MS, 'a quiet stream stays open');
assertBelow(process.STOP_ANSWERS_MS_MAX, process.STOP_MS_MAX, 'a stop has time left after the last answer');
