import { WaitList } from '../../../src/collections/WaitList';

function listOf(...deadlines: number[]) {
  const list = new WaitList<{ deadlineAt: number }>();
  for (const deadlineAt of deadlines) list.add({ deadlineAt });
  return list;
}

test('takeOverdue removes the requests whose deadline is reached, and keeps the order of both parts', () => {
  const list = listOf(20, 40, 10, 21);
  expect(list.takeOverdue(20)).toEqual([{ deadlineAt: 20 }, { deadlineAt: 10 }]);
  expect([...list]).toEqual([{ deadlineAt: 40 }, { deadlineAt: 21 }]);
});

test('a loop over the list visits every request, also if its body takes some', () => {
  const list = listOf(1, 2, 3);
  const visited = [];
  for (const { deadlineAt } of list) {
    visited.push(deadlineAt);
    list.takeOverdue(deadlineAt);
  }
  expect([visited, list.length]).toEqual([[1, 2, 3], 0]);
});

test('takeAll empties the list, even of requests without a deadline', () => {
  const list = listOf(1, Infinity);
  expect([list.takeAll().length, list.length]).toEqual([2, 0]);
});
