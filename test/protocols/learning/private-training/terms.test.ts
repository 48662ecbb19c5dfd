/** The terms that a training records, the claim that follows from them, and the advice on δ. */
import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { compareWithRecord, recordedClaim } from '../../../../src/apps/learning/cli/privacy/recorded-claim.ts';
import { adviseOnLargeDelta, deltaAdvice } from '../../../../src/protocols/learning/private-training/delta-advice.ts';
import {
  isAccounted,
  noiseDifference,
  termsText,
  trainingTermsOf,
  weakestOf,
} from '../../../../src/protocols/learning/private-training/terms.ts';

const privacy = {
  mechanism: 'dp-sgd',
  epsilon: 2,
  delta: 1e-6,
  clip: 1,
  noiseMultiplier: 3,
  samplingRate: 0.1,
  steps: 5,
};
const termsOf = (keys = {}, noise = {}) =>
  trainingTermsOf({
    privacy: { ...privacy, ...noise },
    train: {},
    start: null,
    seed: 7,
    model: { name: 'mlp' },
    ...keys,
  });
const enrolled = { consent: { rows: 'enrolled' } };
const plain = termsOf({ privacy: undefined });

describe('terms', () => {
  it('a training on dealt rows records its noise and the digest of its seed, and nothing else', () => {
    const seedDigest = createHash('sha256').update('7').digest('hex');
    expect(termsOf({ secureAggregation: { colluders: 2 } })).toEqual({
      privacy: { ...privacy, colluders: 0, mock: false },
      isEnrolled: false,
      sharesPersons: false,
      hasDataset: true,
      origin: { firstWeights: 'drawn', seedDigest, earlierRounds: 0, isPersonal: false },
    });
  });

  const onSameRows = { modelProvenance: { startsOnSameRows: true } };
  it.each([
    [enrolled, { isEnrolled: true, sharesPersons: true }],
    [
      { dataset: 'sites', train: null },
      { isAtSites: true, sharesPersons: true, hasDataset: false },
    ],
    [{ consent: { rows: 'dealt', tables: [] } }, { isEnrolled: false, hasTables: true }],
    [{ model: { name: 'process' } }, { trustsTrainer: true }],
    [{ learners: {}, localSteps: 1 }, { countsSteps: true }],
    [{ learners: {}, firstWeights: {} }, { countsSteps: true }],
    [{ start: { blob: 'ab' } }, { origin: { firstWeights: 'given', seedDigest: 'ab' } }],
    [{ resumed: { round: 4 } }, { origin: { firstWeights: 'resumed', earlierRounds: 4 } }],
    [{ modelProvenance: { startsPersonal: true } }, { origin: { isPersonal: true } }],
    [onSameRows, { origin: { isPersonal: true } }],
    [{ ...onSameRows, ...enrolled }, { origin: { isPersonal: false } }],
    [
      { ...onSameRows, privacy: undefined },
      { privacy: null, origin: { isPersonal: false } },
    ],
    [{ privacy: { ...privacy, mock: true } }, { privacy: { mock: true } }],
    [
      { privacy: { ...privacy, mechanism: 'dp-fedavg' }, secureAggregation: { colluders: 2 } },
      { privacy: { colluders: 2 } },
    ],
  ])('the options %j are recorded as %j', (keys, expected) => expect(termsOf(keys)).toMatchObject(expected));

  it('a committee counts the rounds, and under dp-fedavg no trainer adds the noise', () => {
    expect(termsOf({ learners: {}, localSteps: 1, followEvery: 1 })).not.toHaveProperty('countsSteps');
    const keys = { model: { name: 'process' }, secureAggregation: { colluders: 0 } };
    expect(termsOf(keys, { mechanism: 'dp-fedavg' })).not.toHaveProperty('trustsTrainer');
  });

  it('first weights are accounted for if they are new, or if an account of the earlier rounds exists', () => {
    const resumed = { resumed: { round: 1 } };
    const all = [termsOf(), termsOf(resumed), termsOf(onSameRows), termsOf(resumed, { earlier: { periods: [] } })];
    expect(all.map(isAccounted)).toEqual([true, false, false, true]);
  });

  it('the weakest of several terms has the costlier side of every setting, in either order', () => {
    const weak = { epsilon: 3, delta: 1e-5, clip: 2, noiseMultiplier: 1, samplingRate: 0.2, steps: 6, mock: true };
    const strong = termsOf({ ...enrolled, dataset: 'sites' });
    for (const origin of [{ resumed: { round: 1 } }, onSameRows]) {
      const other = termsOf({ model: { name: 'process' }, ...origin }, weak);
      const pair = [{ ...strong, privacy: { ...strong.privacy, colluders: 2 } }, other];
      for (const weakest of [weakestOf(pair), weakestOf(pair.toReversed())]) {
        expect(weakest).toMatchObject({
          privacy: { ...weak, colluders: 0 },
          isEnrolled: false,
          trustsTrainer: true,
          origin: other.origin,
        });
        expect(weakest.isAtSites).toBeFalsy();
      }
    }
    expect(weakestOf([strong, strong])).toEqual(strong);
  });

  it('a model file says "none" only if all its terms are known to lack noise', () => {
    expect([[plain, plain], [plain, termsOf()], [plain, null], []].map((all) => termsText(all) === 'none')).toEqual([
      true,
      false,
      false,
      false,
    ]);
  });

  it('a difference names each changed setting', () => {
    expect(noiseDifference(privacy, { ...privacy })).toBeUndefined();
    expect(noiseDifference({ ...privacy, clip: 2, steps: 6 }, privacy)).toBe(
      'clip 2 instead of 1, steps 6 instead of 5',
    );
    expect(noiseDifference(null, privacy)).toBe('no noise instead of dp-sgd');
  });
});

describe('the claim of a model file', () => {
  const metadataOf = (all, more = {}) => ({ 'orrery.privacy': termsText(all), ...more });
  const claimOf = (all, more = {}, round = 1) => recordedClaim('model', metadataOf(all, more), round, termsOf());
  const inSum = (noise) =>
    termsOf({ secureAggregation: { colluders: 0 } }, { mechanism: 'dp-fedavg', steps: 1, ...noise });

  it('follows the weakest recorded terms, and not the scenario', () => {
    expect(claimOf([termsOf()])).toEqual({ terms: termsOf(), doubts: [], notes: [] });
    const weaker = termsOf({}, { noiseMultiplier: 1 });
    expect(claimOf([termsOf(), weaker])).toMatchObject({ terms: weaker, doubts: [], notes: { length: 2 } });
  });

  it('a single round without noise, or a damaged record, refuses it', () => {
    expect(() => claimOf([plain])).toThrow('was trained without noise');
    expect(() => claimOf([termsOf(), plain])).toThrow('in part without noise');
    expect(() => claimOf([{ privacy: 1 }])).toThrow('damaged');
  });

  it('unrecorded rounds, a simulation and mixed mechanisms each put it in doubt', () => {
    for (const all of [[], [null], [termsOf(), null]]) {
      expect(claimOf(all).doubts).toEqual([expect.stringContaining('did not record')]);
    }
    expect(claimOf([termsOf()], { 'orrery.notPrivate': '' }).doubts).toEqual([expect.stringContaining('simulated')]);
    expect(claimOf([termsOf(), inSum()]).doubts).toEqual([expect.stringContaining('different mechanisms')]);
  });

  it('under dp-fedavg it is in doubt if the weakest settings exceed the budget of one of several persons', () => {
    // The Gaussian mechanism at δ = 1e-6 has ε ≈ 0.8 for σ = 5, and ε ≈ 2.3 for σ = 2. Such a person halves σ.
    const doubtsAt = (noiseMultiplier) => claimOf([inSum({ noiseMultiplier: 20 }), inSum({ noiseMultiplier })]).doubts;
    expect([doubtsAt(10), doubtsAt(4)]).toEqual([[], [expect.stringContaining('exceed the budget')]]);
  });

  it('an artifact is refused if it states other settings than the record, or hides a doubt', () => {
    const artifact = { ...privacy, rounds: 2, guarantees: [] };
    const metadata = metadataOf([termsOf()]);
    expect(compareWithRecord(artifact, 'model', metadata)).toEqual([]);
    expect(compareWithRecord(artifact, 'model', {})).toEqual([expect.stringContaining('does not record')]);
    for (const key of ['mechanism', 'delta', 'clip', 'noiseMultiplier', 'samplingRate']) {
      expect(() => compareWithRecord({ ...artifact, [key]: 0.5 }, 'model', metadata), key).toThrow('contradicts');
    }
    expect(() => compareWithRecord(artifact, 'model', metadataOf([termsOf(), null]))).toThrow('contradicts');
  });
});

it('δ is too large from 1 / persons on', () => {
  expect([99, 100].map((persons) => adviseOnLargeDelta(0.01, persons, 'person').length)).toEqual([0, 1]);
});

// Each of the four workers has 200 rows of the model bowl.
it.each([
  ['dp-fedavg', 0.25, {}, '4 workers'],
  ['dp-fedavg', 0.24, {}, undefined],
  ['dp-sgd', 1 / 800, {}, '800 persons'],
  ['dp-sgd', 1 / 801, {}, undefined],
  ['dp-sgd', 1 / 8, { consent: { rowsPerPerson: 150 } }, '8 persons'],
  ['dp-sgd', 1 / 9, { consent: { rowsPerPerson: 150 } }, undefined],
  ['dp-sgd', 2e-4, enrolled, '5000 or more persons'],
  ['dp-sgd', 1e-4, enrolled, undefined],
  ['dp-sgd', 0.25, { dataset: 'sites' }, undefined],
  ['dp-sgd', 0.25, { model: 'mlp' }, undefined],
])('under %s, δ = %d with %j is too large for %s', (mechanism, delta, keys, whom) => {
  const advice = deltaAdvice({ model: 'bowl', privacy: { mechanism, delta }, ...keys }, 4);
  expect(/\d+ (?:or more )?(?:persons|workers)/u.exec(advice.join())?.[0]).toBe(whom);
});
