import { readConfig } from '../../../../src/config/ClusterConfig';
import { generateKeyPair } from '../../../../src/config/members/keyPair';
import { readListenVariable } from '../../../../src/config/members/listenAddress';
import { TCPMokka, type TCPMokkaSettings } from '../../../../src/TCPMokka';

test.each([
  ['0.0.0.0', '0.0.0.0', null],
  ['0.0.0.0:65535 ', '0.0.0.0', 65_535],
  ['[::]', '::', null],
  ['[0::0]:1', '::', 1],
  ['[2001:DB8:0::1]:2000', '2001:db8::1', 2000],
  ['Node-0.example:7', 'node-0.example', 7],
])('LISTEN_ADDRESS "%s" is host %s with port %s', (text, host, port) => {
  expect(readListenVariable(text, [])).toEqual({ host, port });
});

test.each([
  '',
  '::',
  '::1:2000',
  ':2000',
  '2000',
  'a:',
  'a:0',
  'a:65536',
  'tcp://a:1',
  '[a]',
  '[:]',
  '*',
  'a b',
])('"%s" is refused with the allowed form, under both names of the variable', (text) => {
  for (const name of ['LISTEN_ADDRESS', 'MOKKA_LISTEN_ADDRESS'])
    expect(() => readConfig({ INDEX: '0', [name]: text })).toThrow(
      'LISTEN_ADDRESS must be HOST or HOST:PORT',
    );
});

test.each(['0.0.0.0', '[::]:2000', 'a.example'])(
  'demo keys with %s are refused, for programs too',
  (text) => {
    expect(() => readConfig({ INDEX: '0', MOKKA_LISTEN_ADDRESS: text })).toThrow(
      /LISTEN_ADDRESS .* demo key/,
    );
    const { address, keys } = readConfig({ INDEX: '0' });
    const settings = {
      address,
      members: readConfig({ INDEX: '0' }).members,
      secretKey: keys.secretKey,
      listenAddress: text,
    };
    expect(() => new TCPMokka(settings as unknown as TCPMokkaSettings)).toThrow(/listenAddress .* demo key/);
  },
);

test('demo keys with a loopback address are accepted, and the HTTP address does not change', () => {
  const plain = readConfig({ INDEX: '0' });
  expect(readConfig({ INDEX: '0', LISTEN_ADDRESS: '[::1]:7' })).toEqual({
    ...plain,
    listenAddress: '[::1]:7',
  });
});

test('0.0.0.0 is refused when only one of the members has a demo key', () => {
  const own = { address: `tcp://127.0.0.1:7/${generateKeyPair().publicKey}` };
  expect(readListenVariable('0.0.0.0', [own])).toEqual({ host: '0.0.0.0', port: null });
  expect(() => readListenVariable('0.0.0.0', [own, readConfig({ INDEX: '0' })])).toThrow('demo key');
});
