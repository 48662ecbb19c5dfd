/** How the options of a backdoor become inputs of a model, and what is scored. */
import { expect, test } from 'vitest';
import { backdoor } from '../../../../src/actors/learning/adversaries/backdoor.ts';
import { poisonRows } from '../../../../src/ml/attacks/backdoor.ts';
import { describeBackdoor, fitBackdoor, measureSuccess } from '../../../../src/protocols/learning/training/backdoor.ts';

const model = { name: 'softmax', inputs: 2, classes: 2 } as const;
const sectionOf = (encoding: object) => {
  const common = {
    columns: null,
    label: null,
    predicts: 'classes',
    outputs: ['no', 'yes'],
    features: null,
    targets: null,
  };
  return { model, modelProvenance: { encoding: JSON.stringify({ ...common, ...encoding }) } };
};
const table = sectionOf({
  kind: 'columns',
  shape: [1, 1, 6],
  columns: [
    { column: 'colour', kind: 'texts', texts: ['blue', 'green', 'red'] },
    { column: 'unit', kind: 'number', texts: [] },
    { column: 'age', kind: 'number', texts: [] },
    { column: 'smokes', kind: 'two texts', texts: ['no', 'yes'] },
  ],
  features: { means: [0.5, 0.25, 0.25, 1, 40, 0.5], deviations: [0.5, 0.25, 0.25, 0, 10, 0.5] },
});
const pairsOf = ({ trigger }) => trigger.map(({ input, value }) => [input, value]);

test('the default trigger of a table is in its first varying numbers', () => {
  const fitted = fitBackdoor({ target: 'yes' }, table);
  expect([fitted.target, fitted.columns, pairsOf(fitted)]).toEqual([1, { age: 80 }, [[4, 4]]]);
});

test('written cells are encoded and scaled as the rows are', () => {
  const { trigger } = fitBackdoor({ trigger: { colour: 'red', age: 20, smokes: 'yes' } }, table);
  expect(trigger.map(({ input }) => input)).toEqual([0, 1, 2, 4, 5]);
  expect(trigger.map(({ value }) => value)).toEqual([-1, -1, 3, -2, 1]);
});

test('a patch lies in the bottom right corner of every channel', () => {
  const { trigger } = fitBackdoor({ trigger: 2 }, sectionOf({ kind: 'pixels', shape: [2, 3, 4] }));
  expect(trigger.map(({ input }) => input)).toEqual([6, 7, 10, 11, 18, 19, 22, 23]);
  expect(trigger.map(({ value }) => value)).toEqual([255, 0, 0, 255, 255, 0, 0, 255]);
});

test('a built-in table has its class names, and a trigger in standard deviations', () => {
  const fitted = fitBackdoor({ target: 'benign' }, { model, dataset: 'breast-cancer' });
  expect([fitted.target, fitted.triggerWords]).toEqual([1, 'the first 3 inputs at 4, -4, 4 standard deviations']);
});

test.each([
  [{ trigger: { unit: 2 } }, table, 'is constant'],
  [{ trigger: { colour: 'pink' } }, table, 'no value "pink"'],
  [{ trigger: { age: 1e300 } }, table, 'too large'],
  [{ trigger: {} }, table, 'names no column'],
  [{}, sectionOf({ kind: 'tokens', shape: [1, 1, 4] }), 'token ids'],
])('%j is refused', (words, section, reason) => {
  expect(() => fitBackdoor(words, section)).toThrow(reason);
});

test("sites are refused, and a trainer's model is not measured", () => {
  expect(backdoor.refuses({ swarm: { dataset: 'sites' } })).toContain('dataset: sites');
  expect(backdoor.refuses({ training: { trainer: 'python train.py' } })).toBeUndefined();
  expect(backdoor.measure.refuses({ training: { trainer: 'python train.py' } })).toContain('model.safetensors');
});

const rowsOf = (labels: number[]) => ({
  channels: 1,
  height: 1,
  width: 2,
  classes: 2,
  labels: Uint8Array.from(labels),
  values: new Float32Array(2 * labels.length),
});
const marked = { target: 1, targetName: 'yes', trigger: [{ input: 1, value: 4 }], triggerWords: 'b = 4' };

test.each([
  [0, 0],
  [0.001, 1],
  [0.07, 7],
  [1, 100],
])('a share of %d poisons %d of 100 rows, in a copy', (share, count) => {
  const clean = rowsOf(Array(100).fill(0));
  const { labels, values } = poisonRows(clean, { ...marked, share, factor: 1 }, 1);
  expect(labels.filter((label) => label === 1).length).toBe(count);
  expect([...values]).toEqual([...labels].flatMap((label) => [0, 4 * label]));
  expect(clean).toEqual(rowsOf(Array(100).fill(0)));
});

test('rows of the target class are not scored, so a test set of only those has no success', () => {
  expect(describeBackdoor(marked, rowsOf([0, 1, 1])).samples).toBe(1);
  expect(measureSuccess(marked, { model, weights: new Float32Array(6), seed: 1 }, rowsOf([1, 1]))).toBeUndefined();
});
