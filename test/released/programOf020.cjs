// A node inside a program, with only what 0.2.0 had. LIBRARY is the package. With OWN_STORE its store is a LogStore of 0.2.0.
const { openCommandSocket, openStore, readConfig, TCPMokka } = require(process.env.LIBRARY);

const LATER_MEMBERS = [
  'level',
  'setLevel',
  'memberRegister',
  'setMemberRegister',
  'clusterFile',
  'receipts',
  'restored',
];

function ownStore(store) {
  return new Proxy(store, {
    get(target, name) {
      const value = LATER_MEMBERS.includes(name) ? undefined : target[name];
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}

class Program extends TCPMokka {
  packetFrom(publicKey, sentAt) {
    this.guard(() => super.packetFrom(publicKey, sentAt));
    if (!this.hasHeard) console.error('packetFrom was called');
    this.hasHeard = true;
  }
}

async function main() {
  const config = readConfig(process.env);
  const { address, heartbeat, electionTimeout, dataDirectory } = config;
  const { votingKey: privateKey, secretKey } = config.keys;
  const members = config.members.map((member) => member.address);
  const opened = await openStore(config);
  const store = process.env.OWN_STORE ? ownStore(opened) : opened;
  const logger = require('bunyan').createLogger({ name: 'program', level: 'fatal' });
  const mokka = new Program({
    address,
    members,
    heartbeat,
    electionTimeout,
    logger,
    store,
    privateKey,
    secretKey,
  });
  for (const member of members) mokka.nodeApi.join(member);
  mokka.connect();
  await openCommandSocket(mokka, { dataDirectory });
}

void main();
