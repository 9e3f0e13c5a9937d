import fc from 'fast-check';
import { Deque } from '../../../src/collections/Deque';

test('a Deque has the same content as an array after any sequence of calls', () => {
  const call = fc.constantFrom('push', 'push', 'push', 'push', 'insert', 'shift', 'pop', 'remove', 'cut');
  const check = fc.property(fc.array(fc.tuple(call, fc.nat()), { size: '+1' }), (calls) => {
    const deque = new Deque<number>();
    const array: number[] = [];
    for (const [value, [name, draw]] of calls.entries()) {
      const place = draw % (array.length + 1);
      if (name === 'push') {
        deque.push(value);
        array.push(value);
      } else if (name === 'insert') {
        deque.insert(place, value);
        array.splice(place, 0, value);
      } else if (name === 'cut') expect(deque.cut(place).list()).toEqual(array.splice(place));
      else if (name !== 'remove') expect(deque[name]()).toBe(array[name]());
      else if (array.splice(place, 1).length > 0) deque.remove(place);
      expect([deque.at(-1), ...deque.list(), deque.at(deque.length)]).toEqual([
        undefined,
        ...array,
        undefined,
      ]);
    }
  });
  fc.assert(check);
});
