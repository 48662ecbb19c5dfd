/** The arithmetic of all-reduce, on vectors that are small enough to compute by hand. */
import { expect, it } from 'vitest';
import {
  compressPart,
  countSides,
  decompressPart,
  spanOf,
  splitSides,
} from '../../../../src/protocols/swarm/all-reduce/spans.ts';
import { allReduceTasks } from '../../../../src/protocols/swarm/all-reduce/tasks.ts';
import { bytesOf, floats, put, putBytes } from './group.ts';

const run = (name: string, input) =>
  allReduceTasks
    .find((task) => task.name === `all-reduce/${name}`)
    .run({ seed: 1, ...input }, { read: bytesOf, write: putBytes });

/** Of the two numbers of a part, only the larger one is sent. */
const compression = { name: 'top-k', keep: 0.5, errorFeedback: true };
const spans = [
  { offset: 0, length: 2 },
  { offset: 2, length: 2 },
];
const span = spans[1];
const pack = (values) => putBytes(compressPart(compression, span, Float32Array.from(values), 0));
const unpack = (packed) => [...decompressPart(compression, span, bytesOf(packed))];
const garbage = putBytes(new Uint8Array(3));

it.each([
  [false, [12, 8], [12, 0]],
  [true, [2, 8], [0, 8]],
])(
  "with a robust rule: %s, a member adds its error as a sender, and a former part's error only to a mean",
  (isRobust, owedOfOther, piece) => {
    const residual = put([1, 0, 0, 0, 0.5, 0, 10, 0]);
    const { pieces, owed } = run('cut', { compression, spans, me: 0, vector: put([4, 1, 2, 8]), residual, isRobust });
    expect(pieces.map(unpack)).toEqual([[5, 0], piece]);
    expect(floats(owed)).toEqual([5, 1, ...owedOfOther, 0.5, 0, 0, 0]);
  },
);

it("a hop of the ring sends the weighted mean, and keeps its error in units of the member's own vector", () => {
  const input = { compression, span, own: put([9, 9, 0, 4]), isExact: true, ownWeight: 2 };
  // (6 · [8, 0] + 2 · [0, 4]) / 8 = [6, 1], in which the member's vector has a share of a quarter.
  const { values, error } = run('add', { ...input, passed: { values: pack([8, 0]), weight: 6 } });
  expect([unpack(values), floats(error)]).toEqual([
    [6, 0],
    [0, 4],
  ]);
  const restarted = run('add', { ...input, passed: { values: garbage, weight: 6 } });
  expect([unpack(restarted.values), restarted.unfit]).toEqual([[0, 4], expect.any(String)]);
  const robust = run('add', {
    ...input,
    own: pack([0, 4]),
    isExact: false,
    passed: { values: pack([8, 0]), weight: 6 },
  });
  expect([unpack(robust.values), robust.error]).toEqual([[6, 0], null]);
});

const terms = [
  { values: garbage, weight: 100 },
  { values: pack([8, 0]), weight: 6 },
  { values: pack([0, 4]), weight: 2 },
];
const reduction = { compression, span, rule: { name: 'mean' }, terms, ownWeight: 2, owed: null, isShared: false };

it('a reducer leaves out an unfit term with its weight, and feeds back its own earlier error', () => {
  expect(floats(run('reduce', reduction).values)).toEqual([6, 1]);
  const { values, error, unfit } = run('reduce', { ...reduction, owed: put([9, 9, 9, 9, 9, 9, 0, 4]), isShared: true });
  expect([unpack(values), floats(error), unfit.map(({ index }) => index)]).toEqual([[6, 0], [0, 8], [0]]);
});

it('a robust rule ignores weights, and does not count an unfit term towards the members that it needs', () => {
  const rule = { name: 'median', byzantine: 1 };
  expect(run('reduce', { ...reduction, rule })).toMatchObject({ values: null, refusal: expect.any(String) });
  const more = [...terms, { values: pack([2, 0]), weight: 1 }];
  expect(floats(run('reduce', { ...reduction, rule, terms: more }).values)).toEqual([2, 0]);
});

it.each([
  ['counted', {}, 'zero', [7, 0], [3, 0]],
  ['counted on the ring', { hopError: put([0.5, 0.25]) }, 'zero', [7, 0], [0.5, 0.25]],
  ['not counted', { isCounted: false }, 'zero', [7, 0], [1, 0]],
  ['replaced without compression', { values: put([7, 6]), isPlain: true }, 'zero', [7, 6], [3, 0]],
  ['unfit', { values: garbage }, 'zero', [0, 0], [1, 0]],
  ['lost', { values: null, isCounted: false }, 'zero', [0, 0], [1, 0]],
  ['lost and taken locally', { values: null, isCounted: false }, 'local', [2, 8], [1, 0]],
])('a part that was %s leaves the right mean and the right error', (_, changes, lostParts, values, error) => {
  const part = { piece: pack([5, 0]), values: pack([0, 3]), hopError: null, isPlain: false, isCounted: true };
  const { mean, residual } = run('join', {
    compression,
    spans,
    lostParts,
    me: 1,
    vector: put([4, 1, 2, 8]),
    owed: put([5, 1, 3, 8, 0, 0, 0, 0]),
    sharedError: put([6, 7]),
    parts: [part, { ...part, piece: pack([0, 8]), values: pack([7, 0]), ...changes }],
  });
  expect([floats(mean), floats(residual)]).toEqual([
    [0, 3, ...values],
    [0, 1, ...error, 0, 0, 6, 7],
  ]);
});

const multiple = (factor: number) => put([factor, 2 * factor]);
const onePart = { compression: null, spans: spans.slice(0, 1) };

function check(rule, factor: number, { isRingMean = false, others = [0, 2] } = {}) {
  const sketches = others.map((other) => run('sketch', { ...onePart, pieces: [multiple(other)] }));
  const own = { vector: multiple(1), pieces: [multiple(1)] };
  return run('check', {
    ...onePart,
    ...own,
    rule,
    tolerance: 2,
    sketches,
    results: [multiple(factor)],
    ringMeans: [isRingMean],
  });
}

// The contributions are 0, v and 2v. Sketches are linear, so their centre is v and their spread is |v|.
it.each([
  ['a median', { name: 'median' }, false, 2],
  ['Krum', { name: 'krum' }, false, 3],
  ['centered clipping', { name: 'centered-clipping' }, false, 3],
  ['a median of clipped vectors', { name: 'median', preAggregate: [{ name: 'static-clipping' }] }, false, 3],
  ['a mean from the ring', { name: 'median' }, true, 4 / 3],
])('the cross-check of %s accepts a result up to its bound, and none beyond', (_, rule, isRingMean, spreads) => {
  const failures = (factor) => check({ ...rule, byzantine: 1 }, factor, { isRingMean }).failed.length;
  expect([failures(0.98 + spreads), failures(1.02 + spreads)]).toEqual([0, 1]);
});

it('the cross-check against one attacker refuses to judge by two sketches', () => {
  const rule = { name: 'median', byzantine: 1 };
  expect(check(rule, 1).refusal).toBeNull();
  expect(check(rule, 1, { others: [2] }).refusal).toContain('needs 2 · 1 + 1');
});

it('a part has just its own share of untrained tensors, which are sent exactly or not at all', () => {
  const ranges = [
    { offset: 0, length: 2, isSent: true },
    { offset: 2, length: 3, isSent: true },
    { offset: 7, length: 9, isSent: false },
  ];
  const part = spanOf({ offset: 4, length: 4 }, ranges);
  expect(part.untrained).toEqual([
    { offset: 0, length: 1, isSent: true },
    { offset: 3, length: 1, isSent: false },
  ]);
  expect(countSides([part, spanOf({ offset: 5, length: 2 }, ranges)])).toBe(3);
  const values = Float32Array.of(0.5, 2, 3, 4);
  expect(splitSides(part, values).map((side) => [...side])).toEqual([
    [0, 2, 3, 0],
    [0.5, 0, 0, 4],
  ]);
  expect([...decompressPart(compression, part, compressPart(compression, part, values, 0))]).toEqual([0.5, 0, 3, 0]);
});
