import type { Browser, Page } from 'playwright-core';
import { CHROMIUM, startBrowser, WITHOUT_BROWSER } from '../../../../scripts/transcripts/chromium';
import { connect, consume, type LogClient } from '../../../../src/client';
import { SERVES_WITHIN_MS } from '../../../support/cluster/Cluster';
import { HttpCluster } from '../../../support/cluster/HttpCluster';
import { MOKKA_CLUSTER } from '../../../support/processes/programs';
import { runToEnd } from '../../../support/processes/StartedProgram';
import { until } from '../../../support/until';
import { focusByTab, openPage, polled } from './openPage';

(CHROMIUM === null ? describe.skip : describe)(`tokens in a browser${WITHOUT_BROWSER}`, () => {
  let http: HttpCluster;
  let browser: Browser;
  let log: LogClient;
  let page: Page;
  const faults: string[] = [];
  const address = (): string => `http://127.0.0.1:${http.portOf(0)}`;

  beforeAll(async () => {
    [http, browser] = await Promise.all([HttpCluster.started(), startBrowser()]);
    log = connect({ endpoints: [address()], token: http.token });
    await log.kv().put('billing/rate', '19');
    await log.kv().put('x/long', `${'x'.repeat(500)}end`);
    await log.kv().put('secret/pin', '1234');
    await appendOthers();
  });
  afterAll(async () => {
    await Promise.all([log.close(), browser.close()]);
    await http.cluster.end();
  });
  afterEach(async () => {
    await page.close();
    expect(faults.splice(0)).toEqual([]);
  });

  const says = (id: string, hasText: string | RegExp): Promise<void> =>
    page.locator(`#${id}`, { hasText }).waitFor();

  /** More logs than the page may lag by. */
  function appendOthers(): Promise<unknown> {
    return Promise.all(Array.from({ length: 1100 }, () => log.append('secret/event', '')));
  }

  async function command(words: string): Promise<string> {
    const env = { ...process.env, DATA_DIR: http.cluster.dataDirectory };
    const { stdout } = await runToEnd([process.execPath, ...MOKKA_CLUSTER, ...words.split(' ')], { env });
    return stdout.trim();
  }

  async function openWith(options: string): Promise<void> {
    const token = await command(`token create ${options}`);
    await until(SERVES_WITHIN_MS, 'the node knows the token', async () => {
      const { ok } = await http.fetch(0, '/v1/info', { headers: { authorization: `Bearer ${token}` } });
      return ok ? true : undefined;
    });
    page = await openPage(browser, `${address()}/#token=${token}`, faults);
  }

  test('with prefixes, the page follows the chosen one, and a refused key leaves the token in use', async () => {
    await openWith('--name two --scope read,append --prefix billing/ --prefix x/');
    await says('logs', 'billing/rate');
    let streams = 0;
    page.on('request', (request) => void (streams += Number(request.url().includes('follow='))));
    await appendOthers();
    await polled(page);
    await log.append('billing/invoice', 'sent');
    await says('logs', 'sent');
    expect(await page.locator('#logs .key').allTextContents()).toEqual(['billing/invoice', 'billing/rate']);
    expect([streams, await page.textContent('#logs-note')]).toEqual([0, '']);

    await page.fill('#add-key', 'secret/pin');
    for (const [field, text, result] of [
      ['add-value', '0000', 'add-result'],
      ['key', 'secret/pin', 'key-result'],
      ['look-index', '3', 'look-result'],
    ] as const) {
      await page.fill(`#${field}`, text);
      await page.keyboard.press('Enter');
      await says(result, /^Not .*billing\//);
    }

    await page.locator('#pairs-link').press('Enter');
    await says('pair-rows', 'billing/rate');
    await page.fill('#prefix', '');
    await page.keyboard.press('Enter');
    await says('pairs-problem', /^Not shown: .*billing\//);
    await page.focus('#pairs-link');
    await focusByTab(page, 'token-prefix');
    await page.keyboard.press('ArrowDown');
    await says('pair-rows', 'x/long');
    await page.locator('#pair-new').press('Enter');
    await page.keyboard.type('new\nvalue');
    await page.click('#pair-submit');
    await says('pairs-result', 'Saved x/new');
    await page.locator('#log-link').press('Enter');
    await says('logs', 'x/new');
    expect(await page.locator('#logs .key').allTextContents()).toEqual(['x/new', 'x/long']);
    await page.reload();
    await says('logs', 'x/new');
    expect(await page.inputValue('#token-prefix')).toBe('x/');
  });

  test('with a prefix, the filter and the view of consumers show only what the token may see', async () => {
    const { index } = await log.append('shop/order', 'placed');
    await log.append('shop/item', 'added');
    for (const name of ['shop/mailer', 'secret/mailer']) {
      const consumer = consume(log, name, { keyPrefix: 'shop/' }, () => undefined);
      await consumer.handled(index);
      await consumer.stop();
    }
    await openWith('--name shop --scope read --prefix shop/');
    await says('logs', 'shop/item');
    for (const [prefix, id, text] of [
      ['secret/', 'logs-note', /only for .*shop\//],
      ['_mokka/consumers/shop/', 'logs', '#progress'],
      ['shop/o', 'logs', 'shop/order'],
    ] as const) {
      await page.fill('#logs-prefix', prefix);
      await page.keyboard.press('Enter');
      await says(id, text);
    }
    expect(await page.locator('#logs-note, #logs .key').allTextContents()).toEqual(['', 'shop/order']);
    await page.click('#consumers-link');
    await says('consumer-rows', 'shop/mailer');
    expect(await page.locator('#consumer-rows button').count()).toBe(1);
    await command('token remove shop');
    await page.locator('#token:focus').waitFor();
    expect(await page.textContent('main')).not.toContain('mailer');
  });

  test('a read-only token sees whole values and no buttons that write, until it is removed', async () => {
    await openWith('--name reader --scope read --prefix x/');
    await says('token-only-prefix', 'x/');
    await page.locator('#pairs-link').press('Enter');
    await page.getByText('This token may only read.').waitFor();
    await page.getByRole('button', { name: 'See x/long whole' }).press('Enter');
    await says('pair-stored', 'xend');
    expect(await page.locator('.writes:visible, #pair-submit:visible').count()).toBe(0);
    await command('token remove reader');
    await page.locator('#token:focus').waitFor();
    expect(await page.textContent('main')).not.toContain('xxx');
  });
});
