/** Walking through a model in a real browser: links alone, silently, readable in light and dark. */
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { loadModel, type LoadedModel } from '../../src/analysis/check/load-model.ts';
import { serveModel, type ModelServer } from '../../src/explorer/model-server.ts';
import { chromiumPath, launchChromium, openPage } from '../report/chromium.ts';
import { contrastOf } from '../report/contrast.ts';
import { patiently } from '../support/patience.ts';

let browser: Browser;
let page: Page;
let server: ModelServer;
const said: string[] = [];
const asked: string[] = [];

beforeAll(async () => {
  if (chromiumPath === undefined) return;
  const loaded = (await loadModel('examples/two-phase-commit.ts', [])) as LoadedModel;
  server = await serveModel(loaded, { file: 'examples/two-phase-commit.ts', sets: [] }, 0);
  browser = await launchChromium(chromiumPath);
  page = await openPage(browser, { viewport: { width: 1_200, height: 900 } });
  page.on('console', (message) => void said.push(message.text()));
  page.on('pageerror', (error) => void said.push(error.message));
  page.on('request', (request) => void asked.push(request.url()));
});

afterAll(async () => {
  if (chromiumPath === undefined) return;
  await browser.close();
  await server.close();
});

const pathOf = (address: string): string => new URL(address).pathname;

describe.skipIf(chromiumPath === undefined)('a model in a browser (needs Chromium)', () => {
  it('is walked through by links, and back, and each address is a path to share', async () => {
    asked.length = 0;
    await page.goto(server.address);
    await page.getByRole('link', { name: 'manager 0: prepare' }).click();
    await page.getByRole('link', { name: 'the coordinator: decide to abort' }).click();
    await page.getByRole('link', { name: 'manager 0: obey abort' }).click();
    expect(await page.locator('table.state tr', { hasText: 'manager 0' }).innerText()).toMatch(/prepared\s*aborted/u);
    const shared = page.url();
    await page.getByRole('link', { name: 'back one step' }).click();
    expect(shared.startsWith(page.url())).toBe(true);
    await page.getByRole('link', { name: 'first state' }).click();
    expect(pathOf(page.url())).toBe('/0');
    await page.goto(shared);
    expect(await page.locator('.paste code').innerText()).toContain(`--path ${pathOf(shared).slice(1)}`);
    expect(said).toEqual([]);
    expect(asked.filter((url) => !url.startsWith(server.address) && !url.startsWith('data:'))).toEqual([]);
  });

  it.each([
    ['light', 'rgb(255, 255, 255)'],
    ['dark', 'rgb(20, 23, 28)'],
  ] as const)('can be read in %s: every text has a contrast of 4.5 : 1', async (colorScheme, ground) => {
    await page.emulateMedia({ colorScheme });
    await page.goto(`${server.address}0/1/0`);
    const colours = await page.evaluate(() => {
      const texts = [...document.querySelectorAll('h1 a, h2, p, td, th, li, a, span, .changes')];
      return [...new Set(texts.map((element) => getComputedStyle(element).color))];
    });
    expect(colours.length).toBeGreaterThan(3);
    expect(colours.filter((colour) => contrastOf(colour, ground) < 4.5)).toEqual([]);
  });

  it('fits a narrow window', async () => {
    await page.setViewportSize({ width: 390, height: 800 });
    await page.goto(`${server.address}0/1/0`);
    await expect
      .poll(() => page.evaluate(() => document.documentElement.scrollWidth), patiently)
      .toBeLessThanOrEqual(390);
    await page.setViewportSize({ width: 1_200, height: 900 });
  });
});
