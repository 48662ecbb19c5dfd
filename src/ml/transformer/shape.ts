/**
 * The dimensions of a decoder-only transformer, and what follows from them: its tensors, bytes and operations.
 *
 * A model is a row of layers. Layer 0 is the embedding, layers 1 to `blocks` are the blocks, and the last one is the
 * head.
 */

export const precisions = ['float32', 'int8', 'ternary'] as const;
export type Precision = (typeof precisions)[number];

export type TransformerShape = {
  /**
   * `gpt2`: learned positions, LayerNorm and GELU by tanh (Radford et al. 2019).
   * `llama`: rotary positions, RMSNorm and SwiGLU (Touvron et al. 2023).
   */
  readonly family: 'gpt2' | 'llama';
  readonly blocks: number;
  readonly width: number;
  readonly heads: number;
  /** Fewer than `heads` in grouped-query attention (Ainslie et al. 2023). */
  readonly keyValueHeads: number;
  readonly headWidth: number;
  /** The width of the hidden layer of the feed-forward network. */
  readonly hiddenWidth: number;
  readonly vocabulary: number;
  readonly contextTokens: number;
  readonly normEpsilon: number;
  /** Radians per position, `headWidth / 2` of them, with any scaling applied; empty for `gpt2`. */
  readonly rotaryFrequencies: readonly number[];
  /** Whether the head uses the embedding's table. */
  readonly isHeadTied: boolean;
  /** Whether each head's query and key pass an RMSNorm before they are rotated, as in Qwen3. */
  readonly normalisesHeads?: boolean;
  /** The layers whose blocks rotate nothing, as in SmolLM3. */
  readonly unrotatedLayers?: readonly number[];
  /** Whether the inputs of the matrices `output` and `down` pass an RMSNorm, as in BitNet (Wang et al. 2023). */
  readonly hasSubNorms?: boolean;
  /** Whether the gate of the feed-forward network is a squared ReLU (So et al. 2021) instead of SiLU. */
  readonly hasSquaredRelu?: boolean;
  /** Whether the blocks were trained with ternary weights and 8-bit inputs. They are then ternary in any precision. */
  readonly hasTernaryBlocks?: boolean;
};

/** The largest blob of weights. */
export const pieceBytesMax = 64 * 1024 * 1024;

/** One layer with its caches lies in one WebAssembly memory, of which the kernels address this much. */
export const layerMemoryBytesMax = 0xffff_0000;

/**
 * The kernels take matrices whose sides are padded with zeros to a multiple of this. It is also the group of an int8
 * scale.
 */
export const sideMultiple = 64;

/** Rounds the side of a matrix up to a multiple of `sideMultiple`. */
export const padded = (side: number): number => Math.ceil(side / sideMultiple) * sideMultiple;

/** The number of blocks, plus the embedding and the head. */
export const layerCount = (shape: TransformerShape): number => shape.blocks + 2;

export type MatrixName =
  | 'embedding'
  | 'positions'
  | 'head'
  | 'query'
  | 'key'
  | 'value'
  | 'output'
  | 'gate'
  | 'up'
  | 'down';
export type NormName =
  | 'attentionNorm'
  | 'feedForwardNorm'
  | 'finalNorm'
  | 'queryNorm'
  | 'keyNorm'
  | 'attentionSubNorm'
  | 'feedForwardSubNorm';

/** A matrix has a row for each output, and a bias. A norm has a weight and a bias. */
export type Part =
  | { readonly name: MatrixName; readonly rows: number; readonly columns: number; readonly precision: Precision }
  | { readonly name: NormName; readonly rows: number; readonly columns: null };

export type MatrixPart = Extract<Part, { readonly columns: number }>;

/**
 * The parts of a layer in the order of their bytes, in sections that never share a blob. As in BitNet b1.58 (Ma et al.
 * 2024), only the blocks of a ternary model are ternary; its tables are int8.
 */
export function sectionsOf(shape: TransformerShape, precision: Precision, layer: number): readonly (readonly Part[])[] {
  const { width, hiddenWidth, headWidth, family } = shape;
  const blockPrecision = shape.hasTernaryBlocks === true ? 'ternary' : precision;
  const matrix = (name: MatrixName, rows: number, columns: number, kept = blockPrecision): Part => ({
    name,
    rows,
    columns,
    precision: kept,
  });
  const norm = (name: NormName, rows = width): Part => ({ name, rows, columns: null });
  const table = (name: MatrixName): Part[] => [
    matrix(name, shape.vocabulary, width, precision === 'ternary' ? 'int8' : precision),
  ];
  const positions = family === 'gpt2' ? [[matrix('positions', shape.contextTokens, width, 'float32')]] : [];
  if (layer === 0) return [table('embedding'), ...positions];
  if (layer > shape.blocks) return [table(shape.isHeadTied ? 'embedding' : 'head'), [norm('finalNorm')]];
  const queryWidth = shape.heads * headWidth;
  const keyWidth = shape.keyValueHeads * headWidth;
  return [
    [
      norm('attentionNorm'),
      matrix('query', queryWidth, width),
      matrix('key', keyWidth, width),
      matrix('value', keyWidth, width),
      ...(shape.normalisesHeads === true ? [norm('queryNorm', headWidth), norm('keyNorm', headWidth)] : []),
      ...(shape.hasSubNorms === true ? [norm('attentionSubNorm', queryWidth)] : []),
      matrix('output', width, queryWidth),
      norm('feedForwardNorm'),
      ...(family === 'llama' ? [matrix('gate', hiddenWidth, width)] : []),
      matrix('up', hiddenWidth, width),
      ...(shape.hasSubNorms === true ? [norm('feedForwardSubNorm', hiddenWidth)] : []),
      matrix('down', width, hiddenWidth),
    ],
  ];
}

/** An int8 group has a float32 scale. A ternary matrix has one scale, padded to a cache line. */
export function weightBytes({ rows, columns, precision }: MatrixPart): number {
  const count = padded(rows) * padded(columns);
  return { float32: 4 * count, int8: count + (4 * count) / sideMultiple, ternary: count / 4 + 64 }[precision];
}

/** The weights, and then the bias in float32. */
export function partBytes(part: Part): number {
  return (part.columns === null ? 4 * padded(part.rows) : weightBytes(part)) + 4 * padded(part.rows);
}

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

/** The length of each blob of a layer. */
export function pieceLengths(shape: TransformerShape, precision: Precision, layer: number): number[] {
  return sectionsOf(shape, precision, layer).flatMap((section) => {
    const bytes = sum(section.map(partBytes));
    return Array.from({ length: Math.ceil(bytes / pieceBytesMax) }, (_, at) =>
      Math.min(pieceBytesMax, bytes - at * pieceBytesMax),
    );
  });
}

/**
 * The blobs of a layer together. A loaded block or head holds a second copy; the embedding reads its blobs in place.
 */
export function layerBytes(shape: TransformerShape, precision: Precision, layer: number): number {
  return sum(pieceLengths(shape, precision, layer));
}

/** Operations for one token that attends to `position` earlier ones. */
export function layerFlops(shape: TransformerShape, layer: number, position = 0): number {
  if (layer === 0) return shape.width;
  const products = sum(
    sectionsOf(shape, 'float32', layer)
      .flat()
      .map(({ rows, columns }) => 2 * rows * (columns ?? 1)),
  );
  return products + (layer > shape.blocks ? 0 : 4 * (position + 1) * shape.heads * shape.headWidth);
}

/** Keys and values of one token in one block. */
export const cacheBytesPerToken = (shape: TransformerShape): number => 2 * 4 * shape.keyValueHeads * shape.headWidth;

const greatest = {
  blocks: 256,
  width: 32_768,
  heads: 256,
  keyValueHeads: 256,
  headWidth: 512,
  hiddenWidth: 131_072,
  vocabulary: 1_048_576,
  contextTokens: 1_048_576,
} as const;

/** Why the kernels cannot compute a model, or null if they can. */
export function shapeProblem(shape: TransformerShape, precision: Precision): string | null {
  for (const [name, most] of Object.entries(greatest)) {
    const value = shape[name as keyof typeof greatest];
    if (!Number.isInteger(value) || value < 1 || value > most) {
      return `its ${name} is ${value}, not a whole number from 1 to ${most}`;
    }
  }
  const { width, headWidth, heads, keyValueHeads, rotaryFrequencies } = shape;
  if (width % 4 !== 0 || headWidth % 4 !== 0) {
    return `its width (${width}) and that of its heads (${headWidth}) must be multiples of 4`;
  }
  if (heads % keyValueHeads !== 0) return `its ${heads} heads cannot be divided among ${keyValueHeads} key-value heads`;
  if (!(shape.normEpsilon > 0 && shape.normEpsilon < 1)) {
    return `the epsilon of its norms is ${shape.normEpsilon}, not between 0 and 1`;
  }
  const wanted = shape.family === 'llama' ? headWidth / 2 : 0;
  if (rotaryFrequencies.length !== wanted || !rotaryFrequencies.every((one) => one >= 0 && one <= 16)) {
    return `it needs ${wanted} rotary frequencies from 0 to 16`;
  }
  const bytes = Math.max(...[0, 1, shape.blocks + 1].map((layer) => layerBytes(shape, precision, layer)));
  const room = layerMemoryBytesMax - 512 * 1024 * 1024;
  return bytes > room ? `one of its layers has ${bytes} bytes in ${precision}, and a layer may have ${room}` : null;
}
