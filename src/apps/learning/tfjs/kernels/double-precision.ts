/**
 * Runs the kernels of the back end in JavaScript, in double precision. They are slow, but they cannot read or write
 * outside of their tensors, their sums do not drift, and every int32 is exact in them.
 */
import * as tf from '@tensorflow/tfjs-core';
import { cos, exp, log, pow, sin } from '../../../../kernel/arithmetic.ts';
import { mapInputs } from '../gradients/kernel-call.ts';

type Values = tf.backend_util.BackendValues;

/** Converts results to the array of a type. An integer that the array would change is refused. */
export function narrow(kernelName: string, values: ArrayLike<number>, dtype: tf.DataType): tf.TypedArray {
  if (dtype === 'float32') return new Float32Array(values);
  if (dtype === 'bool') return Uint8Array.from(values, (value) => Number(value !== 0));
  const integers = new Int32Array(values);
  const odd = integers.findIndex((integer, place) => integer !== Math.trunc(values[place]!));
  if (odd < 0) return integers;
  throw new RangeError(`${kernelName} gives ${values[odd]}, which int32 cannot hold: cast the tensors to float32`);
}

/** The second factor undoes the rounding of 1 + x. */
function log1p(x: number): number {
  const sum = 1 + x;
  return sum === 1 || sum === Infinity ? x : log(sum) * (x / (sum - 1));
}

const ofAnyAngle =
  (compute: (angle: number) => number) =>
  (angle: number): number =>
    Number.isFinite(angle) ? compute(angle % (2 * Math.PI)) : NaN;

/** Only integers are raised to a power here, so the exponent is whole. */
const powOfAnyBase = (base: number, exponent: number): number =>
  (base < 0 && exponent % 2 !== 0 ? -1 : 1) * pow(Math.abs(base), exponent);

/** The functions of `Math` that these kernels call, in forms whose bits are equal on every engine. */
const portableMath = { cos: ofAnyAngle(cos), exp, log, log1p, pow: powOfAnyBase, sin: ofAnyAngle(sin) };

/** Runs `work` while an object has other properties. */
function withProperties<Result>(owner: object, properties: object, work: () => Result): Result {
  const originals = Object.keys(properties).map((name) => [name, Reflect.get(owner, name)]);
  Object.assign(owner, properties);
  try {
    return work();
  } finally {
    Object.assign(owner, Object.fromEntries(originals));
  }
}

/** The kernels keep their running sums in the arrays that they make, and have no setting for the type of those. */
const inDoublePrecision = <Result>(work: () => Result): Result =>
  withProperties(globalThis, { Float32Array: Float64Array, Int32Array: Float64Array }, () =>
    withProperties(Math, portableMath, work),
  );

/** Makes a kernel run on copies of its inputs, in a back end that lasts for one call. */
export function makeExact(config: tf.KernelConfig, newBackend: () => tf.KernelBackend): tf.KernelFunc {
  return ({ inputs, attrs = {} }) => {
    const [own, other] = [tf.backend(), newBackend()];
    const copyIn = ({ dataId, shape, dtype }: tf.TensorInfo): tf.TensorInfo & { rank: number } => {
      const values = own.readSync(dataId);
      const wide = dtype === 'float32' || dtype === 'int32' ? new Float64Array(values as tf.TypedArray) : values;
      return { dataId: other.write(wide as Values, shape, dtype), shape, dtype, rank: shape.length };
    };
    const copyOut = ({ dataId, shape, dtype }: tf.TensorInfo): tf.TensorInfo => {
      // For an empty result, some kernels give the numbers of one matrix.
      const values = shape.includes(0) ? [] : inDoublePrecision(() => other.readSync(dataId));
      const narrowed = dtype === 'string' ? values : narrow(config.kernelName, values as tf.TypedArray, dtype);
      return { dataId: own.write(narrowed, shape, dtype), shape, dtype };
    };
    // An input of a ragged kernel may be a list.
    const copies = mapInputs(inputs, (input) => (Array.isArray(input) ? input.map(copyIn) : copyIn(input))) as never;
    const result = inDoublePrecision(() => config.kernelFunc({ inputs: copies, attrs, backend: other }));
    return Array.isArray(result) ? result.map(copyOut) : copyOut(result);
  };
}
