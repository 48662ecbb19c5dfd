/**
 * Freivalds' check of a claimed matrix product C = A · B: it compares A · (B · r) with C · r modulo a prime, for a
 * random vector r. A false claim passes with probability at most 1 / prime, if it was fixed before r was known.
 */
import { sha256Pure } from '../../../crypto/digest.ts';
import { encode } from '../../../kernel/codec.ts';
import { loadWasm } from '../../../kernel/compiling/web-assembly.ts';
import { assertLittleEndian } from '../../../ml/floats.ts';
import type { Product } from '../vm/operations.ts';
import { residueKernels } from './residue-kernels.ts';

/** 2^26 − 5. */
export const prime = 67_108_859;
/**
 * 2^26 + 15. An error that is a multiple of `prime` is invisible modulo `prime`. No 32-bit error is a multiple of both
 * primes, and this one is the larger, so the entries of r stay distinct under it.
 */
const secondPrime = 67_108_879;
const entryBytes = 4;
const pageBytes = 65_536;
/** 2^35: entries whose magnitudes add up to this, times residues below 2^27, have a sum below 2^62. */
const magnitudesMax = 34_359_738_368;

/** The functions of tools/assembly/residues.ts. */
interface Kernels {
  timesVector(
    matrix: number,
    rows: number,
    columns: number,
    vector: number,
    into: number,
    prime: number,
    run: number,
  ): void;
  vectorTimes(
    matrix: number,
    rows: number,
    columns: number,
    vector: number,
    into: number,
    prime: number,
    sums: number,
  ): void;
  isWithin(entries: number, count: number, bound: number): number;
}

let instance: { readonly kernels: Kernels; readonly memory: WebAssembly.Memory } | undefined;

function start(): NonNullable<typeof instance> {
  assertLittleEndian();
  const memory = new WebAssembly.Memory({ initial: 1 });
  return { kernels: loadWasm<Kernels>(residueKernels, memory), memory };
}

/** Gives the first `length` entries of one endless vector. */
export type Challenge = (length: number) => Int32Array;

/** The vector of a key: uniform residues from SHA-256 in counter mode. */
export function challengeOf(key: Uint8Array): Challenge {
  const drawn: number[] = [];
  let vector = new Int32Array(0);
  let counter = 0;
  return (length) => {
    for (; drawn.length < length; counter += 1) {
      const block = sha256Pure(encode(['orrery/market/freivalds/1', key, counter]));
      const words = new DataView(block.buffer, block.byteOffset, block.length);
      for (let at = 0; at < block.length; at += entryBytes) {
        const entry = words.getUint32(at) >>> 6;
        if (entry < prime) drawn.push(entry);
      }
    }
    if (vector.length < length) vector = Int32Array.from(drawn);
    return vector.subarray(0, length);
  };
}

/** Where one check keeps its matrices and vectors in the kernels' memory. */
function placesOf({ rows, inner, columns }: Product) {
  let end = 0;
  const place = (entries: number): number => {
    const at = end;
    end += Math.ceil((entries * entryBytes) / 64) * 64;
    return at;
  };
  return {
    left: place(rows * inner),
    right: place(inner * columns),
    claim: place(rows * columns),
    sums: place(2 * Math.max(rows, inner)),
    vector: place(columns),
    middle: place(inner),
    expected: place(rows),
    claimed: place(rows),
    end,
  };
}

/**
 * The entries of a claim that passes the check, or undefined. `claim` has rows × columns little-endian 32-bit entries.
 * The result is a view that the next check overwrites.
 */
export function checkedProduct(product: Product, claim: Uint8Array, challenge: Challenge): Int32Array | undefined {
  const { rows, inner, columns, bound } = product;
  if (claim.length !== rows * columns * entryBytes) return undefined;
  const { kernels, memory } = (instance ??= start());
  const at = placesOf(product);
  if (at.end > memory.buffer.byteLength) memory.grow(Math.ceil((at.end - memory.buffer.byteLength) / pageBytes));
  const entries = new Int32Array(memory.buffer);
  const viewOf = (address: number, count: number): Int32Array =>
    entries.subarray(address / entryBytes, address / entryBytes + count);
  new Uint8Array(memory.buffer).set(claim, at.claim);
  if (kernels.isWithin(at.claim, rows * columns, bound) === 0) return undefined;
  viewOf(at.left, rows * inner).set(product.left);
  viewOf(at.right, inner * columns).set(product.right);
  viewOf(at.vector, columns).set(challenge(columns));

  // The machine keeps the entries of factors below 2^15 and dimensions at most 2^16, so their sums need one division
  // each.
  const agrees = (modulus: number): boolean => {
    if (product.rightTransposed) kernels.vectorTimes(at.right, columns, inner, at.vector, at.middle, modulus, at.sums);
    else kernels.timesVector(at.right, inner, columns, at.vector, at.middle, modulus, columns);
    if (product.leftTransposed) kernels.vectorTimes(at.left, inner, rows, at.middle, at.expected, modulus, at.sums);
    else kernels.timesVector(at.left, rows, inner, at.middle, at.expected, modulus, inner);
    kernels.timesVector(
      at.claim,
      rows,
      columns,
      at.vector,
      at.claimed,
      modulus,
      Math.min(columns, Math.floor(magnitudesMax / bound)),
    );
    const claimed = viewOf(at.claimed, rows);
    return viewOf(at.expected, rows).every((residue, row) => residue === claimed[row]);
  };
  // A claim within the bound is off by at most twice the bound.
  return agrees(prime) && (2 * bound < prime || agrees(secondPrime)) ? viewOf(at.claim, rows * columns) : undefined;
}
