import { join } from 'node:path';
import type { Browser, Locator, Page } from 'playwright-core';
import { CHROMIUM, startBrowser, WITHOUT_BROWSER } from '../../../../scripts/transcripts/chromium';
import { connect, type LogClient } from '../../../../src/client';
import { RENEWABLE_MS_MAX } from '../../../../src/shared/limits';
import { HttpCluster } from '../../../support/cluster/HttpCluster';
import { faintOf, overflowing } from './looks';
import { focusByTab, focused, NARROW, openPage, polled } from './openPage';

/** As many as a page of pairs has. */
const PAGE = 50;
const MARKUP = '<img src=x onerror="document.title=1">';
const HOLDER_LOSES = 'that holder loses it';

(CHROMIUM === null ? describe.skip : describe)(`pairs in a browser${WITHOUT_BROWSER}`, () => {
  let http: HttpCluster;
  let browser: Browser;
  let log: LogClient;
  let page: Page;
  const faults: string[] = [];

  beforeAll(async () => {
    [http, browser] = await Promise.all([HttpCluster.calm(), startBrowser()]);
    const address = `http://127.0.0.1:${http.portOf(0)}`;
    log = connect({ endpoints: [address], token: http.token });
    page = await openPage(browser, `${address}/#token=${http.token}`, faults);
    await page.locator('#add-key').waitFor();
  });
  afterAll(async () => {
    await Promise.all([log.close(), browser.close()]);
    await http.cluster.end();
  });
  afterEach(async () => {
    await page.unrouteAll({ behavior: 'ignoreErrors' });
    await page.keyboard.press('Escape');
    expect(faults.splice(0)).toEqual([]);
  });

  const says = (id: string, hasText: string | RegExp): Promise<void> =>
    page.locator(`#${id}`, { hasText }).waitFor();
  const button = (name: string): Locator => page.getByRole('button', { name, exact: true });
  const shownKeys = (): Promise<string[]> => page.locator('#pair-rows .key').allTextContents();

  function putAll(keys: readonly string[], value = 'v'): Promise<unknown> {
    return Promise.all(keys.map((key) => log.kv().put(key, value)));
  }

  async function list(prefix: string): Promise<void> {
    await page.locator('#pairs-link').press('Enter');
    await page.locator('#prefix').fill(prefix);
    await page.keyboard.press('Enter');
    await says('pairs-note', `with the prefix ${prefix}`);
  }

  async function edit(key: string): Promise<void> {
    await list(key);
    await button(`Edit ${key}`).press('Enter');
  }

  async function submit(name: string, result: RegExp = /^Saved /): Promise<void> {
    await button(name).press('Enter');
    await says('pairs-result', result);
  }

  async function lookUp(key: string): Promise<void> {
    await page.locator('#log-link').press('Enter');
    await page.locator('#key').fill(key);
    await page.keyboard.press('Enter');
  }

  test('a pair is created, edited and deleted by keyboard alone, and a delete asks first', async () => {
    const { keyboard } = page;
    const press = async (name: string): Promise<void> => {
      await focusByTab(page, name);
      await keyboard.press('Enter');
    };
    await press('pairs-link');
    await says('pairs-note', 'No pairs.');
    await press('pair-new');
    await keyboard.type('typed');
    await keyboard.press('Tab');
    await keyboard.type('one');
    await press('pair-submit');
    await says('pair-rows', 'typedone');
    expect(await focused(page)).toBe('pair-new');

    await press('Edit typed');
    await keyboard.type('\ntwo');
    await press('pair-submit');
    await says('pair-rows', String.raw`one\x0atwo`);
    expect(await focused(page)).toBe('Edit typed');

    await press('Delete typed');
    await says('pair-title', 'Delete typed?');
    await keyboard.press('Enter');
    await press('Delete typed');
    expect(await log.kv().get('typed')).toEqual({ key: 'typed', value: 'one\ntwo', index: 2 });
    await keyboard.press('Shift+Tab');
    await keyboard.press('Enter');
    await says('pairs-note', 'No pairs, as of #3.');
    expect(await focused(page)).toBe('pairs-title');
  });

  test('pairs are listed by prefix in the order of their bytes, one page at a time', async () => {
    const numbered = Array.from({ length: PAGE }, (_, at) => `paged/${100 + at}`);
    // JavaScript sorts these two the other way round.
    const last = ['paged/\uff5e', 'paged/😀'];
    await putAll([...last, ...numbered, 'page', 'pagee']);
    await list('paged/');
    expect(await shownKeys()).toEqual(numbered);
    await button('Next').press('Enter');
    await says('pairs-note', 'Page 2. 2 pairs');
    expect(await shownKeys()).toEqual(last);
    await page.keyboard.press('Enter');
    expect([await focused(page), await button('Next').isDisabled()]).toEqual(['pairs-next', true]);
    await Promise.all(last.map((key) => log.kv().delete(key)));
    await says('pairs-note', 'Page 2. No more pairs');
    await button('Previous').press('Enter');
    await says('pairs-note', /^50 pairs/);
  });

  test('changes by others appear with index and ttlMs, also after a trim, and leave the focus and an edit alone', async () => {
    await putAll(['live/b', 'live/d', 'live/e']);
    await list('live/');
    await focusByTab(page, 'Edit live/d');
    await Promise.all([putAll(['live/a', 'live/c']), log.kv().delete('live/b')]);
    const { index } = await log.kv().put('live/d', 'new', { ttlMs: 5_400_000 });
    await log.trim(index);
    await says('pairs-note', `as of #${index}`);
    expect(await shownKeys()).toEqual(['live/a', 'live/c', 'live/d', 'live/e']);
    expect(await page.locator('#pair-rows tr').nth(2).innerText()).toMatch(
      new RegExp(`new\\s+#${index}\\s+5,400,000 90 minutes`),
    );
    expect(await focused(page)).toBe('Edit live/d');
    await page.keyboard.press('Enter');
    await page.keyboard.type(' and mine');
    await log.kv().delete('live/d');
    await says('pairs-note', '3 pairs');
    expect([await focused(page), await page.inputValue('#pair-value')]).toEqual([
      'pair-value',
      'new and mine',
    ]);
    await button('Save').press('Enter');
    await says('pair-conflict', 'Not saved. The pair was deleted meanwhile');
    await submit('Create');
    expect(await log.kv().get('live/d')).toMatchObject({ value: 'new and mine', ttlMs: 5_400_000 });
  });

  test('the view reads once a poll at most under many puts, and never while idle or hidden', async () => {
    await list('storm/');
    const paths: string[] = [];
    const note = (request: { url(): string }): void => void paths.push(new URL(request.url()).pathname);
    const count = (path: string): number => paths.filter((each) => each === path).length;
    page.on('request', note);
    await putAll(Array.from({ length: 2000 }, (_, at) => `storm/${at % 100}`));
    const { index } = await log.kv().put('storm/0', 'last');
    await says('pairs-note', `as of #${index.toLocaleString('en')}`);
    expect(await page.locator('#pair-rows tr').count()).toBe(PAGE);
    expect(count('/v1/kv')).toBeLessThanOrEqual(count('/v1/status') + 1);
    paths.length = 0;
    await polled(page);
    expect([count('/v1/kv'), count('/v1/log')]).toEqual([0, 0]);
    page.off('request', note);

    // The page's own timers are due before this one.
    const sent = await page.evaluate(`(async () => {
      Object.defineProperty(document, 'hidden', { value: true, configurable: true });
      document.dispatchEvent(new Event('visibilitychange'));
      const real = fetch;
      let sent = 0;
      window.fetch = (...given) => (sent++, real(...given));
      await new Promise((resolve) => setTimeout(resolve, 1500));
      window.fetch = real;
      delete document.hidden;
      return sent;
    })()`);
    expect(sent).toBe(0);
  });

  test('an edit that conflicts shows the other value, and overwrites it only on request', async () => {
    await putAll(['conflict']);
    await edit('conflict');
    await page.fill('#pair-value', 'mine');
    await log.kv().put('conflict', 'theirs', { ttlMs: RENEWABLE_MS_MAX });
    await button('Save').press('Enter');
    await says('pair-conflict', 'Not saved. The pair was changed meanwhile.');
    await page.keyboard.press('Enter');
    expect(await page.innerText('#pair-dialog')).toMatch(new RegExp(`theirs.*${HOLDER_LOSES}`, 's'));
    expect([await focused(page), (await log.kv().get('conflict'))?.value]).toEqual([
      'pair-conflict',
      'theirs',
    ]);
    await button('Overwrite').dispatchEvent('click', { detail: 2 });
    expect(await page.textContent('#pair-result')).toBe('');
    await submit('Overwrite');
    expect(await log.kv().get('conflict')).toMatchObject({ value: 'mine', ttlMs: RENEWABLE_MS_MAX });
  });

  test('an edit of only the time keeps the other value after a conflict', async () => {
    await putAll(['timed']);
    await edit('timed');
    await page.fill('#pair-ttl', '900000');
    await putAll(['timed'], 'theirs');
    await button('Save').press('Enter');
    await submit('Overwrite');
    expect(await log.kv().get('timed')).toMatchObject({ value: 'theirs', ttlMs: 900_000 });
  });

  test('a create and a delete leave a pair alone that the person has not seen', async () => {
    await putAll(['unseen'], 'first');
    await list('unseen');
    await button('New pair').press('Enter');
    await button('Create').press('Enter');
    await says('pair-conflict', 'Not saved. This key has a pair already');
    await page.fill('#pair-key', 'unseen2');
    await submit('Create');
    await button('Delete unseen').press('Enter');
    await says('pair-stored', 'first');
    await putAll(['unseen'], 'second');
    await button('Delete').press('Enter');
    await says('pair-conflict', 'Not deleted. The pair was changed meanwhile.');
    expect((await log.kv().get('unseen'))?.value).toBe('second');
    await submit('Delete', /^Deleted unseen /);
  });

  test('an edit and a delete warn of a holder only if the pair is renewable', async () => {
    const lock = await log.kv().hold('held/lock', 'host', { ttlMs: RENEWABLE_MS_MAX });
    await log.kv().put('held/session', 'ann', { ttlMs: RENEWABLE_MS_MAX + 1 });
    await list('held/');
    const warned: boolean[] = [];
    for (const name of ['Edit held/lock', 'Delete held/lock', 'Edit held/session', 'Delete held/session']) {
      await button(name).press('Enter');
      warned.push((await page.innerText('#pair-dialog')).includes(HOLDER_LOSES));
      await page.keyboard.press('Escape');
    }
    expect(warned).toEqual([true, true, false, false]);
    await lock.release();
  });

  test.each([
    ['..', '..', `a\r\nb\rc\0\\x41\u202e${MARKUP}\ufeff`],
    [String.raw`a//b\x00\u202e<b>`, 'a//b\0\u202e<b>', '\n back\\slash \t\n'],
    ['%2F+?#&', '%2F+?#&', `${'x'.repeat(1023)}\n`.repeat(1024).slice(1)],
  ])(
    'an edit of the key %s changes only what was typed, and shows markup as text',
    async (name, key, value) => {
      await putAll([key], value);
      await list(key.slice(0, 2));
      await button(`Edit ${name}`).press('Enter');
      await page.keyboard.type('!');
      await submit('Save');
      expect((await log.kv().get(key))?.value === `${value}!`).toBe(true);
      await button(`Delete ${name}`).press('Enter');
      expect(await page.locator('main img, main b').count()).toBe(0);
      await submit('Delete', /^Deleted /);
      expect(await log.kv().get(key)).toBeNull();
    },
  );

  test('an edit warns while a value that was JSON is none, and of no other', async () => {
    await Promise.all([putAll(['json'], '{"a":1}'), putAll(['plain'], 'text')]);
    await edit('json');
    await page.fill('#pair-value', '{"a":');
    await says('pair-json', 'this text is not');
    await page.fill('#pair-value', '{"a":2}');
    expect(await page.textContent('#pair-json')).toBe('');
    await page.keyboard.press('Escape');
    await edit('plain');
    await page.fill('#pair-value', 'other');
    expect(await page.textContent('#pair-json')).toBe('');
  });

  test('a wrong time is refused, and the text stays', async () => {
    await putAll(['wrong']);
    await edit('wrong');
    await page.fill('#pair-value', 'right');
    await page.fill('#pair-ttl', '5');
    await page.keyboard.press('Enter');
    await says('pair-result', /^Not saved: .*ttlMs/);
    expect(await page.inputValue('#pair-value')).toBe('right');
  });

  test('an edit whose answer is lost says that its outcome is unknown, and a repeat stores it once', async () => {
    await putAll(['once']);
    await edit('once');
    let tries = 0;
    await page.route('**/v1/log', async (route) => {
      if (++tries > 1) return route.continue();
      await route.fetch();
      return route.fulfill({ status: 500, body: 'of a proxy' });
    });
    await button('Save').press('Enter');
    await says('pair-result', /^It may have been saved.*Try again: it is stored once/);
    const index = (await log.kv().get('once'))?.index ?? 0;
    await submit('Save', new RegExp(`^Saved once as #${index.toLocaleString('en')}`));
  });

  test('the log marks puts, deletes, expiries and transactions, with enough contrast', async () => {
    await page.locator('#log-link').press('Enter');
    await log.kv().put('marked/brief', 'a', { ttlMs: 1000 });
    await page.locator('#logs .expired').waitFor();
    const { index } = await log.append('marked/plain', 'put');
    await log.transaction((tx) => {
      tx.kv().put('marked/put', '');
      tx.kv().delete('marked/gone');
    });
    await says('logs', 'marked/gone');
    const rows = await page.locator('#logs li', { hasText: 'marked/' }).all();
    const together = `transaction #${index + 1}–${index + 2}`;
    expect(await Promise.all(rows.map((row) => row.locator('.mark').allTextContents()))).toEqual([
      ['delete', together],
      ['put', together],
      [],
      ['expired'],
      ['put for 1 second'],
    ]);
    for (const colorScheme of ['dark', 'light'] as const) {
      await page.emulateMedia({ colorScheme });
      expect(await faintOf(page, ['.put', '.delete', '.expired', '.together', '.aside'])).toEqual([]);
    }
  });

  test('adding a log to the key of a pair warns before and after, and a look-up shows the unchanged pair', async () => {
    await putAll(['both'], 'of the pair');
    await page.locator('#log-link').press('Enter');
    await page.fill('#add-key', 'both');
    await page.keyboard.press('Tab');
    await says('add-pair', 'The key both has a pair. Adding a log does not change that pair.');
    await page.keyboard.type('of the log\n');
    await says('add-result', 'Added both as');
    expect(await page.locator('#add-pair').isVisible()).toBe(true);
    await page.keyboard.type('other');
    expect(await page.textContent('#add-pair')).toBe('');
    await lookUp('both');
    await says('key-pair-note', 'Its latest log is no put, and did not change the pair.');
    await says('key-pair', 'of the pair');
    await says('key-entry', 'of the log');
    await page.locator('#key-to-pair').press('Enter');
    await says('pair-rows', 'bothof the pair');
  });

  test('a look-up shows a pair whose logs are trimmed, or cannot be asked for', async () => {
    await putAll(['.'], 'dot');
    await log.trim((await log.kv().put('trimmed', 'stays')).index);
    await lookUp('trimmed');
    await says('key-pair', 'stays');
    await says('key-note', 'A pair outlasts a trim.');
    await lookUp('.');
    await says('key-pair', 'dot');
  });

  test('on a narrow screen nothing overflows, in the list or in a dialog', async () => {
    await page.setViewportSize(NARROW);
    await log.kv().put(`narrow/${'k'.repeat(900)}`, `${'v'.repeat(5000)}end`, { ttlMs: 123_456 });
    await list('narrow/');
    expect(await page.innerText('#pair-rows')).not.toContain('end');
    for (const name of [/^Edit/, /^Delete/, /whole$/]) {
      await page.keyboard.press('Escape');
      await page.getByRole('button', { name }).click();
      expect(await overflowing(page)).toEqual([]);
    }
    await says('pair-stored', 'vend');
  });

  test('a read that fails leaves the pairs with a note, until one succeeds', async () => {
    await putAll(['failing'], 'old');
    await list('failing');
    const json = { code: 'NO_LEADER', detail: 'no leader is known' };
    await page.route('**/v1/kv?*', (route) => route.fulfill({ status: 503, json }));
    await putAll(['failing'], 'new');
    await says('pairs-problem', 'Not up to date: no leader is known.');
    expect(await shownKeys()).toEqual(['failing']);
    await page.unrouteAll();
    await says('pair-rows', 'new');
    expect(await page.textContent('#pairs-problem')).toBe('');
  });

  test('after a restore the view has the restored pairs, and an open edit does not overwrite a put of the same index', async () => {
    const backup = join(http.cluster.dataDirectory, 'page.backup');
    await http.backUp(backup);
    const { index } = await log.kv().put('restored', 'lost');
    await edit('restored');
    await page.keyboard.type(' and edited');
    await http.restore(backup);
    const body = JSON.stringify({ value: 'repair' });
    const headers = { 'content-type': 'application/json' };
    const repair = await http.fetch(0, '/v1/kv/restored', { method: 'PUT', headers, body });
    expect(await repair.json()).toMatchObject({ index });
    await says('pair-rows', 'repair');
    await button('Save').press('Enter');
    await says('pair-conflict', 'Not saved. The cluster’s data were restored');
    await says('pair-stored', 'repair');
    await submit('Overwrite');
    await says('pair-rows', 'lost and edited');
    await page.locator('#log-link').press('Enter');
    await says('logs li:nth-child(2)', 'repair');
  });
});
