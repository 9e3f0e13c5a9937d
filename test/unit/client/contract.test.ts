import type * as node from '../../../src/api';
import type { PairPageAnswer } from '../../../src/client/answers/answerShapes';
import type * as clientErrors from '../../../src/client/clientErrors';
import type * as client from '../../../src/client/contract';
import type * as entry from '../../../src/entry/Entry';
import type * as nodeErrors from '../../../src/errors';

/** The client imports nothing of a node: what both know is written twice, and the compiler holds the two alike. */
type Same<A, B> = [All<A>, All<B>] extends [All<B>, All<A>] ? true : { readonly differ: [A, B] };

/** Fields that may be missing would else be alike to none. */
type All<A> = [A, keyof A, Required<A>];

const same: {
  readonly codes: Same<clientErrors.RequestErrorCode, nodeErrors.RequestErrorCode>;
  readonly entry: Same<client.LogEntry, entry.LogEntry>;
  readonly history: Same<client.LogHistory, node.LogHistory>;
  readonly page: Same<Omit<client.LogPage, 'identity'>, node.LogPage>;
  readonly trimmed: Same<client.Trimmed, node.Trimmed>;
  readonly info: Same<client.NodeInfo, node.NodeInfo>;
  readonly peer: Same<client.PeerInfo, node.PeerInfo>;
  readonly pairs: Same<PairPageAnswer, node.PairPage>;
} = {
  codes: true,
  entry: true,
  history: true,
  page: true,
  trimmed: true,
  info: true,
  peer: true,
  pairs: true,
};

test('the client’s types of logs, nodes and error codes equal those of a node', () => {
  expect(Object.values(same)).not.toContain(false);
});
