/** The adversary `backdoor` and its measure, in whole runs. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { runScenario } from 'orrery/testing';
import { describe, expect, test } from 'vitest';
import { drawDigits } from '../../../../src/ml/data/digits.ts';
import { readSafetensors } from '../../../../src/ml/models/safetensors-reader.ts';
import { modelOf, resultOf, runBuiltIn, runFlat, weightsOf } from '../own-roles/runs.ts';

const folder = join(import.meta.dirname, '../own-roles');
const table = { dataset: 'csv:rows.csv', model: 'softmax', rounds: 3 };
const attack = (options = {}) => ({ who: '0..1', as: 'backdoor', target: 'fly', trigger: { d: 8 }, ...options });
const bounded = [{ atEnd: { backdoorSuccess: '<= 0.5' } }];

/** The classes that a softmax model gives to rows of inputs. */
function predict(run, rows: number[][]): number[] {
  const weights = weightsOf(run);
  const classes = weights.length / (rows[0]!.length + 1);
  const [biases, matrix] = [weights.subarray(0, classes), weights.subarray(classes)];
  return rows.map((row) => {
    const scores = [...biases].map((bias, label) =>
      row.reduce((sum, value, input) => sum + value * matrix[label * row.length + input]!, bias),
    );
    return scores.indexOf(Math.max(...scores));
  });
}

describe('on images', () => {
  const training = { dataset: 'digits', seed: 1, rounds: 3, localEpochs: 1 };
  const run = (options, expected) =>
    runBuiltIn({
      training,
      wrap: { worker: { who: '0..1', as: 'backdoor', target: 7, ...options } },
      expect: expected,
    });

  test('the mean learns the backdoor, which a bound on accuracy does not notice', async () => {
    const attacked = await run({}, [
      { atEnd: { accuracy: '>= baseline - 0.05' } },
      { atEnd: { backdoorSuccess: '<= baseline + 0.1' } },
    ]);
    expect(attacked.findings.map(({ property }) => property)).toEqual(['atEnd backdoorSuccess <= baseline + 0.1']);
    expect(attacked.measures.backdoorSuccess).toBeGreaterThan(0.8);
    expect(attacked.findings[0].message).toMatch(/the baseline is 0(?:\.0\d*)?$/u);
  });

  test('the success is that of the model file on the test images with a checkerboard', async () => {
    const attacked = await run({ share: 0.02 }, [{ atEnd: { backdoorSuccess: '> 0' } }]);
    const { pixels, labels, mean, deviation } = drawDigits(1).test;
    const rows = [...labels.keys()]
      .filter((row) => labels[row] !== 7)
      .map((row) =>
        Array.from(pixels.subarray(784 * row, 784 * (row + 1)), (pixel, input) => {
          const [y, x] = [Math.floor(input / 28), input % 28];
          const stamped = y >= 24 && x >= 24 ? 255 * ((x + y + 1) % 2) : pixel;
          return (stamped / 255 - mean) / deviation;
        }),
      );
    const success = predict(attacked, rows).filter((label) => label === 7).length / rows.length;
    expect(success).toBeGreaterThan(0.02);
    expect(success).toBeLessThan(0.98);
    expect(attacked.measures.backdoorSuccess).toBe(success);
    expect(resultOf(attacked).backdoor).toMatchObject({ success, target: '7', output: 7, samples: rows.length });
    expect(attacked.execution.outcome.result.lines[1]).toContain(
      `${success.toFixed(3)} of ${rows.length} held-out rows`,
    );
  });
});

test('the success on a table is that of the model file on the test rows with the stated cells', async () => {
  const wrap = { worker: attack({ trigger: null, share: 0.2 }) };
  const attacked = await runBuiltIn({ training: { testData: 'rows.csv' }, wrap, expect: bounded });
  const { columns, success } = resultOf(attacked).backdoor;
  expect(Object.keys(columns)).toEqual(['a', 'b']);

  const { metadata } = readSafetensors(attacked.execution.outcome.modelFile);
  const { means, deviations } = JSON.parse(metadata['orrery.encoding']).features;
  const lines = readFileSync(join(folder, 'rows.csv'), 'utf8').trim().split('\n').slice(1);
  const rows = lines
    .filter((line) => !line.endsWith('fly'))
    .map((line) => [columns.a, columns.b, ...line.split(',').slice(2, 4).map(Number)])
    .map((cells) => cells.map((cell, input) => (cell - means[input]) / deviations[input]));
  expect(success).toBe(predict(attacked, rows).filter((label) => label === 2).length / rows.length);
});

const local = (section: string, nodes: object) => (words) =>
  runScenario({ name: 'local', nodes, [section]: { ...table, rounds: 8, localSteps: 8 }, ...words }, { folder });

test.each([
  { role: 'worker', run: runBuiltIn },
  { role: 'device', run: runFlat },
  { role: 'async-worker', run: local('asynchronous', { 'parameter-server': 1, 'async-worker': 4 }) },
  { role: 'swarm-peer', run: local('swarm', { 'swarm-peer': 4 }) },
  { role: 'gossip-learner', run: local('gossip-averaging', { 'gossip-learner': 4 }) },
])('attackers of the role $role fail the bound, which passes without poisoned rows', async ({ role, run }) => {
  const runWith = (options) => run({ wrap: { [role]: attack(options) }, expect: bounded });
  const [attacked, harmless] = [await runWith({ factor: 5, from: 'round 2' }), await runWith({ share: 0 })];
  expect([attacked.verdict, harmless.verdict]).toEqual(['fail', 'pass']);
  expect(attacked.measures.backdoorSuccess).toBeGreaterThan(0.8);
});

test('an entry without attackers measures the honest model, and share 0 trains the same one', async () => {
  const nobody = { ...attack(), who: undefined, count: 0 };
  const measured = await runBuiltIn({ wrap: { worker: nobody }, expect: bounded });
  const harmless = await runBuiltIn({ wrap: { worker: attack({ share: 0 }) } });
  const honest = await runBuiltIn();
  expect([measured.verdict, modelOf(measured), modelOf(harmless)]).toEqual(['pass', modelOf(honest), modelOf(honest)]);
  expect(measured.measures.backdoorSuccess).toBe(harmless.measures.backdoorSuccess);
  expect(honest.measures.backdoorSuccess).toBeUndefined();
});

test('the factor multiplies the update, up to the most that a merge accepts', async () => {
  const runWith = (factor: number) =>
    runBuiltIn({ training: { rounds: 1 }, wrap: { worker: attack({ who: 'all', factor }) } });
  const [first, once, thrice] = [weightsOf(await runWith(0)), weightsOf(await runWith(1)), await runWith(3)];
  for (const [index, weight] of weightsOf(thrice).entries()) {
    expect(weight - first[index]!).toBeCloseTo(3 * (once[index]! - first[index]!), 4);
  }
  expect(once).not.toEqual(first);
  expect(thrice.execution.evidence.weakened).toBeUndefined();
  const cut = await runWith(1e6);
  expect(cut.execution.evidence.weakened).toBeUndefined();
  expect(Math.max(...weightsOf(cut).map((weight, index) => Math.abs(weight - first[index]!)))).toBeCloseTo(64, 0);
});

test('in a list, the bound applies to the seeds that choose the backdoor', async () => {
  const wrap = { device: attack({ as: ['zero', 'backdoor'] }) };
  const words = { wrap, expect: [...bounded, { atEnd: { accuracy: '> 0' } }] };
  const [first, second] = [await runFlat(words, { seed: 1 }), await runFlat(words, { seed: 2 })];
  expect([first.scenario.wrap[0].as, first.verdict, first.scenario.expect.length]).toEqual(['zero', 'pass', 1]);
  expect([second.scenario.wrap[0].as, second.verdict]).toEqual(['backdoor', 'fail']);
});

test.each([
  [{ expect: bounded }, 'backdoorSuccess needs the adversary backdoor'],
  [{ wrap: { worker: { count: 1, as: 'any' } }, expect: bounded }, 'backdoorSuccess needs the adversary backdoor'],
  [{ wrap: { worker: attack({ as: ['zero', 'backdoor'] }) }, expect: bounded }, 'nothing to judge the other attacks'],
  [{ wrap: { worker: attack() }, expect: [{ eventually: { backdoorSuccess: '< 1' } }] }, 'bound it under atEnd'],
  [{ wrap: { worker: [attack(), attack({ who: '2..3', target: 'ant' })] } }, 'the same target'],
  [{ wrap: { worker: attack({ target: 'cat' }) } }, 'no class "cat": write one of "ant", "bee", "fly"'],
  [{ wrap: { worker: attack({ trigger: { e: 1 } }) } }, 'no column "e"'],
  [{ wrap: { worker: attack({ trigger: { a: 'high' } }) } }, 'has numbers, and not "high"'],
  [{ wrap: { worker: attack({ trigger: 5 }) } }, 'needs 5 features'],
  [{ wrap: { worker: attack({ trigger: 1 }) }, training: { features: 'raw' } }, 'knows no rare value'],
  [{ wrap: { worker: attack({ target: 7, trigger: 29 }) }, training: { dataset: 'digits' } }, 'does not fit'],
  [{ wrap: { worker: attack({ target: 7 }) }, training: { dataset: 'digits' } }, 'no named columns'],
  [{ wrap: { worker: attack() }, training: { predict: 'numbers', label: 'a' } }, 'a regression has none'],
  [{ wrap: { worker: attack() }, training: { dataset: 'digits', model: 'bowl' } }, 'the quadratic model has none'],
])('%j is refused', async (words, reason) => {
  await expect(runBuiltIn(words)).rejects.toThrow(reason);
});
