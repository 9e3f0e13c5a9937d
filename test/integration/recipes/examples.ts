import { join } from 'node:path';
import { connect, listConsumers, type LogClient } from '../../../src/client';
import { section } from '../../support/pages';
import type { HttpCluster } from '../../support/cluster/HttpCluster';
import { REPOSITORY } from '../../support/repository';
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
