import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readConfig, type NodeConfig } from '../../../../src/config/ClusterConfig';
import { openStore } from '../../../../src/storage/durable/openStore';
import { newDirectory, refusal } from './directories';

function configOf(archive: string, dataDirectory: string): NodeConfig {
  return { ...readConfig({ INDEX: '0' }), archive, dataDirectory };
}

test('an archive inside the data directory is refused before the store is made, and one outside it is made', async () => {
  const directory = newDirectory();
  for (const archive of [directory, join(directory, 'log', 'old'), join(directory, '..archive')]) {
    const error = await refusal(openStore(configOf(archive, directory)));
    expect(error).toMatchObject({ code: 'BAD_CONFIG', exitStatus: 2 });
    expect(error.message).toContain('it is in the data directory of this node');
  }
  expect(existsSync(directory)).toBe(false);
  for (const archive of [`${directory}-archive`, join(directory, '..', '..archive')]) {
    const store = await openStore(configOf(archive, directory));
    expect([existsSync(archive), store.archiveProblem]).toEqual([true, null]);
    store.close();
  }
});

test('data still belong to their cluster and member number after other members have left', async () => {
  const directory = newDirectory();
  const founded = { ...readConfig({ INDEX: '2' }), dataDirectory: directory };
  const store = await openStore(founded);
  store.setMembership('voter');
  store.close();
  const marker = JSON.parse(readFileSync(join(directory, 'marker.json'), 'utf8')) as { clusterId: string };
  const founders = { size: 3, fingerprint: marker.clusterId };
  const changed = { founders, version: 1, numbers: [1, 2] };
  const config = { ...founded, members: founded.members.slice(1), changed };
  (await openStore(config)).close();
  const error = await refusal(openStore({ ...config, keys: readConfig({ INDEX: '1' }).keys }));
  expect(error).toMatchObject({ code: 'DATA_FOREIGN' });
  expect(error.message).toContain('belongs to node 2, and this node is node 1: check INDEX');
});
