/** The same scenario in Chromium and in Node, training included: the same trace, the same model, the same words. */
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { SimulationEnd } from '../../src/browser/messages.ts';
import type { BrowserSimulator } from '../../src/browser/simulator.ts';
import { smallText } from '../end-to-end/scenario-files.ts';
import { chromiumPath, launchChromium, openPage } from '../report/chromium.ts';
import { record, storm, withoutReport } from '../report/recorded-runs.ts';
import { serveSimulatorPage } from './simulator-page.ts';

const trained = `name: trained
about: Four workers train on drawn digits, one of them lies, and more is promised than can be held.
nodes: { bootstrap: 1, aggregator: 3, worker: 4, client: 1 }
training: { dataset: digits, model: softmax, rounds: 2, aggregate: median }
network: { profile: lan }
wrap: { worker: { count: 1, as: sign-flip } }
expect:
  - always: one model per round
  - sometimes: a round counted the update of an adversary
  - eventually: { accuracy: ">= 0.99", within: 2 rounds }
`;

const againstBaseline = `name: ruined
nodes: { bootstrap: 1, aggregator: 1, worker: 3, client: 1 }
training: { model: bowl, rounds: 3 }
wrap: { worker: { count: 1, as: sign-flip, factor: 10 } }
expect:
  - atEnd: { accuracy: ">= baseline - 0.1" }
`;

let browser: Browser;
let page: Page;
let close: () => void;

beforeAll(async () => {
  if (chromiumPath === undefined) return;
  const served = await serveSimulatorPage();
  close = served.close;
  browser = await launchChromium(chromiumPath);
  page = await openPage(browser);
  await page.goto(served.address);
  await page.waitForFunction(() => 'simulator' in globalThis);
});

afterAll(async () => {
  if (chromiumPath === undefined) return;
  await browser.close();
  close();
});

interface Heard {
  readonly end: SimulationEnd;
  readonly rounds: readonly (number | null)[];
  readonly nodesUp: readonly number[];
}

/** Runs a scenario in the page; `interrupted` ends it at its first round. */
function simulated(scenario: string, interrupted = false): Promise<Heard> {
  return page.evaluate(
    async ([text, isInterrupted]) => {
      const { simulator } = globalThis as unknown as { readonly simulator: BrowserSimulator };
      const interruption = new AbortController();
      const [rounds, nodesUp] = [[] as (number | null)[], [] as number[]];
      const end = await simulator.run({
        scenario: text,
        replayLine: 'npx orrery run storm.yaml --seed 1',
        signal: interruption.signal,
        onProgress: (progress) => {
          rounds.push(progress.round);
          nodesUp.push(progress.nodesUp);
          if (isInterrupted && progress.round !== null) interruption.abort();
        },
      });
      return { end, rounds, nodesUp };
    },
    [scenario, interrupted] as const,
  );
}

describe.skipIf(chromiumPath === undefined)('the simulator in a browser (needs Chromium)', () => {
  it.each([
    ['with a surrogate, faults and chance', storm, 'pass'],
    ['with real training and a liar', trained, 'fail'],
    ['with a baseline run', againstBaseline, 'fail'],
  ])('gives the verdict of Node %s', async (_, text, expected) => {
    const { result } = await record(text, [], withoutReport);
    const { end, rounds } = await simulated(text);
    const { orrery: _version, ...common } = result.verdict;
    const verdict = { ...common, id: '-', wallSeconds: expect.any(Number) };
    expect(end).toMatchObject({ kind: 'done', verdict });
    expect(verdict).toMatchObject({ verdict: expected, trace: expect.stringMatching(/^[0-9a-f]{64}$/u) });
    expect(rounds.at(-1)).toBe(result.verdict.rounds);
  });

  it('ends a run that is interrupted, and goes on with the next one', async () => {
    const { end, nodesUp } = await simulated(smallText.replace('rounds: 4', 'rounds: 4000'), true);
    expect(end).toMatchObject({ kind: 'done', verdict: { verdict: 'interrupted', partial: true } });
    expect(nodesUp[0]).toBe(0);
    expect(Math.max(...nodesUp)).toBeGreaterThanOrEqual(10);
    expect((await simulated(smallText)).end).toMatchObject({ kind: 'done', verdict: { verdict: 'pass' } });
  });

  it.each([
    [
      'a word that is wrong',
      ['rounds', 'runds'],
      'scenario.yaml:4:26: training.runds: unknown key "runds"; did you mean "rounds"?',
    ],
    [
      'a data set in a file',
      ['model: bowl', 'dataset: mnist-60k, model: mlp'],
      'it reads files, which a browser does not have',
    ],
    [
      'a role in a file',
      ['nodes:', 'roles: { echo: ./echo.ts }\nnodes:'],
      'it takes roles from files, which a browser does not have',
    ],
    [
      'live nodes',
      ['expect:', 'world: tcp\nexpect:'],
      'its nodes run in the world tcp, and a browser has no such network',
    ],
  ] as const)('refuses %s in words', async (_, [right, wrong], message) => {
    expect((await simulated(smallText.replace(right, wrong))).end).toEqual({ kind: 'refused', messages: [message] });
  });
});
