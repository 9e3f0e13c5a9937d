import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runToEnd } from '../support/processes/StartedProgram';
import { REPOSITORY } from '../support/repository';
import { temporaryFolder } from '../support/temporaryFolder';
import { earlierProgram, linkPackages } from './earlierProgram';

/** Programs that were written for earlier releases compile with today's types, under strict rules. */

const TSC = join(REPOSITORY, 'node_modules', 'typescript', 'bin', 'tsc');

/** All names that the package of 0.1.0 exported, as a program uses them. */
const NAMES = `
import type { DbFace, LogApiFace, LogEntry, LogStore, NodeInfo, NodeKeys, PeerInfo, PushOptions } from 'mokka-cluster';
import type { RequestErrorCode, StartErrorCode, TCPMokkaSettings } from 'mokka-cluster';
import {
  clusterFingerprint, generateKeyPair, InvariantError, keyPairFromSecret, LmdbLogStore, MemoryLogStore, RequestError,
  StartError, TCPMokka, tuneForLoad,
} from 'mokka-cluster';

/** One of its own, for its tests. */
class FakeDb implements DbFace {
  constructor(private readonly info: NodeInfo) {}
  getEntry() {
    return { get: (index: number): Promise<LogEntry | null> => Promise.resolve(index === 0 ? null : null) };
  }
  getState() {
    return { getInfo: () => Promise.resolve(this.info), getStatus: () => Promise.resolve([]) };
  }
}

export async function append(api: LogApiFace, options: PushOptions): Promise<number> {
  return (await api.push('key', { value: 'value', nonce: 1 }, options)).index;
}

export async function run(db: DbFace, keys: NodeKeys, logger: TCPMokkaSettings['logger']): Promise<readonly PeerInfo[]> {
  tuneForLoad();
  const { publicKey, secretKey, votingKey: privateKey } = keyPairFromSecret(keys.secretKey);
  const directory = 'data/node-1';
  const lasting: LmdbLogStore = await LmdbLogStore.open({ directory, clusterId: clusterFingerprint([publicKey]), publicKey });
  const stores: readonly LogStore[] = [lasting, MemoryLogStore.from(new MemoryLogStore().snapshot())];
  const address = \`tcp://127.0.0.1:2000/\${publicKey}\`;
  const timing = { heartbeat: 50, electionTimeout: 200 };
  const [store = lasting] = stores;
  const mokka = new TCPMokka({ address, index: 1, ...timing, logger, store, privateKey, secretKey });
  await append(mokka.logApi, { session: '0123456789abcdef', deadline: Infinity });
  return (await new FakeDb(await mokka.getDb().getState().getInfo()).getState().getInfo()).peers;
}

export function codeOf(thrown: unknown): RequestErrorCode | StartErrorCode | null {
  if (thrown instanceof InvariantError) throw thrown;
  return thrown instanceof RequestError || thrown instanceof StartError ? thrown.code : null;
}

export function settingsOf({ logger, store }: TCPMokkaSettings): TCPMokkaSettings {
  const settings: TCPMokkaSettings = { address: '', index: 0, heartbeat: 1, electionTimeout: 4, logger, store, privateKey: '', secretKey: '' };
  void new TCPMokka({ ...settings, index: settings.index + 1 });
  return settings;
}

const info: NodeInfo = {
  index: 0, hash: '', term: 0, createdAt: 0, committedIndex: 0, node: 0, state: 'leader', leader: 0, currentTerm: 1,
  membership: 'voter', peers: [], problem: null,
};
export const handMade: DbFace = {
  getEntry: () => ({ get: async () => null }),
  getState: () => ({ getInfo: async () => ({ ...info, index: 1 }), getStatus: async () => [] }),
};
export const positionIn = (store: LmdbLogStore | MemoryLogStore): number | null => store.positionOfIndex(1);

void run(new TCPMokka({} as TCPMokkaSettings).getDb(), generateKeyPair(), console as never);
`;

/** A program of 0.2.0 or 0.3.0 that uses the same types. */
const LATER = `
import { TCPMokka, type NodeInfo, type TCPMokkaSettings } from 'mokka-cluster';
import type { NodeInfo as ClientInfo } from 'mokka-cluster/client';

export const first = ({ floor }: NodeInfo): number => floor + 1;

export interface TimedInfo extends NodeInfo {
  readonly at: number;
}
export interface NamedSettings extends TCPMokkaSettings {
  readonly name: string;
}
export const sizeOf = (settings: NamedSettings): number => settings.members.length;

export const asByClient = (node: TCPMokka): Promise<ClientInfo> => node.getDb().getState().getInfo();
export const asByLibrary = (info: ClientInfo): NodeInfo => info;

// @ts-expect-error docs/upgrading.md lists this break. The line after it has the cure.
export const plain = (info: NodeInfo): { floor: number } => info;
export const cured = (info: NodeInfo & { floor: number }): ClientInfo => info;

export class Watching extends TCPMokka {
  constructor(settings: Omit<TCPMokkaSettings, 'heartbeat'>) {
    super({ ...settings, heartbeat: 50 });
  }
  joinAll({ members }: TCPMokkaSettings): void {
    members.forEach((member) => this.nodeApi.join(member));
  }
  protected override packetFrom(publicKey: string, sentAt: number): void {
    this.guard(() => super.packetFrom(publicKey, sentAt));
  }
}
`;

/** A program of 0.5.0 whose own fields have the names of later options. */
const OWN_FIELDS = `
import type { LogClient } from 'mokka-cluster/client';

export async function write(log: LogClient): Promise<void> {
  const rows = [{ key: 'a', value: '', identity: 17 }];
  await log.appendMany(rows);
  const context = { deadline: 1000, identity: { user: 'me' }, limit: { calls: 1 }, onInvalid: 'skip' };
  const pairs = log.kv();
  await pairs.put('a', '', context);
  await pairs.delete('a', context);
  pairs.list(context);
  pairs.watch(context);
  // @ts-expect-error A missing await is still reported.
  await pairs.put('a', '', { ifIndex: 1, identity: log.clusterIdentity() });
  // @ts-expect-error The same.
  await log.appendMany([{ key: 'a', value: '', kv: 'put', ifIndex: 1, identity: log.clusterIdentity() }]);
}
`;

/** A program of 0.5.0 with the remedies of docs/upgrading.md. Its subclasses need none. */
const REMEDIES = `
import { MemoryLogStore, TCPMokka, type LogEntry, type Pair, type Pairs } from 'mokka-cluster';

declare const entry: LogEntry;
export const fake: Omit<Pairs, 'hold'> = {
  put: async () => entry, get: async () => null, delete: async () => entry, async *list() {}, async *watch() {},
};
export interface Booking extends Omit<LogEntry, 'transaction'> { transaction: string }
export interface Offer extends Omit<LogEntry, 'expired'> { expired: boolean }
export interface Session extends Omit<Pair, 'createdAt'> { createdAt: Date }

export class Node extends TCPMokka { flusher = 1; readerReports = 1; lateAppends = 1; wrote = 1; }
export class Store extends MemoryLogStore { space = 'tenant'; }
`;

/** A library whose declarations must name the types that it infers. */
const INFERRED = `
import type { LogClient, LogEntry } from 'mokka-cluster/client';

export const seen = (entry: LogEntry) => ({ ...entry, seen: true });
export const infoOf = async (log: LogClient) => ({ ...(await log.info()), app: 1 });
export const writerOf = (log: LogClient) => log.appendMany.bind(log);
`;

let directory: string;
beforeAll(() => (directory = temporaryFolder()));

test('the program of the README of 0.1.0, one that uses each name, and those of 0.2.0 and 0.5.0 compile', async () => {
  linkPackages(directory, ['bunyan', '@types/bunyan', '@types/node']);
  writeFileSync(join(directory, 'package.json'), JSON.stringify({ type: 'module' }));
  const compilerOptions = {
    ...{ target: 'ES2022', module: 'NodeNext', types: ['node'], noEmit: true, declaration: true },
    ...{ strict: true, exactOptionalPropertyTypes: true, noUncheckedIndexedAccess: true },
  };
  writeFileSync(join(directory, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
  writeFileSync(join(directory, 'program.ts'), earlierProgram(2000));
  writeFileSync(join(directory, 'names.ts'), NAMES);
  writeFileSync(join(directory, 'later.ts'), LATER);
  writeFileSync(join(directory, 'ownFields.ts'), OWN_FIELDS);
  writeFileSync(join(directory, 'remedies.ts'), REMEDIES);
  writeFileSync(join(directory, 'inferred.ts'), INFERRED);
  const run = await runToEnd([process.execPath, TSC], { cwd: directory });
  expect(run).toMatchObject({ status: 0, stdout: '' });
});
