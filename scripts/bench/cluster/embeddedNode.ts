/** A program that calls `startNode` of the build, and loads its `node.log` when the bench requests it. */
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';
import type * as Shipped from '../../../src';
import { answerLoads } from '../clients/answerLoads';
import { mokkaClient } from '../clients/mokka';

const { startNode } = createRequire(__filename)('../../../dist') as typeof Shipped;
const started = startNode();

/** Such a node has no prompt. The only command that the bench sends to it is `info`. */
async function answerInfos(): Promise<void> {
  const { log } = await started;
  for await (const line of createInterface({ input: process.stdin })) {
    if (line !== 'info') throw new Error(`an embedded node cannot answer ${line}`);
    console.log(JSON.stringify({ ok: true, result: await log.info() }));
  }
}

answerLoads(async () => mokkaClient((await started).log));
answerInfos().catch((error: unknown) => {
  console.error(String(error));
  process.exit(1);
});
