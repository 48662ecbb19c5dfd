/** What each answer of a property means for a run, and whether a hunt may count that run as a test of the property. */
import { expect, test } from 'vitest';
import { acknowledgedRecordsComeBack } from '../../src/judge/built-in-invariants.ts';
import { Evaluation } from '../../src/judge/evaluate.ts';
import { failsTheSameWay, failureShape, isFoundAgain } from '../../src/judge/failure-shape.ts';
import { measuredProperty, measureProperty, readMeasure } from '../../src/judge/measures.ts';
import { concludedWords } from '../../src/judge/verdict.ts';
import { irrelevant, satisfied, unmet } from '../../src/kernel/properties.ts';
import { observed } from '../support/simulations/observations.ts';

const outcomes = {
  irrelevant,
  satisfied,
  unmet,
  expired: { ...unmet, expired: true },
  undecided: { ...unmet, isUndecided: true },
  inconclusive: { ...irrelevant, isInconclusive: true, because: 'nothing was read' },
};
const end = { sequence: 99, at: 99_000, complete: true, because: concludedWords };

function evaluate(property, observations, { breaks = false, ...options } = {}) {
  const evaluation = new Evaluation({ invariants: [], expectations: [{ property, breaks }], faults: [], ...options });
  for (const observation of observations) evaluation.observe(observation);
  return evaluation;
}

function answerWith(kind, answers, options) {
  const property = {
    name: 'it',
    kind,
    watches: ['said'],
    start: () => null,
    observe: (_, { data }) => outcomes[data.answer],
  };
  return evaluate(
    property,
    answers.map((answer) => observed(1, 'peer-00', 'said', { answer })),
    options,
  );
}
const verdictOf = (evaluation, changes) => evaluation.finish({ ...end, ...changes }).findings[0]?.class ?? 'pass';

test.each([
  ['always', ['satisfied'], {}, 'pass', true, true],
  ['always', ['irrelevant'], {}, 'vacuous', false, false],
  ['always', ['inconclusive'], {}, 'pass', false, false],
  ['always', ['inconclusive'], { hasWorkload: true }, 'vacuous', false, false],
  ['always', ['satisfied', 'undecided'], {}, 'bounded', true, true],
  ['always', ['undecided'], { breaks: true }, 'bounded', true, true],
  ['always', ['irrelevant'], { breaks: true }, 'fail', true, false],
  ['sometimes', ['unmet'], {}, 'vacuous', false, false],
  ['sometimes', ['satisfied', 'unmet'], {}, 'pass', true, true],
  ['sometimes', ['satisfied'], { breaks: true, faults: [{ id: 'a', drawn: true }] }, 'fail', true, true],
  ['eventually', ['unmet'], {}, 'stalled', true, false],
  ['eventually', ['expired', 'satisfied'], {}, 'fail', true, true],
  ['eventually', ['satisfied', 'expired'], {}, 'pass', true, true],
  ['eventually', ['inconclusive'], {}, 'vacuous', false, false],
  ['eventually', ['inconclusive'], { breaks: true }, 'vacuous', false, false],
])(
  'an %s that answers %j under %j gives %s, and is judged in a complete run (%s) and in a partial one (%s)',
  (kind, answers, options, verdict, ...judged) => {
    const evaluation = answerWith(kind, answers, options);
    expect(verdictOf(evaluation)).toBe(verdict);
    expect([true, false].map((isComplete) => evaluation.listJudgements(isComplete)[0].isJudged)).toEqual(judged);
  },
);

test.each([
  ['eventually', 'unmet', false, 1, 0],
  ['eventually', 'unmet', true, 0, 0],
  ['eventually', 'satisfied', false, 0, 0],
  ['eventually', 'expired', false, 0, 1],
  ['always', 'unmet', false, 0, 1],
  ['always', 'unmet', true, 0, 0],
  ['always', 'undecided', true, 0, 1],
])(
  'during a run, an %s that is %s (breaks: %s) leaves %i properties pending and %i broken',
  (kind, answer, breaks, ...counts) => {
    const evaluation = answerWith(kind, [answer], { breaks });
    expect([evaluation.listPending().length, evaluation.broken().length]).toEqual(counts);
  },
);

const accuracy = { name: 'accuracy', kind: 'evaluated', field: 'accuracy' };
const evaluated = observed(1, 'server-00', 'evaluated', { accuracy: 0.5 });
const stopped = { sequence: 2, at: 2, node: 'server-00', words: 'the training stopped' };

test.each([
  [{}, 'fail'],
  [{ stopped }, 'stalled'],
  [{ stopped, isStopRequested: true }, 'fail'],
  [{ because: 'the time was over' }, 'stalled'],
])('a bound that was never met, in a run that ends with %j, gives %s', (changes, verdict) => {
  const property = measureProperty(accuracy, { kind: 'eventually', comparison: '>=', bound: 0.9 });
  expect(verdictOf(evaluate(property, [evaluated]), changes)).toBe(verdict);
});

const refused = (node, task = 'evaluate') => observed(2, node, 'task-failed', { task, reason: 'no rows' });

test.each([
  ['is the only attempt', [refused('server-00')], true, 'fail'],
  ['is the last attempt', [evaluated, refused('server-01')], true, 'fail'],
  ['is followed by figures', [refused('server-00'), evaluated], true, 'pass'],
  ['is of a role that makes no figures', [evaluated, refused('worker-00')], true, 'pass'],
  ['is of another task', [refused('server-00', 'train')], true, 'pass'],
  ['is in a run that was cut short', [refused('server-00')], false, 'pass'],
])('a refused evaluation that %s gives the right verdict', (_, observations, complete, verdict) => {
  const property = measuredProperty(accuracy, { task: 'evaluate', failed: 'task-failed' });
  expect(verdictOf(evaluate(property, observations), { complete })).toBe(verdict);
});

test('a named measure is read from its own entry, also if it is 0', () => {
  const observation = observed(1, 'server-00', 'evaluated', { metrics: { recall: 0, precision: 1 } });
  const read = (entry) => readMeasure(observation, { name: entry, field: 'metrics', entry })?.value;
  expect(['recall', 'precision', 'f1'].map(read)).toEqual([0, 1, undefined]);
});

test.each([
  ['nothing else', [], ['a'], 'fail'],
  ['nothing else', [], ['a', 'b'], 'pass'],
  ['the emptying of its disk', [observed(3, 'peer-00', 'world-records-emptied')], [], 'vacuous'],
  ['the emptying of another disk', [observed(3, 'peer-01', 'world-records-emptied')], [], 'fail'],
])(
  'a node that has lost two acknowledged records is excused only for those that a fault took, after %s (case %#)',
  (_, between, lost, verdict) => {
    const saves = ['a', 'b'].map((key) => observed(1, 'peer-00', 'world-save-acknowledged', { key, revision: 1 }));
    const restored = observed(4, 'peer-00', 'world-restored', { revisions: {}, damaged: [], lost });
    expect(verdictOf(evaluate(acknowledgedRecordsComeBack, [...saves, ...between, restored]))).toBe(verdict);
  },
);

test('a failure with a signature is known by its class, its property and that signature alone', () => {
  const finding = {
    class: 'crash',
    property: 'it',
    node: 'api-00',
    message: 'TypeError at a.js: x',
    facts: [],
    signature: 'TypeError at a.js',
  };
  const changes = [{ node: 'store-01' }, { signature: 'TypeError at b.js' }, { property: 'other' }, { class: 'fail' }];
  const others = changes.map((change) => ({ ...finding, ...change }));
  expect(others.map((other) => failsTheSameWay(failureShape(finding, []), failureShape(other, [])))).toEqual([
    true,
    false,
    false,
    false,
  ]);
  expect(others.map((other) => isFoundAgain(finding, other))).toEqual([true, false, false, false]);
});
