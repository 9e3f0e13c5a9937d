import { MemoryLogStore } from '../../../src/storage/MemoryLogStore';
import { ObservedStore, type WriteKind } from '../../../src/storage/ObservedStore';

const kinds: (WriteKind | 'late' | 'reported')[] = [];

function observed(store: MemoryLogStore | ObservedStore): ObservedStore {
  return new ObservedStore(store, {
    call: (kind, write) => {
      kinds.push(kind);
      if (write()) kinds.push('late');
    },
    reported: () => kinds.push('reported'),
  });
}

let store: MemoryLogStore;

beforeEach(() => {
  kinds.length = 0;
  store = new MemoryLogStore();
  store.setMembership('voter');
});

test('the cluster’s level is saved in the store, and read from it after a restart', () => {
  observed(store).setLevel(1);
  expect([store.level, kinds]).toEqual([1, ['level']]);
  expect(observed(store).level).toBe(1);
});

test('a store that cannot save the level has it as long as the node runs', () => {
  // A program's own store may be written for release 0.2.0.
  Object.defineProperties(store, { level: { value: undefined }, setLevel: { value: undefined } });
  const node = observed(store);
  expect(node.level).toBe(0);
  node.setLevel(1);
  expect(node.level).toBe(1);
});

test('a store without setMemberRegister has none when it is observed either', () => {
  expect(observed(store).setMemberRegister).toBeDefined();
  Object.defineProperty(store, 'setMemberRegister', { value: undefined });
  expect(observed(store).setMemberRegister).toBeUndefined();
});

test('a store that cannot save the level keeps no pairs', () => {
  expect(observed(store).pairs).toBe(store.pairs);
  Object.defineProperty(store, 'setLevel', { value: undefined });
  expect(observed(store).pairs).toBeUndefined();
});

test('runs are kept if the store says so and can keep pairs', () => {
  const without = (name: string) => Object.defineProperty(new MemoryLogStore(), name, { value: undefined });
  const stores = [store, without('keepsRuns'), without('pairs'), without('setLevel')];
  expect(stores.map((each) => observed(each).keepsRuns)).toEqual([true, false, false, false]);
});

test('an append that the store reports after its call is late until then, and no other is', () => {
  const onDurable = jest.fn();
  observed(store).append([], 0, onDurable);
  observed(store).append([], 0);
  expect(kinds.splice(0)).toEqual(['append', 'append']);
  const append = jest.spyOn(store, 'append').mockImplementation(() => undefined);
  observed(store).append([], 0, onDurable);
  expect([kinds, onDurable.mock.calls.length]).toEqual([['append', 'late'], 1]);
  append.mock.calls[0]?.[2]?.(null);
  expect([kinds, onDurable.mock.calls.length]).toEqual([['append', 'late', 'reported'], 2]);
});

test('a late append that a store reports twice is counted once', () => {
  const append = jest.spyOn(store, 'append').mockImplementation(() => undefined);
  observed(store).append([], 0, () => undefined);
  for (let count = 0; count < 2; count++) append.mock.calls[0]?.[2]?.(null);
  expect(kinds).toEqual(['append', 'late', 'reported']);
});

test('a store that is observed twice is read through one layer, and both observers see a late append', () => {
  const append = jest.spyOn(store, 'append').mockImplementation(() => undefined);
  const twice = observed(observed(store));
  twice.append([], 0, () => undefined);
  append.mock.calls[0]?.[2]?.(null);
  expect(twice['store']).toBe(store);
  expect(kinds).toEqual(['append', 'append', 'late', 'late', 'reported', 'reported']);
});
