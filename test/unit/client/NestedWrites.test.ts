import { AsyncLocalStorage } from 'node:async_hooks';
import { OwnWrites } from '../../../src/client/calls/OwnWrites';
import { CLIENT_OWN_CONFLICTS, NestedWrites } from '../../../src/client/transactions/NestedWrites';
import { NOTHING } from '../../../src/client/waits';

const writes = new OwnWrites();
const write = () => writes.report('a');

afterEach(() => jest.restoreAllMocks());

function afterConflict(): NestedWrites {
  const nested = new NestedWrites(writes);
  nested.conflicted(['a']);
  return nested;
}

/** Ends an attempt with a conflict, and returns the message for its transaction. */
function endWithConflict(nested: NestedWrites): string | null {
  nested.endWatch();
  nested.conflicted(['a']);
  return nested.explain('late');
}

/** Begins the attempt that is traced. */
function traced(call: () => void): NestedWrites {
  const nested = afterConflict();
  for (let count = 0; count < CLIENT_OWN_CONFLICTS; count++) {
    nested.watch(write);
    endWithConflict(nested);
  }
  nested.watch(call);
  return nested;
}

test.each([
  ['the write was called before the attempt', () => writes.report('a', -1)],
  ['it has not read the written key', () => writes.report('b')],
])('a function is not suspected if %s', (_, call) => {
  const nested = afterConflict();
  nested.watch(call);
  expect(endWithConflict(nested)).toBeNull();
});

test('a function that writes its key is named, although another task writes that key later', () => {
  jest.spyOn(console, 'warn').mockReturnValue();
  const nested = traced(write);
  write();
  expect(endWithConflict(nested)).toMatch(/^the function writes/);
});

test('the tracing of two attempts stays on until both have ended', () => {
  const disable = jest.spyOn(AsyncLocalStorage.prototype, 'disable');
  const counts = [traced(NOTHING), traced(NOTHING)].map(
    (each) => (each.endWatch(), disable.mock.calls.length),
  );
  expect(counts).toEqual([0, 1]);
});

test('an attempt ends although its runtime cannot turn the tracing off', () => {
  jest.spyOn(AsyncLocalStorage.prototype, 'disable').mockImplementation(() => {
    throw new Error('not implemented');
  });
  expect(endWithConflict(traced(NOTHING))).toBeNull();
});

test('a traced function is called although its runtime throws at the import of async_hooks', () => {
  jest.spyOn(process, 'getBuiltinModule').mockImplementation(() => {
    throw new Error('not implemented');
  });
  const call = jest.fn();
  endWithConflict(traced(call));
  expect(call).toHaveBeenCalledTimes(1);
});
