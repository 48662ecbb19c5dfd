/** The spent privacy budget that a worker shows after a restart, when only its vault knows of the charges. */
import { expect, test } from 'vitest';
import { privacyGauges } from '../../../src/actors/learning/privacy-gauges.ts';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { siteAccountHandle } from '../../../src/protocols/learning/private-training/site-budget.ts';

const privacy = { mechanism: 'dp-sgd', epsilon: 8, delta: 1e-5 };
const charged = (steps: number) => [{ samplingRate: 1, noiseMultiplier: 2, steps }];

// These steps are one Gaussian mechanism with μ = √steps / 2. Its exact ε solves δ = Φ(μ/2 − ε/μ) − e^ε Φ(−μ/2 − ε/μ)
// (Balle and Wang, ICML 2018).
const epsilonOfOneStep = 1.9931;
const epsilonOfFourSteps = 4.3772;

function shownAtStart(config: ValueMap, entries: ValueMap): number | undefined {
  const gauge = privacyGauges.find(({ name }) => name === 'orrery_privacy_epsilon_spent')!;
  const vault = () => Object.entries(entries).map(([handle, value]) => ({ handle, value }));
  return gauge.initial!({ role: 'worker', config, vault });
}

test.each([
  [{}, 1, epsilonOfOneStep],
  [{ trainingRun: { number: 1 } }, 1, epsilonOfOneStep],
  [{ trainingRun: { number: 2 } }, 2, epsilonOfOneStep],
  [{ trainingRun: { number: 2 } }, 1, 0],
])('a site with %j whose account is of training %i shows ε = %d', (host, training, epsilon) => {
  const account = { training, charges: charged(4), chargesOfTraining: charged(1) };
  expect(shownAtStart({ ...host, training: { privacy } }, { [siteAccountHandle]: account })).toBeCloseTo(epsilon, 2);
});

test('a site without an account shows 0, and one without noise shows nothing', () => {
  expect(shownAtStart({ training: { privacy } }, {})).toBe(0);
  expect(shownAtStart({ training: {} }, {})).toBeUndefined();
});

test("a worker with consent shows the most that one person has spent in the training's data product", () => {
  const budgets = {
    'personal/budget/ada/study': { charges: charged(1) },
    'personal/budget/bob/study': { charges: charged(4) },
    'personal/budget/eve/study': { charges: [] },
    'personal/budget/ada/other-study': { charges: charged(9) },
  };
  const shown = shownAtStart({ training: { privacy, consent: { dataProduct: 'study' } } }, budgets);
  expect(shown).toBeCloseTo(epsilonOfFourSteps, 2);
});
