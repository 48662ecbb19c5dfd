/** Every kernel of TensorFlow.js computes what it says or refuses, and reads no memory but that of its inputs. */
import * as tf from '@tensorflow/tfjs-core';
import { beforeAll, describe, expect, test, vi } from 'vitest';
import { startTfjs } from '../../../../src/apps/learning/tfjs/backend.ts';
import { withFasterOperations } from '../../../../src/apps/learning/tfjs/faster-operations.ts';
import { needs } from '../../../support/python.ts';
import { kernelCases } from './kernel-cases.ts';
import { listDifferences, listShortVariants, runTrial, withMarkedHeap } from './kernel-trials.ts';

beforeAll(startTfjs);

const runCases = (cases = kernelCases) =>
  cases.flatMap((one) => listShortVariants(one).map((variant) => runTrial(one, variant)));

test('results and gradients are those of NumPy, for all types and empty axes (needs NumPy)', (context) => {
  needs(context, 'numpy');
  const faster = kernelCases.filter(({ title }) => /matMul|conv2d|einsum|tile|where|broadcastTo/u.test(title));
  const trials = [...runCases(), ...withFasterOperations(() => runCases(faster))];
  expect(listDifferences(trials)).toEqual([]);
  const computed = new Set(trials.filter(({ result }) => result !== undefined).map(({ one }) => one));
  expect(kernelCases.filter((one) => !computed.has(one)).map(({ title }) => title)).toEqual([]);
});

const { fill } = tf;
const integers = (values: tf.TensorLike): any => tf.tensor(values, undefined, 'int32');
const ones = (...shape: number[]): any => tf.ones(shape);
const listOf = (result: object): unknown[] =>
  (result instanceof tf.Tensor ? [result] : Object.values(result).flat()).map((tensor) => tensor.arraySync());

// The first two boxes overlap by 3/5.
// prettier-ignore
const boxes = [[0, 0, 1, 1], [0, 0.25, 1, 1.25], [5, 5, 6, 6]];
const scores = [0.5, 1, 0.25];

/** The operations that NumPy lacks, with results that follow from their definitions. */
// prettier-ignore
const stated: [string, () => object, unknown[]][] = [
  ['broadcastArgs', () => tf.broadcastArgs([2, 1, 3], [4, 1]), [[2, 4, 3]]],
  ['nonMaxSuppression', () => tf.image.nonMaxSuppression(boxes, scores, 3, 0.5), [[1, 2]]],
  ['nonMaxSuppression of no boxes', () => tf.image.nonMaxSuppression(ones(0, 4), ones(0), 3), [[]]],
  ['nonMaxSuppressionPadded', () => tf.image.nonMaxSuppressionPadded(boxes, scores, 3, 0.5, 0, true), [[1, 2, 0], 2]],
  ['nonMaxSuppressionWithScore', () => tf.image.nonMaxSuppressionWithScore(boxes, scores, 3, 1, 0, 0.5),
    [[1, 0, 2], [1, expect.closeTo(0.5 * Math.exp(-0.36), 6), 0.25]]],
  ['multinomial', () => tf.multinomial([[-99, 0, -99], [0, -99, -99]], 2, 1), [[[1, 1], [0, 0]]]],
  ['multinomial without draws', () => tf.multinomial(ones(2, 3), 0, 1), [[]]],
  ['sparseFillEmptyRows', () => tf.sparse.sparseFillEmptyRows([[0, 1], [2, 0]], [5, 6], [3, 2], 9),
    [[[0, 1], [1, 0], [2, 0]], [5, 9, 6], [0, 1, 0], [0, 2]]],
  ['sparseReshape', () => tf.sparse.sparseReshape([[0, 1], [1, 2]], [2, 3], [3, -1]), [[[0, 1], [2, 1]], [3, 2]]],
  ['raggedGather', () => tf.raggedGather([integers([0, 1, 3])], integers([2 ** 24 + 1, 2, 3]), integers([1, 0]), 1),
    [[0, 2, 3], [2, 3, 2 ** 24 + 1]]],
  ['raggedRange', () => tf.raggedRange(integers([0, 5]), integers([2, 5]), integers(1)), [[0, 2, 2], [0, 1]]],
  ['raggedTensorToTensor', () => tf.raggedTensorToTensor([2, 2], [1, 2, 3], 9, [integers([0, 1, 3])], ['ROW_SPLITS']),
    [[[1, 9], [2, 3]]]],
  ['stringSplit', () => tf.string.stringSplit(['a b', 'c'], ' '), [[[0, 0], [0, 1], [1, 0]], ['a', 'b', 'c'], [2, 2]]],
  ['stringNGrams', () => tf.string.stringNGrams(['a', 'b', 'c'], integers([0, 3]), '|', [2], '', '', 0, false),
    [['a|b', 'b|c'], [0, 2]]],
  // This is the example in the manual of TensorFlow for Python.
  ['stringToHashBucketFast', () => tf.string.stringToHashBucketFast(['Hello', 'TensorFlow', '2.x'], 3), [[0, 2, 2]]],
  ['staticRegexReplace', () => tf.string.staticRegexReplace(['a  b'], ' +', '-'), [['a-b']]],
  ['equal of strings', () => tf.equal(['a', 'b'], 'b'), [[0, 1]]],
  ['tile and concat of strings', () => tf.concat([tf.tile(['a'], [2]), fill([1], 'b')]), [['a', 'a', 'b']]],
  ['max of no integers', () => tf.max(tf.zeros([0], 'int32')), [-(2 ** 31)]],
  ['a segment that is out of range', () => tf.unsortedSegmentSum([1, 2, 4], integers([-1, 0, 2]), 2), [[2, 0]]],
];

test.for(stated)('%s gives what its definition says', ([, compute, expected]) => {
  expect(withMarkedHeap(() => listOf(compute()))).toEqual(expected);
});

// prettier-ignore
const refused: [string, () => unknown, RegExp][] = [
  ['gather past the end', () => tf.gather(ones(3), [3]), /index value 3 is not in \[0, 2\]/u],
  ['gather in a batch', () => tf.gather(ones(2, 3), [[0], [-1]], 1, 1), /index value -1 is not in/u],
  ['gatherND into the next row', () => tf.gatherND(ones(3, 3), [[0, 4]]), /gatherND got the index 4 for an axis of 3/u],
  ['gatherND before the start', () => tf.gatherND(ones(3, 3), [[-9]]), /gatherND got the index -9/u],
  ['scatterND', () => tf.scatterND([[1, -1]], [1], [3, 3]), /scatterND got the index -1/u],
  ['tensorScatterUpdate', () => tf.tensorScatterUpdate(ones(3, 3), [[0, 3]], [1]), /got the index 3/u],
  ['sparseToDense', () => tf.sparseToDense([7], [1], [3]), /sparseToDense got the index 7/u],
  ['sparseSegmentSum', () => tf.sparse.sparseSegmentSum(ones(2, 2), [5], [0]), /out of range/u],
  ['bincount', () => tf.bincount(integers([-4]), [], 3), /must be non-negative/u],
  ['cropAndResize', () => tf.image.cropAndResize(ones(1, 2, 2, 1), [[0, 0, 1, 1]], [1], [2, 2]), /got the index 1/u],
  ['slice past the end', () => tf.slice(ones(2, 3), [1, 1], [2, 2]), /slice cannot take \[2, 2\] from \[1, 1\]/u],
  ['slice before the start', () => tf.slice(ones(4), [-2], [1]), /slice cannot take/u],
  ['split', () => tf.split(ones(4), [6, -2]), /split cannot make parts of the sizes \[6, -2\]/u],
  ['pad by less than nothing', () => tf.pad(ones(4), [[-1, 0]]), /pad needs two whole numbers/u],
  ['pad of too few axes', () => tf.pad(ones(4, 2), [[1, 0]]), /for each of 2 axes/u],
  ['spaceToBatchND', () => tf.spaceToBatchND(ones(1, 3, 1), [2], [[-1, 0]]), /spaceToBatchND needs two whole/u],
  ['batchToSpaceND', () => tf.batchToSpaceND(ones(2, 3, 1), [2], [[0, -1]]), /batchToSpaceND needs two whole/u],
  ['tile', () => tf.tile(ones(2), [-1]), /would have the shape \[-2\]/u],
  ['transpose', () => tf.transpose(ones(5, 2), [0, 0]), /transpose got an axis twice/u],
  ['sum', () => tf.sum(ones(5, 2), [0, -2]), /sum got an axis twice/u],
  ['cumsum', () => tf.cumsum(ones(5, 2), 2), /axis param must be in range/u],
  ['argMax of nothing', () => tf.argMax(ones(0, 2)), /argMax needs one axis with at least one element/u],
  ['argMax of NaN', () => tf.argMax([1, NaN]), /argMax cannot order NaN/u],
  ['conv2dTranspose', () => tf.conv2dTranspose(ones(1, 2, 2, 1), ones(2, 2, 1, 1), [3, 9, 9, 1], 2, 'same'), /needs an input of \[3, 5, 5, 1\]/u],
  ['conv3dTranspose', () => tf.conv3dTranspose(ones(1, 1, 1, 1, 1), ones(1, 1, 1, 1, 1), [2, 1, 1, 1, 1], 1, 'same'), /needs an input of/u],
  ['a window past the image', () => tf.conv2d(ones(1, 2, 2, 1), ones(3, 3, 1, 1), 1, 'valid'), /larger than its input/u],
  ['a window below nothing', () => tf.maxPool(ones(1, 2, 2, 1), -2, 1, 'valid'), /maxPool needs a window/u],
  ['a padding below nothing', () => tf.avgPool(ones(1, 6, 6, 1), 2, 1, -1), /avgPool needs a window/u],
  ['a product above int32', () => tf.mul(integers([1e5]), integers([1e5])), /Multiply gives 10000000000, which int32/u],
  ['an addition above int32', () => tf.add(integers([2 ** 30]), integers([2 ** 30])), /Add gives 2147483648, which int32/u],
  ['a sum above int32', () => tf.sum(integers([2 ** 30, 2 ** 30])), /Sum gives 2147483648, which int32 cannot hold/u],
  ['a division of integers by 0', () => tf.div(integers([1]), integers([0])), /FloorDiv gives Infinity/u],
  ['a tensor above 4 GiB', () => fill([2 ** 15, 2 ** 15], 1), /no room for a tensor of the shape/u],
  ['a freed tensor', () => tf.neg(tf.tidy(() => ({ made: new Set([ones(3)]) })).made.values().next().value), /disposed/u],
  ['complex', () => tf.complex([1], [1]), /no complex numbers/u],
  ['a cast to complex numbers', () => tf.cast([1], 'complex64'), /no complex numbers/u],
];

test.for(refused)('%s is refused', ([, compute, message]) => {
  expect(() => withMarkedHeap(compute)).toThrow(message);
});

test('every registered kernel has a case', () => {
  const runKernel = vi.spyOn(tf.engine(), 'runKernel');
  for (const one of kernelCases) {
    const plain = listShortVariants(one).filter(({ name }) => ['floats', 'integers', 'booleans'].includes(name));
    for (const variant of plain) runTrial(one, variant);
  }
  for (const [, compute] of stated) tf.tidy(() => void compute());
  const reached = new Set(runKernel.mock.calls.map(([kernelName]) => kernelName));
  runKernel.mockRestore();
  const unreached = tf.getKernelsForBackend('wasm').filter(({ kernelName }) => !reached.has(kernelName));
  // No complex tensor can be made, and `Draw` needs the canvas of a browser.
  const unreachable = ['Complex', 'ComplexAbs', 'Draw', 'FFT', 'IFFT', 'Imag', 'Real'];
  expect(unreached.map(({ kernelName }) => kernelName).toSorted()).toEqual(unreachable);
});

test('the mean of three million times 0.1 is 0.1, also as a product of matrices', () => {
  const count = 3_000_000;
  tf.tidy(() => {
    const tenths = fill([count], 0.1);
    expect(tf.mean(tenths).arraySync()).toBe(Math.fround(0.1));
    expect(Number(tf.dot(tenths, ones(count)).arraySync()) / count).toBeCloseTo(0.1, 5);
  });
});

test('the exact kernels leave the arrays and Math of the process as they were, also after an error', () => {
  const read = () => [Float32Array, Int32Array, Math.exp, Math.sin];
  const before = read();
  expect(() => tf.tidy(() => tf.bincount(integers([-1]), [], 1))).toThrow('non-negative');
  expect(read()).toEqual(before);
});

describe('the memory of WebAssembly', () => {
  test('is cleared for a new tensor, whatever its kernel writes', () => {
    const values = withMarkedHeap(() => {
      const backend: any = tf.backend();
      return tf
        .engine()
        .makeTensorFromTensorInfo(backend.makeOutput([5], 'float32'))
        .arraySync();
    });
    expect(values).toEqual([0, 0, 0, 0, 0]);
  });

  test('is not written where it has no room', () => {
    const { wasm } = tf.backend() as any;
    const allocate = vi.spyOn(wasm, '_malloc').mockReturnValueOnce(0);
    expect(() => tf.tensor([1, 2])).toThrow('no room for a tensor of the shape [2]');
    allocate.mockRestore();
  });

  test('cannot be reached through the numbers of a tensor', async () => {
    const x = tf.tensor([1, 2, 3]);
    const arrays = [x.dataSync(), await x.data(), x.bufferSync().values];
    x.dispose();
    expect(arrays.map(({ buffer }) => buffer.byteLength)).toEqual([12, 12, 12]);
  });
});
