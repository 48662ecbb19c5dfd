/**
 * The layers that one thread has loaded, found by the digests of their weights. The least recently used ones go first.
 */
import { TaskRefused, type TaskContext } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { groupDigits } from '../../kernel/text/plain-words.ts';
import { Block, Embedding, Head } from './layers.ts';
import type { SpanWeights } from './manifest.ts';
import { layerCount, pieceLengths, shapeProblem } from './shape.ts';

export interface LoadedLayer {
  /** Short, and never given twice. */
  readonly id: number;
  readonly layer: Embedding | Block | Head;
  readonly bytes: number;
}

export interface LayerLimits {
  readonly layerBytesMax: number;
  /** Each layer reserves the address space of a WebAssembly memory, however small it is. */
  readonly layersMax: number;
}

const bytesOf = (pieces: readonly BlobRef[]): number => pieces.reduce((sum, { bytes }) => sum + bytes, 0);
const mebibytes = (bytes: number): string => `${groupDigits(Math.ceil(bytes / (1024 * 1024)))} MiB`;

export class LoadedLayers {
  readonly #limits: LayerLimits;
  readonly #forgotten: (layer: LoadedLayer) => void;
  readonly #byKey = new Map<string, LoadedLayer>();
  #bytes = 0;
  /** Layers loaded so far. */
  loads = 0;

  constructor(limits: LayerLimits, forgotten: (layer: LoadedLayer) => void) {
    this.#limits = limits;
    this.#forgotten = forgotten;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The layers of a span, which are loaded where they are missing. Throws `TaskRefused` or `ModelRefused`. */
  of(span: SpanWeights, context: Pick<TaskContext, 'read' | 'ownThread'>): LoadedLayer[] {
    const keys = keysOf(span);
    const found = keys.map((key) => this.#used(key));
    if (found.length > 0 && found.every((layer) => layer !== undefined)) return found;
    requireFitting(span);
    const missing = span.layers.filter((_, at) => found[at] === undefined);
    const bytes = bytesOf(missing.flat());
    const { layerBytesMax, layersMax } = this.#limits;
    const isFull = (): boolean => this.#bytes + bytes > layerBytesMax || this.#byKey.size + missing.length > layersMax;
    for (const key of this.#byKey.keys()) if (isFull() && !keys.includes(key)) this.#forget(key);
    const available = context.ownThread?.availableBytes() ?? Infinity;
    if (bytes > available) {
      throw new TaskRefused(
        `not enough memory: ${nameOf(span)} need ${mebibytes(bytes)} more, and ${mebibytes(available)} are free; ` +
          'give this node fewer layers, or use a lower precision',
      );
    }
    return keys.map((key, at) => this.#byKey.get(key) ?? this.#load(key, span, at, context));
  }

  /** Forgets every layer but those of the span, and tells whether there was any. */
  keepOnly(span: SpanWeights): boolean {
    const kept = keysOf(span);
    const others = [...this.#byKey.keys()].filter((key) => !kept.includes(key));
    for (const key of others) this.#forget(key);
    return others.length > 0;
  }

  #used(key: string): LoadedLayer | undefined {
    const loaded = this.#byKey.get(key);
    if (loaded !== undefined && this.#byKey.delete(key)) this.#byKey.set(key, loaded);
    return loaded;
  }

  #load(
    key: string,
    { shape, precision, from, layers }: SpanWeights,
    at: number,
    context: Pick<TaskContext, 'read'>,
  ): LoadedLayer {
    const Layer = from + at === 0 ? Embedding : from + at > shape.blocks ? Head : Block;
    const layer = new Layer(
      shape,
      precision,
      layers[at]!.map((ref) => context.read(ref)),
      from + at,
    );
    const loaded = { id: (this.loads += 1), layer, bytes: bytesOf(layers[at]!) };
    this.#byKey.set(key, loaded);
    this.#bytes += loaded.bytes;
    return loaded;
  }

  #forget(key: string): void {
    const loaded = this.#byKey.get(key)!;
    this.#byKey.delete(key);
    this.#bytes -= loaded.bytes;
    this.#forgotten(loaded);
  }
}

const nameOf = ({ from, layers }: SpanWeights): string => `layers ${from} to ${from + layers.length - 1}`;

/** Simulated nodes pass the same shape object at every step. */
const shapeTexts = new WeakMap<SpanWeights['shape'], string>();

function keysOf({ shape, precision, from, layers }: SpanWeights): string[] {
  let text = shapeTexts.get(shape);
  if (text === undefined) shapeTexts.set(shape, (text = JSON.stringify(shape, Object.keys(shape).sort())));
  return layers.map((pieces, at) => `${from + at} ${pieces.map(({ blob }) => blob).join(' ')} ${precision} ${text}`);
}

function requireFitting(span: SpanWeights): void {
  const { shape, precision, from, layers } = span;
  const problem = shapeProblem(shape, precision);
  if (problem !== null) throw new TaskRefused(`the model cannot be computed: ${problem}`);
  if (!Number.isInteger(from) || from < 0 || layers.length === 0 || from + layers.length > layerCount(shape)) {
    throw new TaskRefused(`the model has layers 0 to ${layerCount(shape) - 1}, not ${nameOf(span)}`);
  }
  layers.forEach((pieces, at) => {
    const found = pieces.map(({ bytes }) => bytes).join(' + ');
    const wanted = pieceLengths(shape, precision, from + at).join(' + ');
    if (found !== wanted) {
      throw new TaskRefused(`the weights of layer ${from + at} have ${found || 0} bytes, and should have ${wanted}`);
    }
  });
}
