/** Sums of many independent draws, by the fast Fourier transform (Cooley and Tukey, 1965) in portable arithmetic. */
import { cos, exp, sin } from '../../kernel/arithmetic.ts';
import { assert } from '../../kernel/assert.ts';

const twoPi = 6.283185307179586;

interface Complexes {
  readonly real: Float64Array;
  readonly imaginary: Float64Array;
}

/** Computes the fast Fourier transform in place. `roots` holds the first half of the roots of unity. */
function transform({ real, imaginary }: Complexes, roots: Complexes): void {
  const size = real.length;
  for (let index = 1, reversed = 0; index < size; index += 1) {
    let bit = size >> 1;
    for (; (reversed & bit) !== 0; bit >>= 1) reversed ^= bit;
    reversed ^= bit;
    if (index >= reversed) continue;
    [real[index], real[reversed]] = [real[reversed]!, real[index]!];
    [imaginary[index], imaginary[reversed]] = [imaginary[reversed]!, imaginary[index]!];
  }
  for (let half = 1, stride = size >> 1; half < size; half <<= 1, stride >>= 1) {
    for (let start = 0; start < size; start += 2 * half) {
      for (let low = start, root = 0; low < start + half; low += 1, root += stride) {
        const high = low + half;
        const x = real[high]! * roots.real[root]! - imaginary[high]! * roots.imaginary[root]!;
        const y = real[high]! * roots.imaginary[root]! + imaginary[high]! * roots.real[root]!;
        real[high] = real[low]! - x;
        imaginary[high] = imaginary[low]! - y;
        real[low]! += x;
        imaginary[low]! += y;
      }
    }
  }
}

/** Raises each number to a power, by squaring. Results below e^−100 become 0, which spares most of the work. */
function raise({ real, imaginary }: Complexes, power: number): void {
  const negligible = exp(-200 / power);
  for (let index = 0; index < real.length; index += 1) {
    const a = real[index]!;
    const b = imaginary[index]!;
    let x = 0;
    let y = 0;
    if (a * a + b * b > negligible) {
      x = 1;
      for (let bit = 1 << (31 - Math.clz32(power)); bit > 0; bit >>= 1) {
        const c = x * x - y * y;
        const d = 2 * x * y;
        x = (power & bit) === 0 ? c : c * a - d * b;
        y = (power & bit) === 0 ? d : c * b + d * a;
      }
    }
    real[index] = x;
    imaginary[index] = y;
  }
}

/** Gives a function from a distribution on the integers modulo `size` to that of the sum of `count` draws. */
export function cyclicSums(size: number, count: number): (masses: Float64Array) => Float64Array {
  assert(size >= 2 && (size & (size - 1)) === 0, 'the size of a transform must be a power of two');
  const roots = { real: new Float64Array(size / 2), imaginary: new Float64Array(size / 2) };
  for (let index = 0; index < size / 2; index += 1) {
    roots.real[index] = cos((twoPi * index) / size);
    roots.imaginary[index] = sin((twoPi * index) / size);
  }
  return (masses) => {
    const real = masses.slice();
    const imaginary = new Float64Array(size);
    transform({ real, imaginary }, roots);
    raise({ real, imaginary }, count);
    // Exchanging the two parts inverts the transform.
    transform({ real: imaginary, imaginary: real }, roots);
    for (let index = 0; index < size; index += 1) real[index] = Math.max(0, real[index]! / size);
    return real;
  };
}
