/**
 * The arithmetic of models of layers, in AssemblyScript. `npm run assembly` compiles it into
 * src/ml/training/layer-kernels.ts.
 *
 * A batch is a matrix with a row for each value of a sample and a column for each sample, so every layer works on four
 * samples at once. `line` is the length of a row in bytes, a multiple of 32. Spare columns hold finite values, and
 * their gradients are 0.
 *
 * `windows` lists for each of the `places` of an output channel the `area` rows of an input channel that it sees, with
 * −1 for padding. `plane` is the size of an input channel in bytes.
 */
import { multiply, multiplyColumns, turn } from './dense-network';

function total(four: v128): f32 {
  return (
    f32x4.extract_lane(four, 0) +
    f32x4.extract_lane(four, 1) +
    f32x4.extract_lane(four, 2) +
    f32x4.extract_lane(four, 3)
  );
}

function copyRow(into: usize, from: usize, line: usize): void {
  for (let at: usize = 0; at < line; at += 32) {
    v128.store(into + at, v128.load(from + at));
    v128.store(into + at, v128.load(from + at, 16), 16);
  }
}

function addTo(into: usize, four: v128): void {
  v128.store(into, f32x4.add(v128.load(into), four));
}

/** Writes the sum of each row. */
export function sumRows(matrix: usize, rows: usize, line: usize, into: usize): void {
  for (let row: usize = 0; row < rows; row += 1) {
    let sum = f32x4.splat(0);
    for (const end = matrix + line; matrix < end; matrix += 16) sum = f32x4.add(sum, v128.load(matrix));
    store<f32>(into + (row << 2), total(sum));
  }
}

/** into = left · right, element by element. */
export function multiplyEach(left: usize, right: usize, into: usize, bytes: usize): void {
  for (let at: usize = 0; at < bytes; at += 16) {
    v128.store(into + at, f32x4.mul(v128.load(left + at), v128.load(right + at)));
  }
}

/** Copies what one window sees in all channels into `patch`, which stays in the cache. */
function gather(
  input: usize,
  channels: usize,
  plane: usize,
  seen: usize,
  area: usize,
  line: usize,
  patch: usize,
): void {
  for (let channel: usize = 0; channel < channels; channel += 1, input += plane) {
    for (let tap: usize = 0; tap < area; tap += 1, patch += line) {
      const row = load<i32>(seen + (tap << 2));
      if (row < 0) memory.fill(patch, 0, line);
      else inline.always(copyRow(patch, input + <usize>row * line, line));
    }
  }
}

/** Adds a patch to the rows that `gather` takes it from. */
function scatter(
  input: usize,
  channels: usize,
  plane: usize,
  seen: usize,
  area: usize,
  line: usize,
  patch: usize,
): void {
  for (let channel: usize = 0; channel < channels; channel += 1, input += plane) {
    for (let tap: usize = 0; tap < area; tap += 1, patch += line) {
      const row = load<i32>(seen + (tap << 2));
      if (row < 0) continue;
      const into = input + <usize>row * line;
      for (let at: usize = 0; at < line; at += 16) inline.always(addTo(into + at, v128.load(patch + at)));
    }
  }
}

/** A convolution without its bias: one matrix product for each place. `slice` has room for a row a filter. */
export function filter(
  input: usize,
  channels: usize,
  plane: usize,
  windows: usize,
  places: usize,
  area: usize,
  line: usize,
  weights: usize,
  filters: usize,
  patch: usize,
  slice: usize,
  output: usize,
): void {
  const taps = channels * area;
  for (let place: usize = 0; place < places; place += 1, windows += area << 2) {
    gather(input, channels, plane, windows, area, line, patch);
    multiply(weights, taps << 2, 4, patch, slice, <i32>filters, <i32>taps, line);
    for (let row: usize = 0; row < filters; row += 1) {
      inline.always(copyRow(output + (row * places + place) * line, slice + row * line, line));
    }
  }
}

/**
 * Writes the gradient by the weights to `sums`, as [taps, filters], and that by the input unless `inputGradient` is 0.
 * In `slice`, `turned` and `sums` the number of filters is rounded up to a multiple of eight.
 */
export function filterBack(
  input: usize,
  channels: usize,
  plane: usize,
  windows: usize,
  places: usize,
  area: usize,
  line: usize,
  weights: usize,
  filters: usize,
  patch: usize,
  slice: usize,
  gradient: usize,
  turned: usize,
  sums: usize,
  inputGradient: usize,
): void {
  const taps = channels * area;
  const width = ((filters + 7) & ~7) << 2;
  const columns = <i32>(line >> 2);
  memory.fill(sums, 0, taps * width);
  if (inputGradient !== 0) memory.fill(inputGradient, 0, channels * plane);
  for (let place: usize = 0; place < places; place += 1, windows += area << 2) {
    for (let row: usize = 0; row < filters; row += 1) {
      inline.always(copyRow(slice + row * line, gradient + (row * places + place) * line, line));
    }
    turn(slice, <i32>(width >> 2), columns, turned);
    gather(input, channels, plane, windows, area, line, patch);
    for (let at: usize = 0; at < width; at += 32) {
      multiplyColumns(patch, line, 4, turned + at, width, sums + at, width, <i32>taps, columns);
    }
    if (inputGradient === 0) continue;
    multiply(weights, 4, taps << 2, slice, patch, <i32>taps, <i32>filters, line);
    scatter(inputGradient, channels, plane, windows, area, line, patch);
  }
}

/** Max pooling, which notes in `winners` the first of the largest rows; average pooling where `winners` is 0. */
export function pool(
  input: usize,
  channels: usize,
  plane: usize,
  windows: usize,
  places: usize,
  area: usize,
  line: usize,
  winners: usize,
  output: usize,
): void {
  for (let channel: usize = 0, at: usize = 0; channel < channels; channel += 1, input += plane) {
    for (let place: usize = 0; place < places; place += 1) {
      for (let column: usize = 0; column < line; column += 16, at += 16) {
        let result = f32x4.splat(winners === 0 ? 0 : -Infinity);
        let winner = i32x4.splat(-1);
        for (let tap: usize = 0; tap < area; tap += 1) {
          const row = load<i32>(windows + ((place * area + tap) << 2));
          if (row < 0) continue;
          const value = v128.load(input + <usize>row * line + column);
          winner = v128.bitselect(i32x4.splat(row), winner, f32x4.gt(value, result));
          result = winners === 0 ? f32x4.add(result, value) : f32x4.pmax(value, result);
        }
        if (winners === 0) result = f32x4.div(result, f32x4.splat(<f32>area));
        else v128.store(winners + at, winner);
        v128.store(output + at, result);
      }
    }
  }
}

export function poolBack(
  into: usize,
  channels: usize,
  plane: usize,
  windows: usize,
  places: usize,
  area: usize,
  line: usize,
  winners: usize,
  gradient: usize,
): void {
  const share = f32x4.splat(1 / <f32>area);
  for (let channel: usize = 0, at: usize = 0; channel < channels; channel += 1, into += plane) {
    memory.fill(into, 0, plane);
    for (let place: usize = 0; place < places; place += 1, at += line) {
      for (let tap: usize = 0; tap < area; tap += 1) {
        const row = load<i32>(windows + ((place * area + tap) << 2));
        if (row < 0) continue;
        for (let column: usize = 0; column < line; column += 16) {
          const given = v128.load(gradient + at + column);
          const part =
            winners === 0
              ? f32x4.mul(given, share)
              : v128.and(given, i32x4.eq(v128.load(winners + at + column), i32x4.splat(row)));
          inline.always(addTo(into + <usize>row * line + column, part));
        }
      }
    }
  }
}

/** sum · x + term: one step of Horner's rule. */
function horner(sum: v128, x: v128, term: f32): v128 {
  return f32x4.add(f32x4.mul(sum, x), f32x4.splat(term));
}

/**
 * e^x as 2^n · e^r, with Taylor's series for |r| ≤ ln 2 / 2. Arguments are held within ±30, where activations are
 * saturated.
 */
function exponential(given: v128): v128 {
  const x = f32x4.pmin(f32x4.pmax(given, f32x4.splat(-30)), f32x4.splat(30));
  const n = f32x4.nearest(f32x4.mul(x, f32x4.splat(<f32>Math.LOG2E)));
  // ln 2 in two parts, of which the first multiplies exactly.
  const r = f32x4.add(
    f32x4.sub(x, f32x4.mul(n, f32x4.splat(<f32>355 / 512))),
    f32x4.mul(n, f32x4.splat(2.121_944_4e-4)),
  );
  let sum = horner(horner(horner(f32x4.splat(<f32>1 / 720), r, <f32>1 / 120), r, <f32>1 / 24), r, <f32>1 / 6);
  sum = horner(horner(horner(sum, r, 0.5), r, 1), r, 1);
  return f32x4.mul(sum, i32x4.shl(i32x4.add(i32x4.trunc_sat_f32x4_s(n), i32x4.splat(127)), 23));
}

function logistic(x: v128): v128 {
  return f32x4.div(f32x4.splat(1), f32x4.add(f32x4.splat(1), exponential(f32x4.neg(x))));
}

/**
 * into = values where the input is above 0, and leak · values elsewhere: a ReLU of the input itself, or its gradient.
 */
export function rectify(input: usize, values: usize, into: usize, bytes: usize, leak: f32): void {
  const leaks = f32x4.splat(leak);
  for (let at: usize = 0; at < bytes; at += 16) {
    const value = v128.load(values + at);
    v128.store(
      into + at,
      v128.bitselect(value, f32x4.mul(value, leaks), f32x4.gt(v128.load(input + at), f32x4.splat(0))),
    );
  }
}

// Each smooth activation writes its values and its slopes.

export function sigmoid(input: usize, output: usize, slopes: usize, bytes: usize): void {
  for (let at: usize = 0; at < bytes; at += 16) {
    const y = logistic(v128.load(input + at));
    v128.store(output + at, y);
    v128.store(slopes + at, f32x4.mul(y, f32x4.sub(f32x4.splat(1), y)));
  }
}

export function tanh(input: usize, output: usize, slopes: usize, bytes: usize): void {
  const two = f32x4.splat(2);
  for (let at: usize = 0; at < bytes; at += 16) {
    const y = horner(logistic(f32x4.mul(v128.load(input + at), two)), two, -1);
    v128.store(output + at, y);
    v128.store(slopes + at, horner(f32x4.neg(y), y, 1));
  }
}

export function silu(input: usize, output: usize, slopes: usize, bytes: usize): void {
  for (let at: usize = 0; at < bytes; at += 16) {
    const x = v128.load(input + at);
    const gate = logistic(x);
    v128.store(output + at, f32x4.mul(x, gate));
    v128.store(slopes + at, f32x4.mul(gate, horner(f32x4.sub(f32x4.splat(1), gate), x, 1)));
  }
}

export function elu(input: usize, output: usize, slopes: usize, bytes: usize): void {
  const one = f32x4.splat(1);
  for (let at: usize = 0; at < bytes; at += 16) {
    const x = v128.load(input + at);
    const power = exponential(x);
    const positive = f32x4.gt(x, f32x4.splat(0));
    v128.store(output + at, v128.bitselect(x, f32x4.sub(power, one), positive));
    v128.store(slopes + at, v128.bitselect(one, power, positive));
  }
}

/** x · Φ(x), with Φ by formula 26.2.17 of Abramowitz and Stegun. */
export function gelu(input: usize, output: usize, slopes: usize, bytes: usize): void {
  const one = f32x4.splat(1);
  for (let at: usize = 0; at < bytes; at += 16) {
    const x = v128.load(input + at);
    const density = f32x4.mul(exponential(f32x4.mul(f32x4.mul(x, x), f32x4.splat(-0.5))), f32x4.splat(0.398_942_28));
    const t = f32x4.div(one, horner(f32x4.splat(0.231_641_9), f32x4.abs(x), 1));
    let sum = horner(horner(f32x4.splat(1.330_274_429), t, -1.821_255_978), t, 1.781_477_937);
    sum = horner(horner(sum, t, -0.356_563_782), t, 0.319_381_53);
    const tail = f32x4.mul(density, f32x4.mul(sum, t));
    const below = v128.bitselect(f32x4.sub(one, tail), tail, f32x4.gt(x, f32x4.splat(0)));
    v128.store(output + at, f32x4.mul(x, below));
    v128.store(slopes + at, f32x4.add(below, f32x4.mul(x, density)));
  }
}

/**
 * Writes 0 with probability `share`, and else 1 / (1 − share). Draws are MurmurHash3's finaliser over a counter from
 * `seed`.
 */
export function drawMask(into: usize, bytes: usize, seed: u32, share: f64): void {
  const bound = i32x4.splat(<u32>(share * 4_294_967_296));
  const kept = f32x4.splat(<f32>(1 / (1 - share)));
  let counter = i32x4.add(i32x4.splat(seed), i32x4(0, 1, 2, 3));
  for (let at: usize = 0; at < bytes; at += 16, counter = i32x4.add(counter, i32x4.splat(4))) {
    let bits = i32x4.mul(counter, i32x4.splat(0x9e37_79b9));
    bits = i32x4.mul(v128.xor(bits, i32x4.shr_u(bits, 16)), i32x4.splat(0x85eb_ca6b));
    bits = i32x4.mul(v128.xor(bits, i32x4.shr_u(bits, 13)), i32x4.splat(0xc2b2_ae35));
    v128.store(into + at, v128.and(kept, i32x4.ge_u(v128.xor(bits, i32x4.shr_u(bits, 16)), bound)));
  }
}

/**
 * Turns sums over `rows` into means. Unless `pooled` is 0, the first `filled` columns get the mean of the first
 * `pooled`.
 */
function average(sums: usize, rows: usize, line: usize, pooled: usize, filled: usize): void {
  for (let at = sums; at < sums + line; at += 16) v128.store(at, f32x4.div(v128.load(at), f32x4.splat(<f32>rows)));
  if (pooled === 0) return;
  let sum: f64 = 0;
  for (let column: usize = 0; column < pooled; column += 1) sum += load<f32>(sums + (column << 2));
  const mean = <f32>(sum / <f64>pooled);
  for (let column: usize = 0; column < filled; column += 1) store<f32>(sums + (column << 2), mean);
}

/** Writes a row of means and a row of variances: of each column, or of the first `pooled` columns together. */
export function measure(input: usize, rows: usize, line: usize, pooled: usize, moments: usize): void {
  const end = input + rows * line;
  memory.fill(moments, 0, 2 * line);
  for (let row = input; row < end; row += line) {
    for (let at: usize = 0; at < line; at += 16) inline.always(addTo(moments + at, v128.load(row + at)));
  }
  average(moments, rows, line, pooled, line >> 2);
  for (let row = input; row < end; row += line) {
    for (let at: usize = 0; at < line; at += 16) {
      const distance = f32x4.sub(v128.load(row + at), v128.load(moments + at));
      inline.always(addTo(moments + line + at, f32x4.mul(distance, distance)));
    }
  }
  average(moments + line, rows, line, pooled, line >> 2);
}

/** into = (input − mean) / √(variance + 10⁻⁵). The variances of `moments` become these factors. */
export function standardise(input: usize, rows: usize, line: usize, moments: usize, into: usize): void {
  const factors = moments + line;
  for (let at = factors; at < factors + line; at += 16) {
    v128.store(at, f32x4.div(f32x4.splat(1), f32x4.sqrt(f32x4.add(v128.load(at), f32x4.splat(1e-5)))));
  }
  for (let row: usize = 0; row < rows * line; row += line) {
    for (let at: usize = 0; at < line; at += 16) {
      v128.store(
        into + row + at,
        f32x4.mul(f32x4.sub(v128.load(input + row + at), v128.load(moments + at)), v128.load(factors + at)),
      );
    }
  }
}

/**
 * Takes a gradient back through `standardise`, in place, and through `measure` if `measured`. `sums` has room for two
 * rows.
 */
export function standardiseBack(
  gradient: usize,
  standard: usize,
  rows: usize,
  line: usize,
  pooled: usize,
  measured: bool,
  moments: usize,
  sums: usize,
): void {
  memory.fill(sums, 0, 2 * line);
  const summed: usize = measured ? rows * line : 0;
  for (let row: usize = 0; row < summed; row += line) {
    for (let at: usize = 0; at < line; at += 16) {
      const given = v128.load(gradient + row + at);
      inline.always(addTo(sums + at, given));
      inline.always(addTo(sums + line + at, f32x4.mul(given, v128.load(standard + row + at))));
    }
  }
  average(sums, rows, line, pooled, pooled);
  average(sums + line, rows, line, pooled, pooled);
  for (let row: usize = 0; row < rows * line; row += line) {
    for (let at: usize = 0; at < line; at += 16) {
      const common = f32x4.add(
        v128.load(sums + at),
        f32x4.mul(v128.load(sums + line + at), v128.load(standard + row + at)),
      );
      v128.store(
        gradient + row + at,
        f32x4.mul(f32x4.sub(v128.load(gradient + row + at), common), v128.load(moments + line + at)),
      );
    }
  }
}

/** output = weight · input + bias, where `count` weights take turns and each serves `span` bytes. */
export function rescale(
  input: usize,
  bytes: usize,
  span: usize,
  count: usize,
  weights: usize,
  biases: usize,
  output: usize,
): void {
  for (let at: usize = 0, index: usize = 0; at < bytes; index = (index + 4) % (count << 2)) {
    const weight = v128.load32_splat(weights + index);
    const bias = v128.load32_splat(biases + index);
    for (const end = at + span; at < end; at += 16) {
      v128.store(output + at, f32x4.add(f32x4.mul(v128.load(input + at), weight), bias));
    }
  }
}

/** Takes a gradient back through `rescale`, in place, and adds to the gradients by its weights and biases. */
export function rescaleBack(
  input: usize,
  bytes: usize,
  span: usize,
  count: usize,
  weights: usize,
  gradient: usize,
  byWeights: usize,
  byBiases: usize,
): void {
  for (let at: usize = 0, index: usize = 0; at < bytes; index = (index + 4) % (count << 2)) {
    const weight = v128.load32_splat(weights + index);
    let sum = f32x4.splat(0);
    let products = sum;
    for (const end = at + span; at < end; at += 16) {
      const given = v128.load(gradient + at);
      sum = f32x4.add(sum, given);
      products = f32x4.add(products, f32x4.mul(given, v128.load(input + at)));
      v128.store(gradient + at, f32x4.mul(given, weight));
    }
    store<f32>(byWeights + index, load<f32>(byWeights + index) + total(products));
    store<f32>(byBiases + index, load<f32>(byBiases + index) + total(sum));
  }
}
