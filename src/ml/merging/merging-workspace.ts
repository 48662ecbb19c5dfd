/** The kernels of tools/assembly/merging.ts. Vectors of any length pass through their memory in strips. */
import { canRunWasm, loadWasm } from '../../kernel/compiling/web-assembly.ts';
import { copyFloats } from '../floats.ts';
import { mergingKernels } from './merging-kernels.ts';

/** The sums and floats of a strip take 192 KiB, and stay in the processor's cache. */
const stripLength = 16_384;
/** A plain loop is faster for shorter vectors. */
const lengthMin = 256;

/** Addresses count bytes. */
type Kernels = {
  addRounded(sums: number, delta: number, count: number, factor: number, weight: number, limit: number): number;
  addQuotients(sums: number, weights: number, count: number, divisor: number): void;
};

/** Each array has room for one strip, and `sums` lies at address 0. */
interface Workspace {
  readonly kernels: Kernels;
  readonly sums: Float64Array;
  readonly floats: Float32Array;
}

/** A vector that counts as round(delta · factor) · weight. */
export interface RoundedTerm {
  readonly delta: Float32Array;
  readonly factor: number;
  readonly weight: number;
}

let hasSimd: boolean | undefined;
let kept: Workspace | undefined;

/** Whether the kernels run on this machine, and are worth calling for vectors of this length. */
export const suitsKernels = (length: number): boolean =>
  length >= lengthMin && (hasSimd ??= canRunWasm(mergingKernels));

function workspace(): Workspace {
  if (kept !== undefined) return kept;
  const memory = new WebAssembly.Memory({ initial: 3, maximum: 3 });
  const sums = new Float64Array(memory.buffer, 0, stripLength);
  const floats = new Float32Array(memory.buffer, sums.byteLength, stripLength);
  kept = { kernels: loadWasm<Kernels>(mergingKernels, memory), sums, floats };
  return kept;
}

/** Writes the sum of the terms into `result`. Stops and returns false if a coordinate is not within ±`limit`. */
export function sumRounded(result: Float64Array, terms: readonly RoundedTerm[], limit: number): boolean {
  const { kernels, sums, floats } = workspace();
  for (let first = 0; first < result.length; first += stripLength) {
    const count = Math.min(stripLength, result.length - first);
    const padded = 4 * Math.ceil(count / 4);
    sums.fill(0, 0, padded);
    floats.fill(0, count, padded);
    for (const { delta, factor, weight } of terms) {
      copyFloats(floats, delta.subarray(first, first + count));
      if (kernels.addRounded(0, floats.byteOffset, padded, factor, weight, limit) === 0) return false;
    }
    result.set(sums.subarray(0, count), first);
  }
  return true;
}

/** result = weights + dividends / divisor. */
export function addQuotients(
  result: Float32Array,
  weights: Float32Array,
  dividends: Float64Array,
  divisor: number,
): void {
  const { kernels, sums, floats } = workspace();
  for (let first = 0; first < result.length; first += stripLength) {
    const count = Math.min(stripLength, result.length - first);
    sums.set(dividends.subarray(first, first + count));
    copyFloats(floats, weights.subarray(first, first + count));
    kernels.addQuotients(0, floats.byteOffset, 4 * Math.ceil(count / 4), divisor);
    copyFloats(result.subarray(first), floats.subarray(0, count));
  }
}
