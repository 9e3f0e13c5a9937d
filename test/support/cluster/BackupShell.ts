import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { HttpCluster } from './HttpCluster';
import { MOKKA_CLUSTER } from '../processes/programs';
import { StartedProgram } from '../processes/StartedProgram';
import { REPOSITORY } from '../repository';
import { temporaryFolder } from '../temporaryFolder';

/** The JSON of `backup` and `restore`, as far as tests read it. */
interface Result {
  readonly headHash: string;
  readonly lastIndex: number;
  readonly floor: number;
  readonly series: string;
  readonly newSeries: string | null;
}

/** An operator's shell in a new folder, with the package, a token, and the variables of a cluster's node 0. */
export class BackupShell {
  readonly folder = temporaryFolder();
  private readonly bin = join(this.folder, 'node_modules', '.bin');

  constructor(private readonly http: HttpCluster) {
    mkdirSync(this.bin, { recursive: true });
    symlinkSync(REPOSITORY, join(this.folder, 'node_modules', 'mokka-cluster'));
    const scripts = { 'mokka-cluster': `'${process.execPath}' '${MOKKA_CLUSTER[0]}'`, npx: '' };
    for (const [name, command] of Object.entries(scripts))
      writeFileSync(join(this.bin, name), `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o755 });
  }

  script(text: string, variables: NodeJS.ProcessEnv = {}): StartedProgram {
    const { cluster, token } = this.http;
    const PATH = `${this.bin}:${process.env['PATH'] ?? ''}`;
    const env = { ...cluster.environmentOf(0), MOKKA_TOKEN: token, PATH, ...variables };
    return new StartedProgram(['sh', '-ec', text], { cwd: this.folder, env });
  }

  start(words: string, variables?: NodeJS.ProcessEnv): StartedProgram {
    return this.script(`exec mokka-cluster ${words}`, variables);
  }

  /** The stdout of a program that must succeed. */
  async output(words: string, variables?: NodeJS.ProcessEnv): Promise<string> {
    const { status, stdout, stderr } = await this.start(words, variables).ended;
    if (status !== 0) throw new Error(`${words} ended with ${String(status)}: ${stdout}${stderr}`);
    return stdout;
  }

  async result(words: string, variables?: NodeJS.ProcessEnv): Promise<Result> {
    return (JSON.parse(await this.output(`${words} --json`, variables)) as { result: Result }).result;
  }
}
