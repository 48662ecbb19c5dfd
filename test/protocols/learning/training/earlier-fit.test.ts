/** Whether data fit an earlier model, and whether a resumed run may hold out rows that this model has learned. */
import { expect, it } from 'vitest';
import { fitToEarlier } from '../../../../src/protocols/learning/training/earlier-fit.ts';
import { mayScoreTrainedRows, recordSplit } from '../../../../src/protocols/learning/training/resumed-split.ts';

const encodingOf = (outputs: string[]) => ({
  kind: 'planes',
  shape: [1, 1, 2],
  columns: null,
  label: null,
  predicts: 'classes',
  outputs,
  features: null,
  targets: null,
});
const earlier = encodingOf(['True', 'False']);

it("classes take the earlier model's order and spelling", () => {
  expect(fitToEarlier(encodingOf(['false', 'true']), earlier, { resume: 'run' }).encoding.outputs).toEqual([
    'True',
    'False',
  ]);
});

const more = encodingOf(['False', 'Maybe', 'True']);

it('a built-in model that a training starts from takes a new class behind its own', () => {
  expect(fitToEarlier(more, earlier, { model: 'mlp' }).encoding.outputs).toEqual(['True', 'False', 'Maybe']);
});

it.each([
  [{ resume: 'run' }, 'A resumed training keeps'],
  [{ statistics: {} }, 'is scored only on'],
  [{ trainer: 'python train.py' }, 'your own model'],
  [{ model: 'model.ts' }, 'your own model'],
])('with %j, a new class is refused', (raw, reason) => {
  expect(() => fitToEarlier(more, earlier, raw)).toThrow(reason);
});

const noBlobs = () => undefined;

/** Each letter names the held-out rows of one site, and a space stands for a site that holds out none. */
const atSites = (names: string, modelProvenance = {}) => ({
  train: null,
  test: null,
  modelProvenance,
  ofNodes: Object.fromEntries(
    names
      .split('')
      .map((name, index) => [`worker-0${index}`, { site: { test: name === ' ' ? null : { blob: name } } }]),
  ),
});

const split = recordSplit(atSites('ab'), noBlobs);

it.each([
  ['the same rows', false, 'ab', split],
  ['other rows at one site', true, 'ax', split],
  ['the rows of a new site', false, 'abc', split],
  ['no rows at one site', false, 'a ', split],
  ['rows, after a run that recorded no split', true, 'ab', undefined],
  ['nothing, after a run that recorded no split', false, '  ', undefined],
  [
    'the rows of a run that had changed the split',
    true,
    'ab',
    recordSplit(atSites('ab', { hasOtherSplit: true }), noBlobs),
  ],
  [
    'other rows at a site that missed the last run',
    true,
    'ax',
    recordSplit(atSites('a', { earlierSplit: split }), noBlobs),
  ],
])('if sites hold out %s, that the model may have learned them is %s', (_, mayHaveLearned, names, recorded) => {
  expect(mayScoreTrainedRows(atSites(names), recorded, noBlobs)).toBe(mayHaveLearned);
});
