import { readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { runToEnd, type Ending } from '../../support/processes/StartedProgram';
import { LAST_VERSION } from '../../released/lastPackage';
import { sample } from '../../released/samples';
import { unless } from '../../support/processes/disturbances';
import { until } from '../../support/until';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';
import { ControlPlane, whyNoControlPlane } from './ControlPlane';
import { CONTAINER, MANIFEST_PATH, POD_HOSTS } from './manifest';
import { Pods, whyNoPods } from './Pods';

/**
 * kubernetes.yaml with the commands of docs/services.md: run as processes, and checked by Kubernetes' API
 * server.
 */

const WITHIN_MS = 120_000;

const PAGE = readFileSync(join(REPOSITORY, 'docs/services.md'), 'utf8');
const SECTION = PAGE.split(/^## /m).find((section) => section.startsWith('Kubernetes\n')) ?? '';

let directory: string;
beforeEach(() => (directory = temporaryFolder()));

/** The words of the page's first line that begins with this text. */
function lineOfPage(beginning: string, page = SECTION): string[] {
  const line = page.split('\n').find((each) => each.startsWith(beginning));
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

describe('with kube-apiserver and its controllers', () => {
  const testWithServers = unless(whyNoControlPlane());
  const earlierManifest = sample('kubernetes.yaml', LAST_VERSION);
  const evictions = /^\(\n[^]*?^\)$/m.exec(SECTION)?.[0] ?? 'false';
  let plane: ControlPlane;
  beforeEach(async () => {
    plane = new ControlPlane(directory);
    await plane.start();
  });
  afterEach(() => plane.stop());

  testWithServers(
    'the manifest is accepted with strict fields and restricted pods, and a mistyped one is refused',
    async () => {
      const apply = (text: string): Promise<Ending> => {
        writeFileSync(join(directory, 'applied.yaml'), text);
        return plane.shell(
          'kubectl apply --dry-run=server --validate=strict --warnings-as-errors -f applied.yaml',
        );
      };
      await plane.run('kubectl label namespace logs pod-security.kubernetes.io/warn=restricted');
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

      await plane.run(`kubectl apply --server-side -f '${earlierManifest}'`);
      await plane.run(`kubectl apply --server-side -f '${MANIFEST_PATH}'`);
    },
  );

  testWithServers(
    'the CronJob and the restore pod are accepted, and the page’s loop restores each volume',
    async () => {
      const backups = PAGE.slice(PAGE.indexOf('### With Kubernetes'));
      const inDeploy = `cd '${dirname(MANIFEST_PATH)}'`;
      await plane.run('kubectl label namespace logs pod-security.kubernetes.io/enforce=restricted');
      await plane.run(
        `${inDeploy}; kubectl apply --validate=strict --warnings-as-errors -f kubernetes.yaml -f kubernetes-backup.yaml`,
      );
      await plane.run('kubectl create job first --from=cronjob/mokka-cluster-backup');
      await plane.until('job/first', '.status.active', '1');
      await plane.run(lineOfPage('kubectl debug', backups).join(' '));
      await plane.until('pod/backups', '.spec.containers[0].command', '["sleep","86400"]');
      expect(await plane.get('pod/backups', '.spec.containers[0].args')).toBe('');

      const loop = plane.shell(`${inDeploy}\n${/^\(\n[^]*?^\)$/m.exec(backups)?.[0] ?? 'false'}`);
      const claim =
        '.items[?(@.metadata.name=="mokka-cluster-restore")].spec.volumes[0].persistentVolumeClaim.claimName';
      for (const number of POD_HOSTS.keys()) {
        await plane.until('pods', claim, `data-mokka-cluster-${number}`);
        expect(await plane.get('statefulset/mokka-cluster', '.spec.replicas')).toBe('0');
        await plane.run(
          `kubectl patch pod/mokka-cluster-restore --subresource=status -p '{"status":{"phase":"Succeeded"}}'`,
        );
      }
      expect(await loop).toMatchObject({ status: 0, stderr: '' });
      await plane.run('kubectl get pvc/data-mokka-cluster-0');
    },
  );

  testWithServers(
    'over the manifest of the last release, no restart takes a pod while another is not ready, and the page’s loop replaces all',
    async () => {
      const [set, budget] = ['statefulset/mokka-cluster', 'pdb/mokka-cluster'];
      const ending = (): Promise<string> =>
        plane.get('pods', '.items[?(@.metadata.deletionTimestamp)].metadata.name');
      const pods = ['mokka-cluster-0', 'mokka-cluster-1', 'mokka-cluster-2'] as const;
      await plane.run(`kubectl apply -f '${earlierManifest}'`);
      for (const pod of pods) await plane.startPod(pod);
      await plane.run(`kubectl apply -f '${MANIFEST_PATH}'`);
      await plane.run(lineOfPage('kubectl wait').join(' '));

      await plane.setReady(pods[0], false);
      await plane.until(set, '.status.readyReplicas', '2');
      await plane.run(`kubectl rollout restart ${set}`);
      await plane.until(set, '.status.observedGeneration', await plane.get(set, '.metadata.generation'));
      expect(await ending()).toBe('');

      await plane.setReady(pods[2], false);
      await plane.until(budget, '.status.currentHealthy', '1');
      await plane.setReady(pods[0], true);
      await plane.until(budget, '.status.currentHealthy', '2');
      expect(await plane.shell(evictions)).toMatchObject({
        status: 1,
        stderr: expect.stringContaining('Cannot evict pod') as string,
      });
      expect(await ending()).toBe('');

      await plane.setReady(pods[2], true);
      await plane.until(budget, '.status.currentHealthy', '3');
      const loop = plane.shell(evictions);
      for (const pod of pods) {
        await until(WITHIN_MS, `only ${pod} ends`, async () => (await ending()) === pod || undefined);
        // If the pod were replaced before the controller has seen it end, the budget would stay used for two
        // minutes.
        await plane.until(budget, '.status.disruptedPods', '');
        await plane.run(`kubectl delete pod ${pod} --force`);
        await plane.startPod(pod);
      }
      expect(await loop).toMatchObject({ status: 0, stderr: '' });
      await plane.until(set, '.status.updatedReplicas', '3');
    },
  );
});
