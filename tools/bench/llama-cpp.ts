/**
 * Tokens a second of processor time on one thread, beside llama.cpp, whose programs must be on the PATH.
 *
 * Both compute random weights in the shapes of GPT-2 and SmolLM2-135M, in turn. llama.cpp keeps its defaults but for
 * the threads, so its keys and values have 16 bits. Its time is the difference between a process that repeats the work
 * and one that does it once.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { precisions, type Precision, type TransformerShape } from '../../src/ml/transformer/shape.ts';
import { Transformer } from '../../src/ml/transformer/transformer.ts';
import { enableWideVectors } from '../../src/platform/wide-vectors.ts';
import { randomLayer, randomTensors } from '../../test/support/inference/random-transformer.ts';
import type { Figure } from './figure.ts';
import { writeGguf } from './gguf.ts';
import { bySize, isTiny } from './size.ts';
import { spreadOf } from './spread.ts';

const common = { headWidth: 64, contextTokens: 1_024, normEpsilon: 1e-5, isHeadTied: true };
const shapes: Readonly<Record<string, TransformerShape>> = {
  'GPT-2': {
    ...common,
    family: 'gpt2',
    blocks: 12,
    width: 768,
    heads: 12,
    keyValueHeads: 12,
    hiddenWidth: 3_072,
    vocabulary: 50_257,
    rotaryFrequencies: [],
  },
  'SmolLM2-135M': {
    ...common,
    family: 'llama',
    blocks: 30,
    width: 576,
    heads: 9,
    keyValueHeads: 3,
    hiddenWidth: 1_536,
    vocabulary: 49_152,
    rotaryFrequencies: Array.from({ length: 32 }, (_, at) => 10_000 ** (-at / 32)),
  },
};
const tinyShape = { blocks: 1, vocabulary: 512, hiddenWidth: 256 };

/** Q8_0 has 8.5 bits a weight, as int8 has. TQ2_0 has 2.06, and needs widths that are multiples of 256. */
const theirTypes: Readonly<Record<Precision, string>> = { float32: 'F32', int8: 'Q8_0', ternary: 'TQ2_0' };
const [promptTokens, generatedTokens] = [bySize(128, 16), bySize(64, 8)];
const works = {
  prompt: { tokens: promptTokens, flags: ['-p', String(promptTokens), '-n', '0'] },
  generated: { tokens: generatedTokens, flags: ['-p', '0', '-n', String(generatedTokens)] },
};
type Work = keyof typeof works;
const rounds = 2;
const oneThread = {
  ...process.env,
  OMP_NUM_THREADS: '1',
  MKL_NUM_THREADS: '1',
  OPENBLAS_NUM_THREADS: '1',
  LC_ALL: 'C',
};

function theirSeconds(file: string, work: Work, repetitions: number): number {
  const command = [
    'llama-bench',
    '-m',
    file,
    '-t',
    '1',
    '--no-warmup',
    '-r',
    String(repetitions),
    ...works[work].flags,
  ];
  const times = execFileSync('bash', ['-c', '"$@" >/dev/null 2>&1 && times', 'bash', ...command], {
    env: oneThread,
    encoding: 'utf8',
  });
  return [...times.matchAll(/(\d+)m([\d.]+)s/gu)].reduce(
    (sum, [, minutes, seconds]) => sum + 60 * Number(minutes) + Number(seconds),
    0,
  );
}

/** Without the start of the process. A tiny run includes it, because noise could make the difference zero. */
function theirSecondsOfRounds(file: string, work: Work): number {
  const startSeconds = isTiny ? 0 : theirSeconds(file, work, 1);
  return theirSeconds(file, work, 1 + rounds) - startSeconds;
}

function ownRate(model: Transformer, work: Work): number {
  const tokens = Array.from({ length: works[work].tokens }, (_, at) => bySize(100, 1) * at);
  const before = process.cpuUsage();
  for (let round = 0; round < rounds; round += 1) {
    const sequence = model.newSequence();
    for (const step of work === 'prompt' ? [tokens] : tokens.map((token) => [token])) sequence.feed(step);
    sequence.release();
  }
  const { user, system } = process.cpuUsage(before);
  return (rounds * tokens.length * 1e6) / (user + system);
}

function compared(title: string, model: Transformer, file: string, work: Work, repeat: number): Figure[] {
  ownRate(model, work);
  const pairs = Array.from({ length: repeat }, () => ({
    theirs: (rounds * works[work].tokens) / theirSecondsOfRounds(file, work),
    own: ownRate(model, work),
  }));
  const figure = (what: string, unit: string, digits: number, values: number[]): Figure => ({
    name: 'llama-cpp',
    what: `${title}, ${work}: ${what}`,
    unit,
    digits,
    spread: spreadOf(values),
  });
  return [
    figure(
      'Orrery',
      'tokens/s',
      1,
      pairs.map(({ own }) => own),
    ),
    figure(
      'llama.cpp',
      'tokens/s',
      1,
      pairs.map(({ theirs }) => theirs),
    ),
    figure(
      'ratio',
      '×',
      2,
      pairs.map(({ own, theirs }) => own / theirs),
    ),
  ];
}

/** A build without vector instructions would flatter these kernels. */
function requireVectorBuild(file: string): void {
  const flags = ['-m', file, '-n', '0', '-t', '1', '--no-warmup'];
  const { stderr, error } = spawnSync('llama-completion', flags, { encoding: 'utf8', input: '' });
  if (error !== undefined) {
    throw new Error('this benchmark needs the programs of llama.cpp on the PATH', { cause: error });
  }
  if (!/AVX2 = 1/u.test(stderr) || !/FMA = 1/u.test(stderr)) {
    throw new Error('this build of llama.cpp does not report AVX2 and FMA');
  }
}

export function besideLlamaCpp(repeat: number): readonly Figure[] {
  enableWideVectors(); // As `orrery infer` and inference nodes do.
  const folder = mkdtempSync(join(tmpdir(), 'orrery-llama-cpp-'));
  try {
    return Object.entries(shapes).flatMap(([name, fullShape]) => {
      const shape = bySize(fullShape, { ...fullShape, ...tinyShape });
      const floats = join(folder, 'float32.gguf');
      writeGguf(floats, shape, (layer) => randomTensors(shape, layer, 0));
      if (!isTiny) requireVectorBuild(floats);
      return precisions
        .filter((precision) => precision !== 'ternary' || shape.width % 256 === 0)
        .flatMap((precision) => {
          const file = join(folder, `${precision}.gguf`);
          const tables = ['--token-embedding-type', 'q8_0', '--output-tensor-type', 'q8_0'];
          if (file !== floats) {
            execFileSync('llama-quantize', [...tables, floats, file, theirTypes[precision]], { stdio: 'ignore' });
          }
          const model = new Transformer(shape, precision, (layer) => randomLayer(shape, precision, layer, 0));
          return (['generated', 'prompt'] as const).flatMap((work) =>
            compared(`${name}, ${precision}`, model, file, work, repeat),
          );
        });
    });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
