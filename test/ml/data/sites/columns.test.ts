/** How a site turns its columns into samples, without singling out a few persons. */
import { describe, expect, it } from 'vitest';
import { seedKey } from '../../../../src/kernel/draws.ts';
import { dropRowsWithGaps, fillFeatures } from '../../../../src/ml/data/sites/column-filling.ts';
import { declaredColumns, samplesOfColumns, wantedColumns } from '../../../../src/ml/data/sites/declared-columns.ts';
import { makeWeigher, testScale, testTokenIds, testValues } from '../../../../src/ml/data/sites/misfits.ts';
import { mergeRareSpellings } from '../../../../src/ml/data/sites/rare-spellings.ts';
import { scaledPart } from '../../../../src/ml/data/sites/scaled-part.ts';
import { onePersonEachRow } from '../../../../src/ml/data/sites/site-split.ts';

const [gap, misfit] = [Number.NaN, Infinity];
const range = (count: number) => [...Array(count).keys()];
const times = (count: number, value: number) => Array(count).fill(value);
const personsOf = (numbers: number[]) => ({
  ids: [...new Set(numbers)].map(String),
  of: (row: number) => numbers[row],
});
const columnOf = (values: number[], more = {}) => ({
  name: 'x',
  isLearned: false,
  categories: [],
  scale: { mean: 50, deviation: 1 },
  values: Float64Array.from(values),
  ...more,
});
const rules = { policy: { personsMin: 3, groupMin: 2 }, persons: onePersonEachRow };

describe('gaps and rare values', () => {
  it('rows are dropped only for the gaps of personsMin persons, but under noise for every gap', () => {
    const kept = (values, more = {}, declared = {}) =>
      dropRowsWithGaps(range(4), [columnOf(values, declared)], { ...rules, ...more });
    expect(kept([gap, gap, misfit, 1])).toEqual([0, 1, 2, 3]);
    expect(kept([gap, gap, gap, 1])).toEqual([3]);
    expect(kept([gap, gap, gap, 1], { persons: personsOf([0, 0, 1, 2]) })).toEqual([0, 1, 2, 3]);
    expect(kept([gap, gap, gap, 1], {}, { fill: 0 })).toEqual([0, 1, 2, 3]);
    expect(kept([gap, misfit, 1, 1], { treatsRowsSingly: true })).toEqual([1, 2, 3]);
  });

  it('the order of the declared columns does not decide which rows are dropped', () => {
    const columns = [columnOf([gap, gap, gap, 1], { name: 'a' }), columnOf([1, gap, gap, gap], { name: 'b' })];
    for (const order of [columns, columns.toReversed()]) expect(dropRowsWithGaps(range(4), order, rules)).toEqual([3]);
  });

  const categories = ['a', 'b', 'c'];
  it.each([
    [
      'a category of one person becomes the most common one',
      [1, 1, 1, 0, 0, 2],
      [],
      { categories },
      {},
      [1, 1, 1, 0, 0, 1],
    ],
    [
      'two rows of one person are still one person',
      [1, 1, 1, 0, 0],
      [],
      { categories },
      { persons: personsOf([0, 1, 2, 3, 3]) },
      [1, 1, 1, 1, 1],
    ],
    [
      'a held-out category stays if it is common in either part',
      [1, 1, 1, 0, 0],
      [0, 2, 2],
      { categories },
      {},
      [1, 1, 1, 0, 0, 0, 2, 2],
    ],
    ['a category that is rare in both parts is replaced in both', [1, 1, 2], [2], { categories }, {}, [1, 1, 1, 1]],
    ['held-out rows do not make a trained category common', [1, 1, 2], [2, 2], { categories }, {}, [1, 1, 1, 2, 2]],
    ['the only number that differs from the others is replaced', [9, 4, 4, 4], [], {}, {}, [4, 4, 4, 4]],
    ['two numbers that differ from the others stay', [9, 4, 4, 4, 7], [], {}, {}, [9, 4, 4, 4, 7]],
    [
      'one gap and a misfit get the median of the trained rows',
      [10, 2, 9, gap, misfit],
      [30, 40],
      { fill: -1 },
      {},
      [10, 2, 9, 9, 9, 30, 40],
    ],
    [
      'the gaps of groupMin persons in one part get the declared value',
      [10, 2, 9, gap, gap, misfit],
      [gap],
      { fill: -1 },
      {},
      [10, 2, 9, -1, -1, 9, 9],
    ],
    ['a column without any value gets the declared mean', [gap, misfit], [], {}, {}, [50, 50]],
    [
      'under noise, a gap gets the declared value and rare values stay',
      [9, 4, 4, gap],
      [misfit],
      { fill: -1 },
      { treatsRowsSingly: true },
      [9, 4, 4, -1, -1],
    ],
    [
      'under noise, a gap without a declared value gets the declared mean',
      [4, gap],
      [],
      {},
      { treatsRowsSingly: true },
      [4, 50],
    ],
    ['what is learned is never changed', [9, 4, 4, gap], [], { isLearned: true }, {}, [9, 4, 4, gap]],
    ['free text is never changed', [9, 4, 4], [], { prose: [] }, {}, [9, 4, 4]],
  ])('%s', (_, train, test, declared, more, expected) => {
    const column = columnOf([...train, ...test], declared);
    const split = { train: range(train.length), test: test.map((__, at) => train.length + at) };
    fillFeatures([column], split, { ...rules, ...more });
    expect([...column.values]).toEqual(expected);
  });

  it.each([
    [['1', '1.0'], [0, 0, 0, 1], {}, [0, 0, 0, 0]],
    [['1', '1.0'], [0, 1, 1, 1], {}, [1, 1, 1, 1]],
    [['1', '1.0'], [0, 0, 0, 1, 1], {}, [0, 0, 0, 1, 1]],
    [['1', '1.0'], [0, 0, 0, 1, 1], { persons: personsOf([0, 1, 2, 3, 3]) }, [0, 0, 0, 0, 0]],
    [['EU', 'NA'], [0, 1, gap], {}, [0, gap, gap]],
    [['EU', 'NA'], [0, 1, 1], {}, [0, 1, 1]],
    [['EU', 'NA'], [0, 1], { isTyped: true }, [0, 1]],
  ])(
    'of the declared spellings %j at the places %j, a rare one is read as undeclared (%j)',
    (names, places, more, expected) => {
      const column = columnOf(places, { categories: names });
      mergeRareSpellings(column, names, { persons: onePersonEachRow, groupMin: 2, isTyped: false, ...more });
      expect([...column.values]).toEqual(expected);
    },
  );
});

describe('samples', () => {
  const encoding = {
    kind: 'columns',
    shape: [1, 1, 5],
    label: 'y',
    predicts: 'classes',
    outputs: ['no', 'yes'],
    targets: null,
    features: { means: [0, 0, 0, 40, 0], deviations: [1, 1, 1, 10, 1] },
    columns: [
      { column: 'ward', kind: 'texts', texts: ['a', 'NA', '7'], fill: '7' },
      { column: 'age', kind: 'number', texts: [] },
      { column: 'sex', kind: 'two texts', texts: ['f', 'm'] },
    ],
  };
  const table = {
    rows: 3,
    columns: [
      columnOf([0, 1, 2], { categories: ['yes', 'no', 'odd'] }),
      columnOf([1, gap, 0], { categories: ['z', '7'] }),
      columnOf([60, 35, 40]),
      columnOf([0, 1, 0], { categories: ['m', 'f'] }),
    ],
  };

  it("a site's categories take the declared order, and its numbers the declared scale", () => {
    const columns = declaredColumns(table, encoding);
    expect(columns.map(({ values }) => [...values])).toEqual([
      [1, 0, misfit],
      [2, gap, misfit],
      [60, 35, 40],
      [1, 0, 1],
    ]);
    expect(columns.map(({ isLearned, fill, scale }) => [isLearned, fill, scale.mean, scale.deviation])).toEqual([
      [true, undefined, 0, 1],
      [false, 2, 0, 1],
      [false, undefined, 40, 10],
      [false, undefined, 0, 1],
    ]);
    const part = scaledPart(samplesOfColumns('rows', table, columns, encoding), [2, 0, 1], encoding, undefined);
    expect([...part.labels]).toEqual([0, 1, 0]);
    expect([...part.values]).toEqual(
      [
        [0, 0, 0, 0, 1],
        [0, 0, 1, 2, 1],
        [0, 0, 0, -0.5, 0],
      ].flat(),
    );
  });

  it('a site reads each column as declared, and takes integers and marks of gaps among categories literally', () => {
    expect(wantedColumns(encoding, ['age']).map(({ as, known, scale }) => [as, [...known], scale])).toEqual([
      ['category', [], undefined],
      ['category', ['NA', '7'], undefined],
      ['number', [], { mean: 40, deviation: 10 }],
      ['category', [], undefined],
    ]);
  });

  it('each number to predict is scaled by its own mean and deviation', () => {
    const targets = { means: [30, 1], deviations: [5, 2] };
    const numbers = { ...encoding, predicts: 'numbers', outputs: ['u', 'v'], targets };
    const own = { rows: 3, columns: [columnOf([40, 25, 30]), columnOf([7, 1, 1]), ...table.columns.slice(1)] };
    const columns = declaredColumns(own, numbers);
    expect(columns[1].scale).toEqual({ mean: 1, deviation: 2 });
    const part = scaledPart(samplesOfColumns('rows', own, columns, numbers), [0, 1], numbers, undefined);
    expect([[...part.targets], [...part.labels], part.values[3]]).toEqual([[2, 3, -1, 0], [0, 0], 2]);
  });

  function scaleRow(kind: string, row: number[], features = null, vocabulary = undefined) {
    const shape = { channels: 1, height: 1, width: row.length };
    const samples = { name: 'rows', kind, shape, classes: 2, labels: [0], readRow: (_, into) => into.set(row) };
    return scaledPart(
      samples,
      [0],
      { kind, shape: [1, 1, row.length], outputs: [], features, targets: null },
      vocabulary,
    );
  }

  it('pixels stay bytes only if their layout can express the scaling', () => {
    expect(scaleRow('pixels', [0, 255])).toMatchObject({ pixels: Uint8Array.of(0, 255), mean: 0, deviation: 1 });
    expect(scaleRow('pixels', [0, 255], { means: [51], deviations: [102] })).toMatchObject({
      mean: 0.2,
      deviation: 0.4,
    });
    expect([...scaleRow('pixels', [0, 255], { means: [0], deviations: [510] }).values]).toEqual([0, 0.5]);
    expect([...scaleRow('pixels', [0, 255], { means: [-255], deviations: [255] }).values]).toEqual([1, 2]);
  });

  it('extreme values are clamped, and a token beyond the vocabulary becomes 0', () => {
    const clamped = scaleRow('planes', [-1, 1], { means: [0], deviations: [1e-300] }).values;
    expect(clamped).toEqual(Float32Array.of(-1e30, 1e30));
    expect([...scaleRow('planes', [7], { means: [1], deviations: [0] }).values]).toEqual([0]);
    expect([...scaleRow('tokens', [1, 9, 10, -1, 2.5], null, 10).values]).toEqual([1, 9, 0, 0, 0]);
  });
});

describe('misfits', () => {
  /** What sites with 60 different secrets decide. */
  function decide(test) {
    const stops = new Set(range(60).map((seed) => test(seedKey(seed, 0)) !== undefined));
    return stops.size === 2 ? 'some stop' : stops.has(true) ? 'all stop' : 'none stops';
  }
  const classes = { isLearned: true, categories: ['a', 'b'] };
  const mixed = (rows: number, odd: number, value = misfit) =>
    range(rows).map((row) => (row < odd ? value : 49 + 2 * (row % 2)));

  it.each([
    ['features among 200 persons', 20, (odd) => columnOf([...mixed(200, odd), ...times(200, gap)])],
    ['features among 10 persons', 2, (odd) => columnOf(mixed(10, odd))],
    ['numbers to predict', 10, (odd) => columnOf(mixed(200, odd), { isLearned: true })],
    [
      'classes',
      10,
      (odd) => columnOf([...times(odd, misfit), ...times(100 - odd, 0), ...times(100, 1), ...times(200, gap)], classes),
    ],
    [
      'classes that may be a declared one by another name',
      4,
      (odd) => columnOf([...times(odd, misfit), ...times(200 - odd, 0)], classes),
    ],
  ])('for misfits of %s, the secret limit lies between %i and 2.5 times that', (_, tolerated, makeColumn) => {
    const decisions = [1, 1.5, 2.5].map((factor) => {
      const column = makeColumn(factor * tolerated + Number(factor === 2.5));
      return decide(testValues(column, makeWeigher(column.values.length, onePersonEachRow)));
    });
    expect(decisions).toEqual(['none stops', 'some stop', 'all stop']);
  });

  it('token ids beyond the vocabulary have the limits of features', () => {
    expect([20, 21, 51].map((beyond) => decide(testTokenIds(beyond, 200, 9)))).toEqual([
      'none stops',
      expect.not.stringMatching('all'),
      'all stop',
    ]);
  });

  it('values more than 20 deviations away stop a site if many persons have them, and so does another unit', () => {
    const test = (values) =>
      decide(testScale(columnOf(values), onePersonEachRow, makeWeigher(values.length, onePersonEachRow)));
    expect([mixed(200, 5, 71), mixed(200, 13, 71), mixed(200, 13, 70)].map(test)).toEqual([
      'none stops',
      'all stop',
      'none stops',
    ]);
    expect([4, 5].map((count) => test(range(count).map((row) => 5_000 + row)))).toEqual(['none stops', 'all stop']);
  });

  it("a person's rows weigh 1 together", () => {
    const weigh = makeWeigher(5, personsOf([0, 0, 0, 0, 1]));
    expect([weigh(() => true), weigh((row) => row === 0), weigh((row) => row === 4)]).toEqual([2, 0.25, 1]);
  });
});
