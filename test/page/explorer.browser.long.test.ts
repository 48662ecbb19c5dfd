/**
 * The explorer in a real browser, from the command that serves it: a run of fifty nodes, and what a person does with
 * it.
 */
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { chromiumPath, launchChromium, openPage } from '../report/chromium.ts';
import { contrastOf } from '../report/contrast.ts';
import { carefulRing, forgetful, smallTraining } from '../support/explorer/explorer-scenarios.ts';
import type { ExplorerFolder, ServedExplorer } from '../support/explorer/served-explorer.ts';
import { hasSwiftShader, swiftShaderFlags } from '../support/learning/swiftshader.ts';
import { patiently } from '../support/patience.ts';
import { drawnTexts } from './drawn-colours.ts';
import { makeExplorerFolder } from './shared-page.ts';

let folder: ExplorerFolder;
let served: ServedExplorer;
let browser: Browser;
let page: Page;
const said: string[] = [];
const asked: string[] = [];

beforeAll(async () => {
  if (chromiumPath === undefined) return;
  folder = makeExplorerFolder({ 'careful-ring': carefulRing, 'small-training': smallTraining, forgetful });
  await folder.run('careful-ring');
  served = await folder.serve();
  browser = await launchChromium(chromiumPath, swiftShaderFlags);
});

beforeEach(async () => {
  if (chromiumPath === undefined) return;
  await page?.close();
  page = await openPage(browser, { viewport: { width: 1_300, height: 900 } });
  page.on('console', (message) => void said.push(message.text()));
  page.on('pageerror', (error) => void said.push(error.message));
  page.on('request', (request) => void asked.push(request.url()));
});

afterAll(async () => {
  if (chromiumPath === undefined) return;
  await browser.close();
  await served.stop();
  folder.end();
});

/** Nothing may be said on the console, and nobody else be asked for anything, whatever a test does. */
afterEach(() => {
  const foreign = asked.filter((url) => !url.startsWith('data:') && new URL(url).host !== new URL(served.address).host);
  const [words, hosts] = [said.splice(0), foreign];
  asked.length = 0;
  if (words.length + hosts.length > 0) {
    throw new Error(`the page said or asked what it should not: ${[...words, ...hosts].join('; ')}`);
  }
});

/** Opens the page, with a place in its hash, and waits for the diagram. */
async function open(hash = ''): Promise<void> {
  await page.goto(`${served.address}${hash}`);
  await page.getByRole('img', { name: 'Space-time diagram of careful-ring/1' }).waitFor();
}

const heading = () => page.locator('aside h2').innerText();
const moment = () => page.getByLabel('Moment').innerText();

/** A message in the middle of the run, by steps of the keyboard from the first one of its kind. */
async function lookAtToken(): Promise<void> {
  await page.getByLabel('Filter by kind or node').fill('TokenPassed');
  await page.getByLabel('Next event').click();
  for (let step = 0; step < 10; step += 1) await page.keyboard.press('ArrowRight');
  await page.getByRole('heading', { name: 'TokenPassed', exact: true }).waitFor();
}

describe.skipIf(chromiumPath === undefined)('a run in the explorer (needs Chromium)', () => {
  it('opens a run of fifty nodes, and shows how it ended', async () => {
    await open();
    expect(await page.locator('.head').innerText()).toMatch(/careful-ring\s+seed 1\s+vacuous/u);
    expect(await page.getByRole('button', { name: 'ring-member 49' }).isVisible()).toBe(true);
    expect(await page.locator('aside').innerText()).toContain('a token was repeated');
  });

  it('is scrubbed: the stretch of time follows a drag on the overview, and zoom and pan the wheel', async () => {
    await open();
    await page.getByLabel('Zoom in').click();
    await page.getByLabel('Zoom in').click();
    const before = await moment();
    const strip = (await page.getByRole('slider').boundingBox())!;
    const middle = strip.y + strip.height / 2;
    await page.mouse.move(strip.x + strip.width / 2, middle);
    await page.mouse.down();
    await page.mouse.move(strip.x + strip.width / 2 + 100, middle, { steps: 5 });
    await page.mouse.up();
    const scrubbed = await moment();
    expect(scrubbed).not.toBe(before);
    await page.mouse.move(600, 400);
    await page.mouse.wheel(0, 200);
    await expect.poll(moment, patiently).not.toBe(scrubbed);
  });

  it('steps from event to event, and shows what each one did to its node', async () => {
    await open();
    await lookAtToken();
    const aside = page.locator('aside');
    expect(await aside.locator('.commands').innerText()).toContain('send TokenAcknowledged to ring-member-');
    const changes = aside.locator('.state .changes');
    expect(await changes.innerText()).toMatch(/state\s*.*idle/su);
    expect(await aside.locator('.box.active').allInnerTexts()).toEqual(['passing']);
    expect(await aside.locator('.box.left').allInnerTexts()).toEqual(['idle']);
    // What changed can be closed, and the whole state opened.
    await changes.locator('summary', { hasText: 'context' }).click();
    expect(await changes.innerText()).not.toContain('passed');
    await aside.locator('.state .values summary').first().click();
    expect(await aside.locator('.state .values').innerText()).toContain('context');
    const here = await moment();
    await page.keyboard.press('ArrowLeft');
    await expect.poll(moment, patiently).not.toBe(here);
  });

  it('runs on to what was found, and links to an event show it to others', async () => {
    await open();
    await page.keyboard.press('n');
    await page.locator('aside article.event').waitFor();
    const found = await heading();
    await expect.poll(() => page.url(), patiently).toMatch(/#run=careful-ring\/1&event=\d+/u);
    const link = page.url();
    await page.goto('about:blank');
    await page.goto(link);
    await expect.poll(heading, patiently).toBe(found);
  });
});

describe.skipIf(chromiumPath === undefined)('the diagram and its words (needs Chromium)', () => {
  it.each(['light', 'dark'] as const)(
    'can be read in %s: every text has a contrast of 4.5 : 1',
    async (colorScheme) => {
      await page.emulateMedia({ colorScheme });
      await open();
      const run = await drawnTexts(page);
      await lookAtToken();
      const event = await drawnTexts(page);
      await page.keyboard.press('b');
      const dialog = await drawnTexts(page);
      const [pale, least] = [
        [...run, ...event, ...dialog].filter(({ colour, ground }) => contrastOf(colour, ground) < 4.5),
        60,
      ];
      expect(event.length).toBeGreaterThan(least);
      expect(pale).toEqual([]);
    },
  );

  it('holds 100,000 events, and pans through them', async () => {
    await folder.run('careful-ring', '--set', 'ring.laps=1000', '--out', 'runs/long-ring/1');
    await page.goto(`${served.address}#run=long-ring/1`);
    await page.getByRole('img', { name: 'Space-time diagram of long-ring/1' }).waitFor();
    expect(await page.locator('aside .facts').innerText()).toMatch(/events\s+100,\d{3}/u);
    for (let press = 0; press < 10; press += 1) await page.keyboard.press('+');
    const seen = new Set<string>();
    for (let press = 0; press < 12; press += 1) {
      await page.keyboard.press('d');
      seen.add(await moment());
    }
    expect(seen.size).toBe(12);
    await page.getByLabel('Next event').click();
    await page.locator('aside article.event').waitFor();
  });
});

describe.skipIf(chromiumPath === undefined)('the explorer and the simulator (needs Chromium)', () => {
  it('says that the run of a link is not there, and offers others', async () => {
    await page.goto(`${served.address}#run=nothing/1`);
    await expect.poll(() => page.getByRole('alert').innerText(), patiently).toContain('does not exist');
    // The browser itself notes every answer that is a refusal.
    expect(said.splice(0).join('\n')).toMatch(/^Failed to load resource: .*422[^\n]*$/u);
    await page.getByRole('button', { name: 'Start a scenario, or open a run' }).click();
    await page.getByRole('button', { name: 'careful-ring/1', exact: true }).click();
    await page.getByRole('img', { name: 'Space-time diagram of careful-ring/1' }).waitFor();
  });

  it('branches with one message less beside the run, which ends otherwise', async () => {
    await open();
    await lookAtToken();
    await page.keyboard.press('b');
    await page.getByLabel('This TokenPassed never arrives').check();
    await page.getByText('since this browser cannot: it takes roles from files').waitFor();
    await page.getByRole('button', { name: 'Run branch' }).click();
    const comparison = page.getByLabel('Two runs');
    await comparison.waitFor();
    const words = await comparison.innerText();
    expect(words).toMatch(/above\s+careful-ring\/1\s+vacuous\s+below\s+.*TokenPassed.*is lost\s+pass/su);
    expect(words).toContain('The traces diverge at 0.0');
    expect(await page.getByRole('img', { name: /Space-time diagram/u }).count()).toBe(2);
    await page.getByRole('button', { name: 'Close comparison' }).click();
    expect(await page.getByRole('img', { name: /Space-time diagram/u }).count()).toBe(1);
  });

  it('watches a run that it started, and cancels it', async () => {
    await open();
    await page.getByRole('button', { name: 'Runs' }).click();
    await page.getByRole('dialog').getByRole('listbox').selectOption({ label: 'careful-ring' });
    await page.getByLabel('seed', { exact: true }).fill('2');
    await page.getByLabel('overrides').fill('ring.laps=1000000');
    await page.getByRole('button', { name: 'Start', exact: true }).click();
    const job = page.getByLabel('Run in progress');
    await expect.poll(() => job.innerText(), patiently).toMatch(/running.*token-taken/su);
    await page.getByRole('img', { name: 'Space-time diagram of careful-ring/2.tmp' }).waitFor();
    await job.getByRole('button', { name: 'Cancel' }).click();
    await expect.poll(() => page.locator('.head').innerText(), patiently).toMatch(/seed 2\s+interrupted\s+cut short/u);
  });
});

describe.skipIf(chromiumPath === undefined)('a run that goes on (needs Chromium)', () => {
  it('over TCP, and begun in another terminal, is found, grows on the page, and shows how it ended', async () => {
    const end = folder.begin(
      'careful-ring',
      '--world',
      'tcp',
      '--pack',
      '5',
      '--seed',
      '4',
      '--set',
      'ring.laps=1000000',
      '--set',
      'nodes.ring-member=4',
      // A slow token leaves the processor to the page.
      '--set',
      'network.latency=50ms',
    );
    const head = page.locator('.head');
    const events = async (): Promise<number> => {
      const facts = await page.locator('aside .facts').innerText();
      return Number(/events\s+([\d,]+)/u.exec(facts)?.[1]?.replaceAll(',', ''));
    };
    await open();
    const running = page.getByRole('dialog').getByRole('button', { name: 'careful-ring/4-live-1.tmp' });
    await expect
      .poll(async () => {
        await page.keyboard.press('Escape');
        await page.getByRole('button', { name: 'Runs' }).click();
        await page.getByLabel('Filter runs').waitFor();
        return running.isVisible();
      }, patiently)
      .toBe(true);
    await running.click();
    await page.getByRole('img', { name: 'Space-time diagram of careful-ring/4-live-1.tmp' }).waitFor();
    expect(await head.innerText()).toMatch(/seed 4\s+running/u);
    const early = await events();
    await expect.poll(events, patiently).toBeGreaterThan(early + 10);
    await page.getByLabel('Next event').click();
    await page.locator('aside article.event .state').waitFor();
    await end();
    await expect.poll(() => head.innerText(), patiently).toMatch(/seed 4\s+interrupted\s+cut short/u);
    await page.getByRole('img', { name: 'Space-time diagram of careful-ring/4-live-1', exact: true }).waitFor();

    await page.getByLabel('Next event').click();
    await page.getByText('To branch a live run, re-create it').waitFor();
    await page.keyboard.press('b');
    expect(await page.getByRole('button', { name: /^Branch from here|^Run branch/u }).count()).toBe(0);
  });
});

async function countOffersOfWebGpu(shown: Page, run: string): Promise<number> {
  await shown.goto(`${served.address}#run=${run}`);
  await shown.getByRole('button', { name: 'Repeat it in this browser' }).waitFor();
  return shown.getByRole('checkbox', { name: 'Train through WebGPU' }).count();
}

describe.skipIf(chromiumPath === undefined)('the simulator of the page (needs Chromium)', () => {
  it('branches without the server: one message less, and the run stalls beside the one that passed', async () => {
    await folder.run('forgetful');
    await page.goto(`${served.address}#run=forgetful/1`);
    await page.getByLabel('Filter by kind or node').fill('kind=RoundOpened,round=2');
    await page.keyboard.press('Enter');
    const found = page.getByLabel('Found');
    const opened = found.getByRole('button', { name: 'RoundOpened' }).first();
    const more = found.getByRole('button', { name: 'continue search' });
    // A slow machine ends a search early, and goes on with it when it is asked; the button may be gone by then.
    for (await found.waitFor(); !(await opened.isVisible());) await more.click({ timeout: 1_000 }).catch(() => {});
    await opened.click();
    await page.getByRole('button', { name: 'Branch from here…' }).click();
    await page.getByText('This browser runs it; it is lost when the page closes.').waitFor();
    asked.length = 0;
    await page.getByRole('button', { name: 'Run branch' }).click();
    const comparison = page.getByLabel('Two runs');
    await comparison.waitFor();
    expect(await comparison.innerText()).toMatch(
      /above\s+forgetful\/1\s+pass\s+below\s+.*RoundOpened round=2.* is lost\s+stalled/su,
    );
    expect(await page.getByRole('img', { name: /Space-time diagram of forgetful\/1/u }).count()).toBe(2);
    await comparison.getByRole('row', { name: 'attendance 40 40', exact: true }).waitFor();
    // What is found in the branch is looked at as in any run, with the states of its nodes.
    await comparison.getByRole('button', { name: /had not finished/u }).click();
    await page.locator('aside article.event .state').waitFor();
    expect(asked).toEqual([]);
  });

  it('starts a scenario with real training, which a browser repeats bit for bit, or through WebGPU if it has an adapter', async () => {
    await open();
    await page.keyboard.press('r');
    await page.getByRole('dialog').getByRole('listbox').selectOption({ label: 'small-training' });
    await page.getByRole('button', { name: 'Start', exact: true }).click();
    await page.getByRole('img', { name: 'Space-time diagram of small-training/1' }).waitFor();
    await page.getByRole('button', { name: 'Repeat it in this browser' }).click();
    const outcome = page.locator('.simulation [role=status]');
    await outcome.waitFor();
    expect(await outcome.innerText()).toMatch(/^pass after [\d,]+ events, and the same trace [0-9a-f]{64}$/u);

    const plain = await launchChromium(chromiumPath!);
    onTestFinished(() => plain.close());
    expect(await countOffersOfWebGpu(await openPage(plain), 'small-training/1')).toBe(0);

    if (!hasSwiftShader) return;
    await page.getByRole('checkbox', { name: 'Train through WebGPU' }).check();
    await page.getByRole('button', { name: 'Repeat it in this browser' }).click();
    await expect.poll(() => outcome.innerText(), patiently).not.toContain('the same trace');
    expect(await outcome.innerText()).toMatch(
      /^pass after [\d,]+ events; numerics webgpu-f32-1: .*; browser trained 2 times on google \w+$/u,
    );
  });

  it('does not offer WebGPU for a run that trains nothing', async () => {
    await folder.command('run', 'rumours', '--no-report', '--out', 'runs/untrained/1');
    expect(await countOffersOfWebGpu(page, 'untrained/1')).toBe(0);
  });
});
