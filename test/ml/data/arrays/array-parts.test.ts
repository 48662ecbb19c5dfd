/** Which arrays of a file are samples, labels and clients, for training and for testing. */
import { expect, test } from 'vitest';
import { partsOf } from '../../../../src/ml/data/arrays/array-parts.ts';
import { stridesOf } from '../../../../src/ml/data/arrays/stored-array.ts';

/** Each value of an array is its position in the file. */
function findParts(shapes, options = {}, { isTest = false, order = 'C' } = {}) {
  const arrays = Object.entries(shapes).map(([place, shape]) => [
    place,
    () => ({ place, shape, type: 'float32', strides: stridesOf(shape, order), numberAt: Number, textAt: String }),
  ]);
  return partsOf({ name: 'a.npz', isTest }, new Map(arrays), options, { files: new Map() });
}

const makeShapes = (names) => Object.fromEntries(names.split(' ').map((name) => [name, [4]]));
const describePart = ({ isTest, inputs, labels }) => `${isTest ? 'test' : 'train'} ${inputs.place} ${labels[0].place}`;

test.each([
  ['y x', {}, ['train x y']],
  ['x_test y_test x_train y_train', {}, ['train x_train y_train', 'test x_test y_test']],
  ['X Y testX testY', {}, ['train X Y', 'test testX testY']],
  ['x y x_test y_test', { testData: 'b.npz' }, ['train x y']],
  ['x y x_test held', { testLabel: 'held' }, ['train x y', 'test x_test held']],
  ['x y a b', { inputs: 'a', label: 'b' }, ['train a b']],
  ['x_test y_test', { inputs: 'x_test', label: 'y_test' }, ['train x_test y_test']],
])('the arrays %s with %j are used as %j', (names, options, parts) => {
  expect(findParts(makeShapes(names), options).map(describePart)).toEqual(parts);
});

test('the labels of the training samples are never given to test samples', () => {
  expect(() => findParts(makeShapes('x y x_test'))).toThrow('no labels of their own');
  expect(() => findParts(makeShapes('x'), { label: 'y.npy' }, { isTest: true })).toThrow('no labels of their own');
  expect(findParts(makeShapes('x y'), {}, { isTest: true }).map(describePart)).toEqual(['test x y']);
});

test('columns of labels, of clients and ignored ones are no features, in the test samples too', () => {
  const parts = findParts({ x: [3, 4], x_test: [2, 4] }, { label: '4', partitionBy: '1', ignore: ['2'] });
  expect(parts.map(({ nonFeatureColumns }) => nonFeatureColumns)).toEqual([new Set([0, 1, 3]), new Set([0, 1, 3])]);
});

test.each([
  ['C', [1, 5, 9]],
  ['Fortran', [3, 4, 5]],
])('in %s order the second column has the positions %j', (order, positions) => {
  const [labels] = findParts({ x: [3, 4] }, { label: '2' }, { order })[0].labels;
  expect([0, 1, 2].map((row) => labels.numberAt(row * labels.strides[0]))).toEqual(positions);
});

test.each([
  [{ x: [3, 4] }, { label: '5' }, 'no column'],
  [{ x: [3, 4] }, { label: '0' }, 'no column'],
  [{ x: [3, 4, 2] }, { label: '1' }, 'no column'],
  [{ x: [3, 4], y: [4] }, {}, 'for each of the 3 samples'],
  [{ x: [3, 4], y: [3, 0] }, {}, 'for each of the 3 samples'],
  [{ x: [3, 4], y: [3, 1, 1] }, {}, 'for each of the 3 samples'],
  [{ x: [3, 0], y: [3] }, {}, 'along the first axis'],
  [{ x: [3, 1, 1, 1, 1], y: [3] }, {}, 'along the first axis'],
])('the shapes %j with %j are refused', (shapes, options, words) => {
  expect(() => findParts(shapes, options)).toThrow(words);
});
