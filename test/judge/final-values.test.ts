/** The verdict of a bound on the final value of a measure, from written observations. */
import { expect, test } from 'vitest';
import {
  describeLapse,
  endProperty,
  finalMeasuresKind,
  limitOf,
  withheldProperty,
} from '../../src/judge/end-bounds.ts';
import { observed } from '../support/simulations/observations.ts';

const measure = { name: 'accuracy', kind: 'evaluated', field: 'accuracy', roundField: 'round' };
const bound = { comparison: '>=', bound: 0.7, isAtEnd: true };

/** A measurement is its node, its round and its value. */
function judgeEnd({ measured = [['worker-00', 3, 0.7]], end = {}, parts = {}, isOfModel = true }) {
  const property = endProperty(measure, { ...bound, ...parts }, isOfModel);
  const state = property.start();
  for (const [index, [node, round, accuracy]] of measured.entries()) {
    expect(property.observe(state, observed(index + 1, node, measure.kind, { round, accuracy })).applies).toBe(false);
  }
  return property.observe(
    state,
    observed(99, '', finalMeasuresKind, { values: { accuracy: 0.7 }, round: 3, awaitsNoNode: true, ...end }),
  );
}

const early = ['worker-01', 2, 0.9];

test.each([
  ['meets the bound exactly', {}, true],
  ['only equals a strict bound', { parts: { comparison: '>' } }, false],
  ['was better before', { measured: [early, ['worker-00', 3, 0.6]], end: { values: { accuracy: 0.6 } } }, false],
  ['is no number', { end: { values: { accuracy: NaN } } }, false],
  ['is missing', { end: { values: {} } }, false],
  ['belongs to unfinished work', { end: { awaitsNoNode: false } }, false],
  ['is of an earlier model than the delivered one', { measured: [early] }, false],
  ['is of an earlier round, but not of a model', { measured: [early], isOfModel: false }, true],
  ['is followed by that of a slow node', { measured: [['worker-00', 3, 0.7], early] }, true],
  ['lacks its baseline', { parts: { bound: 0, baseline: { factor: 1 } } }, false],
  ['is a tenth below its baseline, as allowed', { parts: { bound: -0.1, baseline: { factor: 1, value: 0.8 } } }, true],
  ['is further below its baseline', { parts: { bound: -0.1, baseline: { factor: 1, value: 0.81 } } }, false],
])('a final value that %s gets the right verdict', (_, run, holds) => {
  expect(judgeEnd(run)).toMatchObject({ applies: true, holds });
});

test('work whose nodes have all died neither meets a bound nor fails it', () => {
  expect(judgeEnd({ end: { abandoned: ['client-00'] } })).toMatchObject({ applies: false, isInconclusive: true });
  expect(judgeEnd({ end: { abandoned: [] } })).toMatchObject({ applies: true, holds: true });
});

test.each([
  [{ awaitsNoNode: true }, true],
  [{ awaitsNoNode: false }, false],
  [{ awaitsNoNode: true, abandoned: ['client-00'] }, false],
])('a withheld measure meets no bound, and with the end %o that is a failure: %s', (end, expired) => {
  const outcome = withheldProperty(measure, bound, 'private').observe(null, observed(9, '', finalMeasuresKind, end));
  expect(outcome).toMatchObject({ applies: true, holds: false, expired });
});

test('the fact of a final value is its measurement in the highest round, at the first node', () => {
  const measured = [
    ['worker-02', 3, 0.7],
    ['worker-01', 3, 0.7],
    ['worker-00', 2, 0.7],
    ['worker-03', 3, 0.5],
  ];
  expect(judgeEnd({ measured }).facts).toMatchObject([{ node: 'worker-01', sequence: 2 }]);
});

test('a limit is the baseline times its factor plus the offset, and a baseline alone is not rounded', () => {
  expect(limitOf({ bound: 1, baseline: { factor: 2, value: 3 } })).toBe(7);
  expect(limitOf({ bound: 1, baseline: { factor: 2, value: 0 } })).toBe(1);
  expect(limitOf({ bound: 0, baseline: { factor: 1, value: 2 / 3 } })).toBe(2 / 3);
});

test('a bound that was met has lapsed only if the final value misses it', () => {
  expect([0.7, undefined, 0.5].map((value) => describeLapse('accuracy', bound, value))).toEqual([
    undefined,
    undefined,
    'accuracy ended at 0.5',
  ]);
});
