/**
 * Every scenario that trains keeps its promises once with its real training, too: there a round takes
 * longer than with the surrogate, so that every fault meets another moment of it.
 */
import { describe, expect, test } from 'vitest';
import { sampled } from '../support/sampled.ts';
import { faithfulScenarioFiles, hasSurrogate, verdictOf } from '../support/simulations/shipped-scenarios.ts';

// Those with a trainer process need Python: test/compute/python-trainers.long.test.ts runs them. For those without a
// surrogate, test/scenarios.test.ts makes this very run.
const files = faithfulScenarioFiles('scenarios/**/*.yaml').filter(
  (file) => hasSurrogate(file) && !file.includes('bring-your-own-trainer'),
);

describe.each(sampled(files, 10))('%s', (file) => {
  test('passes with its own training', async () => {
    expect(await verdictOf(file, 1, 'trained')).toMatchObject({ findings: [], verdict: 'pass' });
  });
});
