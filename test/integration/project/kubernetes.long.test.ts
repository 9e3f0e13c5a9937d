import { spawnSync } from 'node:child_process';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { MOKKA_CLUSTER } from '../../programs';
import { runToEnd, StartedProgram, type Ending } from '../../StartedProgram';
import { freeStartPort } from '../../ports';
import { unless } from '../cluster/disturbances';
import { REPOSITORY } from '../cluster/NodeProcess';
import { until } from '../cluster/until';
import { CONTAINER, MANIFEST_PATH, POD_HOSTS } from './manifest';
import { Pods, whyNoPods } from './Pods';

/** kubernetes.yaml with the commands of docs/services.md: run as processes, and checked by Kubernetes' API server. */

const WITHIN_MS = 120_000;

const PAGE = readFileSync(join(REPOSITORY, 'docs/services.md'), 'utf8');
const SECTION = PAGE.split(/^## /m).find((section) => section.startsWith('Kubernetes\n')) ?? '';

let directory: string;
beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'mokka-kubernetes-'))));
afterEach(() => rmSync(directory, { recursive: true }));

/** The words of the page's first line that begins with this text. */
function lineOfPage(beginning: string): string[] {
  const line = SECTION.split('\n').find((each) => each.startsWith(beginning));
  if (line === undefined) throw new Error(`the page has no line ${beginning}`);
  return line.split(' ');
}

/** Runs the page's `npx mokka-cluster WORDS …`, and returns its output. */
async function runOfPage(words: string): Promise<string> {
  const args = lineOfPage(`npx mokka-cluster ${words}`).slice(2);
  const ending = await runToEnd([process.execPath, ...MOKKA_CLUSTER, ...args], { cwd: directory });
  expect(ending).toMatchObject({ status: 0 });
  return ending.stdout.trim();
}

/** Makes the files of the cluster as the page says. Returns the token. */
async function prepareFiles(): Promise<string> {
  await runOfPage('gen-keys');
  const file = join(directory, 'cluster', 'cluster.json');
  const parts = [readFileSync(file, 'utf8'), lineOfPage('{ "settings"').join(' ')];
  writeFileSync(file, JSON.stringify(Object.assign({}, ...parts.map((part) => JSON.parse(part) as object))));
  return runOfPage('token create');
}

function setSecret(pods: Pods, name: string): void {
  const paths = lineOfPage(`kubectl create secret generic ${name} `).flatMap(
    (word) => /^--from-file=(.*)/.exec(word)?.[1] ?? [],
  );
  pods.setSecret(name, new Map(paths.map((path) => [basename(path), readFileSync(join(directory, path))])));
}

unless(whyNoPods())(
  'three pods that are not root form a cluster, outlive a pod, and drop a removed token',
  async () => {
    const token = ['-H', `Authorization: Bearer ${await prepareFiles()}`];
    const pods = new Pods(directory);
    const all = [...POD_HOSTS.keys()];
    const log = { path: '/v1/log', port: 'http' };
    const first = { ...log, path: '/v1/log/1' };
    const answers = (status: number, ...request: Parameters<Pods['ask']>): Promise<true> =>
      until(
        WITHIN_MS,
        `pod ${request[0]} answers ${request[1].path} with ${status}`,
        async () => (await pods.ask(...request)) === status || undefined,
        () => pods.printed,
      );
    try {
      await pods.open();
      for (const name of ['mokka-cluster', 'mokka-cluster-keys']) setSecret(pods, name);

      // Alone, a pod is live and not ready. So the others must not wait for it.
      await pods.start(0);
      await answers(200, 0, CONTAINER.startupProbe.httpGet);
      expect(await pods.ask(0, CONTAINER.livenessProbe.httpGet)).toBe(200);
      expect(await pods.ask(0, CONTAINER.readinessProbe.httpGet)).toBe(503);
      for (const index of all.slice(1)) await pods.start(index);
      for (const index of all) await answers(200, index, CONTAINER.readinessProbe.httpGet);

      const seen = await pods.exec(1, [
        'sh',
        '-c',
        'id -u; cat /proc/1/comm; find /etc -name "*.key"; touch /new',
      ]);
      expect(seen).toMatchObject({ status: 1, stdout: '10001\ntini\n/etc/mokka-cluster-key/node.key\n' });
      expect(await pods.exec(0, lineOfPage('kubectl exec').slice(4))).toMatchObject({ status: 0 });
      const body = ['-H', 'Content-Type: application/json', '-d', '{"key":"super","value":"test"}'];
      expect(await pods.ask(1, log, ...token, ...body)).toBe(201);

      expect(await pods.stop(2)).toMatchObject({ status: 0 });
      await pods.start(2);
      await answers(200, 2, CONTAINER.readinessProbe.httpGet);
      await answers(200, 2, first, ...token);

      await runOfPage('token remove');
      setSecret(pods, 'mokka-cluster');
      for (const index of all) await answers(401, index, first, ...token);
    } finally {
      await pods.close();
    }
  },
);

const missing = ['kube-apiserver', 'etcd', 'kubectl'].filter(
  (name) => spawnSync('sh', ['-c', `command -v ${name}`]).status !== 0,
);

unless(missing.length === 0 ? null : `not installed: ${missing.join(', ')}`)(
  'kube-apiserver accepts the manifest, with strict fields and restricted pods, and refuses a mistyped one',
  async () => {
    const port = await freeStartPort();
    const [clients, peers] = [1, 2].map((offset) => `http://127.0.0.1:${port + offset}`);
    const token = randomUUID();
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    writeFileSync(join(directory, 'key'), privateKey.export({ type: 'pkcs1', format: 'pem' }));
    writeFileSync(join(directory, 'users'), `${token},test,test,system:masters\n`);
    const options = { cwd: directory, env: { PATH: process.env['PATH'], HOME: directory } };
    const words = (text: string): string[] => text.split(/\s+/);
    const servers = [
      `etcd --listen-client-urls=${clients} --advertise-client-urls=${clients} --listen-peer-urls=${peers}`,
      `kube-apiserver --etcd-servers=${clients} --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --secure-port=${port}
        --endpoint-reconciler-type=none --cert-dir=. --token-auth-file=users --service-cluster-ip-range=10.0.0.0/24
        --service-account-issuer=test --service-account-key-file=key --service-account-signing-key-file=key`,
    ].map((command) => new StartedProgram(words(command), options));
    const access = `--server=https://127.0.0.1:${port} --certificate-authority=apiserver.crt --token=${token}`;
    const kubectl = (args: string): Promise<Ending> => runToEnd(words(`kubectl ${access} ${args}`), options);
    const apply = (text: string): Promise<Ending> => {
      writeFileSync(join(directory, 'applied.yaml'), text);
      return kubectl('apply --dry-run=server --validate=strict --warnings-as-errors -f applied.yaml');
    };
    try {
      const restrict = 'label namespace default pod-security.kubernetes.io/warn=restricted';
      await until(
        WITHIN_MS,
        'the API server works',
        async () =>
          ((await kubectl('get --raw /readyz')).status === 0 && (await kubectl(restrict)).status === 0) ||
          undefined,
        () => servers.map(({ stderr }) => stderr.slice(-2000)).join('\n'),
      );
      const manifest = readFileSync(MANIFEST_PATH, 'utf8');
      // The server learns of the label a moment later.
      const asRoot = manifest.replace('runAsNonRoot: true', 'runAsNonRoot: false');
      await until(
        WITHIN_MS,
        'root is refused',
        async () => (await apply(asRoot)).stderr.includes('PodSecurity') || undefined,
      );
      expect(await apply(manifest)).toMatchObject({ status: 0, stderr: '' });
      expect((await apply(manifest.replace('subPathExpr', 'subpathExpr'))).stderr).toContain('unknown field');
    } finally {
      for (const { child } of servers) child.kill('SIGKILL');
      await Promise.all(servers.map(({ ended }) => ended));
    }
  },
);
