/**
 * Local training beside PyTorch's CPU build: one thread each, in turns, by processor time.
 *
 * Both train one epoch from the same weights over the same images in the same order, and must end with the same loss.
 * `ORRERY_PYTHON` names a Python that has PyTorch; the default is python3. pytorch.py is the other side.
 */
import { spawn, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { normalisedPixels, type Dataset } from '../../src/ml/data/dataset.ts';
import { drawDigits } from '../../src/ml/data/digits.ts';
import { firstWeights } from '../../src/ml/models/first-weights.ts';
import type { NetworkModel } from '../../src/ml/models/models.ts';
import { networkOf } from '../../src/ml/models/network.ts';
import { sampleOrder, trainNetwork } from '../../src/ml/training/training.ts';
import { enableWideVectors } from '../../src/platform/wide-vectors.ts';
import type { Figure } from './figure.ts';
import { bySize, firstIfTiny } from './size.ts';
import { spreadOf } from './spread.ts';

const cnn: NetworkModel = { name: 'cnn', channels: 1, height: 28, width: 28, classes: 10 };
const mlpOf = (hidden: number): NetworkModel => ({ name: 'mlp', inputs: 784, hidden, classes: 10 });
const samples = bySize(4_096, 256);
/** Rounding differs between the two, and the difference grows from step to step. */
const lossTolerance = bySize(0.02, 1e-4);

interface Epoch {
  readonly seconds: number;
  readonly loss: number;
}
type AskPyTorch = (request: object) => Promise<Epoch>;

const settings = { seed: 1, worker: 'worker-00', round: 1, epochs: 1, rate: 0.03, momentum: 0.9 };

/** Gives the function that trains one epoch on Orrery's side, and returns its mean loss. Only that function is timed. */
export type PrepareEpoch = (
  model: NetworkModel,
  weights: Float32Array,
  data: Dataset,
  options: typeof settings & { readonly batch: number },
) => Promise<() => number>;

/** One way to train in Orrery, and the cases in which it is compared. */
interface Benchmark {
  readonly name: string;
  readonly models: readonly NetworkModel[];
  readonly batches: readonly number[];
  readonly prepare: PrepareEpoch;
}

/** Repetition 0 only warms up. */
async function compare(
  { name, prepare }: Benchmark,
  model: NetworkModel,
  batch: number,
  data: Dataset,
  ask: AskPyTorch,
  repeat: number,
): Promise<Figure[]> {
  const options = { ...settings, batch };
  const weights = firstWeights(model, 1);
  const request = {
    ...options,
    model,
    weights: [...weights],
    order: [...sampleOrder(samples, options, 0)],
  };
  const trainEpoch = await prepare(model, weights, data, options);
  const what = `${model.name} at batch ${batch}`;
  const [ours, theirs]: [number[], number[]] = [[], []];
  for (let repetition = bySize(0, 1); repetition <= repeat; repetition += 1) {
    const before = process.threadCpuUsage();
    const loss = trainEpoch();
    const { user, system } = process.threadCpuUsage(before);
    const other = await ask(request);
    if (!(Math.abs(loss / other.loss - 1) <= lossTolerance)) {
      throw new Error(
        `${what}: the loss is ${loss} here and ${other.loss} in PyTorch, so the two do not train the same network`,
      );
    }
    if (repetition === 0) continue;
    ours.push((samples * 1_000_000) / (user + system));
    theirs.push(samples / other.seconds);
  }
  return [
    { name, what: `${what}, Orrery`, unit: 'samples/s', digits: 0, spread: spreadOf(ours) },
    { name, what: `${what}, PyTorch`, unit: 'samples/s', digits: 0, spread: spreadOf(theirs) },
    {
      name,
      what: `${what}, Orrery / PyTorch`,
      unit: '×',
      digits: 2,
      spread: spreadOf(ours.map((pace, turn) => pace / theirs[turn]!)),
    },
  ];
}

/** No figures, and a line that says so, where PyTorch is not installed. */
async function measure(benchmark: Benchmark, repeat: number): Promise<readonly Figure[]> {
  const { name, models, batches } = benchmark;
  enableWideVectors(); // As simulations and live nodes do.
  const python = process.env['ORRERY_PYTHON'] ?? 'python3';
  const script = 'from importlib.metadata import version; print(version("torch"))';
  const version = spawnSync(python, ['-c', script], { encoding: 'utf8' });
  if (version.status !== 0) {
    process.stdout.write(
      `${name}: skipped, because ${python} has no torch; set ORRERY_PYTHON to a Python that has it\n`,
    );
    return [];
  }
  process.stdout.write(`${name}: version ${version.stdout.trim()}\n`);
  // These two would hold an OpenBLAS to the kernels of an older processor.
  const env = { ...process.env, OPENBLAS_CORETYPE: undefined, OPENBLAS_L2_SIZE: undefined, OMP_NUM_THREADS: '1' };
  const folder = mkdtempSync(join(tmpdir(), 'orrery-pytorch-'));
  const child = spawn(python, [fileURLToPath(new URL('pytorch.py', import.meta.url))], {
    env,
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  child.stdin.on('error', () => child.kill()); // The missing answer reports it.
  try {
    const answers = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    const { train } = drawDigits(1, samples, 1);
    const [images, table] = [join(folder, 'images'), normalisedPixels(train)];
    writeFileSync(
      images,
      Float32Array.from(train.pixels, (pixel) => table[pixel]!),
    );
    const ask: AskPyTorch = async (request) => {
      child.stdin.write(`${JSON.stringify({ ...request, images, labels: [...train.labels] })}\n`);
      const answer = await answers.next();
      if (answer.done === true) {
        throw new Error('tools/bench/pytorch.py ended without an answer; its own error stands above');
      }
      return JSON.parse(answer.value) as Epoch;
    };
    const figures: Figure[] = [];
    for (const model of models) {
      for (const batch of batches) figures.push(...(await compare(benchmark, model, batch, train, ask, repeat)));
    }
    return figures;
  } finally {
    child.kill();
    rmSync(folder, { recursive: true });
  }
}

/** The built-in training. */
export function besidePyTorch(repeat: number): Promise<readonly Figure[]> {
  const prepare: PrepareEpoch = async (model, weights, data, options) => () =>
    trainNetwork(networkOf(model), weights, data, options).loss;
  return measure({ name: 'pytorch', models: [mlpOf(100), cnn], batches: firstIfTiny([32, 256]), prepare }, repeat);
}

/** A job of the user's own in TensorFlow.js, which no other benchmark loads. */
export async function jobBesidePyTorch(repeat: number): Promise<readonly Figure[]> {
  const { prepareJob } = await import('./tfjs-job.ts');
  return measure({ name: 'tfjs-job', models: [mlpOf(64), cnn], batches: [32], prepare: prepareJob }, repeat);
}
