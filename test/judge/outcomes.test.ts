/** What a verdict says of each expectation, and of the devices on which its nodes have trained. */
import { expect, test } from 'vitest';
import { accelerationLines, PlacementTally } from '../../src/judge/acceleration.ts';
import { decideStatus, listOutcomes } from '../../src/judge/outcomes.ts';

test.each([
  ['always', undefined, 0, true, 'met'],
  ['always', undefined, 1, false, 'undecided'],
  ['always', 'fail', 0, false, 'failed'],
  ['eventually', 'stalled', 0, true, 'failed'],
  ['always', 'vacuous', 0, true, 'unexercised'],
  ['always', 'bounded', 0, true, 'undecided'],
  ['sometimes', undefined, 1, false, 'met'],
  ['sometimes', undefined, 0, false, 'undecided'],
  ['sometimes', undefined, 0, true, 'unexercised'],
])(
  '%s with the finding %s, held %i times in a run (complete: %s), is %s',
  (kind, verdict, times, isComplete, status) => {
    const findings = [{ class: 'fail', property: 'other' }, ...(verdict ? [{ class: verdict, property: 'p' }] : [])];
    expect(decideStatus({ kind, name: 'p' }, { findings, sometimes: { p: times } }, isComplete)).toBe(status);
  },
);

test('each stated, broken or unjudged property is listed once, and one that was not judged is never met', () => {
  const statuses = { held: 'met', broken: 'failed', idle: 'met', cut: 'undecided' };
  const outcomes = listOutcomes({
    expectations: Object.entries(statuses).map(([name, status]) => ({ kind: 'always', name, status })),
    findings: ['broken', 'law', 'law', ''].map((property) => ({ class: 'fail', property })),
    unjudged: { idle: 'nothing to check', cut: 'nothing to check', fault: 'never hit' },
  });
  expect(outcomes.map(({ title, status, tone, remarks }) => [title, status, tone, ...remarks])).toEqual([
    ['always: held', 'met', 'good'],
    ['always: broken', 'failed', 'bad'],
    ['always: idle', 'unexercised', 'alert', 'nothing to check'],
    ['always: cut', 'undecided', 'alert', 'the run ended early'],
    ['implied: law', 'failed', 'bad'],
    ['implied: fault', 'unexercised', 'alert', 'never hit'],
  ]);
});

test('trainings on a device and fallbacks are counted for each node', () => {
  const tally = new PlacementTally('webgpu');
  for (const placement of [{ device: 'gpu' }, { failure: 'it was lost' }, { device: 'gpu' }]) {
    tally.add('b-00', placement);
  }
  tally.add('a-00', { device: 'gpu' });
  expect(accelerationLines(tally.acceleration).slice(1)).toEqual([
    'a-00 trained 1 time on gpu',
    'b-00 trained 2 times on gpu, and 1 time on WebAssembly because it was lost',
  ]);
  expect(accelerationLines({})).toEqual([]);
});
