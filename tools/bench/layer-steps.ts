/**
 * The processor time of a step of `inference/forward` beside its arithmetic, with ten blocks of SmolLM2-135M's size and
 * up to 1,024 tokens. The runner has seen the timed steps before, so it checks, folds and hashes their inputs and
 * computes nothing.
 */
import { InlineRunner } from '../../src/compute/inline-runner.ts';
import { cachedRunners, computeThreads } from '../../src/compute/task-runners.ts';
import type { TaskRunner } from '../../src/host/task-runner.ts';
import { present } from '../../src/kernel/assert.ts';
import { BlobStore } from '../../src/kernel/blobs.ts';
import { bytesOfFloats } from '../../src/ml/floats.ts';
import { pieceLengths, type TransformerShape } from '../../src/ml/transformer/shape.ts';
import type { ForwardInput, ForwardResult, Past, StepResult } from '../../src/ml/transformer/task-inputs.ts';
import { inferenceTasks } from '../../src/ml/transformer/tasks.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import type { Figure } from './figure.ts';
import { spreadOf } from './spread.ts';

const shape: TransformerShape = {
  family: 'llama',
  blocks: 30,
  width: 576,
  heads: 9,
  keyValueHeads: 3,
  headWidth: 64,
  hiddenWidth: 1_536,
  vocabulary: 49_152,
  contextTokens: 8_192,
  normEpsilon: 1e-5,
  rotaryFrequencies: Array.from({ length: 32 }, (_, at) => 1e5 ** (-at / 32)),
  isHeadTied: true,
};
const tokens = 1_024;
const forward = present(
  inferenceTasks.find(({ name }) => name === 'inference/forward'),
  'the task',
);

async function microsPerStep(runner: TaskRunner, span: ForwardInput['span']): Promise<number> {
  let past: Past | null = null;
  const before = process.cpuUsage();
  for (let position = 0; position < tokens; position += 1) {
    const activations = [bytesOfFloats(new Float32Array(shape.width).fill(position))];
    const input: ForwardInput = {
      span,
      requests: [{ past, position, prefix: '', input: { activations } }],
      inlineBytesMax: 60_000,
    };
    const job = runner.begin(forward, input);
    await job.ready();
    past = ((job.answer() as { result: ForwardResult }).result.steps[0] as StepResult).past;
  }
  const { user, system } = process.cpuUsage(before);
  return (user + system) / tokens;
}

export async function layerStepFigures(repeat: number): Promise<readonly Figure[]> {
  const [blobs, pool] = [new BlobStore(sha256Node), computeThreads(1, [], true)];
  const block = pieceLengths(shape, 'int8', 1).map((bytes) => blobs.put(new Uint8Array(bytes)));
  const span = { shape, precision: 'int8', from: 1, layers: Array.from({ length: 10 }, () => block) } as const;
  const figures: Figure[] = [];
  for (const [what, runner] of Object.entries({
    'event loop': new InlineRunner(blobs),
    thread: cachedRunners(pool)(blobs),
  })) {
    const times: number[] = [];
    for (let round = 0; round <= repeat; round += 1) times.push(await microsPerStep(runner, span));
    figures.push({ name: 'layer-steps', what, unit: 'µs', digits: 0, spread: spreadOf(times.slice(1)) });
  }
  await pool.close();
  return figures;
}
