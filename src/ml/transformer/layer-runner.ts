/**
 * Computes the steps of `inference/forward`, and keeps layers and key-value caches between them.
 *
 * A cache is kept under the digest of its token prefix, together with the digests of the weights and of all its inputs.
 * The prefix alone would not do: an upstream node could name an honest prefix with forged activations, and later
 * requests would get their keys and values.
 *
 * Virtual time is charged for the new tokens only, regardless of the caches. A bad request is refused without its
 * batch. Lack of memory fails the task on a live node, but crashes a simulation, whose trace must not depend on the
 * machine.
 */
import { present } from '../../kernel/assert.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import type { TaskContext } from '../../kernel/node/tasks.ts';
import { bytesOfFloats, floatsOfBytes } from '../floats.ts';
import { pageTokens } from './key-value-cache.ts';
import { Block, Embedding, Head } from './layers.ts';
import { LoadedLayers, type LayerLimits, type LoadedLayer } from './loaded-layers.ts';
import type { SpanWeights } from './manifest.ts';
import { copyRows, withRows, type Rows } from './past.ts';
import { sampleToken } from './sampling.ts';
import { Sequence, Sequences, type SequenceLimits } from './sequences.ts';
import { cacheBytesPerToken, pieceLengths } from './shape.ts';
import { activationsOf, addedRowsOf, earlierRowsOf, isFiniteRow, notFinite, refusalOf } from './step-rows.ts';
import type {
  ForwardInput,
  ForwardResult,
  LoadInput,
  MeasureInput,
  Past,
  StepRefusal,
  StepRequest,
  StepResult,
} from './task-inputs.ts';

export type RunnerLimits = LayerLimits & SequenceLimits;

/** What is loaded may exceed these by one span, and by the caches of one batch. */
const defaultLimits: RunnerLimits = {
  layerBytesMax: 4 * 1024 * 1024 * 1024,
  layersMax: 512,
  cacheBytesMax: 256 * 1024 * 1024,
  sequencesMax: 256,
  pagesPerBlockMax: Infinity,
};

/** Rows whose logits exist at one time. One row's take up to 4 MiB. */
const headRowsMax = 32;

/** A request that has passed its checks. */
interface Step {
  readonly request: StepRequest;
  readonly added: Uint8Array;
  /** All inputs, the new ones included. */
  readonly inputs: Rows;
  readonly past: Past;
  /** What comes out for the new tokens, or enters the head. */
  rows: readonly Float32Array[];
  readonly tokens: number[];
}

export class LayerRunner {
  readonly layers: LoadedLayers;
  readonly sequences: Sequences;
  /** Tokens that went through a span so far, those of rebuilt caches included. */
  tokensComputed = 0;

  constructor(limits: Partial<RunnerLimits> = {}) {
    this.sequences = new Sequences({ ...defaultLimits, ...limits });
    this.layers = new LoadedLayers({ ...defaultLimits, ...limits }, (layer) => this.sequences.dropThoseOf(layer));
  }

  forward({ span, requests, inlineBytesMax }: ForwardInput, context: TaskContext): ForwardResult {
    const loaded = this.layers.of(span, context);
    const last = loaded.at(-1)!.layer;
    const head = last instanceof Head ? last : undefined;
    const begun = requests.map((request) => refusalOf(span, request) ?? begin(span, request, context));
    const steps = begun.filter((step): step is Step => 'request' in step);
    this.#advance(span, head === undefined ? loaded : loaded.slice(0, -1), steps, context);
    const failed = new Set(steps.filter(({ rows }) => !rows.every(isFiniteRow)));
    if (head !== undefined) {
      drawTokens(
        head,
        steps.filter((step) => !failed.has(step)),
        failed,
      );
    }
    return {
      steps: begun.map((step): StepResult | StepRefusal => {
        if (!('request' in step)) return step;
        if (failed.has(step)) return notFinite;
        const { request, past, rows, tokens } = step;
        const digests = request.digests === true ? rows.map((row) => digestOf(row, context)) : [];
        return {
          past,
          tokens,
          digests,
          activations: head === undefined ? activationsOf(joinRows(rows), inlineBytesMax, context) : [],
        };
      }),
    };
  }

  /** Fills in the rows of the steps. */
  #advance(span: SpanWeights, layers: readonly LoadedLayer[], steps: readonly Step[], context: TaskContext): void {
    const ids = layers.map(({ id }) => id).join(' ');
    const keyOf = ({ prefix, inputs }: Past): string =>
      `${span.shape.width} ${ids}/${inputs.map(({ blob }) => blob).join('')}/${prefix}`;
    const takeKnown = (step: Step): boolean => {
      const known = this.sequences.find(keyOf(step.past));
      if (known !== undefined) step.rows = known.rows.slice(step.request.position, step.past.tokens);
      return known !== undefined;
    };
    const unknown = steps.filter((step) => !takeKnown(step));
    // Equal requests are computed once. Otherwise all but one would rebuild their caches at every step.
    const open = [...new Map(unknown.map((step) => [keyOf(step.past), step])).values()];
    const inUse = new Set<Sequence>();
    try {
      const sequences = open.map(({ request: { past, position } }) => {
        const earlier = past === null ? undefined : this.sequences.find(keyOf(past));
        const canGoOn = earlier !== undefined && !inUse.has(earlier);
        const sequence = canGoOn ? earlier : this.sequences.add(newSequence(span, layers));
        if (sequence.rows.length > position) this.sequences.truncate(sequence, position);
        inUse.add(sequence);
        return sequence;
      });
      this.sequences.makeRoom(new Map(sequences.map((sequence, at) => [sequence, open[at]!.past.tokens])));
      const inputs = open.map((step, at) => inputsFrom(sequences[at]!.rows.length, step, context));
      throughLayers(layers, sequences, inputs).forEach((output, at) => {
        const rows = rowsOf(output, span.shape.width);
        this.sequences.extend(sequences[at]!, rows, keyOf(open[at]!.past));
        this.tokensComputed += rows.length;
      });
      unknown.forEach(takeKnown);
    } catch (error) {
      // Some blocks may have taken the step and others not.
      for (const sequence of inUse) this.sequences.drop(sequence);
      throw error;
    }
  }

  load({ span, cacheTokens }: LoadInput, context: TaskContext): void {
    const { ownThread } = context;
    if (ownThread !== undefined) {
      if (this.layers.keepOnly(span)) ownThread.dropped();
      if (cacheTokens !== undefined) this.sequences.limits = computeSequenceLimits(span, cacheTokens);
    }
    const loadsBefore = this.layers.loads;
    if (span.layers.length > 0) this.layers.of(span, context);
    // The thread's copies of the blobs are garbage now.
    if (this.layers.loads > loadsBefore) ownThread?.dropped();
  }

  /** The time of a block does not depend on its weights. */
  measure({ shape, precision, tokens }: MeasureInput, { ownThread }: TaskContext): void {
    const zeros = pieceLengths(shape, precision, 1).map((bytes) => ({ blob: 'zeros', bytes }));
    const span = { shape, precision, from: 1, layers: [zeros] };
    const layers = this.layers.of(span, { read: ({ bytes }) => new Uint8Array(bytes), ownThread });
    const sequence = this.sequences.add(newSequence(span, layers));
    try {
      const row = bytesOfFloats(new Float32Array(shape.width).fill(1));
      for (let token = 0; token < tokens; token += 1) throughLayers(layers, [sequence], [row]);
    } finally {
      this.sequences.drop(sequence);
    }
  }
}

function begin(span: SpanWeights, request: StepRequest, context: TaskContext): Step | StepRefusal {
  const added = addedRowsOf(request, context);
  if (!(added instanceof Uint8Array)) return added;
  const inputs = withRows(earlierRowsOf(span, request), request.position, added, context);
  const past = {
    prefix: request.prefix,
    tokens: inputs.count,
    inputs: inputs.blobs,
    from: span.from,
    to: span.from + span.layers.length,
  };
  return { request, added, inputs, past, rows: [], tokens: [] };
}

const blocksOf = (layers: readonly LoadedLayer[]): Block[] =>
  layers.map(({ layer }) => layer).filter((layer) => layer instanceof Block);

function newSequence({ shape }: SpanWeights, layers: readonly LoadedLayer[]): Sequence {
  const caches = blocksOf(layers).map((block) => block.newCache());
  return new Sequence(layers, caches, bytesPerToken(shape, caches.length));
}

/** Keys and values, the row that comes out, and the key of the step. */
const bytesPerToken = (shape: SpanWeights['shape'], blocks: number): number =>
  blocks * cacheBytesPerToken(shape) + 4 * shape.width + 512;

/** Beyond the promised tokens, because a sequence leaves half of its last page empty on average. */
const sparePages = 16;

function computeSequenceLimits({ shape, layers }: SpanWeights, cacheTokens: number): SequenceLimits {
  const pagesPerBlockMax = Math.ceil(cacheTokens / pageTokens) + sparePages;
  const sequencesMax = Math.max(128, pagesPerBlockMax);
  return { cacheBytesMax: cacheTokens * bytesPerToken(shape, layers.length), sequencesMax, pagesPerBlockMax };
}

/** The inputs of a step from the first token that its cache lacks. */
function inputsFrom(first: number, { request, added, inputs }: Step, context: TaskContext): Uint8Array {
  if (first === request.position) return added;
  const bytes = new Uint8Array((inputs.count - first) * inputs.rowBytes);
  copyRows(inputs, first, inputs.count, bytes, context);
  return bytes;
}

/** Each block takes the whole batch at once, so that its weights are read from memory once. */
function throughLayers(
  layers: readonly LoadedLayer[],
  sequences: readonly Sequence[],
  inputs: readonly Uint8Array[],
): Float32Array[] {
  if (sequences.length === 0) return [];
  const first = layers[0]?.layer;
  const entering = inputs.map((bytes, at) =>
    first instanceof Embedding
      ? first.embed([...new Int32Array(bytes.buffer)], sequences[at]!.rows.length)
      : floatsOfBytes(bytes),
  );
  return blocksOf(layers).reduce(
    (batch, block, index) =>
      block.forward(batch.map((activations, at) => ({ cache: sequences[at]!.caches[index]!, activations }))),
    entering,
  );
}

function drawTokens(head: Head, steps: readonly Step[], failed: Set<Step>): void {
  const draws = steps.flatMap((step) => {
    const {
      request: { draw },
      rows,
      past,
    } = step;
    if (draw === undefined) return [];
    const firstDrawn = past.tokens - draw.last + 1;
    return rows
      .slice(rows.length - draw.last)
      .map((row, at) => ({ step, row, sampling: draw.sampling, position: firstDrawn + at }));
  });
  for (let first = 0; first < draws.length; first += headRowsMax) {
    const some = draws.slice(first, first + headRowsMax);
    head.logits(some.map(({ row }) => row)).forEach((logits, at) => {
      const { step, sampling, position } = some[at]!;
      if (isFiniteRow(logits)) step.tokens.push(sampleToken(logits, sampling, position));
      else failed.add(step);
    });
  }
}

/** Copies, because a view would keep the rows that a rollback drops. */
function rowsOf(values: Float32Array, width: number): Float32Array[] {
  return Array.from({ length: values.length / width }, (_, row) => values.slice(row * width, (row + 1) * width));
}

function joinRows(rows: readonly Float32Array[]): Uint8Array {
  const whole = new Float32Array(rows.length * rows[0]!.length);
  rows.forEach((row, at) => whole.set(row, at * row.length));
  return bytesOfFloats(whole);
}

function digestOf(row: Float32Array, context: TaskContext): string {
  const sha256 = present(context.sha256, 'the SHA-256 of the platform');
  const bytes = bytesOfFloats(row);
  return sha256.hex?.(bytes) ?? toHex(sha256(bytes));
}
