/** The tasks of inference. task-inputs.ts describes their inputs and results. */
import * as Schema from 'effect/Schema';
import { decode, type Value } from '../../kernel/codec.ts';
import { TaskRefused, type TaskContext, type TaskDefinition } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { tokenizerOf, type Tokenizer } from '../language/tokenizer.ts';
import { ModelRefused } from '../models/model-refused.ts';
import { LayerRunner } from './layer-runner.ts';
import { TokenizerBlob } from './manifest-file.ts';
import type { SpanWeights } from './manifest.ts';
import { layerFlops, type TransformerShape } from './shape.ts';
import { newTokensOf, refusalOf } from './step-rows.ts';
import type {
  DecodeInput,
  DecodeResult,
  ForwardInput,
  LoadInput,
  MeasureInput,
  MeasureResult,
  StepRequest,
} from './task-inputs.ts';

interface InferenceTask<Input extends Value> {
  work(input: Input): number;
  small(input: Input): boolean;
  run(input: Input, context: TaskContext): Value;
}

const isOutOfMemory = (error: unknown): boolean =>
  (error instanceof RangeError || error instanceof ModelRefused) && /allocation failed|no memory/u.test(error.message);

/** A role builds the input from messages that its schemas have passed, so only its meaning is checked here. */
function defineTask<Input extends Value>(verb: string, task: InferenceTask<Input>): TaskDefinition {
  return {
    name: `inference/${verb}`,
    version: 1,
    isResident: true,
    work: (input) => task.work(input as Input),
    small: (input) => task.small(input as Input),
    run(input, context) {
      try {
        return task.run(input as Input, context);
      } catch (error) {
        if (isOutOfMemory(error)) {
          if (context.ownThread !== undefined) {
            throw new TaskRefused('not enough memory: give this node fewer layers or requests');
          }
          // An answer that depends on the machine, or on what earlier runs left in the runner, would change a simulated
          // run.
          throw new Error('not enough memory on this machine: use a lower precision or a smaller model', {
            cause: error,
          });
        }
        throw error instanceof ModelRefused ? new TaskRefused(error.message) : error;
      }
    },
  };
}

/** A token of such a model takes about as long as a message to a thread and back. */
const isSmall = ({ blocks, width, hiddenWidth, vocabulary }: TransformerShape): boolean =>
  width * (blocks * (4 * width + 3 * hiddenWidth) + vocabulary) <= 1_000_000;

/** Operations of one block for the tokens `[first, end)`. Attention grows linearly with the position. */
const blockFlops = (shape: TransformerShape, first: number, end: number): number =>
  (end - first) * layerFlops(shape, 1, (first + end - 1) / 2);

/** What a device does that has the caches of its own earlier steps, even if the runner has more or fewer. */
function stepFlops(span: SpanWeights, request: StepRequest): number {
  if (refusalOf(span, request) !== undefined) return 0;
  const { shape, from, layers } = span;
  const { past, position, draw } = request;
  const to = from + layers.length;
  const first = past?.to === to ? position : 0;
  const end = position + newTokensOf(span, request);
  const blocks = Math.min(to, shape.blocks + 1) - Math.max(from, 1);
  const embedding = from === 0 ? (end - first) * layerFlops(shape, 0) : 0;
  const head = to > shape.blocks + 1 ? (draw?.last ?? 0) * layerFlops(shape, to - 1) : 0;
  return embedding + blocks * blockFlops(shape, first, end) + head;
}

const measuredTokens = ({ shape, tokens }: MeasureInput): number => Math.min(tokens, shape.contextTokens);
const measuredFlops = (input: MeasureInput): number => blockFlops(input.shape, 0, measuredTokens(input));

/** The tasks of layers, over the layers and caches that one runner keeps. */
export function layerTasks(runner: LayerRunner): Record<'forward' | 'load' | 'measure', TaskDefinition> {
  return {
    forward: defineTask<ForwardInput>('forward', {
      work: ({ span, requests }) => requests.reduce((sum, request) => sum + stepFlops(span, request), 0),
      small: ({ span }) => isSmall(span.shape),
      run: (input, context) => runner.forward(input, context),
    }),
    load: defineTask<LoadInput>('load', {
      // Copying a byte counts as one operation.
      work: ({ span }) => span.layers.flat().reduce((sum, { bytes }) => sum + bytes, 0),
      small: ({ span }) => isSmall(span.shape),
      run(input, context) {
        runner.load(input, context);
        return null;
      },
    }),
    measure: defineTask<MeasureInput>('measure', {
      work: measuredFlops,
      small: ({ shape }) => isSmall(shape),
      run(input, context): MeasureResult {
        runner.measure({ ...input, tokens: measuredTokens(input) }, context);
        return { flops: measuredFlops(input) };
      },
    }),
  };
}

/** The latest tokenizer of this thread. Building one takes up to a second. */
let latest: { readonly blob: string; readonly tokenizer: Tokenizer } | undefined;

function tokenizerIn(ref: BlobRef, context: TaskContext): Tokenizer {
  if (latest?.blob === ref.blob) return latest.tokenizer;
  const content: unknown = decode(context.read(ref));
  if (!Schema.is(TokenizerBlob)(content)) throw new TaskRefused(`the blob ${ref.blob.slice(0, 12)} is no tokenizer`);
  latest = { blob: ref.blob, tokenizer: tokenizerOf(content.files, content.vocabulary) };
  return latest.tokenizer;
}

/** A nominal cost of a token. */
const textFlops = 1_000;

/** Enough earlier tokens to hold back an unfinished character, as a stream from the first token would. */
const leadingTokens = 8;

const decodeTask = defineTask<DecodeInput>('decode', {
  work: ({ tokens, from }) => textFlops * Math.max(0, tokens.length - from),
  small: ({ tokenizer }) => tokenizer.bytes <= 128 * 1024,
  run({ tokenizer, tokens, from }, context): DecodeResult {
    const start = Math.max(0, from - leadingTokens);
    const stream = tokenizerIn(tokenizer, context).newStream(tokens.slice(0, start));
    return {
      texts: tokens
        .slice(start)
        .map((token) => stream.push(token))
        .slice(from - start),
    };
  },
});

/** All tasks of inference. Each thread has one runner. */
export const inferenceTasks: readonly TaskDefinition[] = [...Object.values(layerTasks(new LayerRunner())), decodeTask];
