import * as fc from 'fast-check';
import { Deque } from '../../../src/collections/Deque';

test('a Deque has the same content as an array after any sequence of calls', async () => {
  const call = fc.constantFrom('push', 'push', 'push', 'push', 'insert', 'shift', 'pop', 'remove', 'cut');
  const check = fc.property(fc.array(fc.tuple(call, fc.nat()), { size: '+1' }), (calls) => {
    const deque = new Deque<number>();
    const array: number[] = [];
    for (const [value, [name, draw]] of calls.entries()) {
      const index = draw % (array.length + 1);
      if (name === 'push') {
        deque.push(value);
        array.push(value);
      } else if (name === 'insert') {
        deque.insert(index, value);
        array.splice(index, 0, value);
      } else if (name === 'cut') expect(deque.cut(index).list()).toEqual(array.splice(index));
      else if (name !== 'remove') expect(deque[name]()).toBe(array[name]());
      else if (array.splice(index, 1).length > 0) deque.remove(index);
      expect([deque.at(-1), ...deque.list(), deque.at(deque.length)]).toEqual([
        undefined,
        ...array,
        undefined,
      ]);
    }
  });
  await fc.assert(check);
});
