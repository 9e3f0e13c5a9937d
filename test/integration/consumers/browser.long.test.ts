import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { CHROMIUM, startBrowser } from '../../../scripts/transcripts/chromium';
import { openHttp, startNode } from '../../../src';
import { formatTokenFile, hashToken, SCOPES } from '../../../src/http/access/tokenFile';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { unless } from '../../support/processes/disturbances';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';

/** Runs in the page. It has more calls at once than a browser has connections to one server. */
const PROGRAM = `async (client) => {
  const log = mokka.connect(client);
  const failed = [];
  const options = { keyPrefix: 'order/', retryMs: 10, onError: (_, event) => event && failed.push(event.key) };
  for (const value of ['a', 'b']) {
    await log.appendMany(Array.from({ length: 20 }, (_, at) => ({ key: 'order/' + at, value })));
    const consumer = mokka.consume(log, 'page', options, async (event, { tx, attempt }) => {
      const lists = tx.kv('lists/');
      lists.put(event.key, ((await lists.get(event.key))?.value ?? '') + event.value);
      if (event.index === 1 && attempt === 1) throw new Error('not yet');
    });
    await consumer.handled((await log.info()).committedIndex);
    await consumer.stop();
    await consumer.done;
  }
  return failed;
}`;

unless(CHROMIUM === null ? 'Chromium is not installed' : null)(
  'in a page of another origin, a consumer retries an event, hands over, and stores each write once',
  async () => {
    const entryPoints = [join(REPOSITORY, 'dist', 'client', 'index.js')];
    const { outputFiles } = buildSync({ entryPoints, bundle: true, globalName: 'mokka', write: false });
    const site = createServer((_, answer) => answer.setHeader('content-type', 'text/html').end());
    await once(site.listen(0, '127.0.0.1'), 'listening');
    const origin = `http://127.0.0.1:${(site.address() as AddressInfo).port}`;
    const tokensFile = join(temporaryFolder(), 'tokens.json');
    const tokens = [{ sha256: hashToken('page').toString('hex'), scopes: SCOPES }];
    writeFileSync(tokensFile, formatTokenFile(tokens), { mode: 0o600 });
    const node = await startNode({ memory: true, logLevel: 'error' });
    const served = await openHttp(node.mokka, { port: 0, tokensFile, origins: [origin] });
    const browser = await startBrowser();
    try {
      const page = await browser.newPage();
      await page.goto(origin);
      await page.addScriptTag({ content: outputFiles[0]?.text ?? '' });
      const client = { endpoints: served.address, token: 'page', deadline: SERVES_WITHIN_MS };
      expect(await page.evaluate(`(${PROGRAM})(${JSON.stringify(client)})`)).toEqual(['order/0']);
      for (let at = 0; at < 20; at++)
        expect(await node.log.kv('lists/').get(`order/${at}`)).toMatchObject({ value: 'ab' });
    } finally {
      await browser.close();
      site.close();
      await served.stop(0);
      await node.stop();
    }
  },
);
