import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Page } from 'playwright-core';
import { connect, consume, type LogClient } from '../../src/client';
import { HTTP_PORT_OFFSET, SHARED_TOKEN_NAME } from '../../src/config/httpConfig';
import { startBrowser } from './chromium';
import { ALL_THREE, inWorkspace } from './record';
import { Terminal } from './Terminal';

const SETTINGS = { 'config/flags': '{"dark":true}', 'config/theme': 'dark blue', 'stock/coffee': '12' };

const WIDE = { width: 1200, height: 600 };
const NARROW = { width: 400, height: 720 };

/** Between two logs, so that the page has a rate to draw. */
const PAUSE_MS = 400;

/** Writes pictures of the page of a node of `npm start` into a folder. */
export function takeScreenshots(startPort: number, folder: string): Promise<void> {
  return inWorkspace(async (workspace) => {
    const terminal = await Terminal.open(workspace, 'page', { START_PORT: String(startPort) });
    terminal.type('npm start --silent');
    await terminal.shows(ALL_THREE);
    const address = `http://127.0.0.1:${startPort + HTTP_PORT_OFFSET}`;
    const token = readFileSync(join(workspace.directory, 'data', SHARED_TOKEN_NAME), 'utf8').trim();
    const browser = await startBrowser();
    const log = connect({ endpoints: [address], token });
    try {
      const page = await browser.newPage({ viewport: WIDE });
      await page.goto(`${address}/#token=${token}`);
      await page.getByText(`#${await fill(log)}`, { exact: true }).waitFor();
      await page.getByText('up to date').nth(2).waitFor();
      await page.screenshot({ path: join(folder, 'page.png'), fullPage: true });
      await takePairs(page, log, folder);
      await takeConsumers(page, log, folder);
    } finally {
      await Promise.all([log.close(), browser.close()]);
    }
  });
}

/** Adds logs of each kind, and returns the last index. */
async function fill(log: LogClient): Promise<number> {
  const pairs = log.kv();
  const order = (id: number, left: number) => (): Promise<unknown> =>
    log.transaction((tx) => {
      tx.kv().put('stock/tea', String(left));
      tx.append(`order/${id}`, 'placed');
    });
  const steps = [
    () => log.append('super', 'test'),
    ...Object.entries(SETTINGS).map(
      ([key, value]) =>
        () =>
          pairs.put(key, value),
    ),
    () => pairs.put('offers/tea', '10 %', { ttlMs: 1000 }),
    () => pairs.put('locks/billing', 'host-a', { ttlMs: 60_000 }),
    () => pairs.put('sessions/17', 'ann', { ttlMs: 3_600_000 }),
    () => pairs.delete('config/banner'),
    order(1041, 4),
    () => log.append('order/1041', 'paid'),
    order(1042, 3),
    () => log.append('order/1041', 'shipped'),
  ];
  for (const step of steps) {
    await pause(PAUSE_MS);
    await step();
  }
  return (await log.append('order/1042', 'paid')).index;
}

async function takePairs(page: Page, log: LogClient, folder: string): Promise<void> {
  await page.setViewportSize({ ...WIDE, height: 500 });
  await page.getByRole('link', { name: 'Pairs' }).click();
  const edit = page.getByLabel('Edit config/theme');
  await edit.waitFor();
  await page.screenshot({ path: join(folder, 'pairs.png') });
  await page.setViewportSize(NARROW);
  await edit.click();
  await page.getByLabel('Value to save').fill('light');
  await log.kv().put('config/theme', 'dark green');
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByRole('button', { name: 'Overwrite' }).waitFor();
  await page.screenshot({ path: join(folder, 'narrow.png') });
}

async function takeConsumers(page: Page, log: LogClient, folder: string): Promise<void> {
  const ignore = (): void => undefined;
  const search = consume(log, 'search', { keyPrefix: 'item/' }, ignore);
  await search.handled((await log.append('item/tea', 'added')).index);
  await search.stop();
  await log.append('item/coffee', 'added');
  consume(log, 'sales', { keyPrefix: 'order/' }, ignore);
  consume(log, 'mailer', { keyPrefix: 'order/', onError: ignore }, ({ key }) => {
    if (key === 'order/1041') throw new Error('550 mailbox unavailable');
  });
  await page.keyboard.press('Escape');
  await page.setViewportSize({ ...WIDE, height: 520 });
  await page.getByRole('link', { name: 'Consumers' }).click();
  await page.getByRole('button', { name: 'mailer', exact: true }).click();
  await page.locator('[data-label=state]', { hasText: '3 attempts' }).waitFor();
  await page.screenshot({ path: join(folder, 'consumers.png') });
}
