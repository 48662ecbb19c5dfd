/** The schedule that `privacy plan` derives from its flags, and the mechanism that it accounts for each observer. */
import { expect, it } from 'vitest';
import { plan } from '../../../../../src/apps/learning/cli/privacy/plan.ts';
import { privacyLoss } from '../../../../../src/ml/privacy/accountant.ts';

function planOf(flags: object) {
  const [results, remarks] = [[], []];
  const terminal = { result: (line) => results.push(line), words: (line) => remarks.push(line) };
  plan({ delta: '1e-5', noise: '4', accountant: 'rdp', json: true, set: [], ...flags }, { terminal });
  return { ...JSON.parse(results[0]), remarks };
}

it.each([
  [{ samples: '1000', batch: '300', epochs: '2' }, 0.3, 7, 2],
  [{ samplingRate: '0.07', steps: '100' }, 0.07, 100, 7],
  [{ samplingRate: '0.07', steps: '101' }, 0.07, 101, 8],
])('the flags %j give the rate %d and %i steps, of which %i use a record', (flags, samplingRate, steps, uses) => {
  const lossOf = (rate, count) => privacyLoss({ samplingRate: rate, noiseMultiplier: 4, steps: count }, 1e-5, 'rdp');
  expect(planOf(flags)).toMatchObject({
    samplingRate,
    steps,
    secretSampling: lossOf(samplingRate, steps),
    knownSampling: { ...lossOf(1, uses), uses },
    everyStep: lossOf(1, steps),
  });
});

it('a δ from 1 / samples on gets a warning, and a batch cannot exceed the samples', () => {
  const flags = { batch: '10', steps: '1', delta: '0.01' };
  expect(['99', '100'].map((samples) => planOf({ ...flags, samples }).remarks.length)).toEqual([0, 1]);
  expect(() => planOf({ ...flags, samples: '9' })).toThrow('--batch must be');
});
