import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readConfig, type NodeConfig } from '../../../src/config/ClusterConfig';
import { LOG_LEVELS } from '../../../src/config/environment';
import { generateKeyPair, PUBLIC_KEY_HEX_LENGTH } from '../../../src/config/members/keyPair';
import { writeCluster } from '../../../src/config/writeCluster';
import { StartError, toError } from '../../../src/shared/errors';
import { rows, sources } from '../../support/pages';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';

/** docs/configuration.md has the variables, fields, defaults and ranges of the code. */
const PAGE = 'docs/configuration.md';

let directory: string;
beforeEach(() => (directory = temporaryFolder()));

/** `low to high`, as a range is written in the page. */
function rangeOf(cell: string): [number, number] {
  const [, low, high] = /(\d+) to (\d+)$/.exec(cell) ?? [];
  return [Number(low), Number(high)];
}

describe('environment', () => {
  const documented = rows(PAGE, 'Environment', 'variable');

  /** Variables that a node's configuration reads, seen by a process environment that remembers it. */
  function variablesOfNode(): string[] {
    const seen = new Set<string>();
    const watch = new Proxy<NodeJS.ProcessEnv>(
      { INDEX: '0' },
      {
        get: (env, name: string) => {
          seen.add(name);
          return env[name];
        },
      },
    );
    readConfig(watch);
    return [...seen];
  }

  test('every variable that the code reads is in the table, and none that it does not', () => {
    const others = [...sources('src', 'scripts').matchAll(/\benv\['([A-Z_]+)'\]/g)].map(
      ([, name]) => name ?? '',
    );
    const read = new Set([...variablesOfNode(), ...others]);
    // The system's own.
    read.delete('PATH');
    expect([...documented.keys()].sort()).toEqual([...read].sort());
  });

  test('INDEX and START_PORT have the default and the range that the table says', () => {
    const [, port = '', range = ''] = documented.get('START_PORT') ?? [];
    const [low, high] = rangeOf(range);
    const portOf = (env: NodeJS.ProcessEnv): number | undefined =>
      readConfig({ INDEX: '0', ...env }).members[0]?.port;
    expect(portOf({})).toBe(Number(port));
    for (const inside of [low, high]) expect(portOf({ START_PORT: String(inside) })).toBe(inside);
    for (const outside of [low - 1, high + 1])
      expect(() => portOf({ START_PORT: String(outside) })).toThrow(StartError);
    expect(documented.get('INDEX')).toEqual(['number', 'required', "a member's number", expect.anything()]);
    expect(() => readConfig({})).toThrow(/INDEX is not set/);
    expect(() => readConfig({ INDEX: '3' })).toThrow(/0 to 2/);
  });

  test('DATA_DIR, CLUSTER_CONFIG and NODE_KEY_FILE have the defaults that the table says', () => {
    const config = readConfig({ INDEX: '0' });
    const unquoted = (name: string, at: number): string =>
      (documented.get(name)?.[at] ?? '').replaceAll('`', '');
    expect(config.dataDirectory).toBe(`${unquoted('DATA_DIR', 1)}/node-0`);
    expect(config.demo && unquoted('CLUSTER_CONFIG', 1)).toBe('unset');
    expect(unquoted('NODE_KEY_FILE', 1)).toBe('node-INDEX.key beside cluster.json');
    expect(configWith({}).index).toBe(1);
  });

  test('LOG_LEVEL has the values that the table says, and its defaults in a pipe and at a terminal', () => {
    // In a process of its own, since a NodeProcess listens for signals.
    const code = `const { NodeProcess } = require('./dist/node/NodeProcess.js');
      const config = require('./dist/config/ClusterConfig.js').readConfig({ INDEX: '0' });
      const life = { stderr: { stream: new stream.PassThrough() }, reportTo() {} };
      [false, true].map((isTTY) => {
        process.stdin.isTTY = isTTY;
        return require('bunyan').nameFromLevel[new NodeProcess(config, life).logger.level()];
      }).join('; ')`;
    const levels = execFileSync(process.execPath, ['-p', code], { cwd: REPOSITORY, encoding: 'utf8' });
    const [, fallback, values] = (documented.get('LOG_LEVEL') ?? []).map((cell) => cell.replaceAll('`', ''));
    expect(fallback).toBe(`${levels.trim()} in a terminal`);
    expect(values).toBe(LOG_LEVELS.join(', '));
  });
});

/** The configuration of node 1 of two in a cluster.json with these settings. */
function configWith(settings: object | undefined, fields: object = {}): NodeConfig {
  const folder = mkdtempSync(join(directory, 'cluster-'));
  const members = [1, 2].map((port) => ({ host: '127.0.0.1', port, keys: generateKeyPair() }));
  writeCluster(folder, members);
  const file = join(folder, 'cluster.json');
  const content = JSON.parse(readFileSync(file, 'utf8')) as object;
  writeFileSync(file, JSON.stringify({ ...content, ...(settings && { settings }), ...fields }));
  return readConfig({ INDEX: '1', CLUSTER_CONFIG: file });
}

describe('cluster.json', () => {
  const documented = rows(PAGE, 'cluster.json', 'field');

  function allowedFields(fault: () => unknown): string[] {
    try {
      fault();
    } catch (thrown) {
      return /expected one of ([\w, ]+)/.exec(toError(thrown).message)?.[1]?.split(', ') ?? [];
    }
    return [];
  }

  test('the table lists exactly the fields that are accepted', () => {
    const member = { address: 'tcp://a:1', publicKey: generateKeyPair().publicKey, other: 1 };
    const top = allowedFields(() => configWith(undefined, { other: 1 })).filter(
      (name) => name !== 'settings',
    );
    const known = [
      ...top,
      ...allowedFields(() => configWith(undefined, { members: [member] })).map((name) => `members[].${name}`),
      ...allowedFields(() => configWith({ other: 1 })).map((name) => `settings.${name}`),
    ];
    expect(known.length).toBeGreaterThan(3);
    expect([...documented.keys()].sort()).toEqual(known.sort());
  });

  test.each(['heartbeat', 'electionTimeout'] as const)(
    'settings.%s has the default and the range that the table says',
    (name) => {
      const [unit, fallback, range = ''] = documented.get(`settings.${name}`) ?? [];
      const [low, high] = rangeOf(range);
      // The other one as it has to be beside it.
      const beside = (): object => (name === 'heartbeat' ? { electionTimeout: 60_000 } : { heartbeat: 10 });
      const read = (ms: number): number => configWith({ ...beside(), [name]: ms })[name];
      expect([unit, Number(fallback)]).toEqual(['ms', configWith(undefined)[name]]);
      expect([read(low), read(high)]).toEqual([low, high]);
      for (const outside of [low - 1, high + 1])
        expect(() => read(outside)).toThrow(`settings.${name} must be`);
    },
  );

  test('the limits of electionTimeout, members, ports and keys are those of the table', () => {
    expect(documented.get('settings.electionTimeout')?.[3]).toContain('at least three heartbeats');
    expect(configWith({ heartbeat: 100, electionTimeout: 300 }).electionTimeout).toBe(300);
    expect(() => configWith({ heartbeat: 100, electionTimeout: 299 })).toThrow(/at least 3 heartbeats/);
    const [low, high] = rangeOf(documented.get('members')?.[2] ?? '');
    const member = (): object => ({ address: 'tcp://a:1', publicKey: generateKeyPair().publicKey });
    const many = Array.from({ length: high + 1 }, member);
    expect(() => configWith(undefined, { members: many })).toThrow(`at most ${high} members`);
    expect(() => configWith(undefined, { members: many.slice(0, low - 1) })).toThrow('at least one member');
    expect(Number(documented.get('members[].publicKey')?.[2])).toBe(PUBLIC_KEY_HEX_LENGTH);
    expect(() => configWith(undefined, { members: [{ address: 'a' }] })).toThrow('PORT 1 to 65535');
    expect(documented.get('members[].address')?.[2]).toMatch(/PORT 1 to 65535$/);
  });
});
