/** A small random language model in a blob store, and requests that step through it as a server's do. */
import { runTask } from '../../../src/compute/inline-runner.ts';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { LayerRunner, type RunnerLimits } from '../../../src/ml/transformer/layer-runner.ts';
import type { SpanWeights } from '../../../src/ml/transformer/manifest.ts';
import { layerCount, type TransformerShape } from '../../../src/ml/transformer/shape.ts';
import type {
  ForwardInput,
  ForwardResult,
  Past,
  StepRequest,
  StepResult,
} from '../../../src/ml/transformer/task-inputs.ts';
import { layerTasks } from '../../../src/ml/transformer/tasks.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { randomLayer } from './random-transformer.ts';

export const smallShape: TransformerShape = {
  family: 'llama',
  blocks: 3,
  width: 16,
  heads: 2,
  keyValueHeads: 1,
  headWidth: 8,
  hiddenWidth: 32,
  vocabulary: 50,
  contextTokens: 1_100,
  normEpsilon: 1e-5,
  rotaryFrequencies: [1, 0.1, 0.01, 0.001],
  isHeadTied: false,
};

export class StoredModel {
  readonly blobs = new BlobStore(sha256Node);
  readonly whole: SpanWeights;

  constructor(shape = smallShape, seed = 1) {
    const layers = Array.from({ length: layerCount(shape) }, (_, layer) =>
      randomLayer(shape, 'float32', layer, 100 * layer + seed).map((piece) => this.blobs.put(piece)),
    );
    this.whole = { shape, precision: 'float32', from: 0, layers };
  }

  span(from: number, to: number): SpanWeights {
    return { ...this.whole, from, layers: this.whole.layers.slice(from, to) };
  }
}

export const forwardInput = (span: SpanWeights, ...requests: StepRequest[]): ForwardInput => ({
  span,
  requests,
  inlineBytesMax: 60_000,
});

export const stepAfter = (
  past: Past | null,
  input: StepRequest['input'],
  more: Partial<StepRequest> = {},
): StepRequest => ({ past, position: past?.tokens ?? 0, prefix: 'the same for all', input, digests: true, ...more });

/** One thread's runner. */
export class Stepper {
  readonly runner: LayerRunner;
  readonly tasks: ReturnType<typeof layerTasks>;
  readonly #blobs: BlobStore;

  constructor(blobs: BlobStore, limits: Partial<RunnerLimits> = {}) {
    this.#blobs = blobs;
    this.runner = new LayerRunner(limits);
    this.tasks = layerTasks(this.runner);
  }

  forward(input: ForwardInput): ForwardResult['steps'] {
    const answer = runTask(this.tasks.forward, input, this.#blobs);
    if ('refused' in answer) throw new Error(answer.refused);
    return (answer.result as ForwardResult).steps;
  }

  step(span: SpanWeights, request: StepRequest): StepResult {
    const [step] = this.forward(forwardInput(span, request));
    if ('refused' in step!) throw new Error(step.words);
    return step!;
  }
}
