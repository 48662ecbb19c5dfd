/** Runs with buggify points: asked for by a scenario, stored, replayed and folded like any other. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { builtinRoles } from '../../src/actors/registry.ts';
import { systems } from '../../src/actors/systems.ts';
import { InlineRunner } from '../../src/compute/inline-runner.ts';
import { IntentTally, IntentWatch } from '../../src/host/intent.ts';
import { execute } from '../../src/run/execute.ts';
import { linesOf } from '../../src/run/folder/journal.ts';
import { replayFolder } from '../../src/run/replay.ts';
import { simulateScenario } from '../../src/run/simulate.ts';
import { loadScenario } from '../../src/scenario/load.ts';
import { toYaml } from '../../src/scenario/write.ts';
import { writeScenario } from '../end-to-end/scenario-files.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const text = (more: string, adversaries = ''): string => `name: awkward
nodes: { bootstrap: 2, aggregator: 3, worker: 4, client: 1 }
training: { model: bowl, dimensions: 8, rounds: 5, quorum: 50% }
network: { profile: wan }
${adversaries}${more}
expect:
  - sometimes: the committee took a checkpoint
  - eventually: training finished
limits: { virtualTime: 2m }
`;

async function load(words: string, folder = temporaryFolder(), seed = 3) {
  const file = writeScenario(folder, words);
  const loaded = await loadScenario({ file, overrides: [], systems, seed });
  if (loaded.kind === 'refused') {
    throw new Error(loaded.problems.map(({ path, message }) => `${path}: ${message}`).join('\n'));
  }
  return { ...loaded, file };
}

/** Runs a scenario with its charts watched, or without. */
async function run(words: string, seed: number, intent?: IntentWatch) {
  const { scenario, registry } = await load(words, temporaryFolder(), seed);
  return execute(scenario, registry, {
    files: new Map(),
    gunzip: (bytes) => bytes,
    signal: new AbortController().signal,
    onProgress: () => {},
    pure: false,
    wallSeconds: () => 0,
    yieldTurn: () => Promise.resolve(),
    runnerFor: (blobs) => new InlineRunner(blobs),
    ...(intent === undefined ? {} : { honestRole: intent.honestRole }),
  });
}

describe('a scenario with buggify points', () => {
  it('says their share under chaos or by itself, and its resolved file says it again', async () => {
    const chaos = 'chaos: { until: 5s, atOnce: { worker: all }, buggify: 40% }';
    for (const words of ['buggify: 40%', chaos]) {
      const { scenario, registry } = await load(text(words));
      expect(scenario.buggify).toBe(0.4);
      const again = await load(toYaml(scenario, registry));
      expect(again.scenario).toEqual(scenario);
    }
    expect((await load(text('buggify: 0%'))).scenario).not.toHaveProperty('buggify');
    expect((await load(text(''))).scenario).not.toHaveProperty('buggify');
  });

  it.each([
    [
      'both',
      'buggify: 40%\nchaos: { until: 5s, atOnce: { worker: all }, buggify: 40% }',
      'buggify: is set both here and under chaos: keep one of them',
    ],
    ['a share above 100%', 'buggify: 140%', 'buggify: "140%" lies outside 0% to 100%'],
    [
      'another world',
      'world: memory\nbuggify: 40%',
      'buggify: injects unusual behaviour into nodes, which works only in the world sim; this run uses the world memory',
    ],
  ])('is refused with %s', async (_, words, message) => {
    await expect(load(text(words))).rejects.toThrow(message);
  });

  it('fires them, breaks no promise, and a run without them is another', async () => {
    const roles = new Map(builtinRoles.map((role) => [role.name, role]));
    const tally = new IntentTally(roles);
    const watch = new IntentWatch();
    for (let seed = 1; seed <= 4; seed += 1) {
      const { summary, findings } = await run(text('buggify: 100%'), seed, watch);
      expect([...findings, ...summary.findings]).toEqual([]);
      tally.add(watch.take());
    }
    const fired = tally.tallies().flatMap(({ points }) => points.filter((one) => one.fired > 0));
    expect(fired.length).toBeGreaterThanOrEqual(7);
    const [without, withPoints] = [await run(text(''), 1), await run(text('buggify: 100%'), 1)];
    expect(withPoints.traceWithoutHeader).not.toBe(without.traceWithoutHeader);
  });

  it('is stored, replays to the same trace, and folds', async () => {
    const place = temporaryFolder();
    const { scenario, registry, file } = await load(text('buggify: 100%'), place);
    const folder = join(place, 'run');
    const watching = { signal: new AbortController().signal, onProgress: () => {} };
    const { verdict } = await simulateScenario(scenario, registry, {
      ...watching,
      scenarioFile: file,
      files: new Map(),
      twice: false,
      folder,
      replayLine: 'again',
      threads: 1,
    });
    expect([...linesOf(join(folder, 'journal.jsonl'))][0]).toMatch(/"dice":\[\d+,\d+,1\]/u);
    const again = await replayFolder(folder, systems, { ...watching, dataFolder: undefined, replayLine: 'again' });
    expect(again.verdict.findings).toEqual(verdict.findings);
    expect(again.verdict.trace).toBe(verdict.trace);
    expect(verdict.verdict).toBe('pass');
  });
});

describe('coverage of a run', () => {
  it('changes nothing about it, and leaves adversaries out', async () => {
    const watch = new IntentWatch();
    const lying = text('buggify: 100%', 'wrap: { worker: { count: 4, as: silence } }\n')
      .replace('eventually: training finished', 'always: one model per round')
      .replace('2m', '15s');
    const [watched, plain] = [await run(lying, 2, watch), await run(lying, 2)];
    expect(watched.hashes).toEqual(plain.hashes);
    expect(Object.keys(watch.take()).sort()).toEqual(['aggregator', 'bootstrap', 'client']);
  });
});
