import { join } from 'node:path';
import { backupSourceOf } from '../../../../src/cli/backups/backupSource';
import { HEAD, LOCATE, PAGE, UNCONFIRMED } from '../../../../src/prompt/commands/backupCommands';
import { NodeClient } from '../../../../src/cli/local/NodeClient';
import { SEGMENT_WRITE_BYTES } from '../../../../src/storage/StoreLimits';
import { loneMember, nodesOfEachTest } from '../../../support/embedded/startedNodes';

let client: NodeClient;
afterEach(() => client.close());
const start = nodesOfEachTest();

/** The source of a real node, whose first logs are in a segment. */
async function openSource() {
  const { options } = await loneMember();
  const { log } = await start(options);
  for (let count = 0; count < 5; count++) await log.kv().put('key', 'v'.repeat(SEGMENT_WRITE_BYTES));
  client = await NodeClient.connect(join(options.dataDir, 'node-0'));
  const source = backupSourceOf(client, 'confirmed');
  const head = await source.head(false);
  return { source, head, request: jest.spyOn(client, 'request') };
}

test('a local backup reads a segment itself, and requests a page only for a checked read', async () => {
  const { source, head, request } = await openSource();
  const [fromFile] = await source.read(2, { head });
  expect(request.mock.calls.flat()).toEqual([`${LOCATE} 2`]);
  const [fromNode] = await source.read(2, { head, check: () => null });
  expect(request.mock.calls.flat()).toEqual([`${LOCATE} 2`, `${PAGE} 2`]);
  expect(fromFile).toEqual(fromNode);
});

test('a confirmed backup requests a head that the leader confirms', async () => {
  const { source, request } = await openSource();
  await source.head(false);
  const words = request.mock.calls[0]?.[0].split(' ');
  expect(words?.[0]).toBe(HEAD);
  expect(words).not.toContain(UNCONFIRMED);
});
