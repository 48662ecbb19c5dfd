/**
 * Checked arithmetic on matrices of 32-bit integers, in AssemblyScript. `npm run assembly` compiles it into
 * src/ml/integer/integer-kernels.ts.
 *
 * Matrices are stored row by row. Kernels take four values at a time, so they may read behind an operand and write up
 * to 12 bytes behind a result. What they read there never reaches a result or a flag.
 */

/** The flags that kernels return; src/ml/integer/integer-memory.ts has the same. */
const overflowFlag: i32 = 1;
const domainFlag: i32 = 2;

/** In the order of `elementwiseNames` in src/ml/integer/integer-memory.ts. */
enum Op {
  Add,
  Sub,
  Mul,
  Div,
  Mod,
  Min,
  Max,
  Shl,
  Shr,
  And,
  Xor,
  Eq,
  Lt,
  Gt,
  Mask,
  Mulfix,
  Rescale,
  Neg,
  Abs,
  Relu,
  Bits,
}

/* inline */ function shiftedIf(left: bool, a: v128, counts: v128, bit: i32): v128 {
  const isSet = i32x4.shr_s(i32x4.shl(counts, 31 - bit), 31);
  return v128.bitselect(left ? i32x4.shl(a, 1 << bit) : i32x4.shr_s(a, 1 << bit), a, isSet);
}

/** WebAssembly shifts all lanes alike, so counts that differ take five conditional shifts. */
/* inline */ function shifted(left: bool, a: v128, counts: v128, alike: bool): v128 {
  if (alike) return left ? i32x4.shl(a, i32x4.extract_lane(counts, 0)) : i32x4.shr_s(a, i32x4.extract_lane(counts, 0));
  const low = shiftedIf(left, shiftedIf(left, shiftedIf(left, a, counts, 0), counts, 1), counts, 2);
  return shiftedIf(left, shiftedIf(left, low, counts, 3), counts, 4);
}

/** The quotient of two 32-bit integers is never rounded to another side of an integer in 64-bit floats. */
/* inline */ function lowQuotients(a: v128, b: v128): v128 {
  return i32x4.trunc_sat_f64x2_s_zero(
    f64x2.floor(f64x2.div(f64x2.convert_low_i32x4_s(a), f64x2.convert_low_i32x4_s(b))),
  );
}

/* inline */ function quotients(a: v128, b: v128): v128 {
  const high = lowQuotients(v128.shuffle<i64>(a, a, 1, 1), v128.shuffle<i64>(b, b, 1, 1));
  return v128.shuffle<i64>(lowQuotients(a, b), high, 0, 2);
}

/** The low or high words of (a · b + half) >> fraction. */
/* inline */ function productWords(high: bool, a: v128, b: v128, rounds: bool, fraction: i32): v128 {
  let first = i64x2.extmul_low_i32x4_s(a, b);
  let second = i64x2.extmul_high_i32x4_s(a, b);
  if (rounds) {
    const half = i64x2.splat(((<i64>1) << fraction) >> 1);
    first = i64x2.shr_s(i64x2.add(first, half), fraction);
    second = i64x2.shr_s(i64x2.add(second, half), fraction);
  }
  return high ? v128.shuffle<i32>(first, second, 1, 3, 5, 7) : v128.shuffle<i32>(first, second, 0, 2, 4, 6);
}

/**
 * The exponent of a float. Clearing the bit below each set bit keeps the conversion from rounding up to a power of two.
 */
/* inline */ function bitLengths(a: v128): v128 {
  const size = i32x4.abs(a);
  const float = f32x4.abs(f32x4.convert_i32x4_s(v128.andnot(size, i32x4.shr_u(size, 1))));
  return i32x4.max_s(i32x4.sub(i32x4.shr_u(float, 23), i32x4.splat(126)), i32x4.splat(0));
}

/** `low` and `high` are the range of Rescale; `low` is also the fraction of Mulfix. */
/* inline */ function valuesOf(op: Op, a: v128, b: v128, alike: bool, low: i32, high: i32): v128 {
  if (op === Op.Add) return i32x4.add(a, b);
  if (op === Op.Sub) return i32x4.sub(a, b);
  if (op === Op.Mul) return i32x4.mul(a, b);
  if (op === Op.Div) return quotients(a, b);
  if (op === Op.Mod) return v128.andnot(i32x4.sub(a, i32x4.mul(quotients(a, b), b)), i32x4.eq(b, i32x4.splat(-1)));
  if (op === Op.Min) return i32x4.min_s(a, b);
  if (op === Op.Max) return i32x4.max_s(a, b);
  if (op === Op.Shl) return shifted(true, a, b, alike);
  if (op === Op.Shr) return shifted(false, a, b, alike);
  if (op === Op.And) return v128.and(a, b);
  if (op === Op.Xor) return v128.xor(a, b);
  if (op === Op.Eq) return i32x4.neg(i32x4.eq(a, b));
  if (op === Op.Lt) return i32x4.neg(i32x4.lt_s(a, b));
  if (op === Op.Gt) return i32x4.neg(i32x4.gt_s(a, b));
  if (op === Op.Mask) return v128.and(a, i32x4.gt_s(b, i32x4.splat(0)));
  if (op === Op.Mulfix) return productWords(false, a, b, true, low);
  if (op === Op.Neg) return i32x4.neg(a);
  if (op === Op.Abs) return i32x4.abs(a);
  if (op === Op.Relu) return i32x4.max_s(a, i32x4.splat(0));
  if (op === Op.Bits) return bitLengths(a);
  const lastLost = v128.and(shifted(false, i32x4.shl(a, 1), b, alike), i32x4.splat(1));
  return i32x4.min_s(
    i32x4.max_s(i32x4.add(shifted(false, a, b, alike), lastLost), i32x4.splat(low)),
    i32x4.splat(high),
  );
}

/** Lanes whose result does not fit have their sign set. */
/* inline */ function overflowsOf(op: Op, a: v128, b: v128, result: v128, alike: bool, low: i32): v128 {
  if (op === Op.Add) return v128.and(v128.xor(a, result), v128.xor(b, result));
  if (op === Op.Sub) return v128.and(v128.xor(a, b), v128.xor(a, result));
  if (op === Op.Mul || op === Op.Mulfix) {
    return i32x4.ne(productWords(true, a, b, op === Op.Mulfix, low), i32x4.shr_s(result, 31));
  }
  if (op === Op.Div) return v128.and(i32x4.eq(a, i32x4.splat(i32.MIN_VALUE)), i32x4.eq(b, i32x4.splat(-1)));
  if (op === Op.Shl) return i32x4.ne(shifted(false, result, b, alike), a);
  if (op === Op.Neg) return v128.and(a, result);
  if (op === Op.Abs) return result;
  return i32x4.splat(0);
}

/** Lanes whose right operand is no divisor or no shift are not zero. */
/* inline */ function refusalsOf(op: Op, b: v128): v128 {
  if (op === Op.Div || op === Op.Mod) return i32x4.eq(b, i32x4.splat(0));
  if (op === Op.Shl || op === Op.Shr || op === Op.Rescale) return v128.and(b, i32x4.splat(~31));
  return i32x4.splat(0);
}

/** The arguments of `elementwise`, for the loop that it chooses. */
let leftStart: usize, leftStride: usize, leftIsAlike: bool, rightStart: usize, rightStride: usize, rightIsAlike: bool;
let intoStart: usize, rowCount: i32, lineBytes: usize, lowest: i32, highest: i32;

/* inline */ function eachRow(op: Op): i32 {
  const leftAlike = leftIsAlike,
    rightAlike = rightIsAlike,
    line = lineBytes,
    low = lowest,
    high = highest;
  const lastLanes = i32x4.lt_s(i32x4(0, 4, 8, 12), i32x4.splat(<i32>(line & 15)));
  let overflows = i32x4.splat(0),
    refusals = overflows;
  let left = leftStart,
    right = rightStart,
    into = intoStart;
  for (let rows = rowCount; rows > 0; rows--, left += leftStride, right += rightStride, into += line) {
    const leftFirst = v128.load32_splat(left),
      rightFirst = v128.load32_splat(right);
    let at: usize = 0;
    if (rightAlike && !leftAlike) {
      for (; at + 16 <= line; at += 16) {
        const a = v128.load(left + at);
        const result = valuesOf(op, a, rightFirst, true, low, high);
        v128.store(into + at, result);
        overflows = v128.or(overflows, overflowsOf(op, a, rightFirst, result, true, low));
      }
      refusals = v128.or(refusals, refusalsOf(op, rightFirst));
    } else if (!leftAlike) {
      for (; at + 16 <= line; at += 16) {
        const a = v128.load(left + at),
          b = v128.load(right + at);
        const result = valuesOf(op, a, b, false, low, high);
        v128.store(into + at, result);
        overflows = v128.or(overflows, overflowsOf(op, a, b, result, false, low));
        refusals = v128.or(refusals, refusalsOf(op, b));
      }
    }
    // The last values of a row, or all of a row whose left operand is alike.
    for (; at < line; at += 16) {
      const a = leftAlike ? leftFirst : v128.load(left + at);
      const b = rightAlike ? rightFirst : v128.load(right + at);
      const result = valuesOf(op, a, b, false, low, high);
      const lanes = at + 16 <= line ? i32x4.splat(-1) : lastLanes;
      v128.store(into + at, result);
      overflows = v128.or(overflows, v128.and(lanes, overflowsOf(op, a, b, result, false, low)));
      refusals = v128.or(refusals, v128.and(lanes, refusalsOf(op, b)));
    }
  }
  return (i32x4.bitmask(overflows) === 0 ? 0 : overflowFlag) | (v128.any_true(refusals) ? domainFlag : 0);
}

// In one function the optimiser would merge these loops into one that tests the operation for every value.
function eachAdd(): i32 {
  return eachRow(Op.Add);
}
function eachSub(): i32 {
  return eachRow(Op.Sub);
}
function eachMul(): i32 {
  return eachRow(Op.Mul);
}
function eachDiv(): i32 {
  return eachRow(Op.Div);
}
function eachMod(): i32 {
  return eachRow(Op.Mod);
}
function eachMin(): i32 {
  return eachRow(Op.Min);
}
function eachMax(): i32 {
  return eachRow(Op.Max);
}
function eachShl(): i32 {
  return eachRow(Op.Shl);
}
function eachShr(): i32 {
  return eachRow(Op.Shr);
}
function eachAnd(): i32 {
  return eachRow(Op.And);
}
function eachXor(): i32 {
  return eachRow(Op.Xor);
}
function eachEq(): i32 {
  return eachRow(Op.Eq);
}
function eachLt(): i32 {
  return eachRow(Op.Lt);
}
function eachGt(): i32 {
  return eachRow(Op.Gt);
}
function eachMask(): i32 {
  return eachRow(Op.Mask);
}
function eachMulfix(): i32 {
  return eachRow(Op.Mulfix);
}
function eachRescale(): i32 {
  return eachRow(Op.Rescale);
}
function eachNeg(): i32 {
  return eachRow(Op.Neg);
}
function eachAbs(): i32 {
  return eachRow(Op.Abs);
}
function eachRelu(): i32 {
  return eachRow(Op.Relu);
}
function eachBits(): i32 {
  return eachRow(Op.Bits);
}

/**
 * into = left op right. An operand's next row is `leftLine` or `rightLine` bytes further, and an operand that is alike
 * has one value a row. Operations of one operand ignore the right one.
 */
export function elementwise(
  op: Op,
  left: usize,
  leftLine: usize,
  leftAlike: bool,
  right: usize,
  rightLine: usize,
  rightAlike: bool,
  into: usize,
  rows: i32,
  line: usize,
  low: i32,
  high: i32,
): i32 {
  leftStart = left;
  leftStride = leftLine;
  leftIsAlike = leftAlike;
  rightStart = right;
  rightStride = rightLine;
  rightIsAlike = rightAlike;
  intoStart = into;
  rowCount = rows;
  lineBytes = line;
  lowest = low;
  highest = high;
  switch (op) {
    case Op.Add:
      return eachAdd();
    case Op.Sub:
      return eachSub();
    case Op.Mul:
      return eachMul();
    case Op.Div:
      return eachDiv();
    case Op.Mod:
      return eachMod();
    case Op.Min:
      return eachMin();
    case Op.Max:
      return eachMax();
    case Op.Shl:
      return eachShl();
    case Op.Shr:
      return eachShr();
    case Op.And:
      return eachAnd();
    case Op.Xor:
      return eachXor();
    case Op.Eq:
      return eachEq();
    case Op.Lt:
      return eachLt();
    case Op.Gt:
      return eachGt();
    case Op.Mask:
      return eachMask();
    case Op.Mulfix:
      return eachMulfix();
    case Op.Rescale:
      return eachRescale();
    case Op.Neg:
      return eachNeg();
    case Op.Abs:
      return eachAbs();
    case Op.Relu:
      return eachRelu();
    default:
      return eachBits();
  }
}

/**
 * Copies to a lower address, or to a place apart. `memory.copy` is ten times slower on some processors for some
 * distances.
 */
export function copy(values: usize, count: i32, into: usize): void {
  const end = values + ((<usize>count) << 2);
  for (; values + 16 <= end; values += 16, into += 16) v128.store(into, v128.load(values));
  for (; values < end; values += 4, into += 4) store<i32>(into, load<i32>(values));
}

/** Writes the smallest and the largest of `count` values to `into`. */
export function range(values: usize, count: i32, into: usize): void {
  const end = values + ((<usize>count) << 2);
  let lows = v128.load32_splat(values);
  let highs = lows;
  for (; values + 32 <= end; values += 32) {
    lows = i32x4.min_s(lows, i32x4.min_s(v128.load(values), v128.load(values, 16)));
    highs = i32x4.max_s(highs, i32x4.max_s(v128.load(values), v128.load(values, 16)));
  }
  for (; values < end; values += 4) {
    lows = i32x4.min_s(lows, v128.load32_splat(values));
    highs = i32x4.max_s(highs, v128.load32_splat(values));
  }
  lows = i32x4.min_s(lows, v128.shuffle<i64>(lows, lows, 1, 0));
  highs = i32x4.max_s(highs, v128.shuffle<i64>(highs, highs, 1, 0));
  store<i32>(into, min(i32x4.extract_lane(lows, 0), i32x4.extract_lane(lows, 1)));
  store<i32>(into, max(i32x4.extract_lane(highs, 0), i32x4.extract_lane(highs, 1)), 4);
}

enum Reduction {
  Sum,
  Largest,
  Argmax,
}

/** A maximum is taken of the value followed by its inverted index, so the first of equal values wins. */
/* inline */ function folded(kind: Reduction, sofar: i64, value: i32, index: i32): i64 {
  return kind === Reduction.Sum ? sofar + value : max(sofar, ((<i64>value) << 32) | <i64>(<u32>~index));
}

/* inline */ function finish(kind: Reduction, total: i64, into: usize): i32 {
  store<i32>(
    into,
    kind === Reduction.Sum ? <i32>total : kind === Reduction.Largest ? <i32>(total >> 32) : ~(<i32>total),
  );
  return kind === Reduction.Sum && total !== <i64>(<i32>total) ? overflowFlag : 0;
}

/** One result a row. Sums have 64 bits until the end, so their order does not matter. */
export function reduceRows(kind: Reduction, values: usize, rows: i32, columns: i32, into: usize): i32 {
  let flags = 0;
  for (let row = 0; row < rows; row++, into += 4) {
    let total: i64 = kind === Reduction.Sum ? 0 : i64.MIN_VALUE;
    for (let column = 0; column < columns; column++, values += 4) {
      total = folded(kind, total, load<i32>(values), column);
    }
    flags |= finish(kind, total, into);
  }
  return flags;
}

/** One result a column; `totals` has room for 8 bytes a column. */
export function reduceColumns(
  kind: Reduction,
  values: usize,
  rows: i32,
  columns: i32,
  into: usize,
  totals: usize,
): i32 {
  const end = totals + ((<usize>columns) << 3);
  for (let at = totals; at < end; at += 8) store<i64>(at, kind === Reduction.Sum ? 0 : i64.MIN_VALUE);
  for (let row = 0; row < rows; row++) {
    for (let at = totals; at < end; at += 8, values += 4) {
      store<i64>(at, folded(kind, load<i64>(at), load<i32>(values), row));
    }
  }
  let flags = 0;
  for (let at = totals; at < end; at += 8, into += 4) flags |= finish(kind, load<i64>(at), into);
  return flags;
}

/** Eight rows at a time, so that each line of the cache is written in few visits. */
export function transpose(values: usize, rows: i32, columns: i32, into: usize): void {
  for (let first = 0; first < rows; first += 8) {
    const end = min(first + 8, rows);
    for (let column = 0; column < columns; column++) {
      for (let row = first; row < end; row++) {
        store<i32>(
          into + ((<usize>(column * rows + row)) << 2),
          load<i32>(values + ((<usize>(row * columns + column)) << 2)),
        );
      }
    }
  }
}

export function gather(table: usize, length: u32, indices: usize, count: i32, into: usize): i32 {
  for (let at: usize = 0; at < (<usize>count) << 2; at += 4) {
    const index = load<u32>(indices + at);
    if (index >= length) return domainFlag;
    store<i32>(into + at, load<i32>(table + ((<usize>index) << 2)));
  }
  return 0;
}

/** first, first + step, first + 2 · step, … */
export function sequence(first: i32, step: i32, count: i32, into: usize): void {
  const stride = i32x4.splat(4 * step);
  let values = i32x4.add(i32x4.splat(first), i32x4.mul(i32x4(0, 1, 2, 3), i32x4.splat(step)));
  for (const end = into + ((<usize>count) << 2); into < end; into += 16, values = i32x4.add(values, stride)) {
    v128.store(into, values);
  }
}

/*
 * A product packs both operands into panels of eight lines: rows of the left one, columns of the right one. For each pair of neighbours
 * along the inner side, a panel holds 32 bytes: the two 16-bit values of each line, as i32x4.dot_i16x8_s takes them.
 */

/** Packs a matrix that is stored with one line a column. */
function packColumns(values: usize, lines: i32, inner: i32, panel: usize, into: usize): void {
  const line = (<usize>lines) << 2;
  const lowHalves = i32x4.splat(0xff_ff);
  // Sixteen rows at a time: all rows would evict each other from the cache, and with two the panels would.
  for (let first = 0; first < inner; first += 16) {
    const end = min(first + 16, inner);
    for (let column: usize = 0, start = into; column < line; column += 32, start += panel) {
      for (let row = first; row < end; row += 2) {
        const from = values + <usize>row * line + column;
        const to = start + ((<usize>row) << 4);
        v128.store(to, v128.bitselect(v128.load(from), i32x4.shl(v128.load(from + line), 16), lowHalves));
        v128.store(to, v128.bitselect(v128.load(from, 16), i32x4.shl(v128.load(from + line, 16), 16), lowHalves), 16);
      }
    }
  }
}

/* inline */ function narrowed(from: usize): v128 {
  return i16x8.narrow_i32x4_s(v128.load(from), v128.load(from, 16));
}

/** Packs a matrix that is stored with one line a row. */
function packRows(values: usize, lines: i32, inner: i32, panel: usize, into: usize): void {
  const line = (<usize>inner) << 2;
  for (let row = 0; row < lines; row += 4, values += 4 * line) {
    let to = into + <usize>(row >> 3) * panel + ((<usize>(row & 4)) << 2);
    for (let from = values; from < values + line; from += 32, to += 128) {
      const a = narrowed(from);
      const b = narrowed(from + line);
      const c = narrowed(from + 2 * line);
      const d = narrowed(from + 3 * line);
      const abLow = v128.shuffle<i32>(a, b, 0, 4, 1, 5);
      const cdLow = v128.shuffle<i32>(c, d, 0, 4, 1, 5);
      const abHigh = v128.shuffle<i32>(a, b, 2, 6, 3, 7);
      const cdHigh = v128.shuffle<i32>(c, d, 2, 6, 3, 7);
      v128.store(to, v128.shuffle<i64>(abLow, cdLow, 0, 2));
      v128.store(to, v128.shuffle<i64>(abLow, cdLow, 1, 3), 32);
      v128.store(to, v128.shuffle<i64>(abHigh, cdHigh, 0, 2), 64);
      v128.store(to, v128.shuffle<i64>(abHigh, cdHigh, 1, 3), 96);
    }
  }
}

/** Four rows by eight columns of a product. */
function multiplyTile(left: usize, right: usize, pairs: i32, into: usize, line: usize): void {
  let a0 = i32x4.splat(0),
    a1 = a0,
    b0 = a0,
    b1 = a0,
    c0 = a0,
    c1 = a0,
    d0 = a0,
    d1 = a0;
  for (const end = left + ((<usize>pairs) << 5); left < end; left += 32, right += 32) {
    const first = v128.load(right);
    const second = v128.load(right, 16);
    let pair = v128.load32_splat(left);
    a0 = i32x4.add(a0, i32x4.dot_i16x8_s(pair, first));
    a1 = i32x4.add(a1, i32x4.dot_i16x8_s(pair, second));
    pair = v128.load32_splat(left, 4);
    b0 = i32x4.add(b0, i32x4.dot_i16x8_s(pair, first));
    b1 = i32x4.add(b1, i32x4.dot_i16x8_s(pair, second));
    pair = v128.load32_splat(left, 8);
    c0 = i32x4.add(c0, i32x4.dot_i16x8_s(pair, first));
    c1 = i32x4.add(c1, i32x4.dot_i16x8_s(pair, second));
    pair = v128.load32_splat(left, 12);
    d0 = i32x4.add(d0, i32x4.dot_i16x8_s(pair, first));
    d1 = i32x4.add(d1, i32x4.dot_i16x8_s(pair, second));
  }
  storeRow(into, a0, a1);
  storeRow(into + line, b0, b1);
  storeRow(into + 2 * line, c0, c1);
  storeRow(into + 3 * line, d0, d1);
}

/* inline */ function storeRow(into: usize, first: v128, second: v128): void {
  v128.store(into, first);
  v128.store(into, second, 16);
}

/**
 * into = left · right, for values of 16 bits whose sums fit 32. `scratch` has room for 128 bytes and for both operands
 * at 2 bytes a value, with each side rounded up to a multiple of 8.
 */
export function multiply(
  left: usize,
  leftTransposed: bool,
  right: usize,
  rightTransposed: bool,
  into: usize,
  rows: i32,
  inner: i32,
  columns: i32,
  scratch: usize,
): void {
  const pairs = (inner + 1) >> 1;
  const panel = (<usize>((inner + 7) >> 3)) << 7;
  const lefts = scratch + 128;
  const rights = lefts + <usize>((rows + 7) >> 3) * panel;
  if (leftTransposed) packColumns(left, rows, inner, panel, lefts);
  else packRows(left, rows, inner, panel, lefts);
  if (rightTransposed) packRows(right, columns, inner, panel, rights);
  else packColumns(right, columns, inner, panel, rights);
  // An odd inner side ends in half a pair. Zeros in one operand cancel what stands in the other.
  const kept = i32x4.splat((inner & 1) === 1 ? 0xff_ff : -1);
  for (let last = lefts + ((<usize>(pairs - 1)) << 5); last < rights; last += panel) {
    storeRow(last, v128.and(v128.load(last), kept), v128.and(v128.load(last, 16), kept));
  }
  const line = (<usize>columns) << 2;
  for (let row = 0; row < rows; row += 4) {
    const leftPanel = lefts + <usize>(row >> 3) * panel + ((<usize>(row & 4)) << 2);
    for (let column = 0; column < columns; column += 8) {
      const corner = into + <usize>row * line + ((<usize>column) << 2);
      const whole = row + 4 <= rows && column + 8 <= columns;
      multiplyTile(
        leftPanel,
        rights + <usize>(column >> 3) * panel,
        pairs,
        whole ? corner : scratch,
        whole ? line : 32,
      );
      if (!whole) copyEdge(scratch, min(4, rows - row), min(8, columns - column), corner, line);
    }
  }
}

function copyEdge(tile: usize, rows: i32, columns: i32, into: usize, line: usize): void {
  for (let row = 0; row < rows; row++, tile += 32, into += line) {
    for (let at: usize = 0; at < (<usize>columns) << 2; at += 4) store<i32>(into + at, load<i32>(tile + at));
  }
}
