/**
 * Weights in the order in which the kernels of tools/assembly/transformer.ts read them, rounded to a precision.
 *
 * The rows of a matrix lie in panels, column by column, so that each output is one sum in the order of the columns, for
 * one token as for many. All numbers are little-endian.
 */
import { assert } from '../../kernel/assert.ts';
import { ModelRefused } from '../models/model-refused.ts';
import {
  padded,
  partBytes,
  pieceBytesMax,
  sectionsOf,
  sideMultiple,
  weightBytes,
  type MatrixName,
  type MatrixPart,
  type NormName,
  type Part,
  type Precision,
  type TransformerShape,
} from './shape.ts';

export type TensorName = `${MatrixName | NormName}.${'weight' | 'bias'}`;

/**
 * A tensor of the layer that is being packed. A matrix is row-major with a row for each output, as in PyTorch's
 * `Linear`; queries and keys rotate their halves against each other, as in `transformers`. A bias that the model lacks
 * is undefined.
 */
export type TensorSource = (name: TensorName) => Float32Array | undefined;

const panelRows = 8;
/** An int8 panel is a row of groups: the levels of 64 columns, then a scale for each row. */
const groupBytes = panelRows * (sideMultiple + 4);
const ternaryPanelRows = 32;

/**
 * The blobs of one layer. Throws `ModelRefused` for a tensor that is missing, has the wrong length or is not finite.
 */
export function packLayer(
  shape: TransformerShape,
  precision: Precision,
  layer: number,
  tensorOf: TensorSource,
): Uint8Array[] {
  return sectionsOf(shape, precision, layer).flatMap((section) => {
    const bytes = new Uint8Array(section.reduce((sum, part) => sum + partBytes(part), 0));
    let at = 0;
    for (const part of section) {
      packPart(part, (name, length) => checked(tensorOf(name), length, `${name} of layer ${layer}`), bytes.buffer, at);
      at += partBytes(part);
    }
    if (bytes.length <= pieceBytesMax) return [bytes];
    const count = Math.ceil(bytes.length / pieceBytesMax);
    return Array.from({ length: count }, (_, piece) => bytes.slice(piece * pieceBytesMax, (piece + 1) * pieceBytesMax));
  });
}

function checked(values: Float32Array | undefined, length: number, called: string): Float32Array {
  if (values === undefined && called.includes('.bias')) return new Float32Array(0);
  if (values === undefined) throw new ModelRefused(`the tensor ${called} is missing`);
  if (values.length !== length) {
    throw new ModelRefused(`the tensor ${called} has ${values.length} values, and should have ${length}`);
  }
  const words = new Int32Array(values.buffer, values.byteOffset, length);
  for (let at = 0; at < length; at += 1) {
    if ((words[at]! & 0x7f80_0000) === 0x7f80_0000) {
      throw new ModelRefused(`the tensor ${called} holds ${values[at]} at index ${at}`);
    }
  }
  return values;
}

function packPart(
  part: Part,
  tensorOf: (name: TensorName, length: number) => Float32Array,
  into: ArrayBuffer,
  at: number,
): void {
  const weights = tensorOf(`${part.name}.weight`, part.rows * (part.columns ?? 1));
  if (part.columns === null) new Float32Array(into, at).set(weights);
  else ({ float32: packFloats, int8: packInt8, ternary: packTernary })[part.precision](part, weights, into, at);
  new Float32Array(into, at + partBytes(part) - 4 * padded(part.rows)).set(tensorOf(`${part.name}.bias`, part.rows));
}

function packFloats({ rows, columns }: MatrixPart, weights: Float32Array, into: ArrayBuffer, at: number): void {
  const floats = new Float32Array(into, at);
  for (let row = 0; row < rows; row += 1) {
    const from = row * columns;
    const to = floatIndex(row, columns);
    for (let column = 0; column < columns; column += 1) floats[to + column * panelRows] = weights[from + column]!;
  }
}

const floatIndex = (row: number, columns: number): number =>
  (row - (row % panelRows)) * padded(columns) + (row % panelRows);
const panelOffset = (row: number, columns: number): number =>
  Math.floor(row / panelRows) * (padded(columns) / sideMultiple) * groupBytes;
/** Two neighbouring columns lie side by side, for a dot product of pairs. */
const levelOffset = (row: number, column: number): number =>
  (column >> 1) * 2 * panelRows + 2 * (row % panelRows) + (column & 1);
const scaleOffset = (row: number): number => panelRows * sideMultiple + 4 * (row % panelRows);

/** Symmetric rounding to the nearest of 255 levels, by the greatest magnitude of each group: 8.5 bits a weight. */
function packInt8({ rows, columns }: MatrixPart, weights: Float32Array, into: ArrayBuffer, at: number): void {
  const levels = new Int8Array(into, at);
  const scales = new Float32Array(into, at);
  for (let row = 0; row < rows; row += 1) {
    for (
      let first = 0, group = panelOffset(row, columns);
      first < columns;
      first += sideMultiple, group += groupBytes
    ) {
      const from = row * columns + first;
      const count = Math.min(sideMultiple, columns - first);
      let most = 0;
      for (let column = 0; column < count; column += 1) {
        const magnitude = Math.abs(weights[from + column]!);
        if (magnitude > most) most = magnitude;
      }
      scales[(group + scaleOffset(row)) / 4] = most / 127;
      const factor = most === 0 ? 0 : 127 / most;
      // Truncation of a positive number rounds down, and is several times as fast as Math.round.
      for (let column = 0; column < count; column += 1) {
        levels[group + levelOffset(row, column)] = ((weights[from + column]! * factor + 128.5) | 0) - 128;
      }
    }
  }
}

/**
 * The mean magnitude, as in BitNet b1.58 (Ma et al. 2024, equations 1 to 3). A matrix that is ternary already keeps its
 * values.
 */
function ternaryScale(weights: Float32Array): number {
  let total = 0;
  let most = 0;
  let least = Infinity;
  for (let at = 0; at < weights.length; at += 1) {
    const magnitude = Math.abs(weights[at]!);
    total += magnitude;
    if (magnitude > most) most = magnitude;
    if (magnitude < least && magnitude > 0) least = magnitude;
  }
  return least === most ? most : Math.fround(total / weights.length);
}

/**
 * A 16-bit word holds one column of 8 rows, as digits in base 4: the weight plus 1, but in the highest digit the signed
 * weight.
 */
function packTernary(part: MatrixPart, weights: Float32Array, into: ArrayBuffer, at: number): void {
  const { rows, columns } = part;
  const words = new Int16Array(into, at, (padded(rows) * padded(columns)) / 8).fill(0b01_01_01_01_01_01_01);
  const scale = ternaryScale(weights);
  const half = scale / 2;
  for (let row = 0; row < rows; row += 1) {
    const first = Math.floor(row / ternaryPanelRows) * 4 * padded(columns) + 2 * (row % 4);
    const digit = 1 << (2 * ((row % ternaryPanelRows) >> 2));
    for (let column = 0; column < columns; column += 1) {
      const weight = weights[row * columns + column]!;
      words[first + (column >> 1) * 8 + (column & 1)]! += digit * (Number(weight > half) - Number(weight < -half));
    }
  }
  new Float32Array(into, at + weightBytes(part) - 4, 1)[0] = scale;
}

/** Adds one row of a packed table to `sum`. The table begins with the first of `pieces`. */
export function addRow(part: MatrixPart, pieces: readonly DataView[], row: number, sum: Float32Array): void {
  assert(part.precision !== 'ternary', 'a table is float32 or int8');
  const floatAt = (offset: number): number =>
    pieces[Math.floor(offset / pieceBytesMax)]!.getFloat32(offset % pieceBytesMax, true);
  const levelAt = (offset: number): number =>
    pieces[Math.floor(offset / pieceBytesMax)]!.getInt8(offset % pieceBytesMax);
  const { columns } = part;
  for (let column = 0; column < columns; column += 1) {
    if (part.precision === 'float32') sum[column]! += floatAt(4 * (floatIndex(row, columns) + column * panelRows));
    else {
      const group = panelOffset(row, columns) + Math.floor(column / sideMultiple) * groupBytes;
      sum[column]! += Math.fround(
        levelAt(group + levelOffset(row, column % sideMultiple)) * floatAt(group + scaleOffset(row)),
      );
    }
  }
}
