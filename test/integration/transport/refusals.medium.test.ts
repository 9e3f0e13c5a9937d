import { once } from 'node:events';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import { helloOf } from '../../../src/transport/hello';
import { Link } from '../../../src/transport/Link';
import { Listener } from '../../../src/transport/Listener';
import { makeNodeCertificate } from '../../../src/transport/tls/NodeCertificate';
import { freePort } from '../../support/ports';
import { until } from '../../support/embedded/members';

/** A link calls a listener that does not know its key. */

const FOUNDERS = { size: 3, fingerprint: 'f'.repeat(64) };
const IDENTITY = '1d'.repeat(16);
const [caller, called] = [generateKeyPair(), generateKeyPair()];

let address: string;
let listener: Listener;
let link: Link;
let knowsCaller: boolean;

beforeEach(async () => {
  address = `tcp://127.0.0.1:${await freePort()}`;
  knowsCaller = false;
  listener = new Listener(
    makeNodeCertificate(called.secretKey).tlsOptions,
    () => helloOf(FOUNDERS, IDENTITY),
    () => (knowsCaller ? caller.publicKey : null),
  );
  await once(listener.bind(address), 'bound');
});

afterEach(() => Promise.all([link.close(), listener.close()]));

function call(hello = helloOf(FOUNDERS, IDENTITY)): void {
  const { secureContext } = makeNodeCertificate(caller.secretKey);
  link = new Link({ address, publicKey: called.publicKey }, { secureContext, hello: () => hello });
  link.open();
}

async function callUntilRefused(): Promise<void> {
  call();
  await until('the link is refused', () => link.state.refusesThis === true);
}

test.each([
  ['these founders and this identity', 'of this cluster', helloOf(FOUNDERS, IDENTITY), [false]],
  ['these founders and another identity', 'foreign', helloOf(FOUNDERS, '2e'.repeat(16)), [true]],
  ['no identity', 'no stranger', helloOf(FOUNDERS, null), []],
  ['other founders', 'no stranger', helloOf({ size: 3, fingerprint: 'e'.repeat(64) }, IDENTITY), []],
])('an unknown caller that names %s is reported as %s', async (_names, _result, hello, reported) => {
  const strangers = new Set<boolean>();
  listener.on('stranger', (isForeign: boolean) => strangers.add(isForeign));
  call(hello);
  await until('two calls are refused', () => listener.endings.refused >= 2);
  expect([...strangers]).toEqual(reported);
});

test('a link that loses one connection before the first answer does not say that it is refused', async () => {
  call();
  const atLoss = await new Promise((resolve) =>
    link.on('link', (isUp: boolean) => isUp || resolve(link.state)),
  );
  expect(atLoss).not.toHaveProperty('refusesThis');
});

test('a refused link comes up once the peer knows its key', async () => {
  await callUntilRefused();
  knowsCaller = true;
  await until('the link is up', () => link.state.connected);
  expect(link.state).toEqual({ connected: true });
});

test('a refused link says that nothing listens once the peer has stopped', async () => {
  await callUntilRefused();
  const failed = new Promise((resolve) =>
    link.on(
      'socket error',
      ({ code }: NodeJS.ErrnoException) => code === 'ECONNREFUSED' && resolve(link.state),
    ),
  );
  await listener.close();
  expect(await failed).toEqual({ connected: false, reason: 'nothing listens there: is the node running?' });
});
