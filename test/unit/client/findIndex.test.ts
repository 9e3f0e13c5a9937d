import { ForbiddenKeyError, RequestError, TrimmedError } from '../../../src/client';
import { indexAt, lastIndex, type GetLog } from '../../../src/client/reads/findIndex';

function logOf(times: readonly number[], floor = 0): GetLog {
  return (index) => {
    const createdAt = times[index - 1];
    if (index <= floor) return Promise.reject(new TrimmedError(floor, 'trimmed'));
    return Promise.resolve(createdAt === undefined ? null : { createdAt });
  };
}

test('a time gives its first log, or TRIMMED if no kept log is earlier, for each floor and each stale node', async () => {
  const times = [2, 2, 2, 4, 5, 5, 8];
  for (let floor = 0; floor <= times.length; floor++)
    for (let known = 0; known <= times.length; known++)
      for (let time = 1; time <= 9; time++) {
        const earlier = times.filter((each) => each < time).length;
        const found = await indexAt(time, known, logOf(times, floor)).catch(
          (error: unknown) => (error as TrimmedError).code,
        );
        expect(found).toBe(floor > 0 && earlier <= floor ? 'TRIMMED' : earlier + 1);
      }
});

test('a time in an empty log gives the index 1', async () => {
  expect(await indexAt(5, 0, logOf([]))).toBe(1);
});

test('a time that the log passes twice gives one of these places', async () => {
  expect([2, 6]).toContain(await indexAt(5, 7, logOf([4, 5, 6, 3, 4, 5, 6])));
});

test('a time among a billion logs takes at most 31 reads', async () => {
  const get = jest.fn((index: number) => Promise.resolve(index > 1e9 ? null : { createdAt: index }));
  expect(await indexAt(123_456_789, 1e9, get)).toBe(123_456_789);
  expect(get.mock.calls.length).toBeLessThanOrEqual(31);
});

test('a search takes another token’s log for present, and fails at a refusal without a time', async () => {
  const hidden: GetLog = (index) =>
    index > 5
      ? Promise.resolve(null)
      : Promise.reject(new ForbiddenKeyError(['a'], '', { index, createdAt: 1 }));
  expect(await lastIndex(0, hidden)).toBe(5);
  const refusal = new RequestError('FORBIDDEN', 'the token lacks the scope read');
  await expect(lastIndex(0, () => Promise.reject(refusal), 5)).rejects.toBe(refusal);
});
