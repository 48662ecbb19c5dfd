/** Programs in Chromium: their logs, payloads and states in the explorer, and their logs in a report. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { counterProject } from '../programs/tools/project.ts';
import { chromiumPath, openPage } from '../report/chromium.ts';
import { openBrowser } from '../support/explorer/served-explorer.ts';
import { patiently } from '../support/patience.ts';
import { makeExplorerFolder } from './shared-page.ts';

test.skipIf(chromiumPath === undefined)('a log is shown as text, and leads to its steps (needs Chromium)', async () => {
  const folder = makeExplorerFolder({});
  onTestFinished(() => folder.end());
  cpSync(counterProject(), folder.path, { recursive: true });
  await folder.command('run', 'counter.yaml', '--set', 'network.latency=10ms');
  const { address, stop } = await folder.serve('runs/counter/1');
  onTestFinished(stop);
  const browser = await openBrowser();
  onTestFinished(() => browser.close());
  const page = await openPage(browser, { viewport: { width: 1_400, height: 900 } });
  await page.goto(address);
  const lines = page.getByRole('list', { name: 'Log' }).getByRole('button');
  await expect.poll(() => lines.first().innerText(), patiently).toContain('server-00 listening <b>now</b>');
  await page.getByLabel('Filter the log').fill('READ 0');
  await expect.poll(() => lines.first().innerText(), patiently).toContain('read 0 for /add/0');
  await lines.first().click();
  const inspector = page.getByRole('article');
  await expect.poll(() => inspector.innerText(), patiently).toContain('print read 0 for /add/0');
  const text = await inspector.innerText();
  expect(text).toContain('GET /add/0 HTTP/1.1\nHost: server-00');
  expect(text).toMatch(/lastLine .*→ read 0 for/u);
  expect(text).not.toContain('journal');
  await page.getByLabel('Log of').selectOption('client-00');
  await expect.poll(() => lines.count(), patiently).toBe(0);

  await page.goto(pathToFileURL(join(folder.path, 'runs/counter/1/report.html')).href);
  await page.getByLabel('Filter the logs').fill('listening');
  expect(await page.locator('.log > div > div:visible').allInnerTexts()).toEqual([
    expect.stringContaining('listening <b>now</b>'),
  ]);
});
