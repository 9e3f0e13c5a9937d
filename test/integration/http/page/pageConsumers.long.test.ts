import type { Browser, Page } from 'playwright-core';
import { CHROMIUM, startBrowser, WITHOUT_BROWSER } from '../../../../scripts/transcripts/chromium';
import {
  connect,
  consume,
  GiveUp,
  listConsumers,
  type LogClient,
  removeConsumer,
  RetryLater,
} from '../../../../src/client';
import { Cluster } from '../../../support/cluster/Cluster';
import { HttpCluster } from '../../../support/cluster/HttpCluster';
import { faintOf, overflowing } from './looks';
import { focusByTab, focused, NARROW, openPage, polled, WIDE } from './openPage';

const MARKUP = '<img src=x>&a=+\u202e';
const MARKUP_SHOWN = '<img src=x>&a=+\\u202e';

(CHROMIUM === null ? describe.skip : describe)(`consumers in a browser${WITHOUT_BROWSER}`, () => {
  let http: HttpCluster;
  let browser: Browser;
  let log: LogClient;
  let page: Page;
  const faults: string[] = [];
  const address = (): string => `http://127.0.0.1:${http.portOf(0)}`;
  const ignore = (): void => undefined;

  beforeAll(async () => {
    [http, browser] = await Promise.all([
      Cluster.createWithOwnKeys().then((cluster) => HttpCluster.of(cluster)),
      startBrowser(),
    ]);
    log = connect({ endpoints: [address()], token: http.token });
    for (const key of ['order/1', 'order/2', 'order/1', `odd/${MARKUP}`]) await log.append(key, 'placed');
    consume(log, 'mailer', { keyPrefix: 'order/', onError: ignore }, ({ key }) => {
      if (key === 'order/1') throw new Error('mailbox unavailable');
    });
    consume(log, MARKUP + 'n'.repeat(100), { keyPrefix: 'odd/', onError: ignore }, () => {
      throw new Error(MARKUP + 'e'.repeat(300));
    });
    await addStopped('search');
    await log.append('item/1', 'added');
    await log.kv().put('_mokka/consumers/broken#control', '{');
    await addStopped('copied');
    const copied = log.kv<object>('_mokka/consumers/copied#', JSON);
    await copied.put('progress', { ...(await copied.get('progress'))?.value, next: 100_000 });
  });
  afterAll(async () => {
    await Promise.all([log.close(), browser.close()]);
    await http.cluster.end();
  });
  beforeEach(async () => {
    page = await openPage(browser, `${address()}/#token=${http.token}`, faults);
  });
  afterEach(async () => {
    await page.close();
    expect(faults.splice(0)).toEqual([]);
  });

  const says = (id: string, hasText: string | RegExp): Promise<void> =>
    page.locator(`#${id}`, { hasText }).waitFor();
  const keys = (): Promise<string[]> => page.locator('#logs .key').allTextContents();

  async function addStopped(name: string): Promise<void> {
    const consumer = consume(log, name, { keyPrefix: 'item/' }, ignore);
    await consumer.handled(1);
    await consumer.stop();
  }

  async function choose(name: string): Promise<void> {
    await page.click('#consumers-link');
    await page.locator('#consumer-rows button', { hasText: name }).click();
  }

  async function filter(prefix: string): Promise<void> {
    await page.fill('#logs-prefix', prefix);
    await page.keyboard.press('Enter');
  }

  test('the view shows each consumer, its problems, and the failing events of the chosen one', async () => {
    await choose('mailer');
    await says('consumer-rows', new RegExp(`mailerorder/.+:${process.pid} \\(0 events\\)2\\d+ (s|min)1`));
    await says('consumer-rows', /searchitem\/nobody1\d+ (s|min)0/);
    await page.locator('.problems', { hasText: /^broken .*malformed/ }).waitFor();
    await page.locator('.problems', { hasText: /^copied .*imported.*reset copied/ }).waitFor();
    await says('event-rows', /^#1order\/1\d+.*mailbox unavailableSkip$/);
    await choose('search');
    await says('event-note', /^No event is failing.*item\/1/);
    expect(await page.isVisible('#event-table')).toBe(false);
  });

  test('the index of a failing event leads to its log, and Back returns', async () => {
    await choose('mailer');
    await page.locator('#event-rows').getByRole('button', { name: '#1', exact: true }).click();
    await says('look-entry', /order\/1.*placed/);
    await page.goBack();
    await says('event-rows', 'mailbox unavailable');
  });

  test('the log links to the consumers while one has a problem, and does not say that there is none', async () => {
    await page.getByRole('link', { name: 'A consumer has a problem.' }).click();
    await says('consumer-rows', 'broken');
    expect(await page.getByText('No problem.').isVisible()).toBe(false);
  });

  test.each([
    ['light', WIDE],
    ['dark', NARROW],
  ] as const)(
    'long names and errors with markup stay readable text in %s colours at %j',
    async (colorScheme, size) => {
      await page.emulateMedia({ colorScheme });
      await page.setViewportSize(size);
      await choose(MARKUP_SHOWN);
      await says('event-rows', `${MARKUP_SHOWN}eee`);
      await says('event-rows', `odd/${MARKUP_SHOWN}`);
      expect(await page.locator('img').count()).toBe(0);
      expect(await page.textContent('main')).not.toContain('\u202e');
      expect(await overflowing(page)).toEqual([]);
      expect(await faintOf(page, ['.problems', '#consumer-rows button', '#event-note'])).toEqual([]);
    },
  );

  test('a chosen consumer that is removed leaves the view, and another name keeps the focus', async () => {
    await addStopped('unused');
    await choose('unused');
    await page.getByRole('button', { name: 'mailer' }).focus();
    await removeConsumer(log, 'unused');
    await page.locator('#event-section').waitFor({ state: 'hidden' });
    expect(await page.textContent('#consumers-view')).not.toContain('unused');
    expect(await page.textContent(':focus')).toBe('mailer');
  });

  test('the view keeps its rows and says so while its polls fail', async () => {
    await choose('mailer');
    await page.route(/\/v1\/consumers/, (route) => route.abort());
    await says('consumers-problem', 'Not up to date');
    await says('consumer-rows', 'mailer');
    await page.unrouteAll();
    await page.locator('#consumers-problem').waitFor({ state: 'hidden' });
  });

  test('the page asks for no consumers after another view is chosen', async () => {
    await choose('mailer');
    await page.click('#pairs-link');
    await says('pairs-note', 'as of');
    let polls = 0;
    page.on('request', (request) => void (polls += Number(request.url().includes('/v1/consumers'))));
    await polled(page);
    await polled(page);
    expect(polls).toBe(0);
  });

  test('the log shows the records only with their prefix, and a filter ends a pause', async () => {
    await says('logs', 'item/1');
    expect((await keys()).join()).not.toContain('_mokka/');
    await filter('_mokka/');
    await says('logs', '_mokka/consumers/');
    await page.click('#pause');
    await filter('order/');
    await page.locator('#logs li').nth(2).waitFor();
    expect(await keys()).toEqual(['order/1', 'order/2', 'order/1']);
  });

  test('the log shows the last logs of users among thousands of records and a trim, also after a reload', async () => {
    await says('logs', 'order/2');
    const expected = ['last', ...(await keys())];
    const marks = Array.from({ length: 3000 }, () => ({ key: '_mokka/consumers/old#marks', value: '{}' }));
    await log.appendMany(marks);
    await log.trim(1, { force: true });
    await log.appendMany(marks);
    await log.append('last', 'of all');
    await says('logs', 'of all');
    expect(await keys()).toEqual(expected);
    await page.reload();
    await says('logs', 'of all');
    expect(await keys()).toEqual(expected.slice(0, -1));
  });

  test('the pairs have full pages without records, and show those with their prefix', async () => {
    const names = Array.from({ length: 120 }, (_, at) => `${100 + at}`);
    const own = ['A', ...names.slice(0, 60).map((name) => `a${name}`)];
    const records = names.map((name) => `_mokka/consumers/old#failing/${name}`);
    await Promise.all([...own, ...records].map((key) => log.kv().put(key, '{}')));
    const listed = (): Promise<string[]> => page.locator('#pair-rows .key').allTextContents();
    await page.click('#pairs-link');
    await says('pairs-note', /^Page 1\. 50 pairs/);
    expect(await listed()).toEqual(own.slice(0, 50));
    await page.click('#pairs-next');
    await says('pairs-note', 'Page 2');
    expect(await listed()).toEqual(own.slice(50));
    await page.fill('#prefix', '_mokka/');
    await page.keyboard.press('Enter');
    await says('pair-rows', 'mailer#control');
  });

  test.each([/^Edit/, /^Delete/, /^New pair/])('%s warns of a record', async (name) => {
    await page.click('#pairs-link');
    await says('pairs-note', 'as of');
    await page.fill('#prefix', '_mokka/consumers/mailer#control');
    await page.keyboard.press('Enter');
    await says('pairs-note', '1 pair with the prefix');
    await page.getByRole('button', { name }).click();
    await says('pair-warning', 'repeat or lose events');
  });

  describe('with a consumer that is changed', () => {
    const HOUR_MS = 3_600_000;
    let calls: string[];
    let isMended: boolean;
    let stop: () => Promise<void>;
    let name = 'jobs';

    /** Starts a new consumer, whose events die or wait as their values say, and returns their first index. */
    async function begin(values: string[]): Promise<number> {
      [calls, isMended, name] = [[], false, `${name}+`];
      await log.appendMany(values.map((value, at) => ({ key: `${name}/${at}`, value })));
      ({ stop } = consume(log, name, { keyPrefix: `${name}/`, onError: ignore }, ({ value }) => {
        calls.push(value);
        if (isMended) return;
        throw value === 'dead' ? new GiveUp(MARKUP) : new RetryLater(HOUR_MS, { allKeys: value === 'all' });
      }));
      await page.click('#consumers-link');
      const dead = values.filter((value) => value === 'dead').length;
      await says('consumer-rows', new RegExp(`jobs.*0${values.length - dead}${dead}`));
      await choose(name);
      await page.locator('#event-rows tr').first().waitFor();
      return Number((await page.textContent('#event-rows button'))?.slice(1));
    }
    afterEach(async () => {
      await stop();
      await removeConsumer(log, name);
    });

    const press = (label: string): Promise<void> =>
      page.getByRole('button', { name: label, exact: true }).click();
    const statusOf = async () => (await listConsumers(log, { name })).consumers[0];
    const rows = (): Promise<number> => page.locator('#event-rows tr').count();

    test('paused and dead events each have pages of their own', async () => {
      await begin([...Array<string>(51).fill('later'), ...Array<string>(52).fill('dead')]);
      for (const [kind, text, rest] of [
        ['dead', /1 attempt\sdied 2/, 2],
        ['paused', /until 2/, 1],
      ] as const) {
        await page.selectOption('#event-kind', kind);
        await says('event-note', new RegExp(`^${50 + rest} ${kind} events`));
        await says('event-rows', text);
        expect(await rows()).toBe(50);
        await press('Next');
        await says('event-note', 'Page 2');
        expect([await rows(), await page.getAttribute('#event-next', 'aria-disabled')]).toEqual([
          rest,
          'true',
        ]);
      }
      await press('Previous');
      await says('event-note', /^51 paused/);
    });

    test('a dead event is skipped or retried only after a confirmation, and so are all', async () => {
      const index = await begin(['dead', 'dead', 'dead', 'dead']);
      isMended = true;
      await press(`Skip #${index + 3}`);
      await press('Cancel');
      await press(`Skip #${index}`);
      await says('change-question', `Drop the event #${index}?`);
      await press('Confirm');
      await says('event-note', '3 dead events');
      await press(`Retry #${index + 1}`);
      await press('Confirm');
      await says('event-note', '2 dead events');
      await press('Retry all dead');
      await press('Confirm');
      await says('change-result', 'will run 2 dead events again');
      await says('event-note', 'No event is dead');
      expect(calls).toHaveLength(7);
    });

    test('a pause of all keys is shown with its end, and Retry now ends it', async () => {
      await begin(['all']);
      await says('consumer-rows', 'starts no call until 2');
      await says('event-rows', ', all keys');
      isMended = true;
      await press('Retry now');
      await says('change-question', 'wait for a later time');
      await press('Confirm');
      await says('event-note', 'No event is paused');
    });

    test('the keyboard alone pauses, resumes and resets it on a narrow screen', async () => {
      await page.setViewportSize(NARROW);
      const index = await begin(['dead']);
      await focusByTab(page, 'change-pause');
      await page.keyboard.press('Enter');
      await says('consumer-rows', 'is paused since 2');
      await says('change-pause', 'Resume');
      expect([await overflowing(page), await page.locator('img').count()]).toEqual([[], 0]);
      await page.keyboard.press('Enter');
      await says('change-result', 'goes on');
      await focusByTab(page, 'change-reset');
      await page.keyboard.press('Enter');
      await page.keyboard.type(`#${index + 1}\n`);
      await says('change-result', `begins anew at #${index + 1}`);
      expect([await statusOf(), await focused(page)]).toMatchObject([
        { pausedAt: null, deadEvents: 0 },
        'event-title',
      ]);
    });

    test('a refused reset says why, and Remove appears once no instance runs', async () => {
      await begin(['dead']);
      await press('Reset');
      await page.keyboard.type('99999999\n');
      await says('change-result', /was not changed: .*give an index from/);
      expect(await page.isVisible('#change-remove')).toBe(false);
      await stop();
      await press('Remove');
      await press('Confirm');
      await says('change-result', 'is removed');
      await page.locator('#event-section').waitFor({ state: 'hidden' });
    });

    test('a change without an answer is not reported as refused', async () => {
      await begin(['dead']);
      await page.route(/\/v1\/consumers\/pause/, (route) => route.abort());
      await press('Pause');
      await says('change-result', 'may or may not have been changed');
    });

    test('a token that may only read gets the events and the reason, but no button for a change', async () => {
      await begin(['dead']);
      await press('Reset');
      await page.goto(`${address()}/#token=${await http.createToken('--scope', 'read')}`);
      await choose(name);
      await says('event-rows', MARKUP_SHOWN);
      await page.getByText('A change needs the scope append').waitFor();
      expect(await page.getByRole('button', { name: /^(Pause|Retry|Skip|Reset|Confirm)/ }).count()).toBe(0);
    });
  });

  test('a node without a quorum still shows its last logs, and says why it lists no consumers', async () => {
    await log.append('item/1', 'changed');
    await says('logs', 'item/1');
    for (const node of http.cluster.running.slice(1)) await node.kill();
    await says('leader', 'No leader');
    await page.reload();
    await says('logs', 'item/1');
    await page.click('#consumers-link');
    await says('consumers-problem', /leader|quorum/);
  });
});
