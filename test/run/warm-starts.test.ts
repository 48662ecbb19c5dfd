/** Warm starts: which run a seed has, and that restoring its start changes nothing in it. */
import { fc } from '@fast-check/vitest';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { IntentWatch } from '../../src/host/intent.ts';
import { TracedInputs } from '../../src/run/traced-input.ts';
import { TrialRunner, trialEnd } from '../../src/run/trial.ts';
import { WarmStarts, type SavedStart } from '../../src/run/warm-starts.ts';
import { pathOfRole } from '../../src/scenario/programs/program-roles.ts';
import { createRegistry } from '../../src/scenario/registry.ts';
import type { ResolvedScenario } from '../../src/scenario/resolved.ts';
import { toYaml } from '../../src/scenario/write.ts';
import { Chance } from '../../src/simulator/chance.ts';
import { SimWorld } from '../../src/simulator/world.ts';
import { problemsOf, resolved } from '../scenario/reading.ts';
import { survivors } from '../support/garbage.ts';
import { seedsFrom } from '../support/simulations/shipped-scenarios.ts';

const registry = createRegistry(systems);
const files = new Map<string, Uint8Array>();

const coldText = `name: shared
nodes: { bootstrap: 1, aggregator: 3, worker: 4, client: 1 }
training: { model: bowl, dimensions: 16, rounds: 3, quorum: 50% }
network: { profile: wan, loss: 1% }
wrap: { worker: { as: sign-flip, count: 1 } }
chaos: { until: 8s, atOnce: { aggregator: 1, worker: 2 }, at: [round-opened], buggify: 30% }
expect: [{ sometimes: a round closed without full attendance }]
limits: { virtualTime: 10s }
`;
const text = `${coldText}warm: { until: 2s, starts: 4, cold: 25% }\n`;
const scenarioOf = (seed: number, ...sets: string[]): ResolvedScenario => resolved(text, sets, { seed }, registry);

afterEach(() => vi.restoreAllMocks());

describe('the key', () => {
  const scenarios = seedsFrom(1, 120).map((seed) => scenarioOf(seed));
  const [cold, warm] = [
    scenarios.filter((one) => one.warm === undefined),
    scenarios.filter((one) => one.warm !== undefined),
  ];

  test('leaves the stated share of seeds the runs that they have without it', () => {
    expect(Math.abs(cold.length - 30)).toBeLessThan(10);
    for (const one of cold) expect(one).toStrictEqual(resolved(coldText, [], { seed: one.seed }, registry));
  });

  test('gives the others one of its starts, with its adversaries, and faults after it', () => {
    expect(new Set(warm.map((one) => JSON.stringify([one.warm, one.wrap]))).size).toBe(4);
    const moments = warm.flatMap(({ faults }) =>
      faults.flatMap(({ trigger }) => (trigger.kind === 'time' ? [trigger.atUs] : [])),
    );
    expect(Math.min(...moments)).toBe(2_000_000);
  });

  test('is written with the start of the run', () => {
    expect(resolved(toYaml(warm.at(-1)!, registry), [], {}, registry)).toEqual(warm.at(-1));
  });

  test('makes the signatures of a trace follow from the seed of the start', () => {
    const record = { node: 'worker-00', value: [0, 0, 0, 'worker-01', 0, { kind: 'Signed' }] };
    const read = new TracedInputs({ seed: 9, scenario: { warm: { untilUs: 1, seed: 1 } } }).of(record);
    expect(read).toEqual(new TracedInputs({ seed: 1 }).of(record));
    expect(read).not.toEqual(new TracedInputs({ seed: 9 }).of(record));
  });

  test('does not apply to live runs, nor where chaos ends within the start', () => {
    expect(scenarioOf(warm[0]!.seed, 'world=memory', 'chaos.buggify=0%').warm).toBeUndefined();
    expect(scenarioOf(warm[0]!.seed, 'chaos.until=2s').warm).toBeUndefined();
  });

  test.each([
    ['warm.until=0s', 'warm.until: the shared start must last longer'],
    ['warm.until=10s', 'warm.until: leaves the seeds no time'],
    ['warm.seed=1', 'warm.seed: gives every run the same start'],
    ['warm.starts=65', 'warm.starts: '],
  ])('refuses %s', (set, words) => expect(problemsOf(text, [set], registry)).toEqual([expect.stringContaining(words)]));
});

/** Makes runs with one cache, and gives all that a hunt learns of each. */
function hunter(): (scenario: ResolvedScenario) => Promise<object> {
  const [runner, intent] = [new TrialRunner(), new IntentWatch()];
  return async (scenario) => {
    const execution = await runner.execute(scenario, { registry, files, intent, quick: true });
    const { wallSeconds: _, pendingPeak: __, blobBytesPeak: ___, ancestors, ...figures } = execution;
    const causes = seedsFrom(1, execution.hashes.records)
      .map((event) => ancestors(event, 2).at(-1)?.sequence)
      .join();
    const outcome = { ...figures.outcome, makeAttendanceFile: figures.outcome.makeAttendanceFile?.() };
    return { ...figures, ...trialEnd(execution), outcome, causes, intent: intent.take() };
  };
}

describe('a restored start', () => {
  test.each([1, 2])(
    'gives the run that is simulated from its first event, for any seeds and moment (draws %i)',
    async (draws) => {
      const seeds = fc.uniqueArray(fc.nat(), { minLength: 3, maxLength: 3 });
      await fc.assert(
        fc.property(seeds, fc.integer({ min: 1, max: 3_000 }), async ([first, ...others], untilMs) => {
          const sets = [`draws=${draws}`, `warm={ until: ${untilMs}ms, seed: ${first} }`];
          const of = (seed: number): ResolvedScenario => resolved(coldText, sets, { seed }, registry);
          const [run, load] = [hunter(), vi.spyOn(SimWorld.prototype, 'load').mockClear()];
          // A training that is over within its start leaves none.
          fc.pre(((await run(of(first!))) as { virtualUs: number }).virtualUs >= untilMs * 1_000);
          for (const seed of others) expect(await run(of(seed))).toEqual(await hunter()(of(seed)));
          expect(load).toHaveBeenCalledTimes(others.length);
        }),
        { numRuns: 2 },
      );
    },
  );

  test.each([400, 1_500])('gives the same run with vaults, from %i ms into handshakes and chats', async (untilMs) => {
    const chat = `name: vaults
nodes: { peer: 2 }
chat: { groups: 1, members: 2, messages: 3 }
network: { profile: wan }
disk: { save: 100ms }
chaos: { until: 4s, strikes: 3..6, atOnce: { peer: all } }
warm: { until: ${untilMs}ms, seed: 1 }
expect: [{ sometimes: chat-read }]
limits: { virtualTime: 8s }
`;
    const of = (seed: number): ResolvedScenario => resolved(chat, [], { seed }, registry);
    const [run, load] = [hunter(), vi.spyOn(SimWorld.prototype, 'load')];
    await run(of(1));
    for (const seed of [2, 3]) expect(await run(of(seed))).toEqual(await hunter()(of(seed)));
    expect(load).toHaveBeenCalledTimes(2);
  });

  test('does not keep the world that made it', async () => {
    const [run, begin] = [hunter(), vi.spyOn(SimWorld.prototype, 'begin')];
    for (const seed of [1, 2, 3, 4]) await run(scenarioOf(seed, 'warm.cold=0%'));
    const worlds = begin.mock.contexts.map((world) => new WeakRef(world as object));
    begin.mockClear();
    expect([worlds.length, (await survivors(worlds)) < 4]).toEqual([4, true]);
    await run(scenarioOf(5, 'warm.cold=0%'));
    expect(begin).not.toHaveBeenCalled();
  });

  test('is not given to a run that would begin otherwise, and the cache is bounded', () => {
    const [starts, start] = [new WarmStarts(), {} as SavedStart];
    const slotOf = (seed: number, ...sets: string[]) =>
      starts.slotOf(scenarioOf(seed, 'warm.cold=0%', ...sets), [files]);
    slotOf(1)!.keep(start, { inputs: 60_000, blobBytes: 0 });
    expect(slotOf(5)!.saved).toBe(start);
    expect(slotOf(2)!.saved).toBeUndefined();
    expect(slotOf(2)!.fits({ inputs: 60_000, blobBytes: 0 })).toBe(false);
    expect(slotOf(5, 'network.loss=2%')!.saved).toBeUndefined();
    const roles = { server: pathOfRole({ program: './server.ts' }) };
    expect(starts.slotOf({ ...scenarioOf(5, 'warm.cold=0%'), roles }, [files])).toBeUndefined();
    expect(slotOf(5, 'faults=[{ id: early, at: 1s, kill: { worker: 1 } }]')).toBeUndefined();
    expect(starts.slotOf(scenarioOf(5, 'warm.cold=0%'), [new Map()])!.saved).toBeUndefined();
  });
});

test('a run that stands still within its start waits for the faults behind it', async () => {
  const faults = '[{ id: nap, at: 1ms, kill: { aggregator: 3 } }, { id: wake, at: 40s, restart: { aggregator: 3 } }]';
  const sets = [
    `faults=${faults}`,
    'limits={ virtualTime: 2m, stalledAfter: 10s }',
    'start.stagger=1us',
    'warm={ until: 35s, seed: 2 }',
  ];
  const scenario = resolved(coldText.replace(/^chaos.*\n/mu, ''), sets, {}, registry);
  expect((await new TrialRunner().execute(scenario, { registry, files })).summary.faultHits['wake']).toBe(3);
});

test('a reseed within a start leaves the buggify points of the branch as they are', () => {
  const [plain, reseeded] = [new Chance(1, 0, 0.5), new Chance(1, 0, 0.5)];
  reseeded.reseed(5);
  for (const chance of [plain, reseeded]) chance.branch(9);
  expect(reseeded.dice(plain.root)).toEqual(plain.dice(plain.root));
});
