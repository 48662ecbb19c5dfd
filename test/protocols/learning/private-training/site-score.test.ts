/** A site's scores spend only what its account has paid, and never the same steps twice. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { defineAct } from '../../../../src/crypto/acts.ts';
import { standInPrimitives } from '../../../../src/crypto/stand-in-primitives.ts';
import { Vault } from '../../../../src/crypto/vault.ts';
import { blobsForActs } from '../../../../src/host/vault-ports.ts';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { encodeDataset } from '../../../../src/ml/data/dataset.ts';
import { bytesOfFloats } from '../../../../src/ml/floats.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { releasableReport, reportEntry } from '../../../../src/protocols/learning/learner/releases.ts';
import { judgeEvaluation, siteEvaluationCommand } from '../../../../src/protocols/learning/learner/site-evaluation.ts';
import { siteUseOf } from '../../../../src/protocols/learning/learner/site-limit.ts';
import {
  resetSiteAccount,
  siteAccountHandle,
  siteScoresHandle,
} from '../../../../src/protocols/learning/private-training/site-budget.ts';
import {
  answersScore,
  continueScore,
  evaluatePrivatelyTask,
  grantScore,
  requestScore,
} from '../../../../src/protocols/learning/private-training/site-score.ts';
import { chargeSite } from '../../../../src/protocols/learning/private-training/worker-acts.ts';
import { evaluationOf, joinPools, poolOfSite } from '../../../../src/protocols/learning/training/site-figures.ts';
import { personalHandles } from '../../../../src/protocols/personal-data/store.ts';

const privacy = {
  mechanism: 'dp-sgd',
  epsilon: 9,
  delta: 1e-5,
  clip: 1,
  noiseMultiplier: 8,
  samplingRate: 1,
  steps: 2,
};
const use = { privacy, training: 1, epsilonMax: 'off' };
const reset = defineAct('test/reset', (_, vault) => resetSiteAccount(vault));
const put = defineAct('test/put', (entries, vault) => {
  for (const [handle, value] of Object.entries(entries)) vault.put(handle, value, 'disk');
  return null;
});

/** A site that has paid for so many rounds. Its vault restarts after each command. */
function newSite(rounds: number) {
  const blobs = blobsForActs(new BlobStore(sha256Node));
  let draws = 0;
  const vault = new Vault(
    { name: 'site', acts: [chargeSite, grantScore, reset, put] },
    { primitives: standInPrimitives, blobs, random: (bytes) => new Uint8Array(bytes).fill((draws += 1)) },
  );
  function ask(command) {
    const event = vault.run(command);
    vault.crash();
    return event;
  }
  function run(call) {
    const event = ask({ type: 'vault', ticket: null, calls: [call] });
    return event.type === 'vaultDone' ? event.results[0] : event.reason;
  }
  const pay = (changes = {}) => run(chargeSite.call({ ...use, ...changes }));
  const score = (model: string, changes = {}) =>
    run(grantScore.call({ ...use, round: 3, models: 1, subject: { model }, isRepeatable: true, ...changes }));
  for (let round = 0; round < rounds; round += 1) pay();
  return { blobs, ask, run, pay, score };
}

test('a score spends all paid steps, so a second model gets none', () => {
  const { score } = newSite(3);
  expect(score('a').charge).toEqual({ samplingRate: 1, noiseMultiplier: 8, steps: 6 });
  expect(score('b')).toBeNull();
});

test('the same score gets the same noise after a restart, unless a trainer computes it', () => {
  const { score, pay } = newSite(2);
  const first = score('a');
  pay();
  expect(score('a')).toEqual(first);
  expect(score('a', { isRepeatable: false })).toBeNull();
  const later = score('b');
  expect([first.charge.steps, later.charge.steps]).toEqual([4, 2]);
  expect(later.entropy).not.toEqual(first.entropy);
});

test('several models share the steps', () => {
  const { score } = newSite(3);
  expect(['a', 'b', 'c', 'd'].map((model) => score(model, { models: 3 })?.charge.steps)).toEqual([2, 2, 2, undefined]);
});

test('a score spends no more than the rounds of its model', () => {
  expect(newSite(5).score('a').charge.steps).toBe(6);
});

test.each([
  ['another training', { training: 2 }],
  ['less noise', { privacy: { ...privacy, noiseMultiplier: 1 } }],
  ['another sampling rate', { privacy: { ...privacy, samplingRate: 0.5 } }],
  ['dp-fedavg', { privacy: { ...privacy, mechanism: 'dp-fedavg' } }],
  ['no privacy', { privacy: null }],
])('steps that were paid give no score under %s', (_, changes) => {
  expect(newSite(3).score('a', changes)).toBeNull();
});

test('a site that has paid nothing, was restored, or has an unreadable entry gives no score', () => {
  expect(newSite(0).score('a')).toBeNull();
  for (const entries of [
    { [personalHandles.restored]: '2030-01-01T00:00:00Z' },
    { [siteScoresHandle]: { format: 2 } },
  ]) {
    const { run, score } = newSite(3);
    run(put.call(entries));
    expect(score('a')).toBeNull();
  }
});

test('a later training, also after a reset, scores with what it has paid itself', () => {
  const { run, pay, score } = newSite(3);
  score('a');
  run(reset.call({}));
  expect(score('b')).toBeNull();
  pay();
  expect(score('b').charge.steps).toBe(2);
  pay({ training: 2 });
  expect(score('c', { training: 2 }).charge.steps).toBe(2);
});

test('a stored entry keeps its steps spent', () => {
  const file = join(import.meta.dirname, '../../../compatibility/stored/site-scores.json');
  const entry = JSON.parse(readFileSync(file, 'utf8'), (key, value) =>
    key === 'seed' ? Uint8Array.from(Buffer.from(value, 'hex')) : value,
  );
  const { run, score } = newSite(3);
  run(put.call({ [siteScoresHandle]: entry }));
  expect(score('b').charge.steps).toBe(2);
});

test.each([
  [['a', 'a', 'a'], 'a', true],
  [['a', 'a', 'a'], 'b', false],
  [['a', 'b', 'b'], 'b', false],
  [['a', 'b', 'a'], 'a', false],
  [[undefined, 'a', 'a'], 'a', false],
  [['a', undefined, 'a'], 'a', false],
])('after rounds on the rows %j, a site that has the rows %j scores: %s', (rounds, trainedRows, isScored) => {
  const { pay, score } = newSite(0);
  for (const rows of rounds) pay(rows && { trainedRows: rows });
  expect(Object.keys(score('m', { trainedRows }))).toEqual(isScored ? ['charge', 'entropy'] : ['whyUnscored']);

  pay({ training: 2, trainedRows });
  expect(score('m', { training: 2, trainedRows }).charge.steps).toBe(2);
});

test('a stored account keeps the rows of its training', () => {
  const file = join(import.meta.dirname, '../../../compatibility/stored/site-account-rows.json');
  const account = JSON.parse(readFileSync(file, 'utf8'));
  const { run, score } = newSite(0);
  run(put.call({ [siteAccountHandle]: account }));
  expect(score('a', { trainedRows: 'other' })).toHaveProperty('whyUnscored');
  expect(score('a', { trainedRows: account.trainedRows }).charge.steps).toBe(6);
});

test('a mock is scored only at a site without a limit', () => {
  const mock = { privacy: { ...privacy, mock: true } };
  expect(newSite(0).score('a', mock).charge.noiseMultiplier).toBe(0);
  expect(newSite(0).score('a', { ...mock, epsilonMax: 5 })).toBe('noiseRequired');
});

const options = {
  dataset: 'sites',
  rounds: 3,
  siteMetrics: 'noised',
  privacy,
  sites: { samplesMax: 1e7, format: 'csv' },
};

/** Scores a model that predicts class 1 for a positive value. Three quarters of 400 rows have the value 1 and that class. */
function scoreAtSite({ failsEvaluation = false } = {}) {
  const { blobs, ask } = newSite(3);
  const values = new Float32Array(400).fill(1);
  const labels = Uint8Array.from(values, (_, row) => Number(row >= 100));
  const rows = blobs.write(encodeDataset({ channels: 1, height: 1, width: 1, classes: 2, values, labels }));
  const weights = blobs.write(bytesOfFloats(Float32Array.of(-9, 9, 0, 0)));
  const input = {
    model: { name: 'softmax', inputs: 1, classes: 2 },
    weights,
    test: failsEvaluation ? weights : rows,
    seed: 1,
  };
  const pending = { key: 'k', input, scoring: { rows, policy: { groupMin: 1 } } };
  const answer = ask(requestScore(pending, { ...use, round: 3, models: 1 }));
  expect(answersScore(answer)).toBe(true);

  const site = { samples: 900, testSamples: 400 };
  const result = evaluatePrivatelyTask.run(continueScore(answer).input, blobs);
  return judgeEvaluation({ self: 'worker-00', options: { ...options, site } }, 3, result).report;
}

test('only the noised score leaves a site, and the pool estimates the accuracy from it', () => {
  const report = scoreAtSite();
  expect(report.test.accuracy).toBe(0.75);
  const released = releasableReport(options, report);
  expect(released).toEqual({ noised: { trainedPersons: 900, scores: expect.objectContaining({ persons: 400 }) } });
  expect(reportEntry(3, released)).toMatchObject({ what: 'noised scores', scores: released.noised.scores });

  const reports = [released, released, { noised: { trainedPersons: 7 } }];
  const pooled = evaluationOf(3, joinPools(reports.map((one, index) => poolOfSite(`worker-0${index}`, one))));
  expect(pooled).toMatchObject({ sites: 2, samples: 800, noised: { sites: 3, trainedPersons: 1807 } });
  expect(pooled.means).toEqual([{ name: 'accuracy', mean: expect.closeTo(0.75, 1) }]);
  expect(pooled.means[0].mean).not.toBe(0.75);
});

test('a site that restarts with other training rows releases no score, and its log says why', () => {
  const { blobs, ask, run } = newSite(0);
  const write = (value: number) => {
    const data = { values: new Float32Array(9).fill(value), labels: new Uint8Array(9) };
    return blobs.write(encodeDataset({ channels: 1, height: 1, width: 1, classes: 2, ...data }));
  };
  const siteWith = (train, scored) => ({
    self: 'worker-00',
    host: { epsilonMax: 'off' },
    options: {
      ...options,
      model: { name: 'softmax', inputs: 1, classes: 2 },
      seed: 1,
      site: { train, scored, test: null, samples: 9, testSamples: 0 },
    },
  });
  const weights = blobs.write(bytesOfFloats(new Float32Array(4)));
  function evaluate(site) {
    const { input } = continueScore(ask(siteEvaluationCommand(site, 'k', { round: 3, weights })));
    return judgeEvaluation(site, 3, evaluatePrivatelyTask.run(input, blobs));
  }
  const before = siteWith(write(1), write(2));
  run(chargeSite.call(siteUseOf(before)));

  const { report, warnings } = evaluate(siteWith(write(2), write(1)));
  expect(report).toEqual({ noised: { trainedPersons: 9 } });
  expect(warnings).toMatchObject([{ data: { reason: expect.stringContaining('its training rows have changed') } }]);
  expect(evaluate(before)).toMatchObject({ report: { noised: { scores: { persons: 9 } } }, warnings: [] });
});

test('under masks, the count of trained persons stays at the site', () => {
  const report = scoreAtSite();
  const released = releasableReport({ ...options, secureAggregation: {} }, report);
  expect(released).toStrictEqual({ noised: { scores: report.noised.scores } });
  expect(reportEntry(3, released)).toStrictEqual({ what: 'noised scores', round: 3, scores: report.noised.scores });

  const { noised } = joinPools([poolOfSite('worker-00', released), poolOfSite('worker-01', report)]);
  expect(noised).toStrictEqual({ sites: 2, scores: expect.objectContaining({ persons: 800 }) });
});

test('a failure of the exact evaluation changes nothing in what leaves', () => {
  const report = scoreAtSite({ failsEvaluation: true });
  expect(report.test?.loss).toBeUndefined();
  expect(releasableReport(options, report)).toEqual(releasableReport(options, scoreAtSite()));
});

test.each([
  [['loss'], false, undefined, { noised: { trainedPersons: 9 } }],
  [['accuracy'], true, undefined, { noised: { trainedPersons: 9 } }],
  [[], false, {}, {}],
])('a policy with the metrics %j keeps the score at the site', (metrics, isRegression, secureAggregation, wanted) => {
  const noised = { trainedPersons: 9, scores: { persons: 9, isRegression, sums: [1], variance: 1 } };
  const released = releasableReport({ ...options, secureAggregation, policy: { metrics } }, { noised });
  expect(released).toEqual(wanted);
  expect(JSON.stringify(reportEntry(3, released) ?? {})).not.toContain('scores');
});
