/**
 * A program that lives on after its node: `node hostProgram.cjs LIBRARY FOLDER START_PORT STORY`. It prints
 * the story's result, and the timers and descriptors that are left, as JSON.
 */
const { createHook } = require('node:async_hooks');
const cluster = require('node:cluster');
const { once } = require('node:events');
const fs = require('node:fs');
const { connect, createServer } = require('node:net');
const { dirname, join } = require('node:path');
const { setImmediate: nextTurn, setTimeout: pause } = require('node:timers/promises');
const { isMainThread, Worker } = require('node:worker_threads');

const [library, folder, startPort, story] = process.argv.slice(2);
const { TCPMokka, openCommandSocket, openHttp, openStore, readConfig } = require(library);
const { makeNodeCertificate } = require(join(dirname(library), 'transport/tls/NodeCertificate'));

/**
 * Sockets and files close in the background. All these polls are shorter than the timeouts that would hide a
 * leak.
 */
const POLLS = 300;
const POLL_MS = 10;
const HOUR_MS = 3_600_000;

const config = readConfig({ INDEX: '0', DATA_DIR: folder, START_PORT: startPort });
const { address, dataDirectory, keys } = config;
const tls = { cert: join(folder, 'cert'), key: join(folder, 'key') };
const http = { port: config.http.port, tokensFile: join(folder, 'tokens'), tls };
const ignore = () => undefined;
const logger = { trace: ignore, info: ignore, warn: ignore, error: ignore };
const codeOf = (promise) =>
  promise.then(
    () => 'ok',
    ({ code }) => code,
  );
const fail = () => {
  throw Object.assign(new Error('read-only file system'), { code: 'EROFS' });
};

/** Connections of the story itself, which stay open. */
const clients = [];

async function openClient(options) {
  const client = connect({ ...options, allowHalfOpen: true }).on('error', ignore);
  clients.push(client);
  await once(client, 'connect');
  return client;
}

function newNode(store, settings = {}) {
  const { members = [address] } = settings;
  const mokka = new TCPMokka({
    address,
    members,
    store,
    logger,
    heartbeat: 20,
    electionTimeout: 100,
    privateKey: keys.votingKey,
    secretKey: keys.secretKey,
    ...settings,
  });
  for (const member of members) mokka.nodeApi.join(member);
  return mokka;
}

/** Runs a node with its servers, and stops it after `use`. */
async function withNode(use, settings) {
  const store = await openStore(config);
  const mokka = newNode(store, settings);
  mokka.connect();
  const servers = [await openHttp(mokka, http), await openCommandSocket(mokka, { dataDirectory })];
  const result = await use(mokka, store);
  await Promise.all(servers.map((server) => server.stop(0)));
  await mokka.disconnect();
  await Promise.all(servers.map((server) => server.stop(0)));
  store.close();
  return result;
}

const push = (mokka, value = 'value') => mokka.logApi.push('key', { value });
const openAgain = (mokka) => codeOf(openHttp(mokka, http));
const withBadFile = (path) =>
  withNode((mokka) => {
    fs.writeFileSync(path, 'nonsense');
    return openAgain(mokka);
  });

const STORIES = {
  async restart() {
    await withNode((mokka) => push(mokka));
    return (await withNode((mokka) => push(mokka))).index;
  },
  takenPort: () => withNode(openAgain),
  badTokens: () => withBadFile(http.tokensFile),
  badCertificate: () => withBadFile(tls.cert),
  handshake: () =>
    withNode(async (mokka) => {
      await openClient({ host: '127.0.0.1', port: http.port });
      return codeOf(push(mokka));
    }),
  idleClients: () =>
    withNode(async (mokka) => {
      await push(mokka, 'v'.repeat(50_000));
      for (const count of [1, 100]) {
        const client = await openClient({ path: join(dataDirectory, 'commands.sock') });
        client.write('tail\n'.repeat(count));
        await once(client, 'readable');
      }
      return 'ok';
    }),
  async readOnly() {
    const { rmSync, unlinkSync } = fs;
    await withNode(() => Object.assign(fs, { rmSync: fail, unlinkSync: fail }));
    Object.assign(fs, { rmSync, unlinkSync });
    return withNode(() => 'ok');
  },
  removed: () =>
    withNode(async (mokka) => {
      await push(mokka);
      fs.rmSync(dataDirectory, { recursive: true });
      return 'ok';
    }),
  candidate: () =>
    withNode(
      async (mokka, store) => {
        store.setMembership('voter');
        mokka.node.becomeCandidate(HOUR_MS);
        await nextTurn();
        return mokka.node.role;
      },
      { members: config.members.map((member) => member.address), electionTimeout: HOUR_MS },
    ),
  failedWrite: () =>
    withNode(async (mokka) => {
      await push(mokka);
      const fatal = once(mokka, 'fatal');
      const waiting = mokka.follow({ from: 2 }).next();
      fs.fdatasyncSync = fail;
      await Promise.allSettled([push(mokka), waiting]);
      return (await fatal)[0].code;
    }),
  failedWhileIdle: () =>
    withNode(async (mokka, store) => {
      let endSync;
      fs.fdatasync = (_, done) => (endSync ??= done) === done || process.nextTick(done, null);
      while (endSync === undefined) await push(mokka, 'v'.repeat(50_000));
      // The seal is the last write before a node is idle.
      await new Promise((resolve) => (store.seal = resolve));
      const fatal = once(mokka, 'fatal');
      endSync(new Error('I/O error'));
      return (await fatal)[0].code;
    }),
  /**
   * Lets the first call to the file system fail, then the second one, and so on, for a new store and a used
   * one.
   */
  async failedCalls() {
    let left = -1;
    let last;
    for (const name of ['openSync', 'readSync', 'writeSync', 'readdirSync', 'renameSync']) {
      const call = fs[name];
      fs[name] = (...values) => {
        // The many writes that fill a journal count as one.
        const counts = name !== 'writeSync' || last !== name;
        last = name;
        return counts && left-- === 0 ? fail() : call(...values);
      };
    }
    const use = async () => {
      const store = await openStore(config);
      try {
        if (store.membership === 'none') store.setMembership('voter');
      } finally {
        store.close();
      }
    };
    const codes = new Set();
    for (let calls = 0; left < 0; calls++) {
      fs.rmSync(dataDirectory, { recursive: true, force: true });
      left = calls;
      codes.add(await codeOf(use().then(use)));
    }
    left = -1;
    return [...codes].sort().join();
  },
  async lateLookup() {
    let answer;
    require('node:dns/promises').lookup = () => new Promise((resolve) => (answer = resolve)).then(fail);
    await withNode(ignore, { listenAddress: 'localhost' });
    answer();
    return 'ok';
  },
  async failedClaim() {
    const other = createServer().listen(Number(startPort), '127.0.0.1');
    const store = await openStore(config);
    const mokka = newNode(store, {
      electionTimeout: HOUR_MS,
      members: config.members.map((member) => member.address),
    });
    fs.readdirSync = fail;
    mokka.connect();
    const [{ code }] = await once(mokka, 'fatal');
    await mokka.disconnect();
    store.close();
    other.close();
    return code;
  },
  /** The number of servers that the primary of node:cluster has opened for a node in its worker. */
  async clusterWorker() {
    let servers = 0;
    const hook = createHook({ init: (_, type) => (servers += Number(type.endsWith('SERVERWRAP'))) }).enable();
    cluster.setupPrimary({ args: [library, folder, startPort, 'restart'] });
    const [status] = await once(cluster.fork(), 'exit');
    hook.disable();
    return `status ${status}, ${servers} servers`;
  },
  async thread() {
    const [status] = await once(
      new Worker(__filename, { argv: [library, folder, startPort, 'restart'] }),
      'exit',
    );
    return `status ${status}`;
  },
};

async function main() {
  const { tlsOptions } = makeNodeCertificate(keys.secretKey);
  for (const part of ['cert', 'key']) fs.writeFileSync(tls[part], tlsOptions[part]);
  // Node.js keeps some descriptors from its first use of streams on.
  for (const stream of [process.stdout, process.stderr]) stream.write('');
  const { readdirSync } = fs;
  const countDescriptors = () =>
    readdirSync('/dev/fd').length - clients.filter(({ destroyed }) => !destroyed).length;
  const before = countDescriptors();
  const timers = new Map();
  createHook({
    init: (id, type) => type === 'Timeout' && timers.set(id, new Error().stack),
    destroy: (id) => timers.delete(id),
  }).enable();
  const result = await STORIES[story]();
  for (let polls = 0; polls < POLLS && (timers.size > 0 || countDescriptors() > before); polls++) {
    await pause(POLL_MS);
    await nextTurn();
  }
  if (cluster.isPrimary && isMainThread)
    console.log(
      JSON.stringify({ result, timers: [...timers.values()], descriptors: countDescriptors() - before }),
    );
  for (const client of clients) client.destroy();
  cluster.worker?.disconnect();
}

void main();
