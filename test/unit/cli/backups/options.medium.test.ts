import { runInProcess } from '../../../support/processes/runInProcess';

test.each([
  ['backup --into a --all', 'only entries that the leader confirms'],
  ['backup --url http://127.0.0.1:1 --unconfirmed a', 'only entries that the leader confirms'],
  ['backup --url http://127.0.0.1:1 --node 1 a', 'cannot be combined with --url'],
  ['backup --ca a b', '--ca only works with --url'],
  ['backup --full a', '--full only works with --into'],
  ['backup --into a b', 'either --into FOLDER or a file name'],
  ['backup --into=', 'backup --into FOLDER'],
  ['restore --until 0 a', '--until must be an index'],
  ['restore --until position:x a', '--until must be an index'],
  ['restore --until 2027-02-30 a', 'no such date'],
])('%s is refused', async (line, reason) => {
  const { status, stderr } = await runInProcess(line.split(' '));
  expect([status, stderr]).toEqual([2, expect.stringContaining(reason)]);
});
