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

/** A row-major matrix whose weights are `scale` times −1, 0 or 1. */
export interface TernaryMatrix {
  /** 0, 1 and 2 stand for −1, 0 and 1. They begin at an address that is a multiple of 4. */
  readonly digits: Uint8Array;
  readonly scale: number;
}

/**
 * A tensor of the layer that is being packed. A matrix is row-major with a row for each output, as in PyTorch's
 * `Linear`; queries and keys rotate their halves against each other, as in `transformers`. A bias that the model lacks
 * is undefined. Only the blocks of a shape with `hasTernaryBlocks` take a `TernaryMatrix`.
 */
export type TensorSource = (name: TensorName) => Float32Array | TernaryMatrix | undefined;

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
      packPart(part, layer, tensorOf, bytes.buffer, at);
      at += partBytes(part);
    }
    if (bytes.length <= pieceBytesMax) return [bytes];
    const count = Math.ceil(bytes.length / pieceBytesMax);
    return Array.from({ length: count }, (_, piece) => bytes.slice(piece * pieceBytesMax, (piece + 1) * pieceBytesMax));
  });
}

function requireTensor(values: ReturnType<TensorSource>, length: number, called: string): Float32Array {
  if (values === undefined && called.includes('.bias')) return new Float32Array(0);
  if (values === undefined) throw new ModelRefused(`the tensor ${called} is missing`);
  assert(!('digits' in values), 'only a ternary part is given as digits');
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

function packPart(part: Part, layer: number, tensorOf: TensorSource, into: ArrayBuffer, at: number): void {
  const given = tensorOf(`${part.name}.weight`);
  const floats = (): Float32Array =>
    requireTensor(given, part.rows * (part.columns ?? 1), `${part.name}.weight of layer ${layer}`);
  if (part.columns === null) new Float32Array(into, at).set(floats());
  else if (part.precision === 'float32') packFloats(part, floats(), into, at);
  else if (part.precision === 'int8') packInt8(part, floats(), into, at);
  else if (given !== undefined && 'digits' in given) packTernary(part, given, into, at);
  else packTernary(part, roundToTernary(floats()), into, at);
  const bias = requireTensor(tensorOf(`${part.name}.bias`), part.rows, `${part.name}.bias of layer ${layer}`);
  new Float32Array(into, at + partBytes(part) - 4 * padded(part.rows)).set(bias);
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

function roundToTernary(weights: Float32Array): TernaryMatrix {
  const scale = ternaryScale(weights);
  const half = scale / 2;
  const digits = new Uint8Array(weights.length);
  for (let at = 0; at < weights.length; at += 1) {
    digits[at] = 1 + Number(weights[at]! > half) - Number(weights[at]! < -half);
  }
  return { digits, scale };
}

/** The digits of a matrix whose sides are padded with weights of 0. */
function padDigits({ rows, columns }: MatrixPart, digits: Uint8Array): Uint8Array {
  assert(digits.length === rows * columns, 'a ternary matrix has a digit for each weight');
  if (rows === padded(rows) && columns === padded(columns)) return digits;
  const all = new Uint8Array(padded(rows) * padded(columns)).fill(1);
  for (let row = 0; row < rows; row += 1) {
    all.set(digits.subarray(row * columns, (row + 1) * columns), row * padded(columns));
  }
  return all;
}

/**
 * A 16-bit word holds one column of 8 rows, as digits in base 4: the weight plus 1, but in the highest digit the signed
 * weight. These rows are every fourth one of a panel, so a panel has four lanes of words. The lanes take turns, with
 * the words of two columns each.
 *
 * A model has billions of digits, so each operation handles a quad: the digits of four columns, one in each byte.
 */
function packTernary(part: MatrixPart, matrix: TernaryMatrix, into: ArrayBuffer, at: number): void {
  const digits = padDigits(part, matrix.digits);
  const quads = new Int32Array(digits.buffer, digits.byteOffset, digits.length / 4);
  const quadsPerRow = padded(part.columns) / 4;
  const wordPairs = new Int32Array(into, at);
  const rowStep = 4 * quadsPerRow;
  const joinFourRows = (first: number): number =>
    quads[first]! |
    (quads[first + rowStep]! << 2) |
    (quads[first + 2 * rowStep]! << 4) |
    (quads[first + 3 * rowStep]! << 6);
  for (let panel = 0; panel < padded(part.rows) / ternaryPanelRows; panel += 1) {
    for (let lane = 0; lane < 4; lane += 1) {
      const from = (panel * ternaryPanelRows + lane) * quadsPerRow;
      const to = panel * 8 * quadsPerRow + lane;
      for (let quad = 0; quad < quadsPerRow; quad += 1) {
        const lowBytes = joinFourRows(from + quad);
        const highBytes = signHighestDigits(joinFourRows(from + quad + 4 * rowStep));
        wordPairs[to + 8 * quad] = spreadTwoBytes(lowBytes) | (spreadTwoBytes(highBytes) << 8);
        wordPairs[to + 8 * quad + 4] = spreadTwoBytes(lowBytes >> 16) | (spreadTwoBytes(highBytes >> 16) << 8);
      }
    }
  }
  new Float32Array(into, at + weightBytes(part) - 4, 1)[0] = matrix.scale;
}

/**
 * Subtracts 1 modulo 4 from the highest digit of each byte. Its low bit flips, and a low bit of 0 borrows from the high
 * bit.
 */
const signHighestDigits = (bytes: number): number => bytes ^ 0x4040_4040 ^ ((~bytes & 0x4040_4040) << 1);

/** Moves the two lowest bytes into the low bytes of two 16-bit words. */
const spreadTwoBytes = (bytes: number): number => (bytes & 0xff) | ((bytes & 0xff00) << 8);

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
