import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { compileFunction } from 'node:vm';
import { connect, listConsumers, type LogClient } from '../../../src/client';
import { section } from '../../support/pages';
import type { HttpCluster } from '../../support/cluster/HttpCluster';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';
import { until } from '../../support/until';

/** How the tests reach the programs of docs/recipes.md, and how those reach a cluster. */

/** How long a step of a recipe may take on a busy machine, ms. */
export const STEP_MS_MAX = 120_000;

export function examplePath(name: string): string {
  return join(REPOSITORY, 'scripts', 'examples', name);
}

/** The lines of the first block of shell commands in a section of the page. */
export function commandsOf(heading: string): string[] {
  return /```bash\n([^]*?)\n```/.exec(section('docs/recipes.md', heading))?.[1]?.split('\n') ?? [];
}

/** Runs a block of JavaScript in this process. The variables stand for its imports too. */
export function runBlock(code: string, variables: object): Promise<unknown> {
  const body = `return (async () => { ${code.replaceAll(/^import .*/gm, '')} })()`;
  return (compileFunction(body, [], { contextExtensions: [variables] }) as () => Promise<unknown>)();
}

export function clientOf(http: HttpCluster): LogClient {
  return connect({ endpoints: addressesOf(http), token: http.token });
}

export function environmentOf(http: HttpCluster): NodeJS.ProcessEnv {
  const own = Object.entries(process.env).filter(([name]) => !/^(PG|DATABASE_URL$)/.test(name));
  return { ...Object.fromEntries(own), MOKKA_URL: addressesOf(http), MOKKA_TOKEN: http.token };
}

/** Waits until the locks of killed consumers have expired. */
export async function untilNoConsumerRuns(log: LogClient): Promise<void> {
  await until(STEP_MS_MAX, 'no consumer runs', async () => {
    const { consumers } = await listConsumers(log);
    return consumers.every(({ instance }) => instance === null) || undefined;
  });
}

function addressesOf(http: HttpCluster): string {
  return [0, 1, 2].map((index) => `http://127.0.0.1:${http.portOf(index)}`).join(',');
}

/** The command that runs an example. */
export function exampleCommand(name: string): string[] {
  return [process.execPath, examplePath(name)];
}

/** The command that runs an edited copy of an example, in a project of a user's. */
export function editedCommand(name: string, edit: (source: string) => string): string[] {
  const project = temporaryFolder();
  cpSync(examplePath(''), project, { recursive: true });
  mkdirSync(join(project, 'node_modules'));
  symlinkSync(REPOSITORY, join(project, 'node_modules', 'mokka-cluster'));
  symlinkSync(join(REPOSITORY, 'node_modules', 'pg'), join(project, 'node_modules', 'pg'));
  writeFileSync(join(project, name), edit(readFileSync(examplePath(name), 'utf8')));
  return [process.execPath, join(project, name)];
}
