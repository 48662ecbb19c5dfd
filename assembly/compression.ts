/** The inner loops of compression, in AssemblyScript. `npm run assembly` compiles it into src/ml/compression/compression-kernels.ts. */

/** The bits of the greatest magnitude among `count` floats, a multiple of 16. They order NaN above infinity. */
export function greatestMagnitudeBits(values: usize, count: i32): i32 {
  const withoutSign = i32x4.splat(0x7fff_ffff);
  let a = i32x4.splat(0);
  let b = a;
  for (const end = values + (<usize>count << 2); values < end; values += 32) {
    a = i32x4.max_s(a, v128.and(v128.load(values), withoutSign));
    b = i32x4.max_s(b, v128.and(v128.load(values, 16), withoutSign));
  }
  a = i32x4.max_s(a, b);
  return max(max(i32x4.extract_lane(a, 0), i32x4.extract_lane(a, 1)), max(i32x4.extract_lane(a, 2), i32x4.extract_lane(a, 3)));
}

/** floor(value · factor + u) for four values, with u = `roundingNoise` of src/ml/compression/vectors.ts. */
/* inline */
function rounded(values: v128, factor: v128, counters: v128): v128 {
  let bits = i32x4.mul(v128.xor(counters, i32x4.shr_u(counters, 16)), i32x4.splat(0x7feb_352d));
  bits = i32x4.mul(v128.xor(bits, i32x4.shr_u(bits, 15)), i32x4.splat(<i32>0x846c_a68b));
  const noise = f32x4.mul(f32x4.convert_i32x4_s(i32x4.shr_u(bits, 16)), f32x4.splat(1.0 / 65_536));
  const level = f32x4.floor(f32x4.add(f32x4.mul(values, factor), noise));
  // Adding 1.5 · 2^23 leaves a small integer in the low bits.
  return i32x4.sub(f32x4.add(level, f32x4.splat(12_582_912)), i32x4.splat(0x4b40_0000));
}

/** Rounds `count` floats, a multiple of 16, times `factor` up or down at random, to bytes within ±127. `counter` is that of the first. */
export function quantise(values: usize, count: i32, factor: f32, counter: i32, into: usize): void {
  const factors = f32x4.splat(factor);
  const four = i32x4.splat(4);
  let counters = i32x4.add(i32x4.splat(counter), i32x4(0, 1, 2, 3));
  for (const end = into + <usize>count; into < end; values += 64, into += 16) {
    const second = i32x4.add(counters, four);
    const third = i32x4.add(second, four);
    const fourth = i32x4.add(third, four);
    const low = i16x8.narrow_i32x4_s(rounded(v128.load(values), factors, counters), rounded(v128.load(values, 16), factors, second));
    const high = i16x8.narrow_i32x4_s(rounded(v128.load(values, 32), factors, third), rounded(v128.load(values, 48), factors, fourth));
    v128.store(into, i8x16.max_s(i8x16.narrow_i16x8_s(low, high), i8x16.splat(-127)));
    counters = i32x4.add(fourth, four);
  }
}

/** into = scale · levels, for a multiple of 16 bytes. */
export function dequantise(levels: usize, count: i32, scale: f32, into: usize): void {
  const scales = f32x4.splat(scale);
  for (const end = levels + <usize>count; levels < end; levels += 8, into += 32) {
    const wide = v128.load8x8_s(levels);
    v128.store(into, f32x4.mul(f32x4.convert_i32x4_s(i32x4.extend_low_i16x8_s(wide)), scales));
    v128.store(into, f32x4.mul(f32x4.convert_i32x4_s(i32x4.extend_high_i16x8_s(wide)), scales), 16);
  }
}

/**
 * Lists the floats whose magnitudes have at least the bits `least`, with their indices, and returns how many they are.
 * `first` is the index of the first float.
 */
export function listFrom(values: usize, count: i32, least: i32, first: i32, indices: usize, words: usize): i32 {
  const withoutSign = i32x4.splat(0x7fff_ffff);
  const leasts = i32x4.splat(least);
  let found: usize = 0;
  for (let at = 0; at < count; at += 32, values += 128) {
    let mask = 0;
    for (let lane = 0; lane < 32; lane += 4) {
      mask |= i32x4.bitmask(i32x4.ge_s(v128.and(v128.load(values + (<usize>lane << 2)), withoutSign), leasts)) << lane;
    }
    if (count - at < 32) mask &= (1 << (count - at)) - 1;
    for (; mask !== 0; mask &= mask - 1, found += 4) {
      store<i32>(indices + found, first + at + ctz(mask));
      store<i32>(words + found, load<i32>(values + (<usize>ctz(mask) << 2)));
    }
  }
  return <i32>(found >> 2);
}

/** values += others, for a multiple of 4 floats. */
export function add(values: usize, others: usize, count: i32): void {
  for (const end = values + (<usize>count << 2); values < end; values += 16, others += 16) {
    v128.store(values, f32x4.add(v128.load(values), v128.load(others)));
  }
}
