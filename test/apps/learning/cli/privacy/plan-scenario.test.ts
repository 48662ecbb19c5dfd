/** Whose budgets the plan of a scenario names, and what the commands for a scenario refuse. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { learning } from '../../../../../src/actors/learning/system.ts';
import { model } from '../../../../../src/apps/learning/cli/privacy/model.ts';
import { planScenario } from '../../../../../src/apps/learning/cli/privacy/plan-scenario.ts';
import { review } from '../../../../../src/apps/learning/cli/privacy/review.ts';
import { temporaryFolder } from '../../../../support/temporary-folder.ts';

const noise = { mechanism: 'dp-sgd', epsilon: 8, noiseMultiplier: 10, samplingRate: '100%' };

function writeScenario(privacy) {
  const folder = temporaryFolder();
  const rows = Array.from({ length: 18 }, (_, row) => `${20 + row},${row % 2 ? 'low' : 'high'}`);
  writeFileSync(join(folder, 'rows.csv'), ['age,label', ...rows].join('\n'));
  const training = { dataset: 'csv:rows.csv', model: 'softmax', rounds: 3, privacy };
  const nodes = { bootstrap: 1, aggregator: 1, worker: 1, client: 1 };
  const file = join(folder, 'clinic.yaml');
  writeFileSync(file, JSON.stringify({ name: 'clinic', nodes, training, expect: [{ sometimes: 'round-closed' }] }));
  const results = [];
  const terminal = { environment: {}, words() {}, result: (line) => results.push(line) };
  return { folder, file, results, surroundings: { terminal, engine: async () => ({ systems: [learning] }) } };
}

it('the plan of DP-SGD counts all rounds against the budget of one person', async () => {
  const { file, results, surroundings } = writeScenario(noise);
  await planScenario(file, { set: [], json: true }, ['--json'], surroundings);
  expect(JSON.parse(results[0])).toMatchObject({ rounds: 3, budget: 8, budgets: [{ of: 'a person', lastsRounds: 3 }] });
});

it.each([
  ['a scenario without privacy', undefined, [], 'has no training.privacy'],
  ['a mock', { ...noise, mock: true }, [], 'adds no noise'],
  ['a flag that it would ignore', noise, ['--set', '--epsilon'], '--epsilon does not go'],
])('no ε is planned for %s', async (_, privacy, given, words) => {
  const { file, surroundings } = writeScenario(privacy);
  await expect(planScenario(file, { set: [] }, given, surroundings)).rejects.toThrow(words);
});

it('a scenario without code has no review, and a folder without records has no model', async () => {
  const { folder, file, surroundings } = writeScenario(noise);
  await expect(review(file, { set: [] }, surroundings)).rejects.toThrow('needs no approval');
  await expect(model(file, folder, { set: [], out: join(folder, 'out') }, surroundings)).rejects.toThrow('no records');
});
