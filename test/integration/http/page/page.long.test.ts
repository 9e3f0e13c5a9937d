import { readFileSync } from 'node:fs';
import path from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { HTTP_PORT_OFFSET, SHARED_TOKEN_NAME } from '../../../../src/config/httpConfig';
import { packageVersion } from '../../../../src/system/packageVersion';
import { MOKKA_CLUSTER } from '../../../support/processes/programs';
import { runToEnd } from '../../../support/processes/StartedProgram';
import { Cluster, SERVES_WITHIN_MS } from '../../../support/cluster/Cluster';
import { until } from '../../../support/until';
import { CHROMIUM, startBrowser, WITHOUT_BROWSER } from '../../../../scripts/transcripts/chromium';
import { brokenNumbers, faintOf, isDark, overflowing } from './looks';
import { focusByTab, NARROW, openPage as openPageIn, WIDE } from './openPage';

/** A browser's viewport on a screen of 1366 by 768. */
const LAPTOP = { width: 1366, height: 620 };
const NASTY = '<img src=x onerror="document.title=1">\u0007\u001b[31m\u202e<script>document.title=1</script>';

let cluster: Cluster;
let token: string;
beforeAll(async () => {
  cluster = await Cluster.started();
  token = readFileSync(path.join(cluster.dataDirectory, SHARED_TOKEN_NAME), 'utf8').trim();
});
afterAll(() => cluster.end());

function addressOf(node: number): string {
  return `http://127.0.0.1:${cluster.startPort + HTTP_PORT_OFFSET + node}`;
}

describe('the files of the page', () => {
  test('are served without a token or log position, under a strict content security policy', async () => {
    const answer = await fetch(`${addressOf(0)}/`);
    expect(answer.status).toBe(200);
    expect(Object.fromEntries(answer.headers)).toMatchObject({
      'content-type': 'text/html; charset=utf-8',
      'content-security-policy':
        "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'",
      'x-content-type-options': 'nosniff',
      'referrer-policy': 'no-referrer',
    });
    expect(answer.headers.has('mokka-since')).toBe(false);
    const html = await answer.text();
    expect(html).not.toMatch(/<style|style=|\son\w+=|<script(?![^>]*src=)/);
    const files = [...html.matchAll(/(?:src|href)="(\/[^"]+)"/g)].map(([, file = '']) => file);
    expect(files.length).toBeGreaterThan(2);
    for (const file of files) expect((await fetch(`${addressOf(0)}${file}`)).status).toBe(200);
  });

  test.each(['tsconfig.json', 'nothing.js', '..%2fHttpServer.js', 'constructor'])(
    'do not include %s, which gets 404',
    async (file) => {
      expect((await fetch(`${addressOf(0)}/page/${file}`)).status).toBe(404);
    },
  );
});

// All of it needs a browser; the reason is in the title, which jest prints for skipped tests.
(CHROMIUM === null ? describe.skip : describe)(`in a browser${WITHOUT_BROWSER}`, () => {
  let browser: Browser;
  beforeAll(async () => (browser = await startBrowser()));
  afterAll(() => browser.close());

  /** What a page did that it must not. */
  let faults: string[];
  afterEach(() => expect(faults).toEqual([]));
  beforeEach(() => (faults = []));

  const openPage = (address: string): Promise<Page> => openPageIn(browser, address, faults);

  async function push(key: string, value: string): Promise<void> {
    const answer = await fetch(`${addressOf(0)}/v1/log`, {
      method: 'POST',
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
      body: JSON.stringify({ key, value }),
    });
    expect(answer.status).toBe(201);
  }

  /** The log in the list that has this text. */
  async function comes(page: Page, text: string): Promise<void> {
    await page.locator('#logs li', { hasText: text }).first().waitFor();
  }

  test('asks for a token, explains a wrong one, and keeps the right one out of the URL', async () => {
    const page = await openPage(`${addressOf(0)}/`);
    await page.getByLabel('Token', { exact: true }).fill('no-such-token');
    await page.keyboard.press('Enter');
    await page.getByText('this node does not know the token').waitFor();
    await page.getByLabel('Token', { exact: true }).fill(token);
    await page.keyboard.press('Enter');
    await page.getByText(/^Node \d leads, term \d+$/).waitFor();
    expect(await page.locator(':focus').textContent()).toBe('Log');
    await page.close();
    const other = await openPage(`${addressOf(1)}/#token=${token}`);
    await other.getByText('connected to node 1').waitFor();
    expect(other.url()).toBe(`${addressOf(1)}/`);
    await other.reload();
    await other.getByText('connected to node 1').waitFor();
    const link = other.getByRole('link', { name: 'node 2' });
    expect(await link.getAttribute('href')).toBe(`${addressOf(2)}/`);
    await link.click();
    await other.getByText('connected to node 2').waitFor();
    await other.close();
  });

  test('a log can be added, seen in the list and looked up by keyboard alone', async () => {
    const page = await openPage(`${addressOf(0)}/#token=${token}`);
    const leader = await cluster.leader();
    await page.getByRole('heading', { name: `Node ${leader.options.index} leads` }).waitFor();
    await page.locator('#add-key').waitFor();
    await focusByTab(page, 'add-key');
    await page.keyboard.type('typed');
    await page.keyboard.press('Tab');
    await page.keyboard.type('by hand');
    await page.keyboard.press('Enter');
    await page.getByText(/^Added \w+ as #\d+\.$/).waitFor();
    await comes(page, 'by hand');
    const added = (await page.locator('#add-result').textContent()) ?? '';
    await focusByTab(page, 'look-index');
    await page.keyboard.type(/\d+/.exec(added)?.[0] ?? '');
    await page.keyboard.press('Enter');
    const shown = page.locator('#look-entry');
    await shown.getByText('by hand').waitFor();
    expect(await shown.textContent()).toContain('keytyped');
    await page.close();
  });

  test.each([
    [507, 'STORE_FULL'],
    [403, 'FORBIDDEN'],
  ])(
    'a refusal (%i) after an unanswered attempt is shown as an unknown outcome, and a retry stores the log once',
    async (status, code) => {
      const page = await openPage(`${addressOf(0)}/#token=${token}`);
      let tries = 0;
      await page.route('**/v1/log', async (route) => {
        // The first is stored, and its answer lost.
        if (++tries === 1) {
          await route.fetch();
          await route.abort();
        } else if (tries === 2) await route.fulfill({ status, json: { code, detail: 'it was refused' } });
        else await route.continue();
      });
      await page.locator('#add-key').fill(code);
      await page.locator('#add-value').fill('once');
      await page.keyboard.press('Enter');
      await page.getByText('The log may have been added, because one try got no answer.').waitFor();
      await page.locator('#add-value').press('Enter');
      await page.getByText(/^Added \w+ as #\d+\.$/).waitFor();
      const answer = await fetch(`${addressOf(0)}/v1/keys/${code}/log`, {
        headers: { authorization: `Bearer ${token}` },
      });
      expect(((await answer.json()) as { logs: unknown[] }).logs).toHaveLength(1);
      await page.close();
    },
  );

  /** Makes a token with a command, and waits until the node knows it. */
  async function tokenFrom(command: string): Promise<string> {
    const words = command.replace(/^npx mokka-cluster /, '').split(' ');
    const { stdout } = await runToEnd([process.execPath, ...MOKKA_CLUSTER, ...words], {
      env: { ...process.env, DATA_DIR: cluster.dataDirectory },
    });
    const made = stdout.trim();
    await until(SERVES_WITHIN_MS, 'the node knows the token', async () => {
      const { status } = await fetch(`${addressOf(0)}/v1/info`, {
        headers: { authorization: `Bearer ${made}` },
      });
      return status === 200 ? true : undefined;
    });
    return made;
  }

  test('the command shown on the token form creates a token that the page accepts', async () => {
    const page = await openPage(`${addressOf(0)}/`);
    const command = await page.locator('#token-form code').first().innerText();
    await page.getByLabel('Token', { exact: true }).fill(await tokenFrom(command));
    await page.keyboard.press('Enter');
    await page.locator('#add-key').waitFor();
    await page.close();
  });

  test('the focus ring of a field does not cover its label', async () => {
    const page = await openPage(`${addressOf(0)}/#token=${token}`);
    await page.locator('#add-key').waitFor();
    for (const id of ['key', 'look-index', 'add-key', 'add-value']) {
      await focusByTab(page, id);
      const [textEnds, ringBegins] = await page.evaluate<[number, number]>(`(() => {
        const field = document.activeElement;
        const { outlineWidth, outlineOffset } = getComputedStyle(field);
        const text = document.createRange();
        text.selectNodeContents(field.labels[0]);
        const ring = parseFloat(outlineWidth) + parseFloat(outlineOffset);
        return [text.getBoundingClientRect().bottom, field.getBoundingClientRect().top - ring];
      })()`);
      expect(textEnds).toBeLessThanOrEqual(ringBegins);
    }
    await page.close();
  });

  test('hides the add form for a read-only token', async () => {
    const reader = await tokenFrom('npx mokka-cluster token create --scope read --name reader');
    const page = await openPage('about:blank');
    const asked = page.waitForResponse((response) => response.status() === 403);
    await page.goto(`${addressOf(0)}/#token=${reader}`);
    await asked;
    await page.getByText(/^Node \d leads/).waitFor();
    expect(await page.locator('#add-key').isVisible()).toBe(false);
    await page.close();
  });

  test('shows no new logs while paused, and resumes after the last one shown', async () => {
    const page = await openPage(`${addressOf(0)}/#token=${token}`);
    await push('pause', 'before');
    await comes(page, 'before');
    const button = page.getByRole('button', { name: 'Pause', exact: true });
    await button.press('Space');
    await page.getByText('Paused: new logs are not shown.').waitFor();
    await push('pause', 'meanwhile');
    // Two polls of the node later it would be there.
    for (let polls = 0; polls < 2; polls++) await page.waitForResponse(/\/v1\/status$/);
    expect(await page.locator('#logs li', { hasText: 'meanwhile' }).count()).toBe(0);
    expect(await button.getAttribute('aria-pressed')).toBe('true');
    await button.press('Space');
    await comes(page, 'meanwhile');
    expect(await page.locator('#logs li', { hasText: 'before' }).count()).toBe(1);
    await page.close();
  });

  test('shows markup in a log as text, and shortens a long value until the whole is requested', async () => {
    const page = await openPage(`${addressOf(0)}/#token=${token}`);
    await push('<b>key</b>', NASTY);
    await push('long', `${'x'.repeat(5000)}end`);
    await comes(page, 'long');
    const nasty = page.locator('#logs li', { hasText: '<b>key</b>' });
    expect(await nasty.locator('.value').textContent()).toBe(
      '<img src=x onerror="document.title=1">\\x07\\x1b[31m\\u202e<script>document.title=1</script>',
    );
    expect(await page.locator('#logs img, #logs b, #logs script').count()).toBe(0);
    const long = page.locator('#logs li', { hasText: 'xxx' });
    expect(await long.textContent()).not.toContain('end');
    await long.getByRole('button', { name: 'whole' }).press('Enter');
    await page.locator('#look-entry').getByText('xend').waitFor();
    await page.close();
  });

  test('shows ten logs on a laptop without scrolling', async () => {
    for (let log = 1; log <= 10; log++) await push('laptop', `row ${log}`);
    const page = await openPage(`${addressOf(0)}/#token=${token}`);
    await page.setViewportSize(LAPTOP);
    await page.locator('#add-key').waitFor();
    await comes(page, 'row 10');
    const bottom = "document.querySelectorAll('#logs li')[9].getBoundingClientRect().bottom";
    expect(await page.evaluate(bottom)).toBeLessThanOrEqual(LAPTOP.height);
    await page.close();
  });

  test.each([NARROW, WIDE])('nothing overflows a window of width $width', async (size) => {
    const page = await openPage(`${addressOf(0)}/#token=${token}`);
    await page.setViewportSize(size);
    await push('k'.repeat(300), 'v'.repeat(5000));
    await comes(page, 'vvv');
    await page.locator('#logs li', { hasText: 'vvv' }).first().getByRole('button', { name: 'whole' }).click();
    await page.locator('#look-entry').getByText('hash').waitFor();
    await page.locator('#logs li', { hasText: 'vvv' }).first().getByRole('button', { name: 'kkk' }).click();
    await page.locator('#key-entry').getByText('hash').waitFor();
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(size.width);
    expect(await overflowing(page)).toEqual([]);
    await page.close();
  });

  test.each([360, 390, 1400])('no address breaks inside a number in a window of width %i', async (width) => {
    const page = await openPage(`${addressOf(0)}/#token=${token}`);
    await page.setViewportSize({ ...WIDE, width });
    const hosts = [
      '192.168.100.200',
      '[2001:4860:4860:1234:5678:1234:5678:8888]',
      'log-10.eu.example.internal',
    ];
    const answer = await fetch(`${addressOf(0)}/v1/status`, {
      headers: { authorization: `Bearer ${token}` },
    });
    const members = ((await answer.json()) as { members: object[] }).members.map((member, at) => {
      const address = `${hosts[at] ?? ''}:20000`;
      return { ...member, address, reachable: false, reason: `${address} refuses connections` };
    });
    await page.route('**/v1/status', (route) => route.fulfill({ json: { members } }));
    await page.getByText('192.168.100.200:20000 refuses').waitFor();
    await push('order/1234567890', 'placed');
    await comes(page, 'order/1234567890');
    expect([await brokenNumbers(page, '#members *, #logs .key'), await overflowing(page)]).toEqual([[], []]);
    await page.unrouteAll({ behavior: 'ignoreErrors' });
    await page.close();
  });

  test.each(['light', 'dark'] as const)(
    'text has enough contrast in the %s color scheme',
    async (colorScheme) => {
      const page = await openPage(`${addressOf(0)}/#token=${token}`);
      await page.emulateMedia({ colorScheme });
      await comes(page, '#1');
      const names = ['body', '.hint', '.well', 'a', 'th', 'label', 'button', '#pause', '.at'];
      expect(await faintOf(page, names)).toEqual([]);
      expect(await isDark(page)).toBe(colorScheme === 'dark');
      await page.close();
    },
  );

  test('shows the level of the cluster only when it is above 0', async () => {
    const page = await openPage(`${addressOf(0)}/#token=${token}`);
    await page.getByText('No problem.').waitFor();
    expect(await page.locator('#level').textContent()).toBe('');
    // This cluster has no level yet, so the answer gets one on its way to the page.
    await page.route('**/v1/info', async (route) => {
      const response = await route.fetch();
      await route.fulfill({ response, json: { ...((await response.json()) as object), level: 1 } });
    });
    await page
      .getByText('The cluster has level 1: it uses features that some earlier releases do not know.')
      .waitFor();
    await page.unrouteAll({ behavior: 'wait' });
    await page.close();
  });

  // It raises the level, so it comes after the test of that.
  test('shows the range of its transaction with a log that is looked up', async () => {
    const answer = await fetch(`${addressOf(0)}/v1/transaction`, {
      method: 'POST',
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
      body: JSON.stringify({ logs: ['a', 'b'].map((key) => ({ key, value: 'together' })) }),
    });
    const { logs } = (await answer.json()) as { logs: [{ index: number }] };
    const first = logs[0].index;
    const page = await openPage(`${addressOf(0)}/#token=${token}`);
    await comes(page, 'together');
    await page.locator('#look-index').fill(String(first));
    await page.keyboard.press('Enter');
    const shown = page.locator('#look-entry');
    await shown.getByText('together').waitFor();
    expect(await shown.textContent()).toContain(`transactionlogs ${first} to ${first + 1}`);
    await page.close();
  });

  test('shows nothing green while its node is frozen, and no problem again after that', async () => {
    const own = await cluster.leader();
    const page = await openPage(`${addressOf(own.options.index)}/#token=${token}`);
    await page.getByText('No problem.').waitFor();
    const colours = "[...document.querySelectorAll('.well')].map((each) => getComputedStyle(each).color)";
    const [green] = await page.evaluate<string[]>(colours);
    own.signalGroup('SIGSTOP');
    try {
      await page.getByText('The state of the cluster is not known.').waitFor();
      expect(await page.evaluate(colours)).not.toContain(green);
      expect(await page.textContent('#leader')).toBe('Lost this node');
    } finally {
      own.signalGroup('SIGCONT');
    }
    await page.getByText('No problem.').waitFor();
    await page.close();
  });

  test('counts its node as lost when a poll has had no answer for 3 s', async () => {
    const page = await openPage('about:blank');
    await page.clock.install({ time: 0 });
    await page.clock.pauseAt(3_600_000);
    await page.route('**/v1/status', () => undefined);
    const asked = page.waitForRequest('**/v1/status');
    await page.goto(`${addressOf(0)}/#token=${token}`);
    await asked;
    await page.clock.runFor(3000);
    expect(await page.textContent('#leader')).toBe('Lost this node');
    await page.close();
  });

  test('shows a node that is down, the cluster’s problem, and the loss and return of its own node', async () => {
    const own = await cluster.leader();
    const page = await openPage(`${addressOf(own.options.index)}/#token=${token}`);
    await page.getByText('No problem.').waitFor();
    const [first, second] = cluster.running.filter((node) => node !== own);
    if (first === undefined || second === undefined) throw new Error('two followers run');
    await first.kill();
    const row = page.getByRole('row', { name: `node ${first.options.index}` });
    await row.getByRole('cell', { name: /^no\b/ }).waitFor();
    expect(await row.textContent()).toContain(`version ${packageVersion()}`);
    await page
      .getByText(`Logs can be added, though this node does not reach node ${first.options.index}.`)
      .waitFor();
    await second.kill();
    await page.getByText(/^Problem: 1 of 3 members are reachable and 2 are needed/).waitFor();
    await own.kill();
    await page.getByText(/^Lost this node: .*Trying again every few seconds/).waitFor();
    expect(await page.textContent('#problem')).toBe('The state of the cluster is not known.');
    for (const node of [own, first, second]) cluster.start(node.options.index);
    await cluster.leader();
    await page.getByText(`connected to node ${own.options.index}`).waitFor();
    await push('after', 'it came back');
    await comes(page, 'it came back');
    const indexes = await page.locator('#logs li span:first-child').allTextContents();
    expect(new Set(indexes).size).toBe(indexes.length);
    await page.close();
  });
});
