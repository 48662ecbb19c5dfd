/** A failure opens on the same story in a hunt's page, a run's report and the explorer, on a laptop's screen. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, onTestFinished, test, vi } from 'vitest';
import { readPlace } from '../../page/state/address.ts';
import { chromiumPath, openPage } from '../report/chromium.ts';
import { openBrowser } from '../support/explorer/served-explorer.ts';
import { patiently } from '../support/patience.ts';
import { makeExplorerFolder } from './shared-page.ts';

const hasty = ['examples/lease/lease.yaml', '--set', 'lease.answer=beforeSaving'];
const viewport = { width: 1_366, height: 768 };

test.skipIf(chromiumPath === undefined)('all three pages open on the story (needs Chromium)', async () => {
  vi.stubEnv('ORRERY_STORY_SECONDS', '600');
  onTestFinished(() => void vi.unstubAllEnvs());
  const folder = makeExplorerFolder({});
  onTestFinished(() => folder.end());
  await folder.command('hunt', ...hasty, '--seeds', '5..5', '--jobs', '1', '--out', 'hunted');
  await folder.command('run', ...hasty, '--seed', '5');
  const { address, stop } = await folder.serve('runs/lease/5');
  onTestFinished(stop);
  const browser = await openBrowser();
  onTestFinished(() => browser.close());
  const page = await openPage(browser, { viewport });

  const files = ['hunted', 'runs/lease/5'].map((name) => pathToFileURL(join(folder.path, name, 'report.html')).href);
  const steps = page.getByRole('list', { name: 'Steps of the story' });
  const stories = new Set<string | null>();
  for (const url of [...files, address]) {
    await page.goto(url);
    const [what, needs] = [page.locator('.what').first(), page.locator('.story-needs')];
    expect(await what.innerText()).toContain('a lease has one borrower');
    expect(await needs.innerText()).toMatch(/^Needed .*kill lease-keeper-00/u);
    for (const part of [what, needs, page.getByRole('img', { name: 'Diagram of the story' })]) {
      const { y, height } = (await part.boundingBox())!;
      expect(y + height).toBeLessThan(viewport.height);
    }
    stories.add(await steps.textContent());
  }
  expect(stories.size).toBe(1);

  // Lease 9 is lent at 3.43 s, and again at 3.82 s.
  const readView = () => readPlace(new URL(page.url()).hash).view;
  await expect.poll(readView, patiently).toBeDefined();
  expect(readView()!.from).toBeGreaterThan(3_000_000);
  expect(readView()!.to).toBeLessThan(4_200_000);

  await steps.locator('li', { hasText: 'LOSES lease=9' }).getByRole('button').click();
  await page.getByRole('heading', { name: 'restored', exact: true }).waitFor();
  await page.getByRole('button', { name: 'Show the story' }).click();
  await steps.waitFor();
  // A browser does not have the role files.
  expect(await page.getByRole('button', { name: 'Repeat it in this browser' }).count()).toBe(0);
});
