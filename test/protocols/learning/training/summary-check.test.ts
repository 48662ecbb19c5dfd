/** A site notices prepared options that protect its data less than the scenario that it has accepted. */
import { expect, test } from 'vitest';
import { noiseRange } from '../../../../src/protocols/learning/private-training/options.ts';
import { contradictedProtection } from '../../../../src/protocols/learning/training/summary-check.ts';

const privacy = { mechanism: 'dp-sgd', epsilon: 1, noiseMultiplier: 2 };
const secureAggregation = { threshold: 3, stepTimeout: 1 };
const written = { dataset: 'sites', privacy, secureAggregation, siteMetrics: 'local', figures: 'basic', rounds: 5 };
const uncalibrated = { privacy: { mechanism: 'dp-sgd', epsilon: 1 } };
const withNoise = (noiseMultiplier) => ({ privacy: { ...privacy, noiseMultiplier } });
const stopping = { figures: 'all', earlyStopping: { patience: 1 } };

test.each([
  [{}, {}, undefined],
  [{}, { dataset: 'digits' }, 'dataset'],
  [{}, { privacy: undefined }, 'privacy'],
  [{}, { privacy: { ...privacy, epsilon: 2 } }, 'privacy'],
  [{}, withNoise(1), 'privacy'],
  [{}, { privacy: { ...privacy, earlier: { periods: [] } } }, undefined],
  [uncalibrated, withNoise(noiseRange[0]), undefined],
  [uncalibrated, withNoise(0.99 * noiseRange[0]), 'privacy'],
  [uncalibrated, withNoise(1.01 * noiseRange[1]), 'privacy'],
  [{}, { secureAggregation: undefined }, 'secureAggregation'],
  [{}, { secureAggregation: { ...secureAggregation, threshold: 2 } }, 'secureAggregation'],
  [{}, { secureAggregation: { ...secureAggregation, stepTimeout: 9 } }, undefined],
  [{}, { consent: {} }, 'consent'],
  [{}, { siteMetrics: 'shared' }, 'siteMetrics'],
  [{}, { siteMetrics: 'noised' }, 'siteMetrics'],
  [{}, { figures: 'all' }, 'figures'],
  [{ figures: 'all' }, stopping, 'earlyStopping'],
  [stopping, { rounds: 6 }, 'rounds'],
  [{ figures: 'all' }, { rounds: 6 }, undefined],
])('a scenario with %j that is prepared with %j is contradicted in the key %s', (keys, changes, key) => {
  const raw = { ...written, ...keys };
  expect(contradictedProtection(raw, { ...raw, ...changes }, (own) => own)).toBe(key);
});
