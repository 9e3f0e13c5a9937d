import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { installedPeers } from '../../../scripts/bench/systems/installedPeers';
import { temporaryFolder } from '../../support/temporaryFolder';

let directory: string;

beforeEach(() => {
  directory = temporaryFolder();
  mkdirSync(join(directory, 'bin'));
});

function installServer(name: string, printed: string): void {
  writeFileSync(join(directory, 'bin', name), `#!/bin/sh\necho '${printed}'\n`, { mode: 0o755 });
}

function installPackage(name: string, version: string): void {
  mkdirSync(join(directory, 'node_modules', name), { recursive: true });
  writeFileSync(join(directory, 'node_modules', name, 'package.json'), JSON.stringify({ version }));
}

describe('installedPeers', () => {
  test('returns a peer with its versions when its server and its client are installed', () => {
    installServer('etcd', 'etcd Version: 3.5.1');
    installPackage('etcd3', '1.1.2');
    expect(installedPeers(directory, directory).peers).toMatchObject([
      { name: 'etcd', server: 'etcd 3.5.1', client: 'etcd3 1.1.2' },
    ]);
  });

  test('skips a peer without its client, and names the command that installs it', () => {
    installServer('etcd', 'etcd Version: 3.5.1');
    const { peers, notes } = installedPeers(directory, directory);
    expect(peers).toEqual([]);
    expect(notes).toContain(`etcd is skipped: to install it, run  npm install --prefix ${directory} etcd3`);
  });

  test.each([
    ['2.9.25', ['nats']],
    ['2.10.0', ['nats-sync', 'nats']],
  ])('with nats-server %s, returns the peers %j', (version, names) => {
    installServer('nats-server', `nats-server: v${version}`);
    installPackage('@nats-io/jetstream', '3.0.0');
    installPackage('@nats-io/transport-node', '3.0.0');
    expect(installedPeers(directory, directory).peers.map(({ name }) => name)).toEqual(names);
  });
});
