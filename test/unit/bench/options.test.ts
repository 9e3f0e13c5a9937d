import { resolve } from 'node:path';
import { readOptions } from '../../../scripts/bench/options';
import { StartError } from '../../../src/shared/errors';

function refusal(line: string, env: NodeJS.ProcessEnv = {}): string {
  try {
    readOptions(line.split(' '), env);
  } catch (thrown) {
    if (thrown instanceof StartError && thrown.exitStatus === 2) return thrown.message;
    throw thrown;
  }
  throw new Error(`${line} was taken`);
}

describe('readOptions', () => {
  test('returns the defaults for an empty command line', () => {
    expect(readOptions([], {})).toMatchObject({
      inflight: [1, 64, 256],
      seconds: 5,
      warmup: 1,
      keyBytes: 16,
      valueBytes: 100,
      size: 3,
      node: 'leader',
      mode: 'client',
      peersDirectory: resolve('data/peers'),
      failover: 0,
      catchUp: 0,
      restart: 0,
      peers: false,
      json: false,
    });
  });

  test('chooses 1 and 256 in flight for --embedded, unless others are named', () => {
    expect(readOptions(['--embedded'], {})).toMatchObject({ embedded: true, inflight: [1, 256] });
    expect(readOptions(['--embedded', '--inflight', '8'], {})).toMatchObject({ inflight: [8] });
  });

  test('reads the sizes and rows of --kv, and refuses them without it', () => {
    expect(readOptions(['--kv'], {})).toMatchObject({
      kvPairs: 100_000,
      kvLogs: 5_000_000,
      inflight: [1, 256],
    });
    expect(readOptions(['--kv', '--kv-rows', 'list,start'], {})).toMatchObject({ kvRows: ['list', 'start'] });
    expect(refusal('--kv --kv-rows lists')).toContain('must be rates or');
    expect(readOptions(['--kv', '--kv-holders', '7'], {})).toMatchObject({ kvHolders: 7, kvClients: 7 });
    expect(refusal('--kv --kv-holders 7 --kv-clients 8')).toContain('from 1 to 7');
    expect(refusal('--kv-pairs 5')).toBe('--kv-pairs needs --kv');
  });

  test('reads the size and rows of --consumers, and refuses them without it', () => {
    expect(readOptions(['--consumers', '--consumers-rows', 'tx,memory'], {})).toMatchObject({
      consumersRows: ['tx', 'memory'],
      consumersEvents: 200_000,
      inflight: [16, 64],
    });
    expect(refusal('--consumers --consumers-rows lag')).toContain('must be backlog or');
    expect(refusal('--consumers-events 5000')).toBe('--consumers-events needs --consumers');
  });

  test('has levels of clients by default, and leaves out the kind of levels that is not named', () => {
    expect(readOptions([], {})).toMatchObject({ clients: [1, 8, 64, 1000] });
    expect(readOptions(['--clients', '2'], {})).toMatchObject({ inflight: [], clients: [2] });
    expect(readOptions(['--inflight', '2'], {})).toMatchObject({ inflight: [2], clients: [] });
    expect(refusal('--clients 2 --get')).toContain('leave out --get');
  });

  test('gives --against an even number of rounds, its own levels, and all rows but busy-key', () => {
    expect(readOptions(['--against', 'main'], {})).toMatchObject({
      against: 'main',
      againstRows: ['appends', 'gets', 'transactions'],
      rounds: 4,
      inflight: [1, 64, 256],
      clients: [8, 64],
    });
  });

  test('puts appends first in --against-rows, because they need new nodes', () => {
    expect(readOptions(['--against', 'main', '--against-rows', 'busy-key,appends'], {})).toMatchObject({
      againstRows: ['appends', 'busy-key'],
    });
  });

  test.each([
    ['--against main --kv', 'does not use --kv'],
    ['--against main --plot a.svg', 'does not use --plot'],
    ['--against main --against-rows transactions --clients 2', '--clients needs appends or gets'],
    ['--against-rows gets', 'needs --against'],
  ])('refuses %s, of which a part would be ignored', (line, reason) => {
    expect(refusal(line)).toContain(reason);
  });

  test('reads the given options', () => {
    const line =
      '--inflight 8,16 --seconds 0.5 --warmup 0 --size 5 --node follower --mode library --catch-up 9';
    expect(readOptions(line.split(' '), {})).toMatchObject({
      inflight: [8, 16],
      seconds: 0.5,
      warmup: 0,
      size: 5,
      node: 'follower',
      mode: 'library',
      catchUp: 9,
    });
  });

  test.each(['--get', '--failover 1', '--catch-up 1', '--restart 1', '--grow', '--http', '--peers'])(
    'chooses the pipe for %s when no mode is named',
    (line) => expect(readOptions(line.split(' '), {})).toMatchObject({ mode: 'pipe' }),
  );

  test('takes a peers script from the word after --peers', () => {
    const env = {};
    const scriptOf = (...args: string[]): unknown => {
      const options = readOptions(args, env);
      return options === 'help' ? options : options.peersScript;
    };
    expect(scriptOf('--peers', 'a.mjs', '--json')).toBe('a.mjs');
    expect(scriptOf('--peers', '--json')).toBeUndefined();
    expect(scriptOf('--peers')).toBeUndefined();
  });

  test('recognises --help', () => {
    expect(readOptions(['--help'], {})).toBe('help');
  });

  test.each([
    ['--inflight 0', /--inflight must be a whole number from 1 to 65536 \(it is "0"\)/],
    ['--inflight 1,,2', /--inflight must be .* \(it is ""\)/],
    ['--inflight 1.5', /--inflight must be/],
    ['--seconds 0', /--seconds must be 0.1 to 3600 seconds \(it is "0"\)/],
    ['--seconds 1e3', /--seconds must be/],
    ['--warmup=-1', /--warmup must be 0 to 3600 seconds \(it is "-1"\)/],
    ['--key 7', /--key must be a whole number from 8 to 1024/],
    ['--value 0', /--value must be a whole number from 1 to 1048576/],
    ['--size 8', /--size must be a whole number from 1 to 7/],
    ['--size 1 --node follower', /--node follower needs --size 2 or more/],
    ['--size 2 --failover 1', /need --size 3 or more: 2 cannot lose one/],
    ['--size 2 --catch-up 1', /need --size 3 or more/],
    ['--size 1 --restart 1', /--restart needs --size 2 or more/],
    ['--node boss', /--node must be leader or follower \(it is "boss"\)/],
    ['--mode http', /--mode must be client or pipe or library/],
    ['--mode client --get', /--get does not use the client: leave out --mode client/],
    ['--mode client --peers', /--peers does not use the client/],
    ['--mode client --failover 1', /--failover does not use the client/],
    ['--readers 0', /--readers must be a whole number from 1 to 20000/],
    ['--readers 1 --size 1', /--readers needs --size 2 or more/],
    ['--readers 1 --mode pipe', /--readers uses the client/],
    ['--readers 1 --failover 1', /--readers uses the client/],
    ['--watches 10001', /--watches must be a whole number from 1 to 10000/],
    ['--slow-disk 1', /--slow-disk must be a whole number from 2 to 100/],
    ['--slow-disk 5 --mode pipe', /--slow-disk uses the client/],
    ['--watches 1 --mode pipe', /--watches uses the client/],
    ['--keys 399', /--keys must be a whole number from 400 to/],
    ['--import 1 --mode pipe', /--import uses the client/],
    ['--embedded --mode pipe', /--embedded uses the client/],
    ['--embedded --size 1', /--embedded needs --size 2/],
    ['--outbox 1 --get', /--outbox uses the client/],
    ['--peers-dir=', /--peers-dir needs a path/],
    ['--mode library --peers', /--peers needs --mode pipe/],
    ['--get --peers', /--peers compares adds and failovers/],
    ['--failover 0', /--failover must be a whole number from 1 to 1000/],
    ['--plot=', /--plot needs a path/],
    ['--color', /Unknown option '--color'/],
    ['extra', /"extra" belongs to no option/],
    ['--peers a b', /"b" belongs to no option/],
    ['--json a', /"a" belongs to no option/],
  ])('refuses %s in one line', (line, message) => {
    expect(refusal(line)).toMatch(message);
    expect(refusal(line)).not.toMatch(/\n/);
  });

  test('refuses a run whose options npm has kept to itself', () => {
    const env = { npm_lifecycle_event: 'bench', npm_config_catch_up: '5' };
    expect(refusal('--json', env)).toMatch(/npm took --catch-up for itself.* npm run bench -- … --catch-up/);
    expect(readOptions([], { npm_config_json: 'true' })).toMatchObject({ json: false });
  });
});
