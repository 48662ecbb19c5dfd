/** What the hunt of a Flower project varies, aims at and accepts, as far as no Python is needed. */
import { expect, test } from 'vitest';
import { flowerLearner } from '../../../src/actors/flower/baseline.ts';
import { projectChaos } from '../../../src/protocols/flower/defaults.ts';
import { fitBaseline } from '../../../src/protocols/flower/rules.ts';
import { describeVariedRun, listSeedKeyFacts } from '../../../src/report/hunt/seed-keys.ts';
import { programKey } from '../../../src/scenario/subprocesses/programs.ts';
import { loadPlanted } from './planted-runs.ts';

const vary = ['flower.seed', 'flower.order'];
const observers = { supernode: 'flower-pulled' };
const nodes = ['supernode-00', 'supernode-01', 'supernode-02'];

/** Learns from a run of three nodes, of which the first was asked for a model, and `asked` trained. */
function learn({ asked = 3, written = [] }) {
  const pulled = (node, type) => ({ kind: 'flower-pulled', node, data: { round: 1, type } });
  const observations = [
    ...nodes.map((node) => ({ kind: 'flower-node-started', node, data: {} })),
    pulled(nodes[0], 'get_parameters'),
    ...nodes.slice(0, asked).map((node) => pulled(node, 'train')),
    ...nodes.map((node) => pulled(node, 'evaluate')),
  ];
  const run = { observations, failed: [], virtualUs: 1e8, virtualTimeMaxUs: 1e10 };
  return flowerLearner.learn({ ...run, sections: { flower: {} }, isWritten: (path) => written.includes(path) });
}

test('a hunt varies both seeds and accepts the known failures', () => {
  expect(learn({})).toMatchObject({ settings: { vary }, criteria: { 'flower.knownFailures': true } });
});

test.for([
  [{ asked: 2 }, observers],
  [{ asked: 2, written: ['chaos.atOnce', 'chaos.atOnce.supernode'] }, observers],
  [{ asked: 3 }, undefined],
  [{ asked: 2, written: ['chaos.atOnce'] }, undefined],
  [{ asked: 2, written: ['machines'] }, undefined],
])('faults are aimed only where rounds sample and chaos allows it: %j', ([run, aim]) => {
  expect(learn(run).settings['chaos.observers']).toEqual(aim);
});

test('vary gives even seeds their own values, spares written keys, and starts no further Python', async () => {
  const [odd, even] = [await loadPlanted({ vary, seed: 5 }), await loadPlanted({ vary, seed: 6 })];
  expect(odd.scenario).toEqual((await loadPlanted({ seed: 5 })).scenario);
  expect(even.scenario).toEqual((await loadPlanted({ seed: 6, flower: { seed: 6, order: 6 } })).scenario);
  expect(programKey(even.scenario, even.registry)).toBe(programKey(odd.scenario, odd.registry));

  const held = await loadPlanted({ vary, seed: 6, flower: { seed: 0 } });
  expect(held.scenario.sections.flower).toMatchObject({ seed: 0, order: 6 });
  await expect(loadPlanted({ vary: ['flower.ttl'] })).rejects.toThrow('this scenario has flower.seed, flower.order');
});

test('a hunt says which seeds it has varied, and which it has held constant', async () => {
  const say = async (words, seeds) =>
    listSeedKeyFacts(await loadPlanted(words), seeds).map(({ label, parts }) => `${label} ${parts.join()}`);
  const draws = "the app's random draws (flower.seed)";
  const order = 'the order of replies (flower.order)';

  expect(await say({ vary })).toEqual([`varied in even seeds: ${draws}, ${order}`]);
  expect(await say({ vary, flower: { seed: 3 } })).toEqual([
    `varied in even seeds: ${order}`,
    `constant in all runs: ${draws}`,
  ]);
  expect(await say({ vary, flower: { baseline: { nodes: 3, order: true } } }, [1, 3])).toEqual([
    `constant in all runs: ${draws}, ${order}`,
  ]);
  expect(await say({})).toEqual([`constant in all runs: ${draws}`]);

  const varied = await loadPlanted({ vary });
  expect([7, 8].map((seed) => describeVariedRun(varied, seed))).toEqual([
    [],
    ['this run has flower.seed=8 and flower.order=8'],
  ]);
});

test('a place of rest holds only for the flower.seed that it was learned with', () => {
  const earlier = { nodes: 3, recovery: { rest: { at: [1], radius: 1, within: 1 } } };
  expect(fitBaseline({ ...earlier, seed: 0 }, 3, 0).recovery).toEqual(earlier.recovery);
  expect(fitBaseline({ ...earlier, seed: 0 }, 3, 6).recovery).toEqual({});
  expect(fitBaseline(earlier, 3, 6)).toBe(earlier);
});

const draw = async (seed, chaos) => (await loadPlanted({ seed, chaos })).scenario.faults;
const isAimed = ({ effect, trigger }) => effect.who.state === 'observer' && trigger.record === 'flower-pulled';

test('with chaos.observers, the single fault of each kind strikes a node that has been asked', async () => {
  for (const [index, kind] of projectChaos.kinds.entries()) {
    const faults = await draw(index + 1, { singles: true, observers });
    expect(faults.filter(isAimed)).toMatchObject([{ effect: { kind } }]);
  }
});

test('with chaos.observers, some seeds strike only observers, within atOnce, and the others stay as they are', async () => {
  const chaos = { atOnce: { supernode: 1 } };
  const seeds = [];
  for (let seed = 1; seed <= 12; seed++) {
    seeds.push({ faults: await draw(seed, { ...chaos, observers }), unaimed: await draw(seed, chaos) });
  }
  const { aimed, others } = Object.groupBy(seeds, ({ faults }) => (faults.some(isAimed) ? 'aimed' : 'others'));
  expect(Math.min(aimed.length, others.length)).toBeGreaterThan(2);

  const aimedFaults = aimed.flatMap(({ faults }) => faults);
  expect(aimedFaults.filter((fault) => isAimed(fault) && fault.trigger.atOnce.nodes === 1)).toEqual(aimedFaults);
  expect(others.map(({ faults }) => faults)).toEqual(others.map(({ unaimed }) => unaimed));
});

test.for([
  [{ observers: { supernode: 'flower-puled' } }, 'did you mean "flower-pulled"'],
  [{ observers: { superlink: 'flower-pushed' } }, 'atOnce does not name the role superlink'],
])('the chaos %j is refused', async ([chaos, words]) => {
  await expect(draw(1, chaos)).rejects.toThrow(words);
});
