/** Partitions, many short faults and a node's state in a small window. */
import { expect, it, onTestFinished } from 'vitest';
import { axisHeight, laneHeight } from '../../page/diagram/fault-lanes.ts';
import { chromiumPath, openPage } from '../report/chromium.ts';
import { openBrowser } from '../support/explorer/served-explorer.ts';
import { crowded } from './many-faults.ts';
import { makeExplorerFolder } from './shared-page.ts';

it.skipIf(chromiumPath === undefined)('shows sides and state without scrolling (needs Chromium)', async () => {
  const folder = makeExplorerFolder({ crowded });
  onTestFinished(() => folder.end());
  await folder.run('crowded');
  const served = await folder.serve();
  onTestFinished(() => served.stop());
  const browser = await openBrowser();
  onTestFinished(() => browser.close());
  const page = await openPage(browser, { viewport: { width: 1_280, height: 720 } });
  // While both partitions last, a new leader's entries change six fields of a follower.
  await page.goto(`${served.address}#run=crowded/1&event=470`);
  const state = page.getByRole('region', { name: 'State of store-01' });
  const faults = page.getByRole('region', { name: 'Faults in force' });
  expect(await state.innerText()).toMatch(/seat follower\s+term 2.*commit 2 → 4.*owed/su);
  expect(await faults.innerText()).toContain('partition store-00 | store-01, store-02');
  for (const part of [state, faults]) {
    const { y, height } = (await part.boundingBox())!;
    expect(y + height).toBeLessThanOrEqual(720);
  }
  await state.getByRole('button', { name: /^log/u }).click();
  await state.locator('.values .branch').waitFor();
  await page.locator('.diagram canvas').hover({ position: { x: 200, y: axisHeight + laneHeight / 2 } });
  expect(await page.getByRole('tooltip').innerText()).toMatch(/of Append, Appended: store-0\d → store-0\d/u);
});
