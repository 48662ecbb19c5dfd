/**
 * The inner loops of compression, in AssemblyScript. `npm run assembly` compiles it into
 * src/ml/compression/compression-kernels.ts.
 */

/**
 * Four times `bits`. V8 builds a constant vector again at each use, so this one depends on `count`, which is not
 * negative.
 */
/* inline */
function inRegister(bits: i32, count: i32): v128 {
  return i32x4.splat(bits | (count >> 31));
}

/** Which of four floats have magnitudes above `bounds`, a bit each. */
/* inline */
function above(values: usize, withoutSign: v128, bounds: v128): i32 {
  return i32x4.bitmask(i32x4.gt_s(v128.and(v128.load(values), withoutSign), bounds));
}

/** The bits of the greatest magnitude among `count` floats, a multiple of 16. They order NaN above infinity. */
export function greatestMagnitudeBits(values: usize, count: i32): i32 {
  const withoutSign = inRegister(0x7fff_ffff, count);
  let a = i32x4.splat(0);
  let b = a;
  for (const end = values + ((<usize>count) << 2); values < end; values += 32) {
    a = i32x4.max_s(a, v128.and(v128.load(values), withoutSign));
    b = i32x4.max_s(b, v128.and(v128.load(values, 16), withoutSign));
  }
  a = i32x4.max_s(a, b);
  return max(
    max(i32x4.extract_lane(a, 0), i32x4.extract_lane(a, 1)),
    max(i32x4.extract_lane(a, 2), i32x4.extract_lane(a, 3)),
  );
}

/**
 * Rounds `count` floats, a multiple of 16, to bytes within ±127: floor(value · factor + u), with u = `roundingNoise` of
 * src/ml/compression/vectors.ts. `counter` is that of the first. Overwrites the floats.
 */
export function quantise(values: usize, count: i32, factor: f32, counter: i32, into: usize): void {
  const factors = f32x4.splat(factor);
  const four = inRegister(4, count);
  const firstMultiplier = inRegister(0x7feb_352d, count);
  const secondMultiplier = inRegister(<i32>0x846c_a68b, count);
  const noiseUnit = inRegister(reinterpret<i32>(<f32>(1.0 / 65_536)), count);
  // Adding the float 1.5 · 2^23 leaves a small integer in the low bits.
  const offset = inRegister(0x4b40_0000, count);
  let counters = i32x4.add(i32x4.splat(counter), i32x4(0, 1, 2, 3));
  const end = values + ((<usize>count) << 2);
  for (let at = values; at < end; at += 16, counters = i32x4.add(counters, four)) {
    let bits = i32x4.mul(v128.xor(counters, i32x4.shr_u(counters, 16)), firstMultiplier);
    bits = i32x4.mul(v128.xor(bits, i32x4.shr_u(bits, 15)), secondMultiplier);
    const noise = f32x4.mul(f32x4.convert_i32x4_s(i32x4.shr_u(bits, 16)), noiseUnit);
    const level = f32x4.floor(f32x4.add(f32x4.mul(v128.load(at), factors), noise));
    v128.store(at, i32x4.sub(f32x4.add(level, offset), offset));
  }
  const least = inRegister(<i32>0x8181_8181, count);
  for (; values < end; values += 64, into += 16) {
    const low = i16x8.narrow_i32x4_s(v128.load(values), v128.load(values, 16));
    const high = i16x8.narrow_i32x4_s(v128.load(values, 32), v128.load(values, 48));
    v128.store(into, i8x16.max_s(i8x16.narrow_i16x8_s(low, high), least));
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
  const withoutSign = inRegister(0x7fff_ffff, count);
  const bounds = i32x4.splat(least - 1);
  let found: usize = 0;
  for (let at = 0; at < count; at += 32, values += 128) {
    let mask = 0;
    for (let lane = 0; lane < 32; lane += 16) {
      const from = values + ((<usize>lane) << 2);
      const low = above(from, withoutSign, bounds) | (above(from + 16, withoutSign, bounds) << 4);
      mask |=
        (low | (above(from + 32, withoutSign, bounds) << 8) | (above(from + 48, withoutSign, bounds) << 12)) << lane;
    }
    if (count - at < 32) mask &= (1 << (count - at)) - 1;
    for (; mask !== 0; mask &= mask - 1, found += 4) {
      store<i32>(indices + found, first + at + ctz(mask));
      store<i32>(words + found, load<i32>(values + ((<usize>ctz(mask)) << 2)));
    }
  }
  return <i32>(found >> 2);
}

/** values += others, for a multiple of 4 floats. */
export function add(values: usize, others: usize, count: i32): void {
  for (const end = values + ((<usize>count) << 2); values < end; values += 16, others += 16) {
    v128.store(values, f32x4.add(v128.load(values), v128.load(others)));
  }
}

/** values −= others, for a multiple of 4 floats. */
export function subtract(values: usize, others: usize, count: i32): void {
  for (const end = values + ((<usize>count) << 2); values < end; values += 16, others += 16) {
    v128.store(values, f32x4.sub(v128.load(values), v128.load(others)));
  }
}
