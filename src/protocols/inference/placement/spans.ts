/** Spans of layers, and what a span costs a server in memory and time. */
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { Manifest } from '../../../ml/transformer/manifest.ts';
import { cacheBytesPerToken, layerFlops } from '../../../ml/transformer/shape.ts';

/** The layers `[from, to)`; never empty. */
export type Span = { readonly from: number; readonly to: number };
export type Hop = Span & { readonly server: NodeId };

/** What a server has measured of itself. */
export type Figures = { readonly flopsPerSecond: number; readonly bitsPerSecond: number; readonly roundTripUs: Micros };

/** Running sums over the layers of a model: entry `n` is the cost of the first `n`. */
export type LayerCosts = {
  readonly count: number;
  readonly memoryBytes: readonly number[];
  readonly flops: readonly number[];
  /** The size of one token's activations. */
  readonly rowBytes: number;
};

export const includes = (span: Span | null, layer: number): boolean =>
  span !== null && span.from <= layer && layer < span.to;
export const isSameSpan = (a: Span | null, b: Span | null): boolean => a?.from === b?.from && a?.to === b?.to;
export const lengthOf = (span: Span | null): number => (span === null ? 0 : span.to - span.from);
export const layersOf = (span: Span | null): number[] =>
  Array.from({ length: lengthOf(span) }, (_, index) => span!.from + index);

export function overlapOf(a: Span | null, b: Span | null): Span | null {
  if (a === null || b === null) return null;
  const from = Math.max(a.from, b.from);
  const to = Math.min(a.to, b.to);
  return from < to ? { from, to } : null;
}

function runningSums(values: readonly number[]): number[] {
  const sums = [0];
  for (const value of values) sums.push(sums.at(-1)! + value);
  return sums;
}

/** Weights count twice, as blobs and loaded. Each block has room for the keys and values of `cacheTokens` tokens. */
export function layerCostsOf({ shape, layers }: Manifest, cacheTokens: number): LayerCosts {
  const cacheBytes = (layer: number): number =>
    layer >= 1 && layer <= shape.blocks ? cacheTokens * cacheBytesPerToken(shape) : 0;
  return {
    count: layers.length,
    memoryBytes: runningSums(
      layers.map((pieces, layer) => pieces.reduce((sum, { bytes }) => sum + 2 * bytes, cacheBytes(layer))),
    ),
    flops: runningSums(layers.map((_, layer) => layerFlops(shape, layer))),
    rowBytes: 4 * shape.width,
  };
}

export const memoryOf = ({ memoryBytes }: LayerCosts, span: Span | null): number =>
  span === null ? 0 : memoryBytes[span.to]! - memoryBytes[span.from]!;

/** The end of the longest span from `from` that fits; `from` itself if no layer does. */
export function reachOf(costs: LayerCosts, from: number, memoryBytes: number): number {
  let to = from;
  while (to < costs.count && costs.memoryBytes[to + 1]! - costs.memoryBytes[from]! <= memoryBytes) to += 1;
  return to;
}

/** One step of `tokens` tokens: a round trip, the activations there and back, and the arithmetic. */
export function stepUs({ flops, rowBytes }: LayerCosts, figures: Figures, { from, to }: Span, tokens = 1): Micros {
  const seconds = (flops[to]! - flops[from]!) / figures.flopsPerSecond + (2 * 8 * rowBytes) / figures.bitsPerSecond;
  return figures.roundTripUs + 1e6 * tokens * seconds;
}
