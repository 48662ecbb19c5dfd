/** What a trainer must state before its result counts, and what it may report. */
import * as Schema from 'effect/Schema';
import { expect, it } from 'vitest';
import { detach, withNote } from '../../../src/ml/training/attachments.ts';
import { Reported, reportOf } from '../../../src/ml/training/trainer-reports.ts';
import { canProvideBase, requireBase, requireNoise } from '../../../src/ml/training/trainer-statements.ts';

const privacy = { mechanism: 'dp-sgd', clip: 1, noiseMultiplier: 2, samplingRate: 0.1, steps: 5, persons: 9 };
const confirm = (stated: unknown) => () =>
  requireNoise({ head: { privacy: stated } }, { ...privacy, secret: 'ab' }, 'the trainer');

it('accepts noise whose settings are all repeated, without the secret', () => {
  expect(confirm(privacy)).not.toThrow();
  for (const stated of [undefined, null, true]) expect(confirm(stated)).toThrow('the trainer');
});

it.each(Object.keys(privacy))('refuses noise whose %s is left out or differs', (key) => {
  for (const value of [undefined, 0, 100]) expect(confirm({ ...privacy, [key]: value })).toThrow('the trainer');
});

it('accepts only the base model of the training', () => {
  const [one, other] = ['a', 'b'].map((digit) => ({ name: 'base', sha256: digit.repeat(64) }));
  for (const stated of [undefined, one, other]) {
    for (const wanted of [undefined, one, other]) {
      expect(canProvideBase({ base: stated }, wanted)).toBe(stated === wanted);
    }
  }
  const head = { base: { ...one, sha256WithDrawn: other.sha256 } };
  expect(canProvideBase(head, other)).toBe(true);
  expect(() => requireBase({ head }, one, 'the trainer')).not.toThrow();
  expect(() => requireBase({ head }, other, 'the trainer')).toThrow('Load the same weights');
});

it('tells a measure of 0 from one that was not taken, and marks a count that is no number', () => {
  const zeros = { loss: 0, accuracy: 0, samples: 0, scoredTokens: 0 };
  expect(reportOf(zeros)).toEqual(zeros);
  expect(reportOf({ loss: 2, samples: '7' })).toEqual({ loss: 2, accuracy: 0, samples: -1, unmeasured: ['accuracy'] });
  expect(reportOf({ loss: null, accuracy: 1 })).toEqual({ loss: 0, accuracy: 1, unmeasured: ['loss'] });
});

it.each([
  [{ accuracy: 1 }, { accuracy: 1.01 }],
  [{ scoredTokens: 0 }, { scoredTokens: -1 }],
  [{ metrics: { 'top 5': 1 } }, { metrics: { a: 1, '<b>': 1 } }],
])('takes a report with %j, but not with %j', (valid, invalid) => {
  expect([valid, invalid].map((more) => Schema.is(Reported)({ loss: 1, ...more }))).toEqual([true, false]);
});

it('cuts the attachments from the end of a reply in their order, and no more than it has', () => {
  const attached = [
    { name: 'kept', bytes: 2 },
    { name: 'note', bytes: 1 },
  ];
  const cut = (...bytes: number[]) => detach({ head: { attached }, body: Uint8Array.from(bytes) }, 'the trainer');
  expect(cut(1, 2, 3, 4).attached).toEqual({ kept: Uint8Array.of(2, 3), note: Uint8Array.of(4) });
  expect([[...cut(1, 2, 3, 4).reply.body], [...cut(1, 2, 3).reply.body]]).toEqual([[1], []]);
  expect(() => cut(1, 2)).toThrow('more bytes');
});

it('puts a note of up to 4,096 bytes behind an update', () => {
  expect(withNote(Uint8Array.of(1), new Uint8Array(4_096).fill(2)).join('')).toBe(`1${'2'.repeat(4_096)}`);
  expect(() => withNote(Uint8Array.of(1), new Uint8Array(4_097))).toThrow('4097 bytes');
});
