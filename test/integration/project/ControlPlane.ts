import { spawnSync } from 'node:child_process';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freeStartPort } from '../../support/ports';
import { StartedProgram, type Ending } from '../../support/processes/StartedProgram';
import { until } from '../../support/until';

const WITHIN_MS = 120_000;

export function whyNoControlPlane(): string | null {
  const missing = ['kube-apiserver', 'kube-controller-manager', 'etcd', 'kubectl'].filter(
    (name) => spawnSync('sh', ['-c', `command -v ${name}`]).status !== 0,
  );
  return missing.length === 0 ? null : `not installed: ${missing.join(', ')}`;
}

/** Kubernetes' own servers on 127.0.0.1, with the namespace `logs`. There is no kubelet: a test sets the state of pods. */
export class ControlPlane {
  private readonly running = new Set<StartedProgram>();

  constructor(private readonly directory: string) {}

  async start(): Promise<void> {
    const port = await freeStartPort();
    const [clients, peers] = [1, 2].map((offset) => `http://127.0.0.1:${port + offset}`);
    const serve = (command: string): void => void this.spawn(command.split(/\s+/));
    this.writeAccess(`https://127.0.0.1:${port}`);
    serve(
      `etcd --listen-client-urls=${clients} --advertise-client-urls=${clients} --listen-peer-urls=${peers}`,
    );
    serve(`kube-apiserver --etcd-servers=${clients} --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --secure-port=${port}
      --endpoint-reconciler-type=none --cert-dir=. --token-auth-file=users --service-cluster-ip-range=10.0.0.0/24
      --service-account-issuer=test --service-account-key-file=key --service-account-signing-key-file=key`);
    await this.untilPrinted('kubectl get --raw /readyz', 'ok');
    await this.run('kubectl create namespace logs && kubectl create serviceaccount default');
    serve(
      'kube-controller-manager --kubeconfig=config --secure-port=0 --leader-elect=false --controllers=statefulset,disruption,job',
    );
  }

  async stop(): Promise<void> {
    for (const { child } of this.running)
      if (child.pid !== undefined && child.exitCode === null) process.kill(-child.pid, 'SIGKILL');
    await Promise.all([...this.running].map(({ ended }) => ended));
  }

  /** Runs commands in a shell whose kubectl reaches these servers. */
  shell(commands: string): Promise<Ending> {
    return this.spawn(['sh', '-c', commands]);
  }

  /** Runs commands that must succeed, and returns their output. */
  async run(commands: string): Promise<string> {
    const { status, stdout, stderr } = await this.shell(commands);
    if (status !== 0) throw new Error(`${commands}: ${stderr}`);
    return stdout;
  }

  get(resource: string, field: string): Promise<string> {
    return this.run(getCommand(resource, field));
  }

  until(resource: string, field: string, value: string): Promise<void> {
    return this.untilPrinted(getCommand(resource, field), value);
  }

  /** Puts a new pod on a machine, and makes it ready. After a deletion it then stays, until one with --force. */
  async startPod(name: string): Promise<void> {
    await this.until(`pod/${name}`, '.status.phase', 'Pending');
    const binding = { apiVersion: 'v1', kind: 'Binding', metadata: { name }, target: { name: 'machine' } };
    await this.run(`echo '${JSON.stringify(binding)}' | kubectl create -f -`);
    await this.setReady(name, true);
  }

  async setReady(name: string, isReady: boolean): Promise<void> {
    const status = { phase: 'Running', conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False' }] };
    await this.run(`kubectl patch pod ${name} --subresource=status -p '${JSON.stringify({ status })}'`);
  }

  private async untilPrinted(command: string, text: string): Promise<void> {
    await until(
      WITHIN_MS,
      `${command} prints "${text}"`,
      async () => (await this.shell(command)).stdout === text || undefined,
      () => [...this.running].map(({ stderr }) => stderr.slice(-2000)).join('\n'),
    );
  }

  private spawn(command: readonly string[]): Promise<Ending> {
    const env = {
      PATH: process.env['PATH'],
      HOME: this.directory,
      KUBECONFIG: join(this.directory, 'config'),
    };
    const program = new StartedProgram(command, { cwd: this.directory, env, detached: true });
    this.running.add(program);
    return program.ended.finally(() => this.running.delete(program));
  }

  private writeAccess(server: string): void {
    const token = randomUUID();
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    const config = {
      'current-context': 'test',
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test', namespace: 'logs' } }],
      clusters: [{ name: 'test', cluster: { server, 'certificate-authority': 'apiserver.crt' } }],
      users: [{ name: 'test', user: { token } }],
    };
    writeFileSync(join(this.directory, 'key'), privateKey.export({ type: 'pkcs1', format: 'pem' }));
    writeFileSync(join(this.directory, 'users'), `${token},test,test,system:masters\n`);
    writeFileSync(join(this.directory, 'config'), JSON.stringify(config));
  }
}

function getCommand(resource: string, field: string): string {
  return `kubectl get ${resource} -o jsonpath='{${field}}'`;
}
