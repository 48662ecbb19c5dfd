/**
 * Sums of vectors modulo 2^64, in AssemblyScript. `npm run assembly` compiles this file into
 * src/protocols/learning/secure-sum/word-kernels.ts.
 *
 * The target stands at address 0. Both functions work on 64 bytes at a time, so they may change up to 56 bytes behind
 * it.
 */

export function add(source: u32, bytes: u32): void {
  for (let at: u32 = 0; at < bytes; at += 64) {
    v128.store(at, i64x2.add(v128.load(at), v128.load(source + at)));
    v128.store(at, i64x2.add(v128.load(at, 16), v128.load(source + at, 16)), 16);
    v128.store(at, i64x2.add(v128.load(at, 32), v128.load(source + at, 32)), 32);
    v128.store(at, i64x2.add(v128.load(at, 48), v128.load(source + at, 48)), 48);
  }
}

export function subtract(source: u32, bytes: u32): void {
  for (let at: u32 = 0; at < bytes; at += 64) {
    v128.store(at, i64x2.sub(v128.load(at), v128.load(source + at)));
    v128.store(at, i64x2.sub(v128.load(at, 16), v128.load(source + at, 16)), 16);
    v128.store(at, i64x2.sub(v128.load(at, 32), v128.load(source + at, 32)), 32);
    v128.store(at, i64x2.sub(v128.load(at, 48), v128.load(source + at, 48)), 48);
  }
}
