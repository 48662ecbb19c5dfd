/** What a private training that resumes round 5 reads of its earlier cost, from checkpoints that are written by hand. */
import { expect, it } from 'vitest';
import { modelFileOf } from '../../../../src/ml/models/model-file.ts';
import { encodeCheckpointFile } from '../../../../src/protocols/learning/training/checkpoint-file.ts';
import { provenanceMetadataKeys, resumePathsIn } from '../../../../src/protocols/learning/training/provenance.ts';
import { findEarlierAccount } from '../../../../src/protocols/learning/training/resumed-account.ts';

const period = { samplingRate: 0.1, noiseMultiplier: 2, steps: 4 };
const noise = { mechanism: 'dp-sgd', epsilon: 50, delta: 1e-5, clip: 1, ...period, colluders: 2, mock: false };
const firstOrigin = { firstWeights: 'drawn', seedDigest: 'a'.repeat(64), earlierRounds: 0, isPersonal: false };
const paid = { rounds: 6, isByPerson: true };

function findAccount({
  raw = {},
  terms = {},
  origin = {},
  checkpoint = { paid },
  marks = {},
  artifact = {},
  copies = 1,
} = {}) {
  const recorded = {
    privacy: noise,
    isEnrolled: false,
    sharesPersons: true,
    hasDataset: false,
    isAtSites: true,
    origin: { ...firstOrigin, ...origin },
    ...terms,
  };
  const metadata = {
    [provenanceMetadataKeys.privacy]: JSON.stringify(Array.from({ length: copies }, () => recorded)),
    ...marks,
  };
  const modelFile = modelFileOf({ name: 'bowl', dimensions: 1 }, new Uint8Array(4), metadata);
  const header = { round: 5, weights: 'w', modelBefore: null, carried: {}, workers: {}, strategy: '', ...checkpoint };
  const paths = resumePathsIn('run');
  const files = new Map([
    [paths.checkpoint, new Uint8Array(Buffer.concat(encodeCheckpointFile(header, modelFile, () => undefined)))],
    [paths.artifact, new TextEncoder().encode(JSON.stringify(artifact))],
  ]);
  return findEarlierAccount(
    { resume: 'run', dataset: 'sites', privacy: { mechanism: 'dp-sgd' }, ...raw },
    files,
    undefined,
  );
}

const account = {
  periods: [{ ...period, rounds: 5, paidRounds: 6 }],
  colluders: 2,
  isByPerson: true,
  isCounted: true,
  isPrivate: true,
};

it('a live run at sites passes on the rounds that a worker has paid for, and all its promises', () => {
  expect(findAccount()).toEqual(account);
});

it('an earlier part of the training keeps its period, and each of its weaker promises', () => {
  const earlier = {
    periods: [{ ...period, rounds: 2, paidRounds: 2 }],
    colluders: 1,
    isByPerson: false,
    isCounted: false,
    isPrivate: false,
  };
  expect(findAccount({ origin: { earlierRounds: 2, earlier } })).toEqual({
    ...earlier,
    periods: [...earlier.periods, { ...period, rounds: 3, paidRounds: 6 }],
  });
});

it.each([
  ['was simulated', { marks: { [provenanceMetadataKeys.notPrivate]: 'simulated' } }, { isPrivate: false }],
  ['had dealt rows', { raw: { dataset: 'digits' }, terms: { isAtSites: false } }, { isPrivate: false }],
  ['protected single rows', { checkpoint: { paid: { ...paid, isByPerson: false } } }, { isByPerson: false }],
  [
    'counted its charges only in its artifact',
    { checkpoint: {}, artifact: { rounds: 6 } },
    { isByPerson: false, isCounted: false, isPrivate: false },
  ],
])('a run that %s passes on fewer promises', (_, changes, weaker) => {
  expect(findAccount(changes)).toEqual({ ...account, ...weaker });
});

const fedAvg = { mechanism: 'dp-fedavg' };

it.each([
  ['no noise', { terms: { privacy: null } }],
  ['mock noise', { terms: { privacy: { ...noise, mock: true } } }],
  ['two sets of terms', { copies: 2 }],
  ['rounds that nothing accounts for', { origin: { earlierRounds: 2 } }],
  ['another mechanism', { raw: { privacy: fedAvg } }],
  ['dealt rows', { terms: { isAtSites: false } }],
  ['enrolled rows', { terms: { isEnrolled: true } }],
  ['tables of consents', { terms: { hasTables: true } }],
  ['another column of persons', { checkpoint: { paid: { ...paid, person: 'id' } } }],
  ['more rows for each person', { checkpoint: { paid: { ...paid, rowsPerPerson: 2 } } }],
  [
    'DP-FedAvg without shared persons',
    { raw: { privacy: fedAvg }, terms: { privacy: { ...noise, ...fedAvg }, sharesPersons: false } },
  ],
  [
    'no count, and more rounds than its budget pays for',
    { checkpoint: {}, terms: { privacy: { ...noise, epsilon: 0.1 } } },
  ],
])('the cost of a run with %s is unknown', (_, changes) => {
  expect(findAccount(changes)).toBeUndefined();
});
