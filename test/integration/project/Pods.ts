import { execFileSync, spawnSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { shellQuote } from '../../../src/system/shell';
import { childOf } from '../../support/processes/linuxProcesses';
import { runToEnd, StartedProgram, type Ending } from '../../support/processes/StartedProgram';
import { until } from '../../support/until';
import { REPOSITORY } from '../../support/repository';
import { CONTAINER, POD, POD_HOSTS, STATEFUL_SET } from './manifest';

const WITHIN_MS = 60_000;
const DOCKERFILE = readFileSync(join(REPOSITORY, 'scripts/deploy/Dockerfile'), 'utf8');
const PATH = '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const { runAsUser, runAsGroup, fsGroup } = POD.securityContext;
const AS_USER = [
  'setpriv',
  `--reuid=${runAsUser}`,
  `--regid=${runAsGroup}`,
  `--groups=${fsGroup}`,
  '--no-new-privs',
  // A change of user undoes --kill-child of unshare.
  '--pdeathsig=KILL',
  '--bounding-set=-all',
];

/** Why pods cannot be run here; null when they can. */
export function whyNoPods(): string | null {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'pods need root on Linux';
  const tools = 'tini --version && curl --version && ip link add name one type veth peer name other';
  const { status } = spawnSync('unshare', ['--net', '--mount', '--pid', '--fork', 'sh', '-c', tools]);
  return status === 0 ? null : 'pods need namespaces, tini, curl and ip';
}

/**
 * Does with the manifest what a kubelet does, with this machine's programs in place of the image's. Each pod has its own
 * root, processes and address. Their network is connected to no other.
 */
export class Pods {
  private readonly network = new StartedProgram(['unshare', '--net', 'sh', '-c', 'echo; exec cat'], {
    input: true,
  });
  private readonly running = new Map<number, StartedProgram>();
  private updates = 0;
  private starts = 0;

  constructor(private readonly directory: string) {}

  async open(): Promise<void> {
    await until(WITHIN_MS, 'the network is there', () => this.network.lines[0]);
    this.inNetwork('ip link add name pods up type bridge; ip address add 10.0.0.254/24 dev pods');
  }

  async close(): Promise<void> {
    const programs = [...this.running.values(), this.network];
    for (const { child } of programs) child.kill('SIGKILL');
    await Promise.all(programs.map(({ ended }) => ended));
  }

  /** All that the pods wrote. */
  get printed(): string {
    return [...this.running.values()].map(({ printed }) => printed).join('\n');
  }

  /** Writes a Secret's volume: each name is a link through `..data`, which an update swaps. */
  setSecret(secretName: string, files: ReadonlyMap<string, Buffer>): void {
    const volume = POD.volumes.find(({ secret }) => secret.secretName === secretName);
    if (volume === undefined) throw new Error(`the manifest has no Secret ${secretName}`);
    const at = (...names: string[]): string => join(this.directory, 'secrets', volume.name, ...names);
    const previous = existsSync(at('..data')) ? readlinkSync(at('..data')) : null;
    const folder = `..${++this.updates}`;
    mkdirSync(at(folder), { recursive: true });
    for (const path of [at(), at(folder)]) chmodSync(path, 0o755);
    for (const [name, bytes] of files) {
      writeFileSync(at(folder, name), bytes);
      chownSync(at(folder, name), 0, fsGroup);
      chmodSync(at(folder, name), volume.secret.defaultMode | 0o440);
      if (previous === null) symlinkSync(join('..data', name), at(name));
    }
    symlinkSync(folder, at('..data_tmp'));
    renameSync(at('..data_tmp'), at('..data'));
    if (previous !== null) rmSync(at(previous), { recursive: true });
  }

  async start(index: number): Promise<void> {
    const root = join(this.directory, `root-${++this.starts}`);
    const command = [
      ...(CONTAINER.command ?? instruction('ENTRYPOINT')),
      ...(CONTAINER.args ?? instruction('CMD')),
    ];
    const script = [
      // The pod waits for its address.
      'echo; read line',
      `ip link set lo up; ip address add ${addressOf(index)}/24 dev eth0; ip link set eth0 up`,
      ...this.mounts(root, index),
      `exec ${['chroot', root, ...asContainer(index, command)].map(shellQuote).join(' ')} </dev/null`,
    ];
    const spaces = ['--net', '--mount', '--pid', '--fork', '--kill-child'];
    const pod = new StartedProgram(['unshare', ...spaces, 'sh', '-ec', script.join('\n')], { input: true });
    this.running.set(index, pod);
    await until(
      WITHIN_MS,
      'the pod is there',
      () => pod.lines[0],
      () => pod.printed,
    );
    const link = `pod${this.starts}`;
    const peer = `eth0 address 02:00:00:00:00:0${index} netns ${this.initOf(index)}`;
    this.inNetwork(
      `ip link add name ${link} type veth peer name ${peer}; ip link set ${link} master pods up`,
    );
    pod.child.stdin?.end('\n');
  }

  /** Sends SIGTERM to the pod's process 1, as the deletion of a pod does. */
  stop(index: number): Promise<Ending> {
    process.kill(this.initOf(index), 'SIGTERM');
    return this.pod(index).ended;
  }

  /** As `kubectl exec`. */
  exec(index: number, command: readonly string[]): Promise<Ending> {
    const enter = [
      'nsenter',
      `--target=${this.initOf(index)}`,
      '--net',
      '--mount',
      '--pid',
      '--root',
      '--wd',
    ];
    return runToEnd([...enter, ...asContainer(index, command)]);
  }

  /** The status of a request from outside the pod to one of its named ports; 0 without an answer. */
  async ask(
    index: number,
    { path, port }: { path: string; port: string },
    ...options: string[]
  ): Promise<number> {
    const number = CONTAINER.ports.find(({ name }) => name === port)?.containerPort;
    const curl = [
      'curl',
      '-s',
      '--noproxy',
      '*',
      '-m',
      '15',
      '-o',
      '/dev/null',
      '-w',
      '%{http_code}',
      ...options,
    ];
    const { stdout } = await runToEnd([
      ...this.enterNetwork,
      ...curl,
      `http://${addressOf(index)}:${number}${path}`,
    ]);
    return Number(stdout);
  }

  private get enterNetwork(): string[] {
    return ['nsenter', `--target=${this.network.child.pid}`, '--net'];
  }

  private inNetwork(script: string): void {
    execFileSync('nsenter', [...this.enterNetwork.slice(1), 'sh', '-ec', script]);
  }

  private pod(index: number): StartedProgram {
    const pod = this.running.get(index);
    if (pod === undefined) throw new Error(`there is no pod ${index}`);
    return pod;
  }

  private initOf(index: number): number {
    const { child, printed } = this.pod(index);
    const pid = child.pid === undefined ? null : childOf(child.pid);
    if (pid === null) throw new Error(`pod ${index} has ended: ${printed}`);
    return pid;
  }

  /** The shell commands that build the root of a pod. Their mounts are seen by that pod only. */
  private mounts(root: string, index: number): string[] {
    const at = (path: string): string => shellQuote(join(root, path));
    const bind = (source: string, path: string, readOnly = true): string => {
      const real = realpathSync(source);
      const make = lstatSync(real).isDirectory() ? 'mkdir' : 'touch';
      const mount = `mount --bind ${readOnly ? '-o ro' : ''} ${shellQuote(real)} ${at(path)}`;
      return `mkdir -p ${at(dirname(path))}; [ -e ${at(path)} ] || ${make} ${at(path)}; ${mount}`;
    };
    const hosts = POD_HOSTS.map((host, each) => `${addressOf(each)} ${host}`).join('\n');
    const [, program = '', link = ''] = /ln -s (\S+) (\S+)/.exec(DOCKERFILE) ?? [];
    return [
      `umask 022; mkdir ${at('')}; mount -t tmpfs -o mode=755 root ${at('')}; mkdir ${at('proc')} ${at('etc')}`,
      `mount -t proc proc ${at('proc')}; echo '${hosts}' >${at('etc/hosts')}; echo 'hosts: files' >${at('etc/nsswitch.conf')}`,
      ...['/usr', '/bin', '/sbin', '/lib', '/lib64', '/dev/null']
        .filter(existsSync)
        .map((path) => bind(path, path)),
      `mount -t tmpfs -o mode=755 local ${at('usr/local')}`,
      bind(process.execPath, '/usr/local/bin/node'),
      ...[...DOCKERFILE.matchAll(/^COPY --from=build \/build\/(\S+) (\S+)$/gm)].map(
        ([, name = '', path = '']) => bind(join(REPOSITORY, name), path),
      ),
      `ln -s ${program} ${at(link)}`,
      ...CONTAINER.volumeMounts.map(({ name, mountPath, subPathExpr = '', readOnly = false }) => {
        const subPath = subPathExpr.replace(
          /\$\((\w+)\)/g,
          (_, variable: string) => variables(index)[variable] ?? '',
        );
        return bind(join(this.volume(name, index), subPath), mountPath, readOnly);
      }),
      CONTAINER.securityContext.readOnlyRootFilesystem ? `mount -o remount,bind,ro ${at('')}` : '',
    ];
  }

  /** The directory of a volume. That of a claim belongs to root and to fsGroup. */
  private volume(name: string, index: number): string {
    if (!STATEFUL_SET.spec.volumeClaimTemplates.some(({ metadata }) => metadata.name === name))
      return join(this.directory, 'secrets', name);
    const path = join(this.directory, `${name}-${index}`);
    mkdirSync(path, { recursive: true });
    chownSync(path, 0, fsGroup);
    chmodSync(path, 0o2775);
    return path;
  }
}

function addressOf(index: number): string {
  return `10.0.0.${index + 1}`;
}

function instruction(name: string): string[] {
  return JSON.parse(new RegExp(`^${name} (.*)$`, 'm').exec(DOCKERFILE)?.[1] ?? '') as string[];
}

function variables(index: number): Record<string, string> {
  const fields: Record<string, string> = { "metadata.labels['apps.kubernetes.io/pod-index']": String(index) };
  return Object.fromEntries(
    CONTAINER.env.map(({ name, value, valueFrom }) => [
      name,
      value ?? fields[valueFrom?.fieldRef.fieldPath ?? ''] ?? '',
    ]),
  );
}

/** A command with the user and the variables of the container, and no others. */
function asContainer(index: number, command: readonly string[]): string[] {
  const env = Object.entries({ PATH, ...variables(index) }).map(([name, value]) => `${name}=${value}`);
  return [...AS_USER, 'env', '-i', ...env, ...command];
}
