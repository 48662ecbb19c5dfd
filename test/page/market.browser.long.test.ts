/** The market in Chromium: the tab of a simulated run, and the pages of a live chain. */
import { readFileSync } from 'node:fs';
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { readJson } from '../apps/chain/cli/served-ledger.ts';
import { serve } from '../apps/market/cli/served-market.ts';
import { offer } from '../protocols/market/data-leases/test-leases.ts';
import { TestMarket } from '../protocols/market/test-market.ts';
import { chromiumPath, launchChromium, openPage } from '../report/chromium.ts';
import type { ExplorerFolder } from '../support/explorer/served-explorer.ts';
import { patiently } from '../support/patience.ts';
import { makeExplorerFolder } from './shared-page.ts';

const small = `name: small
nodes: { marketplace: 1 }
ledger: { market: { rules: 2, probationLeases: 2, plantRateBps: 10000, allowProfitableCheating: true } }
marketplace: { sponsors: 2, workers: 4, auditors: 4 }
market: { jobs: 8, steps: 8, tactics: { patient: false }, strategies: { workers: { lazy: 1 } } }
limits: { virtualTime: 6000s }
expect: [{ sometimes: a job was settled }]
`;

let folder: ExplorerFolder;
let browser: Browser;
let page: Page;
const errors: string[] = [];

const button = (name: string, within: Page | Locator = page): Locator =>
  within.getByRole('button', { name, exact: true });
const part = (name: string): Locator => page.getByRole('region', { name, exact: true });
const row = (table: string, text: string): Locator => part(table).getByRole('row').filter({ hasText: text }).first();
const numbersIn = async (cells: Locator): Promise<number[]> =>
  (await cells.allInnerTexts()).map((text) => Number(text.replaceAll(',', '')));

async function open(...words: string[]): Promise<string> {
  const { address, stop } = await folder.serve(...words);
  onTestFinished(stop);
  await page.goto(address);
  return address;
}

async function openLive() {
  const all = await serve(new TestMarket({ rules: 2 }));
  const job = all.market.assigned();
  all.publish();
  return { ...all, job, address: await open(all.served.folder) };
}

describe.skipIf(chromiumPath === undefined)('the market in the explorer (needs Chromium)', () => {
  beforeAll(async () => {
    folder = makeExplorerFolder({ small });
    browser = await launchChromium(chromiumPath!);
    page = await openPage(browser, { viewport: { width: 1_400, height: 700 } });
    page.on('pageerror', (error) => void errors.push(error.message));
  });
  afterEach(async () => {
    await page.goto('about:blank');
    if (errors.length > 0) throw new Error(`the page threw: ${errors.splice(0).join('; ')}`);
  });
  afterAll(async () => {
    await browser.close();
    folder.end();
  });

  it("leads from a run's leases to a job's events, and has the balances of the ledger's own audit", async () => {
    expect(await folder.run('small')).toBe('pass');
    await open();
    await button('Market').click();
    await row('Jobs', 'settled').waitFor();
    await button('Leases').click();
    await row('Leases of work', 'planted error').waitFor();
    await row('Leases of work', 'planted error').getByRole('button').first().click();
    expect(await row('Events', 'job-moved').innerText()).toMatch(/\tby [\w-]+, to draft, deadline \d+\t/u);
    await row('Events', 'lease-begun').getByRole('button').click();
    await page.locator('aside .lead', { hasText: 'marketplace-00' }).waitFor();
    await button('Balances').click();
    await part('Balances').waitFor();
    const [free, ...locked] = (await numbersIn(page.locator('.pages .facts dd'))).slice(0, -1);
    const lines = (await folder.command('export', '--format', 'jsonl', '--out', '-')).split('\n');
    const audit = lines.findLast((line) => line.includes('"ledger-audited"'));
    expect(audit).toContain(`"free":${free},`);
    expect(audit).toContain(`"locked":${locked.reduce((sum, tokens) => sum + tokens)},`);
  });

  it("follows a live chain, and shows a stranger's text as text", async () => {
    const { market, publish, job } = await openLive();
    await row('Jobs', 'waits for provider-00 to train 16 steps').waitFor();
    await button('Balances').click();
    const held = async (name: string, expected: number[]): Promise<void> => {
      await expect.poll(() => numbersIn(row('Balances', name).locator('.number')), patiently).toEqual(expected);
    };
    const free = Number(market.balance('sponsor'));
    await held('sponsor', [free, 1_760, 0, 0, 0, 0, free + 1_760]);

    const about = '<img src=x onerror="throw 1"> & <b>pulse</b>';
    market.revealed(undefined, market.committed(undefined, job));
    market.call('sponsor', { type: 'approve', job, lease: 1 });
    market.send('owner', { type: 'market', call: { ...offer, about } });
    publish();
    const paid = Number(market.balance('wen'));
    await held('wen', [paid, 0, 100_000, 0, 0, 0, paid + 100_000]);
    await button('Leases').click();
    await row('Data on offer', about).waitFor();
    expect(await page.locator('img, td b').count()).toBe(0);
    await page.goBack();
    await page.reload();
    await button('sponsor').click();
    await row('Jobs', 'settled').waitFor();
  });

  it('keeps the last verified reading while a validator forges or fails, and shows no secret', async () => {
    const { served, address } = await openLive();
    await row('Jobs', 'assigned').waitFor();
    served.forgeries['chain.entries'] = (real) => ({ ...real, entries: [] });
    await page.getByRole('alert').getByText('not verified').waitFor();
    served.forgeries['chain.status'] = () => ({});
    await page.getByRole('alert').getByText('The chain cannot be reached').waitFor();
    expect(await row('Jobs', 'assigned').count()).toBe(1);

    const api = new URL('/api/view?page=balances', address);
    const headers = { Authorization: `Bearer ${new URL(address).searchParams.get('token')}` };
    const answer = await (await fetch(api, { headers })).text();
    expect(answer).toContain('sponsor');
    expect(answer).not.toContain(readFileSync(served.file('token'), 'utf8'));
    expect(answer).not.toContain(readJson(served.file('wallets/alice.wallet'))['secret']);
    expect((await fetch(api)).status).toBe(401);
    served.forgeries = {};
    await page.getByRole('alert').waitFor({ state: 'detached' });
  });
});
