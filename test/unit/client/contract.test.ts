import type * as node from '../../../src/api';
import type { PairPageAnswer } from '../../../src/client/answers/answerShapes';

/** Makes the compiler report any difference between two types. */
type Same<A, B> = [All<A>, All<B>] extends [All<B>, All<A>] ? true : { readonly differ: [A, B] };

/** Fields that may be missing would else be alike to none. */
type All<A> = [A, keyof A, Required<A>];

const isSame: Same<PairPageAnswer, node.PairPage> = true;

test('the page of pairs that the client accepts has the type of a node’s page', () => {
  expect(isSame).toBe(true);
});
