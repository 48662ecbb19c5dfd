/** Operations of TensorFlow.js, each with a formula in NumPy that calls its inputs x, y, z, u and v. */
import * as tf from '@tensorflow/tfjs-core';
import type { Operation } from './finite-differences.ts';

export interface KernelCase {
  readonly title: string;
  /**
   * One word for each input, with one character for each axis, or `-` for a scalar. A digit is a fixed length. A letter
   * is a length that is also tried as 0 and 1, and a capital one also as a long axis. `n:b` is a list of indices into
   * the axis b, and `ab?` holds booleans.
   */
  readonly inputs: string;
  readonly operation: Operation;
  readonly formula: string;
}

const library = tf as unknown as Record<string, Operation>;

const one = (title: string, inputs: string, operation: Operation, formula: string): KernelCase => ({
  title: `${title} of ${inputs}`,
  inputs,
  operation,
  formula,
});

const inPython = (value: unknown): string =>
  Array.isArray(value)
    ? `(${value.map((item) => `${inPython(item)},`).join('')})`
    : ({ true: 'True', false: 'False', null: 'None' }[String(value)] ?? JSON.stringify(value));

/** One case for each list of attributes, which the formula names as $0, $1 and so on. */
const cases = (name: string, inputs: string, formula: string, lists: unknown[][] = [[]], operation = library[name]!) =>
  lists.map((list) =>
    one(
      `${name}(${JSON.stringify(list).slice(1, -1)})`,
      inputs,
      (...given) => operation(...given, ...list),
      formula.replaceAll(/\$(\d)/gu, (_, place) => inPython(list[place])),
    ),
  );

const table = (formulas: Record<string, string>, inputs: string[], lists?: unknown[][]) =>
  Object.entries(formulas).flatMap(([name, formula]) => inputs.flatMap((some) => cases(name, some, formula, lists)));

const sameNames = (names: string) => Object.fromEntries(names.split(' ').map((name) => [name, `np.${name}(x)`]));

// prettier-ignore
const elementwise = [
  ...table({
    ...sameNames('abs ceil cos cosh exp expm1 floor log log1p round sin sinh sqrt square tan tanh'),
    acos: 'np.arccos(x)', acosh: 'np.arccosh(x)', asin: 'np.arcsin(x)', asinh: 'np.arcsinh(x)', atan: 'np.arctan(x)',
    atanh: 'np.arctanh(x)', clone: 'x', elu: 'np.where(x > 0, x, np.exp(x) - 1)', erf: 'erf(x)',
    isFinite: 'np.isfinite(x)', isInf: 'np.isinf(x)', isNaN: 'np.isnan(x)', logicalNot: 'x == 0',
    logSigmoid: '-np.logaddexp(0, -x)', neg: '-x', onesLike: 'np.ones_like(x)', reciprocal: '1 / x',
    relu: 'np.maximum(x, 0)', relu6: 'np.clip(x, 0, 6)', rsqrt: '1 / np.sqrt(x)',
    selu: '1.05070098 * np.where(x > 0, x, 1.67326324 * (np.exp(x) - 1))', sigmoid: '1 / (1 + np.exp(-x))',
    sign: '1.0 * (x > 0) - (x < 0)', softplus: 'np.logaddexp(0, x)', zerosLike: 'np.zeros_like(x)',
  }, ['a9', '-', '2121213']),
  ...cases('step', 'a9', 'np.where(np.isnan(x), x, np.where(x > 0, 1, $0))', [[0], [0.25]]),
  ...cases('leakyRelu', 'a9', 'np.where(x > 0, x, $0 * x)', [[0.25], [2]]),
  ...cases('clipByValue', 'a9', 'np.clip(x, $0, $1)', [[-1, 1], [0, 1e9], [1, 1 + 1e-9]]),
  ...cases('cast', 'a9', 'x', [['float32']]),
  ...cases('cast', 'a9', 'np.trunc(np.nan_to_num(x, posinf=0, neginf=0))', [['int32']]),
  ...cases('cast', 'a9', 'x != 0', [['bool']]),
  ...table({
    add: 'x + y', sub: 'x - y', mul: 'x * y', floorDiv: 'np.floor(x / y)', mod: 'x % y',
    pow: 'x ** y', maximum: 'np.maximum(x, y)', minimum: 'np.minimum(x, y)', squaredDifference: '(x - y) ** 2',
    atan2: 'np.arctan2(x, y)', equal: 'x == y', notEqual: 'x != y', less: 'x < y', lessEqual: 'x <= y',
    greater: 'x > y', greaterEqual: 'x >= y', logicalAnd: 'x * y', logicalOr: 'x + y > 0', logicalXor: 'x != y',
  }, ['91 9', 'a1c b1', '- b', '2121212 2121211']),
  ...['91 9', 'a1c b1', '2121212 2121211', 'L2 2'].map((inputs) => one('div', inputs, (x, y) => tf.div(x, tf.cast(y, 'float32')), 'x / y')),
  ...table({ add: 'x + y', sub: 'x - y', mul: 'x * y' }, ['L2 2', '- L']),
  ...table({ bitwiseAnd: 'x.astype(int) & y.astype(int)' }, ['ab ab']),
  ...table({ prelu: 'np.where(x < 0, x * y, x)' }, ['a9 9', 'abc b1', 'ab -', 'b ab']),
  ...table({ where: 'np.where(x, y, z)' }, ['ab? ab ab', 'b? a1 -', 'L? L -']),
  one('where with integers', 'ab? ab', (x, y) => tf.where(x, tf.fill(y.shape, 3, 'int32'), y), 'np.where(x, 3, y)'),
  one('addN', 'ab ab', (x, y) => tf.addN([x, y, x]), '2 * x + y'),
  one('the kernel of logicalXor', 'ab? b?', (a, b) => tf.engine().runKernel('LogicalXor', { a, b }), 'x != y'),
];

const axes = [
  [null, false],
  [0, false],
  [1, true],
  [-1, false],
  [[2, 0], true],
  [[], false],
];
const scans = [
  [0, false, false],
  [1, true, false],
  [-1, false, true],
  [-2, true, true],
];

// prettier-ignore
const reductions = [
  ...table({
    sum: 'x.sum($0, keepdims=$1)', mean: 'x.mean($0, keepdims=$1)', prod: 'x.prod($0, keepdims=$1)',
    max: 'x.max($0, keepdims=$1, initial=-np.inf)', min: 'x.min($0, keepdims=$1, initial=np.inf)',
    all: 'x.all($0, keepdims=$1)', any: 'x.any($0, keepdims=$1)',
  }, ['abc'], axes),
  ...table({ sum: 'x.sum($0)', mean: 'x.mean($0)' }, ['L2', '2L2', '2121213'], [[null], [0], [1]]),
  ...table({ sum: 'x.sum($0)', mean: 'x.mean($0)' }, ['L22'], [[[0, 2]]]),
  ...table({ sum: 'x', mean: 'x', prod: 'x', max: 'x', min: 'x' }, ['-']),
  ...table({ all: 'x.all($0)', any: 'x.any($0)' }, ['ab?'], [[0], [1], [null]]),
  ...table({ argMax: 'x.argmax($0)', argMin: 'x.argmin($0)' }, ['ab9'], [[0], [1], [-1]]),
  ...table({ cumsum: 'scan(np.cumsum, 0, x, $0, $1, $2)', cumprod: 'scan(np.cumprod, 1, x, $0, $1, $2)' }, ['abc'], scans),
  ...cases('cumsum', 'L', 'x.cumsum()'),
  ...cases('logSumExp', 'aL', 'np.logaddexp.reduce(x, $0)', [[1]]),
  ...cases('norm', 'aL', 'np.sqrt((x * x).sum())'),
  ...table({ softmax: 'softmax(x)', logSoftmax: '(lambda s: s - np.log(np.exp(s).sum(-1, keepdims=True)))(x - x.max(-1, keepdims=True, initial=-np.inf))' }, ['aL', '9', '91']),
  one('moments', 'La', (x) => tf.stack(Object.values(tf.moments(x, 0))), 'np.stack([x.mean(0), x.var(0)])'),
  one('topk', 'a9', (x) => tf.topk(x, 3).values, 'np.sort(x)[:, :-4:-1]'),
  one('topk of all', 'ab', (x) => tf.topk(x, x.shape[1]).values, 'np.sort(x)[:, ::-1]'),
  one('the indices of topk', 'a9', (x) => tf.topk(x, 3).indices, 'np.argsort(-x, kind="stable")[:, :3]'),
  one('unsortedSegmentSum', 'La L:3', (x, y) => tf.unsortedSegmentSum(x, y, 3), 'scatter(np.zeros((3, x.shape[1])), y, x)'),
  one('bincount', 'L:3 L', (x, y) => tf.bincount(x, y, 2), 'np.bincount(x, y, 3)[:2]'),
  one('bincount without weights', 'n:3', (x) => tf.bincount(x, [], 4), 'np.bincount(x, minlength=4)'),
  one('denseBincount', '2L:3 2L', (x, y) => tf.denseBincount(x, y, 3), '[np.bincount(p, q, 3) for p, q in zip(x, y)]'),
  one('binary denseBincount', 'n:3', (x) => tf.denseBincount(x, [], 4, true), 'np.bincount(x, minlength=4) > 0'),
  ...['left', 'right'].map((side: any) => one(`searchSorted ${side}`, '13', (x) => tf.searchSorted(tf.tensor([0, 1, 1]).cast(x.dtype), x, side), `np.searchsorted([0, 1, 1], x, '${side}')`)),
  ...['ab b b b b', 'abc b1 b1 b1 b1', 'ab ab ab ab ab', 'L2 2 2 2 2'].map((inputs) =>
    one('batchNorm', inputs, (x, y, z, u, v) => tf.batchNorm(x, y, tf.abs(z), u, v, 0.5), '(x - y) / np.sqrt(abs(z) + 0.5) * v + u')),
  ...cases('localResponseNormalization', 'ab2d', 'local_norm(x, $0, $1, $2, $3)', [[1, 2, 0.5, 0.75], [5, 1, 1, 0.5]]),
  one('softmaxCrossEntropy', 'L:3 L3', (x, y) => tf.losses.softmaxCrossEntropy(tf.oneHot(x, 3, 1, 0, 'float32'), y, undefined, 0, tf.Reduction.SUM),
    '(np.logaddexp.reduce(y, 1) - y[np.arange(len(x)), x]).sum()'),
];

// prettier-ignore
const activations = {
  linear: 's', relu: 'np.maximum(s, 0)', relu6: 'np.clip(s, 0, 6)', elu: 'np.where(s > 0, s, np.expm1(s))',
  sigmoid: '1 / (1 + np.exp(-s))', leakyrelu: 'np.where(s > 0, s, 0.25 * s)', prelu: 'np.where(s < 0, z * s, s)',
};

/** The third input is both the bias and the slopes of prelu. */
const fused = (name: string, inputs: string, sums: string, rest: object, chosen = Object.keys(activations)) =>
  chosen.map((activation) => {
    const operation: Operation = (x, y, bias) => {
      const slopes = activation === 'prelu' ? { preluActivationWeights: bias } : {};
      const given = { a: x, b: y, x, filter: y, bias, activation, leakyreluAlpha: 0.25 };
      return Reflect.get(tf.fused, name)({ ...given, ...slopes, ...rest });
    };
    const formula = `(lambda s: ${Reflect.get(activations, activation)})(${sums} + z)`;
    return one(`fused.${name} with ${activation}`, inputs, operation, formula);
  });

// prettier-ignore
const products = [
  ...table({ matMul: 'x @ y' }, ['aL Lc', 'La ac', 'eab ebc', 'eab bc', 'e1ab dbc', '21L 2L1']),
  ...cases('matMul', 'La cL', 'x.T @ y.T', [[true, true]]),
  ...cases('matMul', 'eab ecb', 'x @ y.swapaxes(1, 2)', [[false, true]]),
  ...cases('dot', 'L L', 'x @ y'),
  ...cases('outerProduct', 'a b', 'np.outer(x, y)'),
  one('einsum', 'eab bec', (x, y) => tf.einsum('eab,bec->cae', x, y), "np.einsum('eab,bec->cae', x, y)"),
  ...fused('matMul', 'ab bc c', 'x @ y', {}),
  ...['aL Lc c', 'ab bc 1', 'ab bc -', 'ab bc ac', 'eab ebc c'].flatMap((inputs) => fused('matMul', inputs, 'x @ y', {}, ['linear', 'prelu'])),
];

const windows = [
  [1, 'valid'],
  [2, 'same'],
  [[2, 1], 'same'],
  [2, 1],
];
const convolutions = [...windows.map((window) => [...window, 'NHWC', 1]), [1, 'same', 'NHWC', [2, 3]]];
const same = { strides: 1, pad: 'same' };

// prettier-ignore
const images = [
  ...table({ conv2d: 'convolve(x, y, $0, $1, $3)', depthwiseConv2d: 'depthwise(x, y, $0, $1, $3)' }, ['add3 333e'], convolutions),
  ...table({ conv2d: 'convolve(x, y, 1, "same")', depthwiseConv2d: 'depthwise(x, y, 1, "same")' }, ['adcb 11b1', 'adcb 55be', '1119 1191'], [[1, 'same']]),
  ...table({ conv2d: 'convolve(x, y, 1, "same")' }, ['112L 12L1', 'L121 2211', '1L11 2211'], [[1, 'same']]),
  ...cases('conv2d', '1L21 L112', 'convolve(x, y, 1, "valid")', [[1, 'valid']]),
  ...cases('conv2d', '141L 21L1', 'convolve(x, y, $0, $1, $3)', [[1, 'valid', 'NHWC', 2], [2, 'same', 'NHWC', 1]]),
  ...cases('depthwiseConv2d', '1L11 L112', 'depthwise(x, y, 1, "valid")', [[1, 'valid']]),
  ...cases('conv2d', 'abdc 22be', 'convolve(x.transpose(0, 2, 3, 1), y, 1, "same").transpose(0, 3, 1, 2)', [[1, 'same', 'NCHW']]),
  ...fused('conv2d', 'adcb 22be e', 'convolve(x, y, 1, "same")', same),
  ...['adcb 22be 1', '111L 11L2 2'].flatMap((inputs) => fused('conv2d', inputs, 'convolve(x, y, 1, "same")', same, ['linear', 'prelu'])),
  ...fused('depthwiseConv2d', 'adcb 22b1 b', 'depthwise(x, y, 1, "same")', same),
  ...cases('conv3d', 'a3c32 2222e', 'convolve(x, y, $0, $1, $3)', [[1, 'valid', 'NDHWC', 1], [2, 'same', 'NDHWC', 1], [1, 'same', 'NDHWC', 2]]),
  ...table({ conv3d: 'convolve(x, y, 1, "same")' }, ['1111L 111L1', 'L1111 11111'], [[1, 'same']]),
  ...['a23b 32eb', '111L 111L'].flatMap((inputs) => [1, 2].map((stride) => one(`conv2dTranspose ${stride}`, inputs, (x, y) => {
    const sides = [0, 1].map((axis) => (x.shape[axis + 1] - 1) * stride + y.shape[axis]);
    return tf.conv2dTranspose(x, y, [x.shape[0], sides[0], sides[1], y.shape[2]], stride, 'valid');
  }, `transposed(x, y, ${stride})`))),
  one('conv3dTranspose', 'a222b 222eb', (x, y) => tf.conv3dTranspose(x, y, [x.shape[0], 4, 4, 4, y.shape[3]], 2, 'valid'), 'transposed(x, y, 2)'),
  ...cases('dilation2d', 'a54b 23b', '(windows(x, (2, 3), $0, $1, $2, -np.inf) + y.transpose(2, 0, 1)).max((-1, -2))', [[1, 'valid', 1], [2, 'same', 1], [1, 'same', 2]]),
  ...table({ maxPool: 'max_pool(x, $0, $1, $2)', avgPool: 'avg_pool(x, $0, $1, $2)' }, ['addb'],
    [...windows.map((window) => [[3, 3], ...window]), [[1, 1], 2, 'valid'], [[5, 5], 1, 'valid'], [[4, 5], 1, 'same']]),
  one('avgPool of a whole image', '1L21', (x) => tf.avgPool(x, [x.shape[1], 2], 1, 'valid'), 'avg_pool(x, (x.shape[1] or 1, 2), 1, "valid")'),
  ...table({ maxPool3d: 'max_pool(x, $0, $1, $2)', avgPool3d: 'avg_pool(x, $0, $1, $2)' }, ['a3c3b'], [[[2, 2, 2], 1, 'valid'], [[2, 3, 2], 2, 'same'], [[2, 3, 2], [1, 2, 1], 1]]),
  one('maxPoolWithArgmax', 'adcb', (x) => tf.maxPoolWithArgmax(x, 2, 2, 'same').result, 'max_pool(x, (2, 2), 2, "same")'),
  one('the indices of maxPoolWithArgmax', 'adcb', (x) => {
    const { indexes } = tf.maxPoolWithArgmax(x, 2, 2, 'same', true);
    return tf.gather(tf.reshape(x, [x.size]), tf.cast(indexes!, 'int32'));
  }, 'max_pool(x, (2, 2), 2, "same")'),
  ...[['resizeBilinear', 'False'], ['resizeNearestNeighbor', 'True']].flatMap(([name, isNearest]) =>
    cases(name!, 'a3cb', `resize(x, $0, $1, $2, ${isNearest})`, [[[5, 7], false, false], [[2, 3], false, false], [[2, 3], false, true], [[4, 6], true, false], [[2, 2], true, false]], Reflect.get(tf.image, name!))),
  one('cropAndResize', '254b 1:2', (x, y) => tf.image.cropAndResize(x, [[0.1, 0.2, 0.9, 0.7]], y, [3, 2]), '[crop(x[y[0]], (0.1, 0.2, 0.9, 0.7), (3, 2))]'),
  one('flipLeftRight', 'abce', tf.image.flipLeftRight, 'x[:, :, ::-1]'),
  one('rotateWithOffset', 'a33d', (x) => tf.image.rotateWithOffset(x, Math.PI, 0.5), 'np.pad(x[:, :0:-1, :0:-1], ((0, 0), (1, 0), (1, 0), (0, 0)), constant_values=0.5)'),
  one('transform', 'a34b', (x) => tf.image.transform(x, [[1, 0, 1, 0, 1, 0, 0, 0]], 'nearest', 'constant', 0.5), 'np.pad(x[:, :, 1:], ((0, 0), (0, 0), (0, 1), (0, 0)), constant_values=0.5)'),
];

const withDepth = (x: tf.Tensor, ...rest: any[]) => tf.oneHot(x, 3, ...rest);

// prettier-ignore
const rearrangements = [
  one('reshape', 'ab', (x) => tf.reshape(x, x.shape.toReversed()), 'x.reshape(x.shape[::-1])'),
  ...cases('expandDims', 'ab', 'np.expand_dims(x, $0)', [[0], [-1]]),
  ...cases('transpose', 'abc', 'x.transpose($0)', [[[1, 2, 0]], [[0, 2, 1]], [[2, 1, 0]]]),
  ...table({ transpose: 'x.T', reverse: 'np.flip(x)' }, ['ab', 'abce', '2232212', '-']),
  ...cases('reverse', 'abc', 'np.flip(x, $0)', [[1], [[0, -1]]]),
  ...cases('slice', '4b3', 'x[1:3, :, 1:]', [[[1, 0, 1], [2, -1, 2]]]),
  ...cases('slice', '32b23', 'x[1:, :, :, 1:]', [[[1, 0, 0, 1]]]),
  ...cases('stridedSlice', 'dc', 'x[0:9:2, 1:9:3]', [[[0, 1], [9, 9], [2, 3]]]),
  ...cases('stridedSlice', 'dc', 'x[::-1, ::-2]', [[[0, 0], [0, 0], [-1, -2], 3, 3]]),
  ...cases('stridedSlice', 'a3c', 'x[..., None, -1]', [[[0, 0, -1], [0, 0, 0], [1, 1, 1], 0, 0, 1, 2, 4]]),
  ...cases('stridedSlice', '3c', 'x[1, None, ::2]', [[[1, 0, 0], [2, 0, 0], [1, 1, 2], 4, 4, 0, 2, 1]]),
  ...cases('pad', 'ab', 'np.pad(x, $0, constant_values=$1)', [[[[1, 0], [2, 1]], 0], [[[0, 1], [0, 0]], 1]]),
  one('pad with NaN', 'b', (x) => tf.pad(tf.cast(x, 'float32'), [[1, 1]], NaN), 'np.pad(x, 1, constant_values=np.nan)'),
  one('pad', '2121212', (x) => tf.pad(x, x.shape.map(() => [0, 1])), 'np.pad(x, (0, 1))'),
  ...cases('mirrorPad', '3c', 'np.pad(x, $0, $1)', [[[[1, 2], [0, 0]], 'reflect'], [[[3, 1], [1, 0]], 'symmetric']]),
  ...cases('tile', 'ab', 'np.tile(x, $0)', [[[2, 3]], [[0, 1]]]),
  one('broadcastTo', 'b1 abc', (x, y) => tf.broadcastTo(x, y.shape), 'np.broadcast_to(x, y.shape)'),
  ...cases('concat', 'ab cb', 'np.concatenate([x, y, x])', [[]], (x, y) => tf.concat([x, y, x])),
  one('concat with other types', 'ab ac', (x, y) => tf.concat([x, tf.cast(y, 'float32').add(0.5)], -1), 'np.concatenate([x, y + 0.5], -1)'),
  ...cases('stack', 'ab ab', 'np.stack([x, y], $0)', [[0], [2]], (x, y, axis) => tf.stack([x, y], axis)),
  one('split', 'a4', (x) => tf.split(x, [1, 3], 1)[1]!, 'x[:, 1:]'),
  one('unstack', 'a3c', (x) => tf.unstack(x, 1)[2]!, 'x[:, 2]'),
  ...cases('gather', 'bbc n:b', 'x.take(y, $0)', [[0], [1], [-2]]),
  ...cases('gather', '32 L:3', 'x[y]'),
  ...cases('gather', 'ab an:b', 'np.take_along_axis(x, y, 1)', [[1, 1]]),
  ...cases('gatherND', 'bbc n2:b', 'x[y[:, 0], y[:, 1]]'),
  one('scatterND', 'L1:3 La', (x, y) => tf.scatterND(x, y, [3, y.shape[1]]), 'scatter(np.zeros((3, y.shape[1])), x[:, 0], y)'),
  ...cases('tensorScatterUpdate', 'ba n1:b na', 'scatter(x, y[:, 0], z, False)'),
  one('sparseToDense', 'n2:3 n -', (x, y, z) => tf.sparseToDense(x, y, [3, 3], z), 'scatter(np.full((3, 3), z), tuple(x.T), y, False)'),
  ...cases('oneHot', 'an:5', 'np.where(x[..., None] == np.arange(3), $0, $1)', [[1, 0], [0.9, 0.05, 'float32'], [2 ** 24 + 1, -1, 'int32'], [1, 0, 'bool'], [0.9, 0.05]], withDepth),
  one('oneHot of negative indices', 'n:3', (x) => withDepth(tf.sub(x, tf.scalar(1, 'int32'))), 'x[:, None] - 1 == np.arange(3)'),
  ...cases('diag', 'b', 'np.diag(x)'),
  one('unique', 'n', (x) => { const { values, indices } = tf.unique(x); return tf.gather(values, tf.cast(indices, 'int32')); }, 'x'),
  ...cases('depthToSpace', 'ab28', 'x.reshape(*x.shape[:3], 2, 2, 2).swapaxes(2, 3).reshape(len(x), 2 * x.shape[1], 4, 2)', [[2]]),
  ...cases('depthToSpace', '2832', 'x.reshape(2, 2, 2, 2, 3, 2).transpose(0, 3, 4, 1, 5, 2).reshape(2, 2, 6, 4)', [[2, 'NCHW']]),
  ...cases('spaceToBatchND', 'a3b', 'np.concatenate([np.pad(x, ((0, 0), (1, 0), (0, 0)))[:, at::2] for at in (0, 1)])', [[[2], [[1, 0]]]]),
  ...cases('batchToSpaceND', '22b', 'x.swapaxes(0, 1).reshape(1, 4, x.shape[2])[:, 1:]', [[[2], [[1, 0]]]]),
  one('bandPart', '34', (x) => tf.linalg.bandPart(x, -1, 0), 'np.tril(x)'),
  one('fill', 'ab', (x) => tf.fill(x.shape, 1, x.dtype), 'np.ones_like(x)'),
  one('range', 'L', (x) => tf.range(0, x.size / 10 - 0.05, 0.1), 'np.arange(0, x.size / 10 - 0.05, 0.1)'),
  one('range of integers', 'b', (x) => tf.range(2 ** 24 + x.size, 2 ** 24, -1, 'int32'), 'np.arange(2 ** 24 + x.size, 2 ** 24, -1)'),
  one('linspace', 'L', (x) => tf.linspace(1, 2, x.size + 1), 'np.linspace(1, 2, x.size + 1)'),
  ...['Sum', 'Mean'].map((name) => one(`sparseSegment${name}`, '3a L:3',
    (x, y) => Reflect.get(tf.sparse, `sparseSegment${name}`)(x, y, tf.zerosLike(y)), `x[y].${name.toLowerCase()}(0, keepdims=True)[:len(y)]`)),
];

export const kernelCases = [...elementwise, ...reductions, ...products, ...images, ...rearrangements];
