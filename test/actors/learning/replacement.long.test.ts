/** Whole trainings in which aggregators are replaced. */
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import type { Observation } from '../../../src/kernel/properties.ts';
import { searchScenario } from '../../../src/testing/search-scenario.ts';
import { verdictOf } from '../../support/simulations/shipped-scenarios.ts';
import forgetful from './forgetful-aggregator.ts';

async function train(...set: readonly string[]) {
  const seen: Observation[] = [];
  const onObservation = (observation: Observation): void => void seen.push(observation);
  const verdict = await verdictOf('scenarios/aggregator-replaced.yaml', 1, 'surrogate', { set, onObservation });
  return { ...verdict, seen };
}

const onlyTheEnd = 'expect=[{ eventually: training finished }]';

it.each([
  ['the mean', []],
  ['the median', ['training.aggregate=median']],
  ['secure sums', ['training.secureAggregation={ threshold: 4 }']],
])('a committee that loses two of its three founders gets the model of a calm one, with %s', async (_, set) => {
  const replaced = await train(...set);
  const calm = await train(...set, 'faults=[]', 'nodes.aggregator=3', onlyTheEnd);
  expect([replaced.findings, calm.findings]).toEqual([[], []]);
  expect(replaced.modelHash).toHaveLength(64);
  expect(replaced.modelHash).toBe(calm.modelHash);
  expect(replaced.seen.some(({ node, kind }) => node === 'aggregator-03' && kind === 'workers-taken-over')).toBe(true);
});

it('the same losses without a replacement stall the training', async () => {
  const first = '{ id: first, at: round 3, kill: { id: aggregator-01 } }';
  const losses = `faults=[${first}, { id: second, at: round 20, kill: { id: aggregator-00 } }]`;
  const { verdict } = await train(losses, 'nodes.aggregator=3', onlyTheEnd, 'limits.virtualTime=60s');
  expect(verdict).toBe('stalled');
});

it('a guided search finds an aggregator that forgets its members, and nothing in the sound one', async () => {
  const file = fileURLToPath(new URL('../../../scenarios/replacement-chaos.yaml', import.meta.url));
  const planted = await searchScenario(file, { runs: 300, roles: [forgetful] });
  expect(planted.hunt).toBe('found');
  expect((await searchScenario(file, { runs: planted.runs + 10 })).hunt).toBe('clean');
});
