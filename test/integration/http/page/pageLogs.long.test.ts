import type { Browser, Page } from 'playwright-core';
import { CHROMIUM, startBrowser, WITHOUT_BROWSER } from '../../../../scripts/transcripts/chromium';
import { connect, type LogClient } from '../../../../src/client';
import { HttpCluster } from '../../../support/cluster/HttpCluster';
import { openPage } from './openPage';

/** As many as a page of logs has. */
const PAGE = 50;

(CHROMIUM === null ? describe.skip : describe)(`a long log in a browser${WITHOUT_BROWSER}`, () => {
  let http: HttpCluster;
  let browser: Browser;
  let log: LogClient;
  let page: Page;
  const faults: string[] = [];
  const address = (): string => `http://127.0.0.1:${http.portOf(0)}`;

  beforeAll(async () => {
    [http, browser] = await Promise.all([HttpCluster.calm(), startBrowser()]);
    log = connect({ endpoints: [address()], token: http.token });
    await append('rare/', 20);
    await append('paged/', 2 * PAGE);
    for (let part = 0; part < 11; part++) await append('click/', 10_000);
  });
  afterAll(async () => {
    await Promise.all([log.close(), browser.close()]);
    await http.cluster.end();
  });
  beforeEach(async () => {
    page = await openPage(browser, `${address()}/#token=${http.token}`, faults);
    await page.locator('#logs li').first().waitFor();
  });
  afterEach(async () => {
    await page.close();
    expect(faults.splice(0)).toEqual([]);
  });

  const says = (id: string, hasText: string | RegExp): Promise<void> =>
    page.locator(`#${id}`, { hasText }).waitFor();
  const keysOf = (prefix: string, from: number, count: number): string[] =>
    Array.from({ length: count }, (_, at) => `${prefix}${from + at}.`);
  const append = (prefix: string, count: number): Promise<unknown> =>
    log.appendMany(keysOf(prefix, 1, count).map((key) => ({ key, value: '' })));

  async function filter(prefix: string): Promise<void> {
    await page.fill('#logs-prefix', prefix);
    await page.keyboard.press('Enter');
  }

  async function lists(prefix: string, from: number, count: number): Promise<void> {
    await says('logs li:first-child', `${prefix}${from + count - 1}.`);
    expect((await page.locator('#logs .key').allTextContents()).reverse()).toEqual(
      keysOf(prefix, from, count),
    );
  }

  test('a filter lists the logs of a prefix that lie more than 100,000 logs back', async () => {
    await filter('rare/');
    await lists('rare/', 1, 20);
    expect(await page.isDisabled('#logs-earlier')).toBe(true);
  });

  test('an open list loses the values that are erased', async () => {
    await log.append('person/7', 'a secret');
    await says('logs li:first-child', 'a secret');
    await log.erase({ key: 'person/7' });
    await says('logs li:first-child .mark', 'erased');
    expect(await page.textContent('#logs')).not.toContain('a secret');
  });

  test('a filter that no log matches says so, until one comes', async () => {
    await filter('none/');
    await says('logs-searched', 'There is no log with the prefix none/.');
    await append('none/', 1);
    await lists('none/', 1, 1);
    expect(await page.textContent('#logs-searched')).toBe('');
  });

  test('Earlier leads to the first log of a prefix, and Later back to those that came meanwhile', async () => {
    await filter('paged/');
    await lists('paged/', PAGE + 1, PAGE);
    await page.click('#logs-earlier');
    await lists('paged/', 1, PAGE);
    await says('logs-searched', '50 logs with the prefix paged/ before #71.');
    expect(await page.isDisabled('#logs-earlier')).toBe(true);
    await log.append(`paged/${2 * PAGE + 1}.`, '');
    await page.click('#logs-later');
    await lists('paged/', PAGE + 2, PAGE);
    expect(await page.isDisabled('#logs-later')).toBe(true);
  });

  test('after a burst of logs, the list has the last ones without a gap or a note', async () => {
    await page.click('#pairs-link');
    await append('burst/', 3000);
    await page.click('#log-link');
    await lists('burst/', 3001 - PAGE, PAGE);
    expect(await page.locator('#logs-note, #logs-searched').allTextContents()).toEqual(['', '']);
    await page.click('#logs-earlier');
    await lists('burst/', 3001 - 2 * PAGE, PAGE);
  });

  test.each(['#100012', '100,012', ' #100,012 '])('the index %j is looked up', async (text) => {
    await page.fill('#look-index', text);
    await page.keyboard.press('Enter');
    await says('look-entry', 'index100012');
  });

  test.each(['1,5', '1.500', '-1', '#0'])('the index %j is refused', async (text) => {
    await page.fill('#look-index', text);
    expect(await page.locator('#look-index:invalid').count()).toBe(1);
  });

  test('a reload keeps the prefixes of logs and pairs, and a new token drops them', async () => {
    await filter('rare/');
    await page.click('#pairs-link');
    await page.fill('#prefix', 'stock/');
    await page.keyboard.press('Enter');
    await page.reload();
    await says('pairs-note', 'with the prefix stock/');
    await page.click('#log-link');
    await lists('rare/', 1, 20);
    await page.goto(`${address()}/#token=${http.token}`);
    await page
      .locator('#logs li')
      .nth(PAGE - 1)
      .waitFor();
    expect([await page.inputValue('#logs-prefix'), await page.inputValue('#prefix')]).toEqual(['', '']);
  });

  test('a row has the day and the time of its log', async () => {
    const { createdAt } = await log.append('dated', '');
    await says('logs li:first-child', 'dated');
    expect(await page.textContent('#logs .at')).toBe(new Date(createdAt).toLocaleString('sv'));
  });
});
