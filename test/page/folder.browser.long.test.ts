/**
 * From a hunt to a broken promise in Chromium: the lists of the folder, comparisons, and hunts that the page starts.
 */
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { chromiumPath, launchChromium, openPage } from '../report/chromium.ts';
import type { ExplorerFolder, ServedExplorer } from '../support/explorer/served-explorer.ts';
import { patiently } from '../support/patience.ts';
import { makeExplorerFolder } from './shared-page.ts';

const promise = 'one candidate leads a term';
const file = 'scenarios/split-brain.yaml';

let folder: ExplorerFolder;
let served: ServedExplorer;
let browser: Browser;
let page: Page;
let failingSeed: number;

const button = (name: string): Locator => page.getByRole('button', { name, exact: true });

async function setUp(): Promise<void> {
  const text = readFileSync('test/canaries/split-brain/split-brain.yaml', 'utf8').replace(
    './',
    `${resolve('test/canaries/split-brain')}/`,
  );
  folder = makeExplorerFolder({ 'split-brain': text });
  const results = await folder.command('hunt', file, '--seeds', '1..10', '--jobs', '1', '--json');
  failingSeed = Number(/"firstSeed":(\d+)/u.exec(results)![1]);
  await folder.command('shrink', file, '--seed', String(failingSeed));
  await folder.run('split-brain', '--seed', '900', '--set', 'nodes.candidate=5', '--set', 'chaos.kinds=[clock]');
  served = await folder.serve();
  browser = await launchChromium(chromiumPath!);
  page = await openPage(browser, { viewport: { width: 1_300, height: 850 } });
}

async function openLists(): Promise<void> {
  await page.goto('about:blank');
  await page.goto(served.address);
  await page.getByRole('img', { name: /Space-time diagram/u }).waitFor();
  await button('Runs').click();
}

async function hunt(seeds: string): Promise<void> {
  await page.getByLabel('seeds to hunt').fill(seeds);
  await button('Hunt').click();
}

describe.skipIf(chromiumPath === undefined)('the folder in the explorer (needs Chromium)', () => {
  beforeAll(setUp);
  beforeEach(openLists);
  afterAll(async () => {
    await browser.close();
    await served.stop();
    folder.end();
  });

  it('opens a failure of `orrery hunt` at its story, and names timers as their author did', async () => {
    await page
      .locator('.hunts > li', { hasText: 'seeds 1..10' })
      .getByRole('button', { name: promise })
      .first()
      .click();
    await page.locator('aside .story .what').click();
    const finding = page.locator('article.event').getByRole('group', { name: 'Broken expectation' });
    expect(await finding.innerText()).toContain(`at this event\n\n${promise}`);
    await finding.locator('li button').first().click();
    await finding.locator('li:first-child[aria-current]').waitFor();
    await page.getByLabel('Filter by kind or node').fill('timer ');
    await page.getByLabel('Previous event').click();
    await page.getByRole('heading', { name: /^timer \w+/u }).waitFor();
    expect(await page.locator('body').textContent()).not.toMatch(/xstate|\(machine\)/u);
    expect(readFileSync(join(folder.path, `runs/split-brain/${failingSeed}/report.html`), 'utf8')).not.toContain(
      'xstate.after',
    );
  });

  it('starts a shrunk scenario, filters runs, and compares two with different nodes', async () => {
    await page.getByRole('listbox').selectOption(`runs/split-brain/${failingSeed}.shrunk.yaml`);
    await button('Start').click();
    await expect
      .poll(() => page.locator('.head').innerText(), patiently)
      .toMatch(/split-brain-shrunk\s+seed \d+\s+fail/u);
    await button('Runs').click();
    const names = (): Promise<string[]> => page.locator('.runs tbody button').allInnerTexts();
    await page.getByLabel('Verdict').selectOption('pass');
    await expect.poll(names, patiently).toEqual(['split-brain/900']);
    await page.getByRole('checkbox', { name: /^Compare /u }).check();
    await page.getByLabel('Verdict').selectOption('');
    await page.getByLabel('Filter runs').fill('shrunk candidate');
    await expect.poll(names, patiently).toEqual([`split-brain-shrunk/${failingSeed}`]);
    await page.getByRole('checkbox', { name: /^Compare /u }).check();
    await button('Compare').click();
    expect(await page.getByLabel('Two runs').innerText()).toMatch(
      /nodes\s+5\s+[23].*findings\s+none\s+one candidate/su,
    );
    expect(await page.getByRole('img', { name: /Space-time diagram/u }).count()).toBe(2);
  });

  it('shows failures while a hunt runs, opens one, refuses a second hunt, and stops', async () => {
    const panel = page.getByRole('region', { name: 'Hunt' });
    await hunt('1001..100000');
    await panel.getByRole('button', { name: promise }).first().click();
    await page.locator('aside .story .finding').waitFor();
    expect(await panel.innerText()).toMatch(/running: \d+ of 99,?000 runs/u);
    await openLists();
    await hunt('1..10');
    expect(await page.getByRole('dialog').getByRole('alert').innerText()).toContain('a hunt is already running');
    await page.keyboard.press('Escape');
    await button('Stop').click();
    await panel.getByText(/^stopped: [\d,]+ runs?, [1-9]\d* failed/u).waitFor();
    await button('Runs').click();
    const earlier = /finished: 10 runs, \d+ failed/u.exec(await page.locator('.hunts').innerText())![0];
    await hunt('1..10');
    await panel.getByText(earlier).waitFor();
  });
});
