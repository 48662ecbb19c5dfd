/**
 * Helpers for kernels whose pairs of vectors V8 joins into 256-bit ones (src/platform/wide-vectors.ts).
 *
 * V8 starts from two stores at one address, with constant offsets 16 bytes apart and no load between them. It joins
 * their operands as far back as both halves have the same operations. If the lower half is stored first, V8 stores it
 * twice. `node --print-wasm-code` shows the result: a joined loop has `ymm` registers.
 */

/** sum + a · b, rounded twice. */
/* inline */
export function addProduct(sum: v128, a: v128, b: v128): v128 {
  return f32x4.add(sum, f32x4.mul(a, b));
}

/** Stores eight consecutive floats. */
/* inline */
export function storeEight(at: usize, low: v128, high: v128): void {
  v128.store(at, high, 16);
  v128.store(at, low);
}

/** Stores sixteen consecutive floats. */
/* inline */
export function storeSixteen(at: usize, a: v128, b: v128, c: v128, d: v128): void {
  v128.store(at, d, 48);
  v128.store(at, c, 32);
  storeEight(at, a, b);
}
