/**
 * Norms and weighted sums of per-example gradients, in AssemblyScript. `npm run assembly` compiles it into
 * src/ml/training/clipping-kernels.ts.
 *
 * Activations and gradients are 32-bit floats. Norms, factors and sums are 64-bit floats ("doubles"): the rounding
 * error of a 32-bit sum grows with the batch, and would let one example change it by more than the clipping norm.
 */

/** `addOuterProducts` takes 16 inputs at once: eight registers of doubles. */
const stripInputs: usize = 16;
const stripBytes: usize = 128;
/**
 * An entry of a list of gradients: the offset of a sample in the strip (u32), and at byte 8 its weighted gradient
 * (f64).
 */
const entryBytes: usize = 16;

function widened(twoFloats: usize): v128 {
  return f64x2.promote_low_f32x4(v128.load64_zero(twoFloats));
}

function addSquares(sums: v128, values: v128): v128 {
  return f64x2.add(sums, f64x2.mul(values, values));
}

export function squaredNorm(vector: usize, count: i32): f64 {
  const end = vector + ((<usize>count) << 2);
  let a = f64x2.splat(0);
  let b = a;
  let c = a;
  let d = a;
  for (; vector + 32 <= end; vector += 32) {
    a = addSquares(a, widened(vector));
    b = addSquares(b, widened(vector + 8));
    c = addSquares(c, widened(vector + 16));
    d = addSquares(d, widened(vector + 24));
  }
  a = f64x2.add(f64x2.add(a, b), f64x2.add(c, d));
  let sum = f64x2.extract_lane(a, 0) + f64x2.extract_lane(a, 1);
  for (; vector < end; vector += 4) sum += <f64>load<f32>(vector) * <f64>load<f32>(vector);
  return sum;
}

/**
 * Adds to each sample's double in `squares` the squared norm of its gradient by a dense layer: ‖gradient‖² · (‖input‖²
 * + 1), where the 1 is the bias. `gradient` is that by the outputs, a column a sample, and `samples` holds the inputs,
 * a row a sample.
 */
export function addDenseSquares(
  gradient: usize,
  line: usize,
  samples: usize,
  count: i32,
  outputs: i32,
  inputs: i32,
  squares: usize,
): void {
  for (let sample = 0; sample < count; sample += 1, gradient += 4, samples += (<usize>inputs) << 2, squares += 8) {
    let sum: f64 = 0;
    for (let output = 0, at = gradient; output < outputs; output += 1, at += line) {
      sum += <f64>load<f32>(at) * <f64>load<f32>(at);
    }
    store<f64>(squares, load<f64>(squares) + sum * (squaredNorm(samples, inputs) + 1));
  }
}

/**
 * Adds each sample's gradient by a dense layer, times its factor, to the doubles `weightSums` and `biasSums`. All
 * values must be finite. `lists` has room for `count` + 1 entries an output, and `strip` for `stripBytes` a sample.
 * Zeros are added to up to 15 doubles behind `weightSums`.
 */
export function addOuterProducts(
  gradient: usize,
  line: usize,
  samples: usize,
  count: i32,
  outputs: i32,
  inputs: i32,
  factors: usize,
  weightSums: usize,
  biasSums: usize,
  lists: usize,
  strip: usize,
): void {
  listGradients(gradient, line, count, outputs, factors, biasSums, lists);
  for (let input: usize = 0; input < <usize>inputs; input += stripInputs) {
    widenStrip(samples + (input << 2), (<usize>inputs) << 2, count, min(stripInputs, <usize>inputs - input), strip);
    let into = weightSums + (input << 3);
    for (let output = 0, list = lists; output < outputs; output += 1, into += (<usize>inputs) << 3) {
      const next = <usize>load<u32>(list);
      addList(list + entryBytes, next, strip, into);
      list = next;
    }
  }
}

/** Writes for each output an entry that says where its list ends, and then its weighted gradients that are not 0. */
function listGradients(
  gradient: usize,
  line: usize,
  count: i32,
  outputs: i32,
  factors: usize,
  biasSums: usize,
  list: usize,
): void {
  for (let output = 0; output < outputs; output += 1, gradient += line, biasSums += 8) {
    let entry = list + entryBytes;
    let sum: f64 = 0;
    for (let sample: usize = 0; sample < <usize>count; sample += 1) {
      const weighted = <f64>load<f32>(gradient + (sample << 2)) * load<f64>(factors + (sample << 3));
      sum += weighted;
      store<u32>(entry, <u32>(sample * stripBytes));
      store<f64>(entry, weighted, 8);
      entry += <usize>(weighted !== 0) * entryBytes;
    }
    store<f64>(biasSums, load<f64>(biasSums) + sum);
    store<u32>(list, <u32>entry);
    list = entry;
  }
}

/** Copies the same inputs of all samples side by side, and fills up with zeros. */
function widenStrip(from: usize, width: usize, count: i32, inputs: usize, into: usize): void {
  for (let sample = 0; sample < count; sample += 1, from += width, into += stripBytes) {
    if (inputs < stripInputs) {
      for (let at: usize = 0; at < stripInputs; at += 1) {
        store<f64>(into + (at << 3), at < inputs ? <f64>load<f32>(from + (at << 2)) : 0);
      }
      continue;
    }
    v128.store(into, widened(from));
    v128.store(into, widened(from + 8), 16);
    v128.store(into, widened(from + 16), 32);
    v128.store(into, widened(from + 24), 48);
    v128.store(into, widened(from + 32), 64);
    v128.store(into, widened(from + 40), 80);
    v128.store(into, widened(from + 48), 96);
    v128.store(into, widened(from + 56), 112);
  }
}

/** Adds to 16 sums of one output. */
function addList(entry: usize, end: usize, strip: usize, into: usize): void {
  let sum0 = v128.load(into);
  let sum1 = v128.load(into, 16);
  let sum2 = v128.load(into, 32);
  let sum3 = v128.load(into, 48);
  let sum4 = v128.load(into, 64);
  let sum5 = v128.load(into, 80);
  let sum6 = v128.load(into, 96);
  let sum7 = v128.load(into, 112);
  for (; entry < end; entry += entryBytes) {
    const row = strip + <usize>load<u32>(entry);
    const factor = v128.load64_splat(entry, 8);
    sum0 = f64x2.add(sum0, f64x2.mul(factor, v128.load(row)));
    sum1 = f64x2.add(sum1, f64x2.mul(factor, v128.load(row, 16)));
    sum2 = f64x2.add(sum2, f64x2.mul(factor, v128.load(row, 32)));
    sum3 = f64x2.add(sum3, f64x2.mul(factor, v128.load(row, 48)));
    sum4 = f64x2.add(sum4, f64x2.mul(factor, v128.load(row, 64)));
    sum5 = f64x2.add(sum5, f64x2.mul(factor, v128.load(row, 80)));
    sum6 = f64x2.add(sum6, f64x2.mul(factor, v128.load(row, 96)));
    sum7 = f64x2.add(sum7, f64x2.mul(factor, v128.load(row, 112)));
  }
  v128.store(into, sum0);
  v128.store(into, sum1, 16);
  v128.store(into, sum2, 32);
  v128.store(into, sum3, 48);
  v128.store(into, sum4, 64);
  v128.store(into, sum5, 80);
  v128.store(into, sum6, 96);
  v128.store(into, sum7, 112);
}

/** sums += factor · vector */
export function addWidened(sums: usize, vector: usize, count: i32, factor: f64): void {
  const end = vector + ((<usize>count) << 2);
  const factors = f64x2.splat(factor);
  for (; vector + 8 <= end; vector += 8, sums += 16) {
    v128.store(sums, f64x2.add(v128.load(sums), f64x2.mul(factors, widened(vector))));
  }
  if (vector < end) store<f64>(sums, load<f64>(sums) + factor * <f64>load<f32>(vector));
}

/**
 * Rounds doubles to the nearest integer, two at a time. Adding 0 turns −0, which would tell the sign of a small sum,
 * into 0.
 */
export function roundSums(sums: usize, count: i32): void {
  for (const end = sums + ((<usize>count) << 3); sums < end; sums += 16) {
    v128.store(sums, f64x2.add(f64x2.nearest(v128.load(sums)), f64x2.splat(0)));
  }
}

/** into = factor · sums, as floats, two at a time. */
export function narrowSums(sums: usize, count: i32, factor: f64, into: usize): void {
  const factors = f64x2.splat(factor);
  for (const end = sums + ((<usize>count) << 3); sums < end; sums += 16, into += 8) {
    v128.store64_lane(into, f32x4.demote_f64x2_zero(f64x2.mul(factors, v128.load(sums))), 0);
  }
}
