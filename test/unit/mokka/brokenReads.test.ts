import { StartError } from '../../../src/shared/errors';
import { LoneNode } from './LoneNode';

test.each([
  ['DATA_DAMAGED', 'INTERNAL'],
  // Another node can answer.
  ['STORE_FAILED', 'NODE_UNREACHABLE'],
] as const)('a get that meets %s rejects with %s, and the node stops; it never throws', async (met, code) => {
  const node = new LoneNode();
  const failures: Error[] = [];
  node.on('fatal', (error: Error) => failures.push(error));
  node.connect();
  const damage = new StartError(met, 'the entry 1 cannot be read');
  const log = node['replicatedLog'];
  jest.spyOn(log, 'sharedIndex', 'get').mockReturnValue(1);
  jest.spyOn(log.localLog, 'entryAt').mockImplementation(() => {
    throw damage;
  });
  try {
    const got = node.getDb().getEntry().get(5);
    await expect(got).rejects.toMatchObject({ code });
    expect(failures).toEqual([damage]);
  } finally {
    jest.restoreAllMocks();
    await node.disconnect();
  }
});
