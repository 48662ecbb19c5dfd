/** The tab of inference in Chromium: a stored run, a branch that the browser simulates, and a live run. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { chromiumPath, launchChromium, openPage } from '../report/chromium.ts';
import type { ExplorerFolder, ServedExplorer } from '../support/explorer/served-explorer.ts';
import { patiently } from '../support/patience.ts';
import { makeExplorerFolder } from './shared-page.ts';

const phones = readFileSync(new URL('../../scenarios/model-on-phones.yaml', import.meta.url), 'utf8');
const endless = `name: endless
about: One server answers a request every three seconds.
nodes: { layer-server: 1, inference-client: 1 }
inference: { verifyEvery: off, requests: [{ prompt: An orrery is, tokensMax: 8, times: 100, every: 3s }] }
expect: [{ sometimes: a dead server was replaced }]
limits: { virtualTime: 10m }
`;

let folder: ExplorerFolder;
let served: ServedExplorer;
let browser: Browser;
let page: Page;
let summary: string;
const said: string[] = [];

const button = (name: string): Locator => page.getByRole('button', { name, exact: true });
const pieces = (): Locator => page.locator('.texts article').first().locator('.piece');
const rowOf = (server: string): Locator => page.locator('.bar-map tr', { hasText: server });

async function openTab(run: string): Promise<void> {
  await page.goto('about:blank');
  await page.goto(`${served.address}#run=${run}&tab=inference`);
  await pieces().first().waitFor();
}

describe.skipIf(chromiumPath === undefined)('inference in the explorer (needs Chromium)', () => {
  beforeAll(async () => {
    folder = makeExplorerFolder({ phones, endless });
    summary = await folder.command('run', 'scenarios/phones.yaml', '--quiet');
    [served, browser] = await Promise.all([folder.serve(), launchChromium(chromiumPath!)]);
    page = await openPage(browser, { viewport: { width: 1_300, height: 900 } });
    page.on('console', (message) => void said.push(message.text()));
    page.on('pageerror', (error) => void said.push(error.message));
  });
  afterEach(() => {
    if (said.length > 0) throw new Error(`the page wrote to its console: ${said.splice(0).join('; ')}`);
  });
  afterAll(async () => {
    await browser.close();
    await served.stop();
    folder.end();
  });

  it('replays the text of the report, with the layers and states of that moment', async () => {
    await openTab('model-on-phones/1');
    const [text, count] = [(await pieces().allTextContents()).join(''), await pieces().count()];
    const report = readFileSync(join(folder.path, 'runs', 'model-on-phones', '1', 'report.html'), 'utf8');
    for (const part of [`[An orrery is]${text}`, 'Tokens by time', 'Layers by time', 'Battery charge']) {
      expect(report).toContain(part);
    }
    expect(await rowOf('layer-server-01').innerText()).toContain('convicted');
    expect(await rowOf('layer-server-02').innerText()).toMatch(/down\s+\d+ %\s+\d+ °C/u);
    await pieces().first().click();
    await expect.poll(() => pieces().count(), patiently).toBeLessThan(count);
    await rowOf('layer-server-02').getByRole('img', { name: 'holds 4 to 7' }).waitFor();
    await page.getByLabel('Time of the replay').press('Home');
    await expect.poll(() => pieces().count(), patiently).toBe(0);
    await page.getByLabel('Speed').selectOption('4');
    await button('Play').click();
    await expect.poll(() => pieces().count(), patiently).toBe(count);
  });

  it('runs the scenario in the browser to the trace of Node, and shows the tokens of a branch', async () => {
    await openTab('model-on-phones/1');
    const text = (await pieces().allTextContents()).join('');
    await button('Repeat it in this browser').click();
    expect(await page.locator('.simulation [role=status]').innerText()).toContain(
      `the same trace ${/trace=(\w+)/u.exec(summary)![1]}`,
    );
    await pieces().first().click();
    await button('Branch from here…').click();
    await button('Run branch').click();
    await page.getByRole('img', { name: /branch 1 of this page/u }).waitFor();
    await button('Inference').click();
    await page.getByLabel('Shown run').selectOption({ index: 1 });
    await page.getByLabel('Time of the replay').press('End');
    await expect.poll(async () => (await pieces().allTextContents()).join(''), patiently).toBe(text);
  });

  it('follows a live run', async () => {
    onTestFinished(folder.begin('endless', '--world', 'memory'));
    const headers = { authorization: `Bearer ${new URL(served.address).searchParams.get('token')}` };
    const listed = async (): Promise<string> => (await fetch(new URL('/api/runs', served.address), { headers })).text();
    await expect.poll(listed, patiently).toContain('endless/');
    await openTab(/endless\/[^"]+/u.exec(await listed())![0]);
    const latest = Number(/\d+/u.exec((await page.locator('.texts b').last().textContent()) ?? '')![0]);
    await page
      .getByRole('article', { name: `request ${latest + 1} of` })
      .getByText('complete')
      .waitFor();
  });
});
