import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { connect } from '../../src/client';
import { HTTP_PORT_OFFSET, SHARED_TOKEN_NAME } from '../../src/config/httpConfig';
import { startBrowser } from './chromium';
import { ALL_THREE, inWorkspace } from './record';
import { Terminal } from './Terminal';

const LOGS = [
  ['super', 'test'],
  ['color', 'dark blue'],
  ...[1041, 1042, 1043, 1044].flatMap(
    (order) =>
      [
        [`order/${order}`, `{"state":"placed","items":${1 + (order % 3)}}`],
        [`order/${order}`, '{"state":"paid"}'],
        [`order/${order}`, '{"state":"shipped"}'],
      ] as const,
  ),
] as const;

/** Between two logs, so that the page has a rate to draw. */
const PAUSE_MS = 400;

/** The whole page of a node of `npm start`, as a PNG. */
export function takeScreenshot(startPort: number): Promise<Buffer> {
  return inWorkspace(async (workspace) => {
    const terminal = await Terminal.open(workspace, 'page', { START_PORT: String(startPort) });
    terminal.type('npm start --silent');
    await terminal.shows(ALL_THREE);
    const address = `http://127.0.0.1:${startPort + HTTP_PORT_OFFSET}`;
    const token = readFileSync(join(workspace.directory, 'data', SHARED_TOKEN_NAME), 'utf8').trim();
    const browser = await startBrowser();
    const log = connect({ endpoints: [address], token });
    try {
      const page = await browser.newPage({ viewport: { width: 1200, height: 600 } });
      await page.goto(`${address}/#token=${token}`);
      for (const [key, value] of LOGS) {
        await pause(PAUSE_MS);
        await log.append(key, value);
      }
      await page.getByText(`#${LOGS.length}`).waitFor();
      await page.getByText('up to date').nth(2).waitFor();
      return await page.screenshot({ fullPage: true });
    } finally {
      await Promise.all([log.close(), browser.close()]);
    }
  });
}
