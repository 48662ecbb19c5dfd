/** The kernels of tools/assembly/packing.ts. A sum of any length passes through their memory in strips. */
import { loadWasm } from '../../kernel/compiling/web-assembly.ts';
import { packingKernels } from './packing-kernels.ts';

/** 64 fields of any width fill whole words, so only the last block of a sum may need padding. */
export const blockCoordinates = 64;
export const stripCoordinates = 32 * blockCoordinates;

type Kernel = (values: number, count: number, ...more: [number, number, number]) => number;

/** Each array has room for one strip. */
interface PackingWorkspace {
  readonly values: Float64Array;
  readonly widths: Uint8Array;
  readonly fields: Uint8Array;
  pack(count: number, divisor: number): number;
  unpack(count: number, divisor: number): void;
  fingerprint(count: number, counter: number, keyLow: number, keyHigh: number): number;
}

let kept: PackingWorkspace | undefined;

/** Returns this thread's WebAssembly packing kernels and their buffers, which the first call creates. */
export function packingWorkspace(): PackingWorkspace {
  if (kept !== undefined) return kept;
  const memory = new WebAssembly.Memory({ initial: 1, maximum: 1 });
  const kernels = loadWasm<Record<'pack' | 'unpack' | 'fingerprint', Kernel>>(packingKernels, memory);
  const values = new Float64Array(memory.buffer, 0, stripCoordinates);
  const widths = new Uint8Array(memory.buffer, values.byteLength, stripCoordinates / blockCoordinates);
  const fields = new Uint8Array(memory.buffer, values.byteLength + widths.byteLength);
  kept = {
    values,
    widths,
    fields,
    pack: (count, divisor) => kernels.pack(0, count, divisor, widths.byteOffset, fields.byteOffset),
    unpack: (count, divisor) => kernels.unpack(0, count, divisor, widths.byteOffset, fields.byteOffset),
    fingerprint: (count, counter, keyLow, keyHigh) => kernels.fingerprint(0, count, counter, keyLow, keyHigh),
  };
  return kept;
}
