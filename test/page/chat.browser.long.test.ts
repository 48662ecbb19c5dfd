/**
 * The chat page in Chromium, at the real endpoint. The test supplies the tokens, so that it decides when each one
 * comes.
 */
import { PassThrough } from 'node:stream';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { ApiError } from '../../src/apps/inference/api-error.ts';
import { serveEndpoint } from '../../src/apps/inference/endpoint.ts';
import { openModel } from '../../src/apps/inference/language-models/open-model.ts';
import { pageFiles } from '../../src/explorer/page-files.ts';
import { chromiumPath, launchChromium, openPage } from '../report/chromium.ts';
import { patiently } from '../support/patience.ts';

const { shape, tokenizer } = await openModel('tiny', { environment: {} });
let browser: Browser;

async function opened({ key, hasChatTemplate = true }: { key?: string; hasChatTemplate?: boolean } = {}) {
  const calls: { prompt: string; texts: PassThrough; signal: AbortSignal }[] = [];
  async function* generate({ prompt }: { prompt: readonly number[] }, signal: AbortSignal): AsyncGenerator<number> {
    const texts = new PassThrough({ objectMode: true, signal });
    calls.push({ prompt: tokenizer.decode(prompt), texts, signal });
    for await (const text of texts) yield* tokenizer.encode(text as string);
  }
  const { address, close } = await serveEndpoint({
    model: { name: 'tiny', shape, tokenizer: { ...tokenizer, hasChatTemplate }, generate },
    port: 0,
    key,
    pageFiles: () => pageFiles('chat'),
    failed: (error) => expect.unreachable(String(error)),
  });
  const page = await openPage(browser);
  const faults: string[] = [];
  page.on('pageerror', ({ message }) => void faults.push(message));
  page.on(
    'console',
    (message) => void (message.text().startsWith('Failed to load resource') || faults.push(message.text())),
  );
  onTestFinished(async () => {
    await Promise.all([page.close(), close()]);
    expect(faults).toEqual([]);
  });
  await page.goto(address);
  const say = async (text: string) => {
    const count = calls.length;
    await page.getByLabel('Message').fill(text);
    await page.keyboard.press('Enter');
    await expect.poll(() => calls.length, patiently).toBe(count + 1);
    return calls[count]!;
  };
  const shows = async (selector: string, text: string): Promise<void> => {
    await expect.poll(() => page.locator(selector).last().textContent(), patiently).toContain(text);
  };
  return { page, say, shows };
}

describe.skipIf(chromiumPath === undefined)('the chat page (needs Chromium)', () => {
  beforeAll(async () => void (browser = await launchChromium(chromiumPath!)));
  afterAll(() => browser.close());

  it('shows tokens as they come and as text, announces the whole answer, and sends the history', async () => {
    const { page, say, shows } = await opened();
    const { texts } = await say('Hello');
    texts.write('<img src=x>');
    await shows('.answer', '<img src=x>');
    expect([await page.locator('img').count(), await page.getByRole('status').textContent()]).toEqual([
      0,
      'The model is writing.',
    ]);
    texts.end(' \u202Edone');
    await shows('[role=status]', '<img src=x> \uFFFDdone');
    expect((await say('More')).prompt).toMatch(/Hello.*<img src=x>.*More/su);
  });

  it('stops the model at Escape, keeps the text, and says why an answer failed', async () => {
    const { page, say, shows } = await opened();
    const { texts, signal } = await say('Hello');
    texts.write('Half');
    await shows('.answer', 'Half');
    await page.keyboard.press('Escape');
    await shows('[role=status]', 'Half (Stopped)');
    await expect.poll(() => signal.aborted, patiently).toBe(true);
    const failing = await say('Again');
    failing.texts.write('Some');
    await shows('.answer', 'Some');
    failing.texts.destroy(new ApiError('model_unavailable', 'No server has layer 3.'));
    await shows('[role=alert]', 'No server has layer 3.');
    await say('Third');
    await page.getByRole('button', { name: 'Stop' }).click();
    await expect.poll(() => page.getByLabel('Message').inputValue(), patiently).toBe('Third');
  });

  it('asks for the key, and continues a text with a model that has no chat template', async () => {
    const { page, say, shows } = await opened({ key: 'secret', hasChatTemplate: false });
    await page.getByLabel('The key').fill('wrong');
    await page.keyboard.press('Enter');
    await shows('[role=alert]', 'The server refused this key.');
    await page.getByLabel('The key').fill('secret');
    await page.keyboard.press('Enter');
    const { prompt, texts } = await say('Mars is');
    texts.end(' red');
    await shows('.answer', 'Mars is red');
    expect(prompt).toBe('Mars is');
  });
});
