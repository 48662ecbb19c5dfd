/** The simulator in Chromium with training through WebGPU, on its software device. */
import { describe, expect, it, onTestFinished } from 'vitest';
import type { SimulationEnd } from '../../src/browser/messages.ts';
import type { BrowserSimulator } from '../../src/browser/simulator.ts';
import { chromiumPath, launchChromium, openPage } from '../report/chromium.ts';
import { hasSwiftShader, swiftShaderFlags } from '../support/learning/swiftshader.ts';
import { serveSimulatorPage } from './simulator-page.ts';

const trained = `name: trained
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training: { dataset: digits, model: { layers: [avgpool 4, dropout 0.1, dense 10] }, batch: 100, localEpochs: 1, rounds: 1 }
expect: [{ sometimes: { accuracy: ">= 0.5" } }]
`;

async function simulatorPage(
  flags: readonly string[],
): Promise<(scenario: string, accelerator?: 'webgpu') => Promise<SimulationEnd>> {
  const served = await serveSimulatorPage();
  onTestFinished(served.close);
  const browser = await launchChromium(chromiumPath!, flags);
  onTestFinished(() => browser.close());
  const page = await openPage(browser);
  await page.goto(served.address);
  const simulator = await page.waitForFunction(() => Reflect.get(globalThis, 'simulator') as BrowserSimulator);
  return (scenario, accelerator) =>
    simulator.evaluate((one, options) => one.run(options), { scenario, accelerator, replayLine: '' });
}

function verdictOf(end: SimulationEnd) {
  if (end.kind === 'refused') throw new Error(end.messages.join('; '));
  return end.verdict;
}

describe.skipIf(chromiumPath === undefined || !hasSwiftShader)(
  'WebGPU in a browser (needs Chromium and SwiftShader)',
  () => {
    it('learns what WebAssembly learns, under its own tag, and neither reads nor fills the cache of exact results', async () => {
      const run = await simulatorPage(swiftShaderFlags);
      const [first, exact, second] = [
        await run(trained, 'webgpu'),
        await run(trained),
        await run(trained, 'webgpu'),
      ].map(verdictOf);
      const devices = { browser: { device: 'google swiftshader', trainings: 2, fallbacks: 0 } };
      expect(first).toMatchObject({
        verdict: 'pass',
        numerics: 'webgpu-f32-1',
        devices,
        accuracy: expect.closeTo(exact!.accuracy!, 2),
      });
      expect(exact).not.toHaveProperty('numerics');
      expect(exact!.modelHash).not.toBe(first!.modelHash);
      expect(second).toMatchObject({ devices, modelHash: first!.modelHash });
      const ofBowl = await run(trained.replace(/dataset.*100/u, 'model: bowl'), 'webgpu');
      expect(ofBowl).toEqual({
        kind: 'refused',
        messages: [expect.stringContaining('the quadratic model has no network to train')],
      });
    });

    it('is refused where the browser has no device', async () => {
      const run = await simulatorPage([]);
      const messages = ['cannot train through WebGPU: no WebGPU device was found: check the graphics driver'];
      expect(await run(trained, 'webgpu')).toEqual({ kind: 'refused', messages });
    });
  },
);
