import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { StartedProgram, type Ending } from '../../support/processes/StartedProgram';
import type { HttpCluster } from '../../support/cluster/HttpCluster';

/** `mokka-cluster WORDS…` with these variables, and none of the user's own that choose a node. */
export function startShell(env: NodeJS.ProcessEnv, ...words: string[]): StartedProgram {
  const unset = { MOKKA_URL: '', MOKKA_TOKEN: '', INDEX: '0' };
  return new StartedProgram([process.execPath, ...MOKKA_CLUSTER, ...words], {
    env: { ...process.env, ...unset, ...env },
  });
}

/** Runs commands on a cluster, over HTTP or over a node's socket. */
export class RemoteShell {
  constructor(private readonly http: HttpCluster) {}

  urlOf(node: number): string {
    return `http://127.0.0.1:${this.http.portOf(node)}`;
  }

  /** Over HTTP, with this node as the first address, and without the nodes' DATA_DIR. */
  start(first: number, ...words: string[]): StartedProgram {
    const urls = [0, 1, 2].map((at) => this.urlOf((first + at) % 3));
    return startShell(
      { MOKKA_URL: urls.join(), MOKKA_TOKEN: this.http.token, DATA_DIR: 'nowhere' },
      ...words,
    );
  }

  overSocket(node: number, ...words: string[]): Promise<Ending> {
    return startShell({ DATA_DIR: this.http.cluster.dataDirectory, INDEX: String(node) }, ...words).ended;
  }

  /** Expects the same output and status both ways, from node 0, and returns them. */
  async bothWays(...words: string[]): Promise<Ending> {
    const env = { MOKKA_URL: this.urlOf(0), MOKKA_TOKEN: this.http.token, DATA_DIR: 'nowhere' };
    const [remote, local] = await Promise.all([
      startShell(env, ...words).ended,
      this.overSocket(0, ...words),
    ]);
    expect({ words, ...steady(remote) }).toEqual({ words, ...steady(local) });
    return remote;
  }
}

/** Without the clocks' offsets, which change from one answer to the next. */
function steady(ending: Ending): Ending {
  return { ...ending, stdout: ending.stdout.replace(/"clockOffset":-?[\d.]+| +[-+±]?\d+ ms */g, ' ') };
}
