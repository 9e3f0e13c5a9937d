import type { Browser, Locator, Page, Route } from 'playwright-core';
import { CHROMIUM, startBrowser, WITHOUT_BROWSER } from '../../../../scripts/transcripts/chromium';
import { connect, type LogClient } from '../../../../src/client';
import { HttpCluster } from '../../../support/cluster/HttpCluster';
import { focused, openPage } from './openPage';

const NO_LEADER = { status: 503, json: { code: 'NO_LEADER', detail: 'no leader is known' } };

(CHROMIUM === null ? describe.skip : describe)(`forms in a browser${WITHOUT_BROWSER}`, () => {
  let http: HttpCluster;
  let browser: Browser;
  let log: LogClient;
  let page: Page;
  const faults: string[] = [];
  const address = (): string => `http://127.0.0.1:${http.portOf(0)}`;

  beforeAll(async () => {
    [http, browser] = await Promise.all([HttpCluster.calm(), startBrowser()]);
    log = connect({ endpoints: [address()], token: http.token });
  });
  afterAll(async () => {
    await Promise.all([log.close(), browser.close()]);
    await http.cluster.end();
  });
  beforeEach(async () => {
    page = await openPage(browser, `${address()}/#token=${http.token}`, faults);
    await page.locator('#add-key').waitFor();
  });
  afterEach(async () => {
    await page.close();
    expect(faults.splice(0)).toEqual([]);
  });

  const says = (id: string, hasText: string | RegExp): Promise<void> =>
    page.locator(`#${id}`, { hasText }).waitFor();
  const button = (name: string): Locator => page.getByRole('button', { name, exact: true });
  const valuesOf = async (keyPrefix: string): Promise<string[]> =>
    (await log.entries({ keyPrefix })).logs.map((entry) => entry.log.value.value);

  /** Does something, and holds back the request that this sends. Later requests pass. */
  async function held(url: string, act: () => Promise<void>): Promise<Route> {
    const { promise, resolve } = Promise.withResolvers<Route>();
    await page.route(url, resolve, { times: 1 });
    await act();
    return promise;
  }

  async function openDialog(action: string, key: string, value = 'v'): Promise<void> {
    await log.kv().put(key, value);
    await page.click('#pairs-link');
    await button(`${action} ${key}`).click();
  }

  test.each([
    ['Cancel', () => button('Cancel').click()],
    ['Escape', () => page.keyboard.press('Escape')],
  ])('a delete that fails after %s is not tried again', async (name, cancel) => {
    const key = `kept/${name}`;
    await openDialog('Delete', key);
    const first = await held('**/v1/log', () => button('Delete').click());
    await cancel();
    await says('pairs-result', 'Cancelled, but one try is already sent.');
    await first.fulfill(NO_LEADER);
    await says('pairs-result', `${key}: Not deleted: no leader is known.`);
    expect(await log.kv().get(key)).not.toBeNull();
  });

  test('a delete whose sent try is stored after Cancel says that it was too late', async () => {
    await openDialog('Delete', 'late');
    const first = await held('**/v1/log', () => button('Delete').click());
    await button('Cancel').click();
    await first.continue();
    await says('pairs-result.bad', 'Too late to cancel. Deleted late as');
  });

  test('an add that fails after Cancel is not tried again, and keeps its text for another try', async () => {
    await page.fill('#add-key', 'cancelled');
    await page.fill('#add-value', 'kept');
    const first = await held('**/v1/log', () => button('Add').click());
    await button('Cancel').click();
    await first.fulfill(NO_LEADER);
    await says('add-result', 'Not added: no leader is known.');
    await page.keyboard.type('!\n');
    await says('add-result', 'Added cancelled as');
    expect(await valuesOf('cancelled')).toEqual(['kept!']);
  });

  test('while an add waits, its form takes no second one, and the result names the key', async () => {
    await page.fill('#add-key', 'waits');
    await page.fill('#add-value', 'first');
    const first = await held('**/v1/log', () => page.keyboard.press('Enter'));
    await page.keyboard.type('second\n');
    expect(await page.inputValue('#add-value')).toBe('first');
    expect([await page.isEditable('#add-key'), await button('Add').isDisabled()]).toEqual([false, true]);
    await first.continue();
    await says('add-result', 'Added waits as');
    expect([await valuesOf('waits'), await page.isEditable('#add-key')]).toEqual([['first'], true]);
  });

  test('while a look-up waits, a second one replaces it', async () => {
    const [slow, quick] = [await log.append('slow', ''), await log.append('quick', '')];
    await page.fill('#look-index', String(slow.index));
    const first = await held('**/v1/log/*', () => page.keyboard.press('Enter'));
    await page.fill('#look-index', String(quick.index));
    await page.keyboard.press('Enter');
    await says('look-entry', 'quick');
    await first.continue();
    await (await first.request().response())?.finished();
    await page.evaluate('new Promise(requestAnimationFrame)');
    expect(await page.textContent('#look-entry')).toContain('quick');
  });

  test.each([
    ['emoji', '👩\u200d💻', '👩\u200d💻', /^$/],
    ['persian', 'می\u200cخواهم', 'می\u200cخواهم', /^$/],
    ['hidden', 'a\u200bb', 'a\\u200bb', /invisible characters.*\\u200b/],
    ['return', 'a\r\nb', 'a\\x0d\\x0ab', /␍ stands for/],
  ])(
    'JSON that is pasted over the value of %s is stored as it was pasted',
    async (key, value, shown, hint) => {
      const pasted = String.raw`{"path":"C:\\temp\\x41","by":"\u0041\n"}`;
      await openDialog('Edit', key, value);
      expect(await page.locator('#pair-rows tr', { hasText: key }).locator('.value').textContent()).toBe(
        shown,
      );
      expect(await page.textContent('#pair-unseen')).toMatch(hint);
      await page.fill('#pair-value', pasted);
      await button('Save').click();
      await says('pairs-result', 'Saved');
      expect((await log.kv().get(key))?.value).toBe(pasted);
    },
  );

  test('long JSON is shown with indents, and copied as stored', async () => {
    const content = { text: 'x'.repeat(300), list: [1, 2] };
    await log.kv().put('json', JSON.stringify(content));
    await page.click('#pairs-link');
    await button('See json whole').click();
    expect(await page.textContent('#pair-stored dd[tabindex]')).toBe(JSON.stringify(content, null, 2));
    await button('Copy value').click();
    await says('pair-stored', 'Copied as stored.');
    await button('Close').click();
    await page.locator('#prefix').press('ControlOrMeta+V');
    expect(await page.inputValue('#prefix')).toBe(JSON.stringify(content));
  });

  test('a TTL may be entered with commas, as the list shows it', async () => {
    await openDialog('Edit', 'timed');
    await page.fill('#pair-ttl', '5,400,000');
    await page.keyboard.press('Enter');
    await says('pairs-result', 'Saved');
    expect(await log.kv().get('timed')).toMatchObject({ ttlMs: 5_400_000 });
  });

  test('Enter in the key of a log leads to the value, and only the button adds an empty one', async () => {
    await page.focus('#add-key');
    await page.keyboard.type('entered\n\n');
    expect([await focused(page), await page.textContent('#add-result')]).toEqual(['add-value', '']);
    await button('Add').press('Enter');
    await says('add-result', 'Added entered as');
    expect(await valuesOf('entered')).toEqual(['']);
  });

  test('Enter in the key of a new pair leads to the value', async () => {
    await page.click('#pairs-link');
    await button('New pair').click();
    await page.keyboard.type('new\nvalue');
    await button('Create').click();
    await says('pairs-result', 'Saved new');
    expect(await valuesOf('new')).toEqual(['value']);
  });
});
