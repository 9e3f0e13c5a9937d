import type { PushOptions } from '../../../../src/api';
import type { LogEntry } from '../../../../src/entry/Entry';
import { ConditionFailedError } from '../../../../src/errors';
import { putIfPresent } from '../../../../src/http/routes/putIfPresent';
import { IF_PRESENT_TRIES_MAX } from '../../../../src/limits';

/** A put at a leader of 0.5.0. Each try is refused with the next of these indexes of the pair. */
function refusedWith(...indexes: number[]) {
  return jest.fn<Promise<LogEntry>, [PushOptions]>(() =>
    Promise.reject(new ConditionFailedError(indexes.shift() ?? 0, 'refused')),
  );
}

test('a put with If-Match: * requires the index that an earlier leader names, until the pair is gone', async () => {
  const put = refusedWith(4, 6, 0);
  await expect(putIfPresent(put, { kv: 'put' })).rejects.toMatchObject({ lastIndex: 0 });
  expect(put.mock.calls.flat()).toEqual([
    { kv: 'put', ifPresent: true },
    { kv: 'put', ifIndex: 4 },
    { kv: 'put', ifIndex: 6 },
  ]);
});

test('a put with If-Match: * ends with BUSY if the pair changes before each try', async () => {
  const put = refusedWith(...Array.from({ length: IF_PRESENT_TRIES_MAX }, (_, at) => at + 1));
  await expect(putIfPresent(put, { kv: 'put' })).rejects.toMatchObject({ code: 'BUSY' });
  expect(put).toHaveBeenCalledTimes(IF_PRESENT_TRIES_MAX);
});
