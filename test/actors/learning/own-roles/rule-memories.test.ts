/** From which memory of a user's rule a merge continues. */
import { expect, it } from 'vitest';
import {
  findRuleMemory,
  keepRuleMemory,
  recallRuleMemories,
} from '../../../../src/actors/learning/own-roles/rule-memories.ts';
import { stepOver } from '../../../support/recorded-steps.ts';

const blob = (name: string) => ({ blob: name, bytes: 4 });
const nodeOf = (first: string) => stepOver({ options: { training: { firstWeights: blob(first) } } });

/** Two models, x and y, are merged side by side in rounds 1 and 2. Each memory has the name of its merge's result. */
function mergeTwoModels() {
  const step = nodeOf('first');
  const merges = [
    [1, 'x0', 'x1'],
    [1, 'y0', 'y1'],
    [2, 'x1', 'x2'],
    [2, 'y1', 'y2'],
  ];
  const fields = merges.map(([round, took, gave]) =>
    keepRuleMemory(step, { round, weights: blob(took) }, { weights: blob(gave), memory: blob(gave) }),
  );
  return { state: step.state, saved: fields.at(-1) };
}

it.each([
  [3, 'x2', 'x2'],
  [3, 'y2', 'y2'],
  [2, 'x1', 'x1'],
  [2, 'x2', 'x2'],
  [3, 'changed', 'y2'],
  [2, 'changed', 'y1'],
  [1, 'x0', undefined],
])('a merge in round %i of the weights %s continues from the memory %s', (round, weights, memory) => {
  expect(findRuleMemory(mergeTwoModels().state, { round, weights: blob(weights) })?.blob).toBe(memory);
});

it('memories come back after a restart, but not in another training', () => {
  const { state, saved } = mergeTwoModels();
  const records = { [saved.key]: state.jobs[saved.field] };
  const step = nodeOf('first');
  recallRuleMemories(step, records);
  expect(findRuleMemory(step.state, { round: 3, weights: blob('x2') })).toEqual(blob('x2'));
  expect(() => recallRuleMemories(nodeOf('other'), records)).toThrow("a rule's memory");
});
