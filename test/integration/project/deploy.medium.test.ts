import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { parse } from 'yaml';
import { PROGRAMS } from '../../../src/bin/programs';
import { COMMANDS } from '../../../src/prompt/commands/CommandTable';
import { readEnvironment } from '../../../src/config/environment';
import { keyFileName } from '../../../src/config/members/keyFile';
import { StartError } from '../../../src/shared/errors';
import { STOP_MS_MAX } from '../../../src/limits/process';
import { HUNG_WRITE_MS_MAX } from '../../../src/storage/watch/watchedStore';
import { unless } from '../../support/processes/disturbances';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { CONTAINER, POD, POD_HOSTS, resources, STATEFUL_SET } from './manifest';

/** Checks that the files for systemd, Docker and Kubernetes agree with the code. */

const file = (name: string): string => readFileSync(join(REPOSITORY, 'scripts/deploy', name), 'utf8');

const UNIT = file('mokka-cluster@.service');
const DOCKERFILE = file('Dockerfile');
const [, IMAGE_DATA_DIR = 'none'] = /\bDATA_DIR=(\S+)/.exec(DOCKERFILE) ?? [];
const PAGE = readFileSync(join(REPOSITORY, 'docs/services.md'), 'utf8');

/** Exposure, in tenths, up to which systemd-analyze calls a unit OK; ours is at 14. */
const EXPOSURE_MAX = 20;

/** Variables that a node's configuration reads, seen by an environment that remembers it. */
function variablesOfNode(): Set<string> {
  const seen = new Set<string>();
  const get = (env: NodeJS.ProcessEnv, name: string): string | undefined => {
    seen.add(name);
    return env[name];
  };
  readEnvironment(new Proxy<NodeJS.ProcessEnv>({ INDEX: '0' }, { get }));
  return seen;
}

/**
 * `mokka-cluster` where it is a command, not a user or a directory, and the word after it and its options.
 */
const CALL =
  /(?<![\w@./=-]|-[ugo] )(?:[\w./]*\/)?mokka-cluster(?: --node \d)? ([a-z][a-z_-]*[a-z])(?![\w.-])/g;

function calledIn(text: string): string[] {
  return [...text.matchAll(CALL)].map(([, word = '']) => word);
}

const WORDS = [...PROGRAMS, ...COMMANDS].map(({ name }) => name);

describe('the systemd unit', () => {
  const values = (name: string): string[] =>
    [...UNIT.matchAll(new RegExp(`^${name}=(.*)$`, 'gm'))].map(([, value = '']) => value);
  let directory: string;
  let unit: string;

  beforeEach(() => {
    directory = temporaryFolder();
    unit = join(directory, 'mokka-cluster@.service');
    writeFileSync(unit, UNIT);
  });

  test('sets only known variables, and runs an existing program', () => {
    const names = values('Environment').map((value) => value.split('=')[0]);
    expect(names).not.toEqual([]);
    for (const name of names) expect(variablesOfNode()).toContain(name);
    expect(PROGRAMS.map(({ name }) => name)).toContain(calledIn(values('ExecStart').join())[0]);
  });

  test('puts DATA_DIR in its StateDirectory', () => {
    expect(values('Environment')).toContain(`DATA_DIR=/var/lib/${values('StateDirectory').join()}`);
  });

  test('does not restart a node whose configuration is wrong, and allows time for a clean stop', () => {
    expect(values('RestartPreventExitStatus').map(Number)).toEqual([
      new StartError('BAD_CONFIG', '').exitStatus,
    ]);
    expect(Number(values('TimeoutStopSec')[0]) * 1000).toBeGreaterThan(STOP_MS_MAX);
  });

  test('never gives up on a node that cannot listen yet', () => {
    expect(values('RestartPreventExitStatus').map(Number)).not.toContain(
      new StartError('CANNOT_LISTEN', '').exitStatus,
    );
    expect(values('StartLimitIntervalSec')).toEqual(['0']);
  });

  const analyze = (...args: readonly string[]): SpawnSyncReturns<string> =>
    spawnSync('systemd-analyze', args, { encoding: 'utf8' });
  const installed = analyze('--version').status === 0;
  const withSystemd = unless(installed ? null : 'systemd-analyze is not installed');

  withSystemd('is accepted by systemd-analyze without a warning', () => {
    const { status, stdout, stderr } = analyze('verify', unit);
    expect({ status, stdout, stderr }).toEqual({ status: 0, stdout: '', stderr: '' });
  });

  withSystemd('has a backup timer and service that systemd-analyze accepts without a warning', () => {
    const paths = ['timer', 'service'].map((kind) =>
      join(REPOSITORY, `scripts/deploy/mokka-cluster-backup@.${kind}`),
    );
    expect(analyze('verify', ...paths)).toMatchObject({ status: 0, stdout: '', stderr: '' });
  });

  withSystemd('has a backup timer that also runs in the hour that autumn repeats', () => {
    const timer = readFileSync(join(REPOSITORY, 'scripts/deploy/mokka-cluster-backup@.timer'), 'utf8');
    const [, calendar = ''] = /^OnCalendar=(.*)/m.exec(timer) ?? [];
    const { stdout } = spawnSync(
      'systemd-analyze',
      ['calendar', '--base-time=2026-10-25 00:56 UTC', calendar],
      {
        encoding: 'utf8',
        env: { ...process.env, TZ: 'Europe/Berlin' },
      },
    );
    expect(stdout).toContain('2026-10-25 01:00:00 UTC');
  });

  withSystemd('is rated OK by systemd-analyze security', () => {
    const { status, stdout } = analyze('security', '--offline=true', `--threshold=${EXPOSURE_MAX}`, unit);
    expect(stdout).toMatch(/Overall exposure level for .*: [\d.]+ OK/);
    expect(status).toBe(0);
  });
});

interface Service {
  readonly environment: Readonly<Record<string, string>>;
  readonly secrets: readonly string[];
  readonly volumes: readonly [string, ...{ readonly source: string; readonly target: string }[]];
  readonly healthcheck: { readonly test: readonly string[] };
}

interface Compose {
  readonly services: Readonly<Record<string, Service>>;
  readonly secrets: Readonly<Record<string, { readonly file: string }>>;
  readonly volumes: Readonly<Record<string, unknown>>;
}

describe('the compose file', () => {
  const compose = parse(file('compose.yaml'), { merge: true }) as Compose;
  const services = Object.entries(compose.services);

  test('gives each node its own number, key and volume', () => {
    for (const [index, [name, service]] of services.entries()) {
      const key = keyFileName(index);
      expect(service.environment).toMatchObject({
        INDEX: String(index),
        NODE_KEY_FILE: `/run/secrets/${key}`,
      });
      expect(service.secrets).toEqual([key]);
      expect(compose.secrets[key]?.file).toBe(`./cluster/${key}`);
      expect(service.volumes[0]).toBe(`${name}:${IMAGE_DATA_DIR}`);
    }
  });

  test.each(services)(
    '%s mounts the folder of cluster.json and tokens, so it sees replaced files',
    (_, service) => {
      const [, ...folders] = service.volumes;
      const target = posix.dirname(service.environment['CLUSTER_CONFIG'] ?? '');
      expect(folders).toMatchObject([{ source: './cluster/shared', target, read_only: true }]);
      expect(PAGE).toContain('CLUSTER_CONFIG=cluster/shared/cluster.json npx mokka-cluster token create');
    },
  );

  test.each(services)('%s uses only known variables, secrets, volumes and commands', (_, service) => {
    for (const name of Object.keys(service.environment)) expect(variablesOfNode()).toContain(name);
    expect(Object.keys(compose.secrets)).toEqual(expect.arrayContaining([...service.secrets]));
    expect(Object.keys(compose.volumes)).toContain(service.volumes[0].split(':')[0]);
    expect(WORDS).toContain(calledIn(service.healthcheck.test.join(' '))[0]);
  });
});

describe('the Dockerfile', () => {
  const lines = DOCKERFILE.replaceAll('\\\n', ' ').split('\n');
  const all = (instruction: string): string[] =>
    lines
      .filter((line) => line.startsWith(`${instruction} `))
      .map((line) => line.slice(instruction.length + 1));

  test('copies only existing files, exactly those that its dockerignore allows', () => {
    const sources = all('COPY')
      .filter((words) => !words.startsWith('--from='))
      .flatMap((words) => words.split(' ').slice(0, -1));
    for (const source of sources)
      expect([source, existsSync(join(REPOSITORY, source))]).toEqual([source, true]);
    const allowed = file('Dockerfile.dockerignore')
      .split('\n')
      .filter((line) => line.startsWith('!'));
    expect(allowed.map((line) => line.slice(1)).sort()).toEqual(sources.sort());
  });

  test('runs the node as the user that its page names, with DATA_DIR in its volume', () => {
    const [user = ''] = all('USER').join().split(':');
    expect(PAGE).toContain(`sudo chown ${user} `);
    expect(all('VOLUME')).toEqual([IMAGE_DATA_DIR]);
  });

  test('installs the program that its entry point runs', () => {
    const [program = ''] = JSON.parse(all('ENTRYPOINT').join()) as string[];
    expect(all('RUN').join()).toMatch(new RegExp(`apt-get install [^&]* ${program} `));
  });

  test('links the compiled command, and its page names this version', () => {
    const manifest = JSON.parse(readFileSync(join(REPOSITORY, 'package.json'), 'utf8')) as {
      version: string;
    };
    expect(DOCKERFILE).toContain(
      `/opt/mokka-cluster/${posix.relative(REPOSITORY, MOKKA_CLUSTER[0])} /usr/local/bin/mokka-cluster`,
    );
    expect(PAGE).toContain(`mokka-cluster-${manifest.version}.tgz`);
  });
});

describe('the Kubernetes manifest', () => {
  const { serviceName, template } = STATEFUL_SET.spec;

  test('gives its pods the documented host names, by a Service that it has', () => {
    expect(PAGE).toContain(`--hosts ${POD_HOSTS.join()}\n`);
    expect(resources('Service').map(({ metadata }) => metadata.name)).toContain(serviceName);
  });

  test('selects its own pods in each Service and in its disruption budget', () => {
    const { labels } = template.metadata;
    for (const { spec } of resources('Service')) expect(spec.selector).toEqual(labels);
    expect(resources('PodDisruptionBudget')).toMatchObject([{ spec: { selector: { matchLabels: labels } } }]);
  });

  test('sets only known variables', () => {
    for (const { name } of CONTAINER.env) expect(variablesOfNode()).toContain(name);
  });

  test('allows time for a clean stop, and for a hung write before the liveness probe fails', () => {
    const { periodSeconds, failureThreshold } = CONTAINER.livenessProbe;
    expect(POD.terminationGracePeriodSeconds * 1000).toBeGreaterThan(STOP_MS_MAX);
    expect(periodSeconds * (failureThreshold - 1) * 1000).toBeGreaterThan(HUNG_WRITE_MS_MAX);
  });
});

test('the documented docker run sets only known variables', () => {
  const names = [...PAGE.matchAll(/--env (\w+)=/g)].map(([, name]) => name);
  expect(names).not.toEqual([]);
  for (const name of names) expect(variablesOfNode()).toContain(name);
});

test('the systemd unit, the compose file and their page call only existing programs and commands', () => {
  const called = [UNIT, file('compose.yaml').replaceAll(/', '/g, ' '), PAGE].flatMap(calledIn);
  expect(called).not.toEqual([]);
  for (const word of called) expect(WORDS).toContain(word);
});
