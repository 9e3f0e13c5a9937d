import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { BackupOverHttp } from '../../../src/cli/backups/BackupOverHttp';
import type { BackupExtent } from '../../../src/http/contract/ownerContract';
import { connect, type LogClient } from '../../../src/client';
import { TRANSACTION_BYTES_MAX, TRANSACTION_LOGS_MAX } from '../../../src/shared/limits';
import { takeBackup } from '../../../src/backup/takeBackup';
import { verifyStore } from '../../../src/storage/durable/verifyStore';
import { TRANSACTIONS_LEVEL } from '../../../src/storage/LogStore';
import { SEGMENT_BYTES } from '../../../src/storage/StoreLimits';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import type { NodeProcess } from '../../support/cluster/NodeProcess';
import { healthy } from '../../support/cluster/onCluster';
import { largestTransaction } from '../../support/largestTransaction';
import { runs } from '../../support/runs';
import { temporaryFolder } from '../../support/temporaryFolder';
import { until } from '../../support/until';
import { balancesOf, Bank, sumInBackup, sumOf, TOTAL } from './Bank';

/** Money moves between accounts on three real nodes, while they are killed, frozen, trimmed and wiped. */

const MEMBERS = [0, 1, 2];
const RETAINED_BYTES = 4 * SEGMENT_BYTES;

let http: HttpCluster;
let bank: Bank;

beforeEach(async () => {
  bank = new Bank();
  http = await HttpCluster.calm({ retain: { bytes: RETAINED_BYTES } });
});

afterEach(async () => {
  bank.end();
  await http.cluster.end();
});

function clientOf(members = MEMBERS): LogClient {
  const endpoints = members.map((index) => `http://127.0.0.1:${http.portOf(index)}`);
  return connect({ endpoints, token: http.token, deadline: 2 * SERVES_WITHIN_MS });
}

async function backUp(index: number, extent: BackupExtent): Promise<string> {
  const file = join(temporaryFolder(), 'backup');
  const node = { endpoints: [http.cluster.directoryOf(index)], isLocal: true } as const;
  await takeBackup(new BackupOverHttp(node, new AbortController().signal, () => undefined, extent), file);
  return file;
}

async function restart(nodes: readonly NodeProcess[]): Promise<void> {
  await Promise.all(nodes.map((node) => node.kill()));
  if (nodes.length === 1) await bank.moved();
  await Promise.all(nodes.map(({ options }) => http.start(options.index).info()));
  await bank.moved();
}

async function killAndFreeze(): Promise<void> {
  const { cluster } = http;
  await restart([await cluster.leader()]);
  await restart([await cluster.follower()]);
  await restart(cluster.running);
  const frozen = await cluster.leader();
  frozen.signalGroup('SIGSTOP');
  await bank.moved();
  frozen.signalGroup('SIGCONT');
  await bank.moved();
}

/** Sends the largest transactions to a follower, until `retain` has removed a file. */
async function outgrowRetention(): Promise<void> {
  const follower = await http.cluster.follower();
  const log = clientOf([follower.options.index]);
  for (let bytes = 0; bytes < RETAINED_BYTES + 2 * SEGMENT_BYTES; bytes += TRANSACTION_BYTES_MAX) {
    const logs = await largestTransaction(log);
    const first = logs[0]?.index ?? NaN;
    expect(logs.at(-1)?.transaction).toEqual({ first, last: first + TRANSACTION_LOGS_MAX - 1 });
    if ((await follower.info()).floor > 0) return;
  }
  await until(SERVES_WITHIN_MS, 'a trim', async () => (await follower.info()).floor > 0 || undefined);
}

async function wipeFollower(): Promise<void> {
  const { cluster } = http;
  await healthy(cluster);
  const follower = await cluster.follower();
  await follower.kill();
  rmSync(cluster.directoryOf(follower.options.index), { recursive: true });
  await http.start(follower.options.index).info();
  expect(sumOf((await balancesOf(clientOf([follower.options.index]))).values())).toBe(TOTAL);
  await healthy(cluster);
}

/** Trims the first log of a move: the put that takes the money. */
async function trimInsideMove(): Promise<void> {
  await bank.moved();
  const floor = (bank.events.at(-1)?.index ?? NaN) - 1;
  await clientOf().trim(floor);
  await until(SERVES_WITHIN_MS, 'all have trimmed', async () =>
    (await http.cluster.infos()).every((info) => info.floor >= floor) ? true : undefined,
  );
}

test('every read, watch and backup has the same sum, and each acknowledged move has one event', async () => {
  const { cluster } = http;
  await bank.open(clientOf(), [clientOf([1, 2, 0]), clientOf([2, 0, 1])]);
  await bank.moved();
  for (let round = 0; round < runs(5, 1); round++) await killAndFreeze();
  await healthy(cluster);
  for (const index of MEMBERS)
    for (const extent of ['confirmed', 'unconfirmed', 'all'] as const)
      expect(sumInBackup(await backUp(index, extent))).toBe(TOTAL);

  await outgrowRetention();
  await wipeFollower();
  await trimInsideMove();
  await wipeFollower();
  await bank.moved();

  const balances = await bank.settle();
  const sums = new Set([TOTAL]);
  expect(bank.sums).toEqual({ list: sums, transaction: sums, watch: sums });
  expect(bank.events.map(({ key, index }) => [key, index])).toEqual(
    [...bank.acknowledged].sort(([, one], [, other]) => one - other),
  );
  for (const index of MEMBERS) expect(await balancesOf(clientOf([index]))).toEqual(balances);
  bank.end();

  const file = await backUp(0, 'confirmed');
  await cluster.converged();
  await Promise.all(cluster.running.map((node) => node.kill()));
  for (const index of MEMBERS) await verifyStore([cluster.directoryOf(index)], () => undefined);
  await http.restore(file);
  expect(await balancesOf(clientOf())).toEqual(balances);
  expect((await cluster.infos()).map(({ level }) => level)).toEqual(MEMBERS.map(() => TRANSACTIONS_LEVEL));
});
