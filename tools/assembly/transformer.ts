/**
 * The inner loops of a transformer, in AssemblyScript. `npm run assembly` compiles it into
 * src/ml/transformer/transformer-kernels.ts.
 *
 * Each product has two loops: one token against 32 rows, which memory limits, and four tokens against fewer rows, which
 * arithmetic limits. Both round in the same order, so a result does not depend on the batch. No instruction is fused,
 * so it does not depend on the machine. A last pair or triple of tokens is computed as four, and the caller leaves room
 * for that. src/ml/transformer/packing.ts has the layouts.
 */
import { addProduct, storeEight, storeSixteen } from './vectors';

/* inline */
function addPairs(sum: v128, a: v128, b: v128): v128 {
  return i32x4.add(sum, i32x4.dot_i16x8_s(a, b));
}

/* inline */
function total(v: v128): f32 {
  return f32x4.extract_lane(v, 0) + f32x4.extract_lane(v, 1) + (f32x4.extract_lane(v, 2) + f32x4.extract_lane(v, 3));
}

function floatsByOne(w: usize, columns: usize, x: usize, y: usize): void {
  const panel = columns << 5;
  let a = f32x4.splat(0),
    b = a,
    c = a,
    d = a,
    e = a,
    f = a,
    g = a,
    h = a;
  for (const end = w + panel; w < end; w += 32, x += 4) {
    const v = v128.load32_splat(x),
      w1 = w + panel,
      w2 = w1 + panel,
      w3 = w2 + panel;
    a = addProduct(a, v128.load(w), v);
    b = addProduct(b, v128.load(w, 16), v);
    c = addProduct(c, v128.load(w1), v);
    d = addProduct(d, v128.load(w1, 16), v);
    e = addProduct(e, v128.load(w2), v);
    f = addProduct(f, v128.load(w2, 16), v);
    g = addProduct(g, v128.load(w3), v);
    h = addProduct(h, v128.load(w3, 16), v);
  }
  storeSixteen(y, a, b, c, d);
  storeSixteen(y + 64, e, f, g, h);
}

/** Four tokens against the neighbouring panels at `w` and `next`. The sums of the tokens are `a` to `d`. */
function floatsByFour(w: usize, next: usize, x: usize, y: usize, yLine: usize): void {
  const end = next;
  // prettier-ignore
  let a0 = f32x4.splat(0), a1 = a0, a2 = a0, a3 = a0, b0 = a0, b1 = a0, b2 = a0, b3 = a0,
    c0 = a0, c1 = a0, c2 = a0, c3 = a0, d0 = a0, d1 = a0, d2 = a0, d3 = a0;
  do {
    const w0 = v128.load(w),
      w1 = v128.load(w, 16),
      w2 = v128.load(next),
      w3 = v128.load(next, 16);
    let v = v128.load32_splat(x);
    a0 = addProduct(a0, w0, v);
    a1 = addProduct(a1, w1, v);
    a2 = addProduct(a2, w2, v);
    a3 = addProduct(a3, w3, v);
    v = v128.load32_splat(x, 4);
    b0 = addProduct(b0, w0, v);
    b1 = addProduct(b1, w1, v);
    b2 = addProduct(b2, w2, v);
    b3 = addProduct(b3, w3, v);
    v = v128.load32_splat(x, 8);
    c0 = addProduct(c0, w0, v);
    c1 = addProduct(c1, w1, v);
    c2 = addProduct(c2, w2, v);
    c3 = addProduct(c3, w3, v);
    v = v128.load32_splat(x, 12);
    d0 = addProduct(d0, w0, v);
    d1 = addProduct(d1, w1, v);
    d2 = addProduct(d2, w2, v);
    d3 = addProduct(d3, w3, v);
    w += 32;
    next += 32;
    x += 16;
  } while (w < end);
  storeSixteen(y, a0, a1, a2, a3);
  storeSixteen(y + yLine, b0, b1, b2, b3);
  storeSixteen(y + 2 * yLine, c0, c1, c2, c3);
  storeSixteen(y + 3 * yLine, d0, d1, d2, d3);
}

/** Adds eight integer sums, times the scales of their rows, to the floats at `y`. */
/* inline */
function addScaled(y: usize, low: v128, high: v128, scales: usize): void {
  storeEight(
    y,
    addProduct(v128.load(y), f32x4.convert_i32x4_s(low), v128.load(scales)),
    addProduct(v128.load(y, 16), f32x4.convert_i32x4_s(high), v128.load(scales, 16)),
  );
}

const groupBytes: usize = 544;

function int8ByOne(w: usize, columns: usize, x: usize, y: usize): void {
  const panel = (columns >> 6) * groupBytes;
  for (const end = w + panel; w < end; w += 32) {
    let a = i32x4.splat(0),
      b = a,
      c = a,
      d = a,
      e = a,
      f = a,
      g = a,
      h = a;
    for (const scales = w + 512; w < scales; w += 16, x += 4) {
      const v = v128.load32_splat(x),
        w1 = w + panel,
        w2 = w1 + panel,
        w3 = w2 + panel;
      a = addPairs(a, v128.load8x8_s(w), v);
      b = addPairs(b, v128.load8x8_s(w, 8), v);
      c = addPairs(c, v128.load8x8_s(w1), v);
      d = addPairs(d, v128.load8x8_s(w1, 8), v);
      e = addPairs(e, v128.load8x8_s(w2), v);
      f = addPairs(f, v128.load8x8_s(w2, 8), v);
      g = addPairs(g, v128.load8x8_s(w3), v);
      h = addPairs(h, v128.load8x8_s(w3, 8), v);
    }
    addScaled(y, a, b, w);
    addScaled(y + 32, c, d, w + panel);
    addScaled(y + 64, e, f, w + 2 * panel);
    addScaled(y + 96, g, h, w + 3 * panel);
  }
}

/** Four tokens against one group of each of two panels. The sums of the tokens are `a` to `d`. */
function int8ByFour(w: usize, next: usize, x: usize, y: usize, yLine: usize): void {
  const end = w + 512;
  // prettier-ignore
  let a0 = i32x4.splat(0), a1 = a0, a2 = a0, a3 = a0, b0 = a0, b1 = a0, b2 = a0, b3 = a0,
    c0 = a0, c1 = a0, c2 = a0, c3 = a0, d0 = a0, d1 = a0, d2 = a0, d3 = a0;
  do {
    const w0 = v128.load8x8_s(w),
      w1 = v128.load8x8_s(w, 8),
      w2 = v128.load8x8_s(next),
      w3 = v128.load8x8_s(next, 8);
    let v = v128.load32_splat(x);
    a0 = addPairs(a0, w0, v);
    a1 = addPairs(a1, w1, v);
    a2 = addPairs(a2, w2, v);
    a3 = addPairs(a3, w3, v);
    v = v128.load32_splat(x, 4);
    b0 = addPairs(b0, w0, v);
    b1 = addPairs(b1, w1, v);
    b2 = addPairs(b2, w2, v);
    b3 = addPairs(b3, w3, v);
    v = v128.load32_splat(x, 8);
    c0 = addPairs(c0, w0, v);
    c1 = addPairs(c1, w1, v);
    c2 = addPairs(c2, w2, v);
    c3 = addPairs(c3, w3, v);
    v = v128.load32_splat(x, 12);
    d0 = addPairs(d0, w0, v);
    d1 = addPairs(d1, w1, v);
    d2 = addPairs(d2, w2, v);
    d3 = addPairs(d3, w3, v);
    w += 16;
    next += 16;
    x += 16;
  } while (w < end);
  addScaled(y, a0, a1, w);
  addScaled(y + 32, a2, a3, next);
  addScaled(y + yLine, b0, b1, w);
  addScaled(y + yLine + 32, b2, b3, next);
  addScaled(y + 2 * yLine, c0, c1, w);
  addScaled(y + 2 * yLine + 32, c2, c3, next);
  addScaled(y + 3 * yLine, d0, d1, w);
  addScaled(y + 3 * yLine + 32, d2, d3, next);
}

/**
 * The sum of one digit of ternary words, from the sums of the words shifted to that digit and to the next. It is exact
 * modulo 2^32.
 */
/* inline */
function digitSum(from: v128, fromNext: v128, inputs: v128): v128 {
  return f32x4.convert_i32x4_s(i32x4.sub(i32x4.sub(from, i32x4.shl(fromNext, 2)), inputs));
}

/** Even and odd pairs of columns have sums of their own, the halves of a wide vector. Integers add up in any order. */
function ternaryByOne(w: usize, columns: usize, x: usize, inputSum: i32, y: usize, scratch: usize): void {
  // prettier-ignore
  let a0 = i32x4.splat(0), a1 = a0, b0 = a0, b1 = a0, c0 = a0, c1 = a0, d0 = a0, d1 = a0,
    e0 = a0, e1 = a0, f0 = a0, f1 = a0, g0 = a0, g1 = a0, h0 = a0, h1 = a0;
  for (const end = w + (columns << 3); w < end; w += 32, x += 8) {
    const v0 = v128.load32_splat(x),
      v1 = v128.load32_splat(x, 4),
      w0 = v128.load(w),
      w1 = v128.load(w, 16);
    a0 = addPairs(a0, w0, v0);
    a1 = addPairs(a1, w1, v1);
    b0 = addPairs(b0, i16x8.shr_s(w0, 2), v0);
    b1 = addPairs(b1, i16x8.shr_s(w1, 2), v1);
    c0 = addPairs(c0, i16x8.shr_s(w0, 4), v0);
    c1 = addPairs(c1, i16x8.shr_s(w1, 4), v1);
    d0 = addPairs(d0, i16x8.shr_s(w0, 6), v0);
    d1 = addPairs(d1, i16x8.shr_s(w1, 6), v1);
    e0 = addPairs(e0, i16x8.shr_s(w0, 8), v0);
    e1 = addPairs(e1, i16x8.shr_s(w1, 8), v1);
    f0 = addPairs(f0, i16x8.shr_s(w0, 10), v0);
    f1 = addPairs(f1, i16x8.shr_s(w1, 10), v1);
    g0 = addPairs(g0, i16x8.shr_s(w0, 12), v0);
    g1 = addPairs(g1, i16x8.shr_s(w1, 12), v1);
    h0 = addPairs(h0, i16x8.shr_s(w0, 14), v0);
    h1 = addPairs(h1, i16x8.shr_s(w1, 14), v1);
  }
  // The halves are added from memory, because V8 would otherwise separate them in each turn of the loop.
  storeSixteen(scratch, a0, a1, b0, b1);
  storeSixteen(scratch + 64, c0, c1, d0, d1);
  storeSixteen(scratch + 128, e0, e1, f0, f1);
  storeSixteen(scratch + 192, g0, g1, h0, h1);
  for (let digit: usize = 0; digit < 8; digit += 1, scratch += 32) {
    v128.store(y + 16 * digit, i32x4.add(v128.load(scratch), v128.load(scratch, 16)));
  }
  const s = i32x4.splat(inputSum);
  for (const last = y + 112; y < last; y += 16) v128.store(y, digitSum(v128.load(y), v128.load(y, 16), s));
  v128.store(y, f32x4.convert_i32x4_s(v128.load(y)));
}

/** The lowest digit of each word plus 2^14 times its third digit, less `offsets`. */
/* inline */
function joinDigits(words: v128, digitMask: v128, offsets: v128): v128 {
  return i16x8.sub(i16x8.add(v128.and(words, digitMask), i16x8.shl(i16x8.shr_u(words, 4), 14)), offsets);
}

/** Adds eight integer sums to the floats at `y`. */
/* inline */
function addIntegers(y: usize, low: v128, high: v128): void {
  storeEight(
    y,
    f32x4.add(v128.load(y), f32x4.convert_i32x4_s(low)),
    f32x4.add(v128.load(y, 16), f32x4.convert_i32x4_s(high)),
  );
}

/**
 * Spreads a ternary panel, so that each word is the weight of one row plus 2^14 times that of the eighth row after it:
 * one product then serves both.
 */
function spreadTernary(w: usize, columns: usize, into: usize): void {
  const none = <i16>(<i32>columns >> 31),
    one = i16x8.splat(none | 1),
    digit = i16x8.splat(none | 3),
    top = i16x8.shl(one, 14),
    offsets = v128.or(top, one);
  for (const end = w + (columns << 3); w < end; w += 16, into += 32) {
    const words = i16x8.add(v128.load(w), top);
    storeEight(into, joinDigits(words, digit, offsets), joinDigits(i16x8.shr_u(words, 2), digit, offsets));
    storeEight(
      into + (columns << 4),
      joinDigits(i16x8.shr_u(words, 8), digit, offsets),
      joinDigits(i16x8.shr_u(words, 10), digit, offsets),
    );
  }
}

/**
 * Separates the two sums in each lane. 64 inputs of at most 127 stay below 2^13. The totals are whole floats below
 * 2^24, so exact.
 */
/* inline */
function addBoth(y: usize, a: v128, b: v128): void {
  const lowA = i32x4.shr_s(i32x4.shl(a, 18), 18),
    lowB = i32x4.shr_s(i32x4.shl(b, 18), 18);
  addIntegers(y, lowA, lowB);
  addIntegers(y + 32, i32x4.shr_s(i32x4.sub(a, lowA), 14), i32x4.shr_s(i32x4.sub(b, lowB), 14));
}

/** Four tokens against 64 columns of both halves of a spread panel. The sums of the tokens are `a` to `d`. */
function ternaryByFour(w: usize, next: usize, x: usize, y: usize, yLine: usize): void {
  const end = w + 1_024;
  // prettier-ignore
  let a0 = i32x4.splat(0), a1 = a0, a2 = a0, a3 = a0, b0 = a0, b1 = a0, b2 = a0, b3 = a0,
    c0 = a0, c1 = a0, c2 = a0, c3 = a0, d0 = a0, d1 = a0, d2 = a0, d3 = a0;
  do {
    const w0 = v128.load(w),
      w1 = v128.load(w, 16),
      w2 = v128.load(next),
      w3 = v128.load(next, 16);
    let v = v128.load32_splat(x);
    a0 = addPairs(a0, w0, v);
    a1 = addPairs(a1, w1, v);
    a2 = addPairs(a2, w2, v);
    a3 = addPairs(a3, w3, v);
    v = v128.load32_splat(x, 4);
    b0 = addPairs(b0, w0, v);
    b1 = addPairs(b1, w1, v);
    b2 = addPairs(b2, w2, v);
    b3 = addPairs(b3, w3, v);
    v = v128.load32_splat(x, 8);
    c0 = addPairs(c0, w0, v);
    c1 = addPairs(c1, w1, v);
    c2 = addPairs(c2, w2, v);
    c3 = addPairs(c3, w3, v);
    v = v128.load32_splat(x, 12);
    d0 = addPairs(d0, w0, v);
    d1 = addPairs(d1, w1, v);
    d2 = addPairs(d2, w2, v);
    d3 = addPairs(d3, w3, v);
    w += 32;
    next += 32;
    x += 16;
  } while (w < end);
  addBoth(y, a0, a1);
  addBoth(y + 64, a2, a3);
  addBoth(y + yLine, b0, b1);
  addBoth(y + yLine + 64, b2, b3);
  addBoth(y + 2 * yLine, c0, c1);
  addBoth(y + 2 * yLine + 64, c2, c3);
  addBoth(y + 3 * yLine, d0, d1);
  addBoth(y + 3 * yLine + 64, d2, d3);
}

/** How many of the tokens go through the loops for four. */
/* inline */
function inFours(tokens: usize): usize {
  return (tokens + 2) & ~3;
}

/**
 * Prepares inputs for a product: the 32-bit words of four tokens in turn, then those of a last single token. `levels`
 * is 0 for floats. Otherwise each token is rounded to 16-bit integers of at most `levels`, and its scale and the sum of
 * its integers go to `notes`.
 */
export function prepare(x: usize, columns: usize, tokens: usize, levels: f32, into: usize, notes: usize): void {
  const line = levels === 0 ? columns << 2 : columns << 1;
  for (let token: usize = 0; token < tokens; token += 1, x += columns << 2, notes += 8) {
    const step: usize = token < inFours(tokens) ? 16 : 4;
    let to = into + (token & ~3) * line + (token & 3) * 4;
    if (levels === 0) {
      for (let at: usize = 0; at < line; at += 4, to += step) store<u32>(to, load<u32>(x + at));
      store<f32>(notes, 1);
      continue;
    }
    const most = greatestMagnitude(x, columns);
    const factor = f32x4.splat(most < 1e-30 ? 0 : levels / most);
    let sums = i32x4.splat(0);
    for (let at: usize = 0; at < columns << 2; at += 16, to += 2 * step) {
      const whole = i32x4.trunc_sat_f32x4_s(f32x4.nearest(f32x4.mul(v128.load(x + at), factor)));
      const pairs = i16x8.narrow_i32x4_s(whole, whole);
      sums = i32x4.add(sums, whole);
      v128.store32_lane(to, pairs, 0);
      v128.store32_lane(to + step, pairs, 1);
    }
    store<f32>(notes, most / levels);
    store<i32>(
      notes,
      i32x4.extract_lane(sums, 0) +
        i32x4.extract_lane(sums, 1) +
        i32x4.extract_lane(sums, 2) +
        i32x4.extract_lane(sums, 3),
      4,
    );
  }
}

/** NaN if one of the values is. */
function greatestMagnitude(x: usize, count: usize): f32 {
  let most = i32x4.splat(0);
  for (const end = x + (count << 2); x < end; x += 16) most = i32x4.max_u(most, i32x4.shl(v128.load(x), 1));
  most = i32x4.max_u(most, i32x4.shuffle(most, most, 2, 3, 0, 1));
  return reinterpret<f32>(max<u32>(i32x4.extract_lane(most, 0), i32x4.extract_lane(most, 1)) >>> 1);
}

/** y = y · (the token's scale · `scale`) + bias. */
function finish(y: usize, rows: usize, tokens: usize, notes: usize, scale: f32, bias: usize): void {
  for (let token: usize = 0; token < tokens; token += 1) {
    const factor = f32x4.splat(load<f32>(notes + 8 * token) * scale);
    for (let at: usize = 0; at < rows << 2; at += 16, y += 16) {
      v128.store(y, addProduct(v128.load(bias + at), v128.load(y), factor));
    }
  }
}

export function multiplyFloats(
  w: usize,
  rows: usize,
  columns: usize,
  x: usize,
  notes: usize,
  tokens: usize,
  y: usize,
): void {
  const fours = inFours(tokens),
    line = columns << 2,
    yLine = rows << 2;
  for (let row: usize = 0; row < rows; row += 16, w += 16 * line) {
    for (let at: usize = 0; at < fours; at += 4) {
      floatsByFour(w, w + 8 * line, x + at * line, y + at * yLine + 4 * row, yLine);
    }
    if (fours < tokens && (row & 31) === 0) floatsByOne(w, columns, x + fours * line, y + fours * yLine + 4 * row);
  }
  finish(y, rows, tokens, notes, 1, w);
}

export function multiplyInt8(
  w: usize,
  rows: usize,
  columns: usize,
  x: usize,
  notes: usize,
  tokens: usize,
  y: usize,
): void {
  const fours = inFours(tokens),
    line = columns << 1,
    yLine = rows << 2;
  memory.fill(y, 0, max(fours, tokens) * yLine);
  const panel = (columns >> 6) * groupBytes;
  for (let row: usize = 0; row < rows; row += 16, w += 2 * panel) {
    for (let at: usize = 0; at < fours; at += 4) {
      for (let group = w, inputs = x + at * line; group < w + panel; group += groupBytes, inputs += 512) {
        int8ByFour(group, group + panel, inputs, y + at * yLine + 4 * row, yLine);
      }
    }
    if (fours < tokens && (row & 31) === 0) int8ByOne(w, columns, x + fours * line, y + fours * yLine + 4 * row);
  }
  finish(y, rows, tokens, notes, 1, w);
}

/** `spread` has room for 32 bytes a column. */
export function multiplyTernary(
  w: usize,
  rows: usize,
  columns: usize,
  x: usize,
  notes: usize,
  tokens: usize,
  y: usize,
  spread: usize,
): void {
  const fours = inFours(tokens),
    line = columns << 1,
    yLine = rows << 2;
  const half = columns << 4;
  memory.fill(y, 0, fours * yLine);
  for (let row: usize = 0; row < rows; row += 32, w += columns << 3) {
    if (fours > 0) spreadTernary(w, columns, spread);
    for (let at: usize = 0; at < fours; at += 4) {
      for (let group = spread, inputs = x + at * line; group < spread + half; group += 1_024, inputs += 512) {
        ternaryByFour(group, group + half, inputs, y + at * yLine + 4 * row, yLine);
      }
    }
    if (fours < tokens) {
      ternaryByOne(w, columns, x + fours * line, load<i32>(notes + 8 * fours, 4), y + fours * yLine + 4 * row, spread);
    }
  }
  finish(y, rows, tokens, notes, load<f32>(w, 60), w + 64);
}

/**
 * LayerNorm (Ba et al. 2016) if `isCentred`, else RMSNorm (Zhang and Sennrich 2019). The bias lies `line` bytes after
 * the weight.
 */
export function normalise(
  x: usize,
  width: usize,
  line: usize,
  tokens: usize,
  w: usize,
  epsilon: f32,
  isCentred: bool,
  y: usize,
): void {
  const bytes = width << 2;
  for (const end = x + tokens * line; x < end; x += line, y += line) {
    let sum = f32x4.splat(0),
      squares = sum;
    if (isCentred) for (let at: usize = 0; at < bytes; at += 16) sum = f32x4.add(sum, v128.load(x + at));
    const mean = f32x4.splat(total(sum) / <f32>width);
    for (let at: usize = 0; at < bytes; at += 16) {
      const centred = f32x4.sub(v128.load(x + at), mean);
      squares = addProduct(squares, centred, centred);
    }
    const factor = f32x4.splat(1 / sqrt<f32>(total(squares) / <f32>width + epsilon));
    for (let at: usize = 0; at < bytes; at += 16) {
      const unit = f32x4.mul(f32x4.sub(v128.load(x + at), mean), factor);
      v128.store(y + at, addProduct(v128.load(w + line + at), unit, v128.load(w + at)));
    }
  }
}

/**
 * e^x within 2 units of the last place, for x clamped to ±80: 2^n times the Taylor polynomial of the rest (Cody and
 * Waite 1980).
 */
/* inline */
function exponential(unbounded: v128): v128 {
  const x = f32x4.pmin(f32x4.pmax(unbounded, f32x4.splat(-80)), f32x4.splat(80));
  const shifted = addProduct(f32x4.splat(12_583_039), x, f32x4.splat(Mathf.LOG2E)); // 1.5 · 2^23 + 127: the low bits are n's exponent.
  const n = f32x4.sub(shifted, f32x4.splat(12_583_039));
  const r = addProduct(addProduct(x, n, f32x4.splat(-0.693_359_375)), n, f32x4.splat(2.121_944_4e-4));
  let p = addProduct(f32x4.splat(1.0 / 120), r, addProduct(f32x4.splat(1.0 / 720), r, f32x4.splat(1.0 / 5_040)));
  p = addProduct(f32x4.splat(0.5), r, addProduct(f32x4.splat(1.0 / 6), r, addProduct(f32x4.splat(1.0 / 24), r, p)));
  p = addProduct(f32x4.splat(1), r, addProduct(f32x4.splat(1), r, p));
  return f32x4.mul(p, i32x4.shl(shifted, 23));
}

/** x / (1 + e^z), the form of both activations. */
/* inline */
function damped(x: v128, z: v128): v128 {
  return f32x4.div(x, f32x4.add(f32x4.splat(1), exponential(z)));
}

/** GELU by tanh (Hendrycks and Gimpel 2016). 1.595… is twice the root of 2/π. */
/* inline */
function geluOf(v: v128): v128 {
  const factor = addProduct(f32x4.splat(-1.595_769_12), f32x4.mul(v, v), f32x4.splat(-1.595_769_12 * 0.044_715));
  return damped(v, f32x4.mul(v, factor));
}

/** GELU in place. `count` is a multiple of 8. */
export function gelu(x: usize, count: usize): void {
  for (const end = x + (count << 2); x < end; x += 32) storeEight(x, geluOf(v128.load(x)), geluOf(v128.load(x, 16)));
}

/** SwiGLU (Shazeer 2020): x becomes x · SiLU(gate). `count` is a multiple of 8. */
export function swiglu(x: usize, gate: usize, count: usize): void {
  for (const end = x + (count << 2); x < end; x += 32, gate += 32) {
    const low = v128.load(gate),
      high = v128.load(gate, 16);
    storeEight(
      x,
      f32x4.mul(v128.load(x), damped(low, f32x4.neg(low))),
      f32x4.mul(v128.load(x, 16), damped(high, f32x4.neg(high))),
    );
  }
}

/** The gate of BitNet b1.58 2B4T (Ma et al. 2025): x becomes x · max(gate, 0)². `count` is a multiple of 4. */
export function squaredReglu(x: usize, gate: usize, count: usize): void {
  for (const end = x + (count << 2); x < end; x += 16, gate += 16) {
    const rectified = f32x4.pmax(v128.load(gate), f32x4.splat(0));
    v128.store(x, f32x4.mul(v128.load(x), f32x4.mul(rectified, rectified)));
  }
}

/** x += y. The bits of a NaN differ between machines, so every NaN becomes the same one. */
export function add(x: usize, y: usize, count: usize): void {
  const nan = i32x4.splat(0x7fc0_0000 | (<i32>count >> 31));
  for (const end = x + (count << 2); x < end; x += 16, y += 16) {
    const sum = f32x4.add(v128.load(x), v128.load(y));
    v128.store(x, v128.bitselect(sum, nan, f32x4.eq(sum, sum)));
  }
}

/** Rotary positions (Su et al. 2021), in place. `turns` has the cosines of half a head, then the sines. */
export function rotate(x: usize, heads: usize, headWidth: usize, turns: usize): void {
  const half = headWidth << 1;
  for (const end = x + 2 * half * heads; x < end; x += 2 * half) {
    for (let at: usize = 0; at < half; at += 4) {
      const cosine = load<f32>(turns + at),
        sine = load<f32>(turns + half + at),
        a = load<f32>(x + at),
        b = load<f32>(x + half + at);
      store<f32>(x + at, a * cosine - b * sine);
      store<f32>(x + half + at, b * cosine + a * sine);
    }
  }
}

/**
 * Writes a token's keys and values into a page of 32 tokens. For each head, a page has the keys by dimension and the
 * values by token.
 */
export function remember(keys: usize, values: usize, heads: usize, headWidth: usize, page: usize, slot: usize): void {
  const line = headWidth << 2;
  for (let head: usize = 0; head < heads; head += 1, page += 64 * line, keys += line, values += line) {
    for (let at: usize = 0; at < line; at += 4) store<f32>(page + 32 * at + 4 * slot, load<f32>(keys + at));
    for (let at: usize = 0; at < line; at += 16) v128.store(page + (32 + slot) * line + at, v128.load(values + at));
  }
}

/** Adds `count` lines of 32 floats, each times its factor, to the 32 floats at `y`. */
function addLines(from: usize, line: usize, factors: usize, count: usize, y: usize): void {
  let a = v128.load(y),
    b = v128.load(y, 16),
    c = v128.load(y, 32),
    d = v128.load(y, 48);
  let e = v128.load(y, 64),
    f = v128.load(y, 80),
    g = v128.load(y, 96),
    h = v128.load(y, 112);
  for (const end = factors + (count << 2); factors < end; factors += 4, from += line) {
    const v = v128.load32_splat(factors);
    a = addProduct(a, v128.load(from), v);
    b = addProduct(b, v128.load(from, 16), v);
    c = addProduct(c, v128.load(from, 32), v);
    d = addProduct(d, v128.load(from, 48), v);
    e = addProduct(e, v128.load(from, 64), v);
    f = addProduct(f, v128.load(from, 80), v);
    g = addProduct(g, v128.load(from, 96), v);
    h = addProduct(h, v128.load(from, 112), v);
  }
  storeSixteen(y, a, b, c, d);
  storeSixteen(y + 64, e, f, g, h);
}

/** The same for lines of 4 floats. */
function addShortLines(from: usize, line: usize, factors: usize, count: usize, y: usize): void {
  let sum = v128.load(y);
  for (let at: usize = 0; at < count; at += 1) {
    sum = addProduct(sum, v128.load(from + at * line), v128.load32_splat(factors + 4 * at));
  }
  v128.store(y, sum);
}

/**
 * Turns scores into unnormalised softmax weights, and returns their sum. Weights below e^−60 become 0, which avoids
 * subnormal numbers.
 */
function weigh(scores: usize, count: usize, scale: f32): f32 {
  const end = scores + (((count + 3) & ~3) << 2);
  for (let at = scores + (count << 2); at < end; at += 4) store<f32>(at, -Infinity);
  let most = f32x4.splat(-Infinity),
    sum = f32x4.splat(0);
  for (let at = scores; at < end; at += 16) most = f32x4.pmax(most, v128.load(at));
  most = f32x4.pmax(most, i32x4.shuffle(most, most, 2, 3, 0, 1));
  most = f32x4.pmax(most, i32x4.shuffle(most, most, 1, 0, 3, 2));
  for (let at = scores; at < end; at += 16) {
    const x = f32x4.mul(f32x4.sub(v128.load(at), most), f32x4.splat(scale));
    const weight = v128.andnot(exponential(x), f32x4.lt(x, f32x4.splat(-60)));
    v128.store(at, weight);
    sum = f32x4.add(sum, weight);
  }
  return total(sum);
}

/**
 * Attention (Vaswani et al. 2017) of one token to the `count` tokens in the pages whose addresses are listed at
 * `pages`.
 */
export function attend(
  query: usize,
  heads: usize,
  headsPerKey: usize,
  headWidth: usize,
  pages: usize,
  count: usize,
  scores: usize,
  y: usize,
): void {
  const line = headWidth << 2;
  memory.fill(y, 0, heads * line);
  for (let head: usize = 0; head < heads; head += 1, query += line, y += line) {
    const offset = (head / headsPerKey) * 64 * line;
    memory.fill(scores, 0, ((count + 31) & ~31) << 2);
    for (let at: usize = 0; at < count; at += 32) {
      addLines(load<u32>(pages + (at >> 3)) + offset, 128, query, headWidth, scores + 4 * at);
    }
    const sum = f32x4.splat(weigh(scores, count, 1 / sqrt<f32>(<f32>headWidth)));
    for (let first: usize = 0; first < count; first += 32) {
      const values = load<u32>(pages + (first >> 3)) + offset + 32 * line,
        inPage = min<usize>(32, count - first);
      let at: usize = 0;
      for (; at + 128 <= line; at += 128) addLines(values + at, line, scores + 4 * first, inPage, y + at);
      for (; at < line; at += 16) addShortLines(values + at, line, scores + 4 * first, inPage, y + at);
    }
    for (let at: usize = 0; at < line; at += 16) v128.store(y + at, f32x4.div(v128.load(y + at), sum));
  }
}
