import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '../../../support/ports';
import { StartedProgram } from '../../../support/processes/StartedProgram';
import { SERVES_WITHIN_MS } from '../../../support/cluster/Cluster';
import { until } from '../../../support/until';
import { REPOSITORY } from '../../../support/repository';

/**
 * How a proxy is started. Its configuration is the file `proxy.yaml` in its folder: Traefik needs that
 * ending.
 */
interface Setup {
  readonly command: readonly string[];
  readonly file: string;
}

type MakeSetup = (listen: string, node: string, ...others: string[]) => Setup;

const FILE_NAME = 'proxy.yaml';

/** A file of scripts/deploy, with other addresses. A single node stands for all three. */
function shipped(name: string, listen: string, nodes: readonly string[]): string {
  const text = readFileSync(join(REPOSITORY, 'scripts/deploy', name), 'utf8');
  return text.replace(/127\.0\.0\.1:(?:8080|210(\d))\b/g, (_, at?: string) =>
    at === undefined ? listen : (nodes[Number(at) % nodes.length] ?? ''),
  );
}

function nginx(server: string): Setup {
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (name) => `${name}_temp_path ${name};`,
  );
  return {
    command: ['nginx', '-p', '.', '-c', FILE_NAME, '-e', 'stderr'],
    file: `daemon off; master_process off; pid pid; error_log stderr;
      events {} http { access_log off; ${paths.join(' ')}\n${server} }`,
  };
}

function caddy(file: string): Setup {
  return {
    command: ['caddy', 'run', '--adapter', 'caddyfile', '--config', FILE_NAME],
    file: file.replace(/^\{$/m, '{\nadmin off\nauto_https off\ndefault_bind 127.0.0.1'),
  };
}

/** A name alone means the proxy's defaults. Only our files take several nodes. */
const SETUPS = {
  // For any Host, because our files replace it.
  Caddy: (listen, node) => caddy(`{\n}\nhttp://:${listen.split(':')[1]} {\nreverse_proxy ${node}\n}\n`),
  'Caddy with our file': (listen, ...nodes) => caddy(shipped('Caddyfile', listen, nodes)),
  'Caddy without forwarding headers': (listen, node) =>
    caddy(
      `{\n}\nhttp://:${listen.split(':')[1]} {\nreverse_proxy ${node} {\nheader_up -X-Forwarded-For\nheader_up -Via\n}\n}\n`,
    ),
  Traefik: (listen, node) => ({
    command: [
      ...['traefik', `--entrypoints.web.address=${listen}`, `--providers.file.filename=${FILE_NAME}`],
      ...['--global.checknewversion=false', '--global.sendanonymoususage=false', '--log.level=DEBUG'],
    ],
    file: JSON.stringify({
      http: {
        routers: { log: { rule: 'PathPrefix(`/`)', service: 'log' } },
        services: { log: { loadBalancer: { servers: [{ url: `http://${node}` }] } } },
      },
    }),
  }),
  nginx: (listen, node) => nginx(`server { listen ${listen}; location / { proxy_pass http://${node}; } }`),
  'nginx with our file': (listen, ...nodes) => nginx(shipped('nginx.conf', listen, nodes)),
  'nginx with the file of 0.4.0': (listen, ...nodes) =>
    nginx(shipped('nginx.conf', listen, nodes).replace(/.*header Via.*/, '')),
  HAProxy: (listen, node) => ({
    command: ['haproxy', '-db', '-f', FILE_NAME],
    file: `global\n maxconn 100\nlisten log\n mode http\n option forwardfor\n bind ${listen}\n server node ${node}\n`,
  }),
} satisfies Record<string, MakeSetup>;

export type ProxyName = keyof typeof SETUPS;

export const PROXIES = Object.keys(SETUPS) as readonly ProxyName[];

/** Why a proxy cannot be tested here; null if it can. */
export function missing(name: ProxyName): string | null {
  const [program = ''] = SETUPS[name]('', '').command;
  return spawnSync('sh', ['-c', `command -v ${program}`]).status === 0 ? null : `${program} is not installed`;
}

/** A real proxy on 127.0.0.1, in front of one node or several. */
export class ReverseProxy {
  private constructor(
    readonly port: number,
    private readonly program: StartedProgram,
    private readonly folder: string,
  ) {}

  /** @param edit changes the text of its configuration */
  static async start(
    name: ProxyName,
    nodePorts: number | readonly number[],
    edit = (file: string) => file,
  ): Promise<ReverseProxy> {
    const port = await freePort();
    const folder = mkdtempSync(join(tmpdir(), 'mokka-proxy-'));
    const [node = '', ...others] = [nodePorts].flat().map((each) => `127.0.0.1:${each}`);
    const makeSetup: MakeSetup = SETUPS[name];
    const { command, file } = makeSetup(`127.0.0.1:${port}`, node, ...others);
    writeFileSync(join(folder, FILE_NAME), edit(file));
    const env = { ...process.env, HOME: folder, XDG_CONFIG_HOME: folder, XDG_DATA_HOME: folder };
    const program = new StartedProgram(command, { cwd: folder, env });
    const serves = async (): Promise<true | undefined> =>
      (await fetch(`http://127.0.0.1:${port}/livez`).catch(() => null))?.ok === true || undefined;
    await until(SERVES_WITHIN_MS, `${name} serves`, serves, () => program.printed);
    return new ReverseProxy(port, program, folder);
  }

  /**
   * How many answers a proxy in Go has cut off by itself, according to its log (docs/consensus.md, proxies
   * 4).
   */
  get cutAnswers(): number {
    return this.program.printed.match(/read tcp \S+ use of closed network connection/g)?.length ?? 0;
  }

  async stop(): Promise<void> {
    this.program.child.kill('SIGKILL');
    await this.program.ended;
    rmSync(this.folder, { recursive: true });
  }
}
