/**
 * Products of a matrix of 32-bit integers with a vector, modulo a prime near 2^26, in AssemblyScript.
 * `npm run assembly` compiles this file into src/protocols/market/work-proof/residue-kernels.ts. Matrices are
 * row-major. Vectors and results hold residues from 0 to prime − 1.
 */

function residueOf(sum: i64, prime: i64): i32 {
  const rest = sum % prime;
  return i32(rest + (prime & (rest >> 63)));
}

/**
 * into = matrix · vector. The sum of `run` terms must fit into 62 bits, so that narrow entries need one division for
 * each row.
 */
export function timesVector(matrix: u32, rows: u32, columns: u32, vector: u32, into: u32, prime: i32, run: u32): void {
  for (let row: u32 = 0; row < rows; row += 1) {
    const line = matrix + 4 * row * columns;
    let residue: i32 = 0;
    for (let from: u32 = 0; from < columns; from += run) {
      const end: u32 = 4 * min(columns, from + run);
      let low = i64x2.splat(0);
      let high = i64x2.splat(0);
      let at: u32 = 4 * from;
      for (; at + 16 <= end; at += 16) {
        const entries = v128.load(line + at);
        const factors = v128.load(vector + at);
        low = i64x2.add(low, i64x2.extmul_low_i32x4_s(entries, factors));
        high = i64x2.add(high, i64x2.extmul_high_i32x4_s(entries, factors));
      }
      const both = i64x2.add(low, high);
      let sum = i64(residue) + i64x2.extract_lane(both, 0) + i64x2.extract_lane(both, 1);
      for (; at < end; at += 4) sum += i64(load<i32>(line + at)) * i64(load<i32>(vector + at));
      residue = residueOf(sum, prime);
    }
    store<i32>(into + 4 * row, residue);
  }
}

/** into = vector · matrix. The sum of `rows` terms must fit into 62 bits. `sums` is room for 8 bytes a column. */
export function vectorTimes(matrix: u32, rows: u32, columns: u32, vector: u32, into: u32, prime: i32, sums: u32): void {
  memory.fill(sums, 0, 8 * columns);
  const end: u32 = 4 * columns;
  for (let row: u32 = 0; row < rows; row += 1) {
    const line = matrix + row * end;
    const factor = load<i32>(vector + 4 * row);
    const factors = i32x4.splat(factor);
    let at: u32 = 0;
    for (; at + 16 <= end; at += 16) {
      const entries = v128.load(line + at);
      const sum = sums + 2 * at;
      v128.store(sum, i64x2.add(v128.load(sum), i64x2.extmul_low_i32x4_s(entries, factors)));
      v128.store(sum, i64x2.add(v128.load(sum, 16), i64x2.extmul_high_i32x4_s(entries, factors)), 16);
    }
    for (; at < end; at += 4) {
      store<i64>(sums + 2 * at, load<i64>(sums + 2 * at) + i64(load<i32>(line + at)) * i64(factor));
    }
  }
  for (let column: u32 = 0; column < columns; column += 1) {
    store<i32>(into + 4 * column, residueOf(load<i64>(sums + 8 * column), prime));
  }
}

/** Whether all `count` entries are between −bound and bound. */
export function isWithin(entries: u32, count: u32, bound: u32): bool {
  const end = entries + 4 * count;
  let peaks = i32x4.splat(0);
  let at = entries;
  // The magnitudes are unsigned, so −2^31 counts as 2^31.
  for (; at + 16 <= end; at += 16) peaks = i32x4.max_u(peaks, i32x4.abs(v128.load(at)));
  for (; at < end; at += 4) peaks = i32x4.max_u(peaks, i32x4.abs(v128.load32_splat(at)));
  return !v128.any_true(i32x4.gt_u(peaks, i32x4.splat(bound)));
}
