/**
 * The blocks and fingerprints of sums (src/ml/merging), in AssemblyScript, which has integers of 64 bits.
 *
 * `npm run assembly` compiles it into src/ml/merging/packing-kernels.ts. It uses no SIMD, because the quadratic model
 * must run without. `pack` and `unpack` touch up to eight bytes behind the last block.
 */

/** 64 doubles. */
const blockBytes: usize = 512;

/** An integer whose length in bits is that of `value` in two's complement, and 0 for 0. */
/* inline */
function significantBits(value: i64): i64 {
  return value ^ (value << 1);
}

/**
 * Divides `count` doubles, which it overwrites, and writes the widths and the fields of their blocks. Returns the
 * index of the first double that is no safe integer or no multiple of the divisor; −1 if there is none.
 */
export function pack(values: usize, count: i32, divisor: f64, widths: usize, fields: usize): i32 {
  const end = values + ((<usize>count) << 3);
  for (let block = values; block < end; block += blockBytes, widths += 1) {
    const blockEnd = min(block + blockBytes, end);
    let significant: i64 = 0;
    for (let at = block; at < blockEnd; at += 8) {
      const value = load<f64>(at);
      const quotient = trunc(value / divisor);
      if (quotient * divisor !== value || abs(value) > f64.MAX_SAFE_INTEGER) return <i32>((at - values) >> 3);
      const integer = <i64>quotient;
      store<i64>(at, integer);
      significant |= significantBits(integer);
    }
    const width = 64 - clz(significant);
    store<u8>(widths, <u8>width);
    writeFields(block, blockEnd, width, fields);
    fields += (<usize>width) << 3;
  }
  return -1;
}

/** Writes the lowest `width` bits of each integer, and zeros up to a whole word. */
function writeFields(integers: usize, end: usize, width: u64, into: usize): void {
  const mask = ((<u64>1) << width) - 1;
  let open: u64 = 0;
  let openBits: u64 = 0;
  for (; integers < end; integers += 8) {
    open |= (load<u64>(integers) & mask) << openBits;
    openBits += width;
    store<u64>(into, open);
    into += <usize>(openBits >> 3);
    open >>= openBits & 56;
    openBits &= 7;
  }
  store<u64>(into, open);
}

/** Writes `count` fields times the divisor as doubles, and replaces each width by the least that holds its block. */
export function unpack(values: usize, count: i32, divisor: f64, widths: usize, fields: usize): void {
  let bit: usize = 0;
  for (const end = values + ((<usize>count) << 3); values < end; widths += 1) {
    const width = <usize>load<u8>(widths);
    const mask = ((<i64>1) << (<i64>width)) - 1;
    const sign = (mask + 1) >> 1;
    let significant: i64 = 0;
    for (const blockEnd = min(values + blockBytes, end); values < blockEnd; values += 8, bit += width) {
      const field = (load<i64>(fields + (bit >> 3)) >> <i64>(bit & 7)) & mask;
      const quotient = (field ^ sign) - sign;
      significant |= significantBits(quotient);
      store<f64>(values, <f64>quotient * divisor);
    }
    store<u8>(widths, <u8>(64 - clz(significant)));
  }
}

/** 2^31 − 1. */
const prime: i64 = 0x7fffffff;

/** A number that is congruent to `value` modulo the prime, and 31 bits shorter. */
/* inline */
function folded(value: i64): i64 {
  return (value & prime) + (value >> 31);
}

/** The modulo bias is small: two of the 2^32 words map to each factor, except for four factors with three. */
/* inline */
function term(value: f64, word: u32): i64 {
  // word mod (prime − 1), without a division: a subtraction that wraps around gives the greater number.
  const once = min<u32>(word, word - 0x7ffffffe);
  const factor = 1 + min<u32>(once, once - 0x7ffffffe);
  return folded(folded(<i64>value) * <i64>factor);
}

/**
 * Σ factor · value modulo the prime, over `count` doubles, which zeros pad to a multiple of four; −1 if one is not
 * finite. Four factors are the words of one Philox counter (philox.ts), from `counter` on.
 */
export function fingerprint(values: usize, count: i32, counter: u32, keyLow: u32, keyHigh: u32): i32 {
  let sum: i64 = 0;
  for (const end = values + ((<usize>count) << 3); values < end; values += 32, counter += 1) {
    let word0 = counter;
    let word1: u32 = 0;
    let word2: u32 = 0;
    let word3: u32 = 0;
    let low = keyLow;
    let high = keyHigh;
    for (let round = 0; round < 10; round += 1, low += 0x9e3779b9, high += 0xbb67ae85) {
      const product0 = <u64>word0 * 0xd2511f53;
      const product1 = <u64>word2 * 0xcd9e8d57;
      word0 = <u32>(product1 >> 32) ^ word1 ^ low;
      word1 = <u32>product1;
      word2 = <u32>(product0 >> 32) ^ word3 ^ high;
      word3 = <u32>product0;
    }
    const value0 = load<f64>(values);
    const value1 = load<f64>(values, 8);
    const value2 = load<f64>(values, 16);
    const value3 = load<f64>(values, 24);
    if (!isFinite(value0 + value1 + value2 + value3)) return -1;
    sum += term(value0, word0) + term(value1, word1) + term(value2, word2) + term(value3, word3);
  }
  return <i32>(((sum % prime) + prime) % prime);
}
