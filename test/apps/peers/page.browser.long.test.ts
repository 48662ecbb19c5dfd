/** The page of a peer in a browser, with live nodes. ORRERY_SCREENSHOTS names a folder for pictures of it. */
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { History } from '../../../src/apps/peers/views.ts';
import { chromiumPath, launchChromium } from '../../report/chromium.ts';
import { SocksServer } from '../../support/tunnels/socks-server.ts';
import { eventually, introduce, livePeer, type LivePeer } from './live-peers.ts';

let browser: Browser;

/** The test fails on a script error, a breach of the content policy, or a request to another server. */
async function pageOf(peer: LivePeer): Promise<Page> {
  const page = await browser.newPage({ viewport: { width: 1_280, height: 760 } });
  page.setDefaultTimeout(120_000);
  const complaints: string[] = [];
  page.on('pageerror', ({ message }) => complaints.push(message));
  page.on('console', (line) => /Content Security|Trusted/u.test(line.text()) && complaints.push(line.text()));
  page.on('request', (request) => request.url().includes(peer.api) || complaints.push(request.url()));
  onTestFinished(async () => {
    await page.close();
    expect(complaints).toEqual([]);
  });
  await page.goto((await peer.run('page')).stdout.trim());
  return page;
}

const shows = (page: Page, text: string | RegExp): Promise<void> => page.getByText(text).first().waitFor();

/** A form ignores keys while its request is under way. */
const settled = (page: Page): Promise<void> => page.locator('body:not(:has([aria-busy=true]))').waitFor();

async function press(page: Page, name: string): Promise<void> {
  const button = page.getByRole('button', { name, exact: true, disabled: false });
  await button.waitFor();
  await settled(page);
  await button.press('Enter');
}

async function enter(page: Page, label: string, text: string): Promise<void> {
  await page.getByLabel(label, { exact: true }).fill(text);
  await settled(page);
  await page.getByLabel(label, { exact: true }).press('Enter');
}

async function picture(page: Page, name: string): Promise<void> {
  const folder = process.env['ORRERY_SCREENSHOTS'];
  if (folder !== undefined) await page.screenshot({ path: join(folder, `${name}.png`), fullPage: true });
}

async function say(from: Page, to: Page, text: string): Promise<void> {
  await enter(from, 'Message', text);
  await shows(to, text);
}

async function meetAndChat(alice: Page, bob: Page): Promise<void> {
  await enter(bob, 'Their invitation', 'hello');
  await shows(bob, 'An invitation has the form');
  await bob.getByLabel('Their invitation').fill(await alice.getByLabel('Your invitation').inputValue());
  await bob.keyboard.press('Tab');
  await bob.keyboard.type('alice\n');
  await shows(bob, 'Waiting for alice to accept');
  await shows(alice, await bob.locator('header code').innerText());
  await picture(alice, 'request');
  await enter(alice, 'Name of the stranger', 'bob');
  await press(alice, 'Chat');
  await say(alice, bob, 'The fingerprints match. May I train on your machine?');
  await say(bob, alice, 'Yes, I am switching it on now.');
  const [hers, his] = await Promise.all([alice, bob].map((page) => page.locator('.chat dd').allInnerTexts()));
  expect(hers![1]).toMatch(/^[\da-f ]{32,}$/u);
  expect(hers).toEqual(his!.toReversed());
  await shows(alice, 'You · delivered');
}

async function train(alice: Page, bob: Page): Promise<void> {
  await bob.getByLabel('May train here').press('Space');
  await bob.locator('.peers [role=switch]:checked').waitFor();
  await alice.getByLabel('Send rows to bob').press('Space');
  await press(alice, 'Distribute');
  await shows(alice, /bob: \d+ samples delivered/u);
  await shows(alice, /Data set: (?!none)/u);
  await enter(alice, 'Rounds', '8');
  await shows(alice, 'finished');
  const curve = await alice.getByRole('img', { name: 'Accuracy by round' }).getAttribute('aria-label');
  const [first, last] = curve!.match(/[\d.]+/gu)!.map(Number);
  expect(last).toBeGreaterThan(first!);
  await picture(alice, 'peer');
  const [saved] = await Promise.all([alice.waitForEvent('download'), press(alice, 'Save model')]);
  await alice.getByText('Submit a gradient').press('Enter');
  await alice.getByLabel('Safetensors').setInputFiles(await saved.path());
  await press(alice, 'Submit');
  await shows(alice, 'The gradient counts');
  await enter(alice, 'Rounds', '1000000');
  await press(alice, 'Stop');
  await shows(alice, 'stopped');
  await alice.getByText('Remote work').press('Enter');
  await alice.getByLabel('Operation', { exact: true }).selectOption('work.stop');
  await enter(alice, 'peer (optional)', 'bob');
  await shows(alice, '"state": "stopped"');
}

describe.skipIf(chromiumPath === undefined)('the page of a peer (needs Chromium)', () => {
  beforeAll(async () => void (browser = await launchChromium(chromiumPath!)));
  afterAll(() => browser.close());

  it('lets two strangers meet, chat and train by keyboard, and shows text as text', async () => {
    const [alice, bob] = [await pageOf(await livePeer()), await pageOf(await livePeer())];
    await meetAndChat(alice, bob);
    await train(alice, bob);
    const markup = `<img src=x onerror=alert(1)><b>${'w'.repeat(200)}</b>`;
    await say(bob, alice, markup);
    expect(alice.url()).not.toContain('#');
    await alice.setViewportSize({ width: 320, height: 640 });
    await alice.emulateMedia({ colorScheme: 'dark' });
    await alice.reload();
    await shows(alice, markup);
    expect(await alice.locator('.lines img, .lines b').count()).toBe(0);
    expect(await alice.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(320);
    await picture(alice, 'narrow');
    await press(alice, 'Close and erase');
    await shows(bob, 'This chat has ended');
    await press(bob, 'Close and erase');
    for (const page of [alice, bob]) await shows(page, 'No chat is open');
  });

  it('switches encryption and proxy, starts a group, and says when the token or the node is gone', async () => {
    const [alice, bob, carol] = [await livePeer(), await livePeer(), await livePeer()];
    for (const [name, guest] of Object.entries({ bob, carol })) await introduce(alice, guest, name);
    const page = await pageOf(alice);
    await page.getByLabel('Mode of new chats').selectOption('symmetric');
    await shows(page, 'without forward secrecy');
    for (const guest of [bob, carol]) await guest.ask('encryption set --mode symmetric');
    for (const name of ['bob', 'carol']) await page.getByLabel(`Add ${name} to a group`).press('Space');
    await page.getByText('Start a group').click();
    await enter(page, 'Message', 'hello, both');
    for (const guest of [bob, carol]) {
      await eventually(() => guest.ask('chat history')).toMatchObject({
        chats: [{ mode: 'symmetric' }],
        lines: [{ text: 'hello, both' }],
      });
    }
    await bob.ask('chat send', (await bob.ask<History>('chat history')).chats[0]!.chat, 'hello from bob');
    await eventually(() => carol.ask('chat history')).toMatchObject({ lines: [{}, { text: 'hello from bob' }] });
    await shows(page, 'hello from bob');
    await press(await pageOf(bob), 'Accept');
    await eventually(() => bob.ask('list')).toMatchObject({ peers: [{ introduced: false }, { introduced: false }] });
    const { url } = await SocksServer.start();
    await page.getByLabel('Proxy address').fill(url);
    await page.getByLabel('Dial through a proxy').press('Space');
    await shows(page, url);
    await page.getByLabel('Handshake').selectOption('compatible');
    await shows(page, 'does not stop a man in the middle');
    expect(await alice.ask('encryption get')).toEqual({ handshake: 'compatible', mode: 'symmetric' });
    await picture(page, 'group');
    await settled(page);
    await page.getByLabel('Dial through a proxy').press('Space');
    await eventually(() => alice.ask('proxy get')).toMatchObject({ url: null });
    await page.goto(`${alice.api}/#wrong`);
    await page.reload();
    await shows(page, 'no valid token');
    await alice.stop();
    await shows(page, 'The node does not answer');
  });
});
