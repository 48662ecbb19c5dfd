/** The warning of overfitting, and the lowest loss by which every node can give it. */
import { readFileSync } from 'node:fs';
import * as Schema from 'effect/Schema';
import { describe, expect, test } from 'vitest';
import { warnOfOverfitting } from '../../../../src/protocols/learning/result/overfitting.ts';
import { keepEarlier } from '../../../../src/protocols/learning/training/earlier-figures.ts';
import { PooledEvaluationSchema } from '../../../../src/protocols/learning/training/site-figures.ts';

const lowest = { round: 3, samples: 400, loss: 0.6, trainingLoss: 0.58 };

function warn({ figures = {}, history = {}, section = {}, result = {} } = {}): string {
  const evaluation = { round: 20, sites: 4, samples: 400, loss: 0.7, accuracy: 0.6, ...figures };
  const whole = { format: 1, round: 20, evaluation, ...result } as const;
  const prepared = { model: { name: 'mlp' }, rounds: 20, ...section };
  return warnOfOverfitting(whole, { lowest, trainingLoss: 0.5, ...history }, prepared, 'training').join('\n');
}

describe('a held-out loss that has risen', () => {
  test.each(['fedavg', 'scaffold', 'fedadam', 'mine'])('is named under %s', (name) => {
    expect(warn({ section: { strategy: { name } } })).toContain(
      'The model overfits: its held-out loss rose from 0.600 in round 3 to 0.700, while its training loss fell to 0.500.',
    );
  });

  test('may be drift at sites that nothing corrects, and then gets only one warning', () => {
    const section = { sites: { format: 'csv' }, aggregate: { name: 'mean' } };
    expect(warn({ section })).toContain('overfits, or the sites drift towards their own rows: its held-out loss rose');
    expect(warn({ section: { ...section, strategy: 'scaffold' } })).toContain('The model overfits: ');
    expect(warn({ section, figures: { metrics: { 'train.loss': 0.4 } } })).toBe('');
  });

  test('is no overfitting if the training loss rose too, and may be none if that loss is unknown', () => {
    expect(warn({ history: { trainingLoss: 0.59 } })).toBe('');
    expect(warn({ history: { trainingLoss: undefined } })).toMatch(/^The model may overfit: .* or an attack\./u);
  });

  test('claims no fall of the training loss if the earlier one was not measured', () => {
    const history = { lowest: { ...lowest, trainingLoss: undefined } };
    expect(warn({ history })).toMatch(/^The model probably overfits: .* while its training loss is only 0\.500\./u);
    expect(warn({ history: { ...history, trainingLoss: 0.6 } })).toBe('');
  });

  test.each([
    ['is small', 400, 0.615],
    ['chance explains on few rows', 60, 0.63],
    ['is of too few rows', 49, 0.9],
  ])('is not named for a rise that %s', (_, samples, loss) => {
    expect(warn({ figures: { samples, loss }, history: { lowest: { ...lowest, samples } } })).toBe('');
  });

  test('is not compared with the loss of other rows', () => {
    expect(warn({ figures: { samples: 300 } })).toBe('');
  });

  test('counts in a regression whatever its unit is', () => {
    const history = { lowest: { ...lowest, loss: 0.006, trainingLoss: 0.006 }, trainingLoss: 0.005 };
    expect(warn({ figures: { loss: 0.007 }, history })).toBe('');
    expect(warn({ figures: { loss: 0.007, isRegression: true }, history })).toContain('overfits');
  });

  test.each([
    [{}, {}, /Raise training\.weightDecay, or take a smaller model\.$/u],
    [{ l2Penalty: 1, adaptivePenalty: 5 }, {}, /training\.model: softmax\.$/u],
    [{ l2Penalty: 1, model: { name: 'softmax' } }, {}, /Raise training\.l2Penalty\.$/u],
    [{ trainer: 'python3 train.py' }, {}, /Regularise the trainer's model/u],
    [{}, { bestRound: 3 }, /Use best-model\.safetensors, of round 3\.$/u],
  ])('gets a remedy that suits %j and %j', (section, result, remedy) => {
    expect(warn({ section, result })).toMatch(remedy);
  });
});

test('a wide gap between the two losses is named where drift cannot explain it', () => {
  const history = { lowest: undefined, trainingLoss: 0.3 };
  for (const section of [{ strategy: 'scaffold' }, { rateSchedule: 'cosine' }, { localSteps: 1 }]) {
    expect(warn({ history, section: { ...section, sites: {} } })).toContain(
      'probably overfits: its loss is 0.300 while it trains, and 0.700',
    );
  }
  expect(warn({ history, section: { sites: {} } })).toBe('');

  const section = { strategy: 'scaffold' };
  expect(warn({ history: { ...history, trainingLoss: 0.4 }, section })).toBe('');
  expect(warn({ history: { ...history, trainingLoss: 0.01 }, figures: { loss: 0.1 }, section })).toBe('');
});

test('a model that an attack has made worse than chance is not said to overfit', () => {
  const history = { lowest: undefined, trainingLoss: 48 };
  const warnAt = (accuracy: number) =>
    warn({ history, figures: { loss: 140, accuracy, trivial: { accuracy: 0.63, samples: 400 } } });
  expect(warnAt(0.05)).toBe('');
  expect(warnAt(0.55)).toContain('probably overfits');
});

describe('the lowest loss', () => {
  const options = { dataset: 'sites', figures: 'all', rounds: 4 } as const;

  /** Each round has a loss and a count of rows. */
  function track(rounds: readonly (readonly [number, number])[]) {
    let earlier;
    for (const [place, [loss, samples]] of rounds.entries()) {
      const means = Object.entries({ loss, accuracy: 0.5 }).map(([name, mean]) => ({ name, mean }));
      const evaluation = { round: place + 1, sites: 4, samples, failed: 0, means };
      ({ earlier } = keepEarlier(options, earlier, evaluation));
    }
    return earlier?.lowest;
  }

  test('is that of any round with the most rows', () => {
    expect(
      track([
        [0.1, 50],
        [0.7, 90],
        [0.6, 90],
        [0.2, 80],
        [0.65, 90],
      ]),
    ).toEqual({ round: 3, samples: 90, loss: 0.6 });
    expect(
      track([
        [0.9, 90],
        [0.8, 90],
        [0.7, 90],
        [0.6, 90],
      ]),
    ).toMatchObject({ round: 4 });
  });

  test('is kept by a stored evaluation', () => {
    const file = new URL('../../../compatibility/stored/pooled-evaluation-lowest.json', import.meta.url);
    const { earlier } = Schema.decodeUnknownSync(PooledEvaluationSchema)(JSON.parse(readFileSync(file, 'utf8')));
    expect(earlier?.lowest).toEqual({ round: 3, samples: 550, loss: 0.35, trainingLoss: 0.3 });
  });
});
