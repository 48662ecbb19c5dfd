/**
 * How long the explorer takes to show 100,000 events, and how many frames a second it draws while they are panned.
 *
 * In Chromium without a graphics processor, so the processor draws every pixel.
 */
import type { Page } from 'playwright-core';
import { carefulRing } from '../../test/support/explorer/explorer-scenarios.ts';
import { ExplorerFolder, openBrowser } from '../../test/support/explorer/served-explorer.ts';
import type { Figure } from './figure.ts';
import { bySize } from './size.ts';
import { spreadOf } from './spread.ts';

const panSeconds = bySize(3, 0.1);

/** Stretches of time that are panned, by the number of presses of `+` that lead there from the whole run. */
const zooms = [
  ['nearly the whole run', 2],
  ['some 10,000 events', 5],
  ['some 1,000 events', 10],
] as const;

export async function explorerFigures(repeat: number): Promise<Figure[]> {
  const folder = new ExplorerFolder({ 'long-ring': carefulRing.replace('laps: 3', bySize('laps: 1000', 'laps: 5')) });
  await folder.run('long-ring');
  const served = await folder.serve();
  // A checkout builds the page at the first request, which a package has done.
  await fetch(served.address);
  const browser = await openBrowser();
  try {
    const opened: number[] = [];
    const panned = zooms.map((): number[] => []);
    for (let repetition = 0; repetition < repeat; repetition += 1) {
      const page = await browser.newPage({ viewport: { width: 1_440, height: 900 } });
      await page.goto(served.address);
      opened.push(await secondsUntilDrawn(page));
      for (const [index, [, presses]] of zooms.entries()) {
        await page.keyboard.press('0');
        for (let press = 0; press < presses; press += 1) await page.keyboard.press('+');
        panned[index]!.push(await framesPerSecond(page));
      }
      await page.close();
    }
    const name = 'explorer';
    return [
      { name, what: 'until 100,000 events are drawn', unit: 's', digits: 2, spread: spreadOf(opened) },
      ...zooms.map(([zoom], index) => ({
        name,
        what: `panning ${zoom}`,
        unit: 'frames/s',
        digits: 0,
        spread: spreadOf(panned[index]!),
      })),
    ];
  } finally {
    await browser.close();
    await served.stop();
    folder.end();
  }
}

/** From the beginning of the page's load to the end of the first frame that has the diagram in it. */
async function secondsUntilDrawn(page: Page): Promise<number> {
  await page.locator('.diagram canvas').waitFor();
  return page.evaluate(async () => {
    for (let frame = 0; frame < 2; frame += 1) await new Promise(requestAnimationFrame);
    return performance.now() / 1_000;
  });
}

/** Turns the wheel sideways once a frame, and counts the frames. */
function framesPerSecond(page: Page): Promise<number> {
  return page.evaluate(async (seconds) => {
    const canvas = document.querySelector('.diagram canvas')!;
    const began = performance.now();
    let frames = 0;
    for (; performance.now() - began < seconds * 1_000; frames += 1) {
      const deltaX = frames % 60 < 30 ? 12 : -12;
      canvas.dispatchEvent(
        new WheelEvent('wheel', { deltaX, clientX: 600, clientY: 400, bubbles: true, cancelable: true }),
      );
      await new Promise(requestAnimationFrame);
    }
    return frames / ((performance.now() - began) / 1_000);
  }, panSeconds);
}
