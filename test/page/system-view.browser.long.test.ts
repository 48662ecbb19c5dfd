/** A system's own view in Chromium: the chain of a run with forks, slashings and proofs. */
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { chromiumPath, launchChromium, openPage } from '../report/chromium.ts';
import { forksAndProofs } from '../support/explorer/explorer-scenarios.ts';
import type { ExplorerFolder, ServedExplorer } from '../support/explorer/served-explorer.ts';
import { patiently } from '../support/patience.ts';
import { makeExplorerFolder } from './shared-page.ts';

let folder: ExplorerFolder;
let served: ServedExplorer;
let browser: Browser;
let page: Page;
const said: string[] = [];

const button = (name: string, within: Page | Locator = page): Locator =>
  within.getByRole('button', { name, exact: true });
const part = (name: string): Locator => page.getByRole('region', { name, exact: true });
const heading = (name: string): Promise<void> => page.getByRole('heading', { name, level: 2, exact: true }).waitFor();

async function setUp(): Promise<void> {
  folder = makeExplorerFolder({ forks: forksAndProofs });
  expect(await folder.run('forks')).toBe('pass');
  served = await folder.serve();
  browser = await launchChromium(chromiumPath!);
  page = await openPage(browser, { viewport: { width: 1_300, height: 850 } });
  page.on('console', (message) => void said.push(message.text()));
  page.on('pageerror', (error) => void said.push(error.message));
}

describe.skipIf(chromiumPath === undefined)('the chain in the explorer (needs Chromium)', () => {
  beforeAll(setUp);
  beforeEach(async () => {
    await page.goto('about:blank');
    await page.goto(served.address);
    await button('Chain').click();
  });
  afterEach(() => {
    if (said.length > 0) throw new Error(`the page wrote to its console: ${said.splice(0).join('; ')}`);
  });
  afterAll(async () => {
    await browser.close();
    await served.stop();
    folder.end();
  });

  it('draws a fork below the chain, and leads from it to a vote and to its event', async () => {
    const [parent, fork] = [button('view 0.2: block 2, final'), button('view 0.3: block 3, abandoned')];
    const [above, below] = [(await parent.boundingBox())!, (await fork.boundingBox())!];
    expect([below.x > above.x + above.width, below.y > above.y + above.height]).toEqual([true, true]);
    await fork.click();
    await heading('View 3 of epoch 0');
    await part('Votes')
      .getByRole('row', { name: /^validator-01/u })
      .getByRole('button')
      .click();
    await page.locator('aside .lead', { hasText: 'validator-01' }).waitFor();
    await button('Events').click();
    await page.getByRole('img', { name: /Space-time diagram/u }).waitFor();
    await button('Chain').click();
    await heading('View 3 of epoch 0');
  });

  it('pages the tree and the tables, and filters rows', async () => {
    await button('Last', part('Blocks by epoch and view')).click();
    await button('view 0.3: nullified').waitFor({ state: 'detached' });
    await button('Transactions').click();
    await button('Next', part('Transactions')).click();
    await part('Transactions').getByText(/^26–/u).waitFor();
    await button('Proofs').click();
    await page.getByLabel('Filter rows').fill('byzantine');
    await part('Verified').getByText('No row matches the filter.').waitFor();
    expect(await part('Refused').innerText()).toContain('validator-06 (Byzantine)');
  });

  it('keeps its page in the address, and goes back with the browser', async () => {
    await button('Validators').click();
    await expect.poll(() => page.url(), patiently).toContain('tab=chain&page=validators');
    await button('validator-05', part('Slashings')).click();
    await expect.poll(() => page.url(), patiently).toContain('page=account/');
    await page.reload();
    await heading('Account validator-05');
    expect(await page.locator('.pages .facts').innerText()).toMatch(/bonded stake\s+9,500/u);
    await page.goBack();
    await heading('Validators');
  });
});
