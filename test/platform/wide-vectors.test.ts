/** The dense kernels and those of transformers give the same bits with wide vectors as without. */
import { once } from 'node:events';
import { cachedDataVersionTag } from 'node:v8';
import { Worker } from 'node:worker_threads';
import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { denseKernels } from '../../src/ml/training/dense-kernels.ts';
import type { Kernels } from '../../src/ml/training/kernel-memory.ts';
import { precisions, type TransformerShape } from '../../src/ml/transformer/shape.ts';
import { transformerKernels } from '../../src/ml/transformer/transformer-kernels.ts';
import { compileWide } from '../../src/platform/wide-vectors.ts';
import { randomLayer } from '../support/inference/random-transformer.ts';

const tagBefore = cachedDataVersionTag();
const wide = compileWide(denseKernels);
const narrow = new WebAssembly.Module(Buffer.from(denseKernels, 'base64'));

/** Each buffer has a page of its own. */
const page = (index: number): number => index * 65_536;
const pages = 11;
const edges = [0, -0, 1e-40, 0];
const start = Float32Array.from({ length: page(pages) / 4 }, (_, index) => edges[index % 23] ?? Math.sin(index));

/** The memory after a call of every kernel that uses vectors. */
function memoryAfter(module: WebAssembly.Module, inputs: number, outputs: number, count: number): Buffer {
  const memory = new WebAssembly.Memory({ initial: pages });
  const kernels = new WebAssembly.Instance(module, { env: { memory } }).exports as unknown as Kernels;
  new Float32Array(memory.buffer).set(start);
  const [weights, velocities, samples, output, gradient] = [page(0) + 4, page(1), page(2), page(3), page(4)];
  const line = 32 * Math.ceil(count / 8);
  kernels.multiplyRows(weights, samples, page(5), output, outputs, inputs, line);
  kernels.activate(output, page(6), outputs, line, 0);
  kernels.passBack(gradient, output, outputs * line);
  kernels.multiply(weights, 4, 4 * inputs, gradient, page(7), inputs, outputs, line);
  kernels.turn(samples, count, inputs, page(8));
  kernels.descend(gradient, line, samples, count, weights, velocities, outputs, inputs, 0.9);
  kernels.descendSparse(gradient, line, samples, count, weights, velocities, outputs, inputs, 0.9, page(9), page(10));
  return Buffer.from(memory.buffer);
}

test('kernels of any shape leave the same memory', async ({ skip }) => {
  if (process.arch !== 'x64') return skip('wide vectors need x86-64');
  const side = (max: number) => fc.integer({ min: 1, max });
  await fc.assert(
    fc.property(fc.tuple(side(300), side(20), side(48)), (shape) => {
      expect(memoryAfter(wide!, ...shape).equals(memoryAfter(narrow, ...shape))).toBe(true);
    }),
    { numRuns: 50 },
  );
});

/** A head of 40 fills one tile of attention, and leaves a rest. */
const sizes = { blocks: 2, width: 80, heads: 2, keyValueHeads: 2, headWidth: 40, hiddenWidth: 136, vocabulary: 70 };
const common = { ...sizes, contextTokens: 64, normEpsilon: 1e-5, isHeadTied: true };
const shapes: readonly TransformerShape[] = [
  { ...common, family: 'gpt2', rotaryFrequencies: [] },
  { ...common, family: 'llama', rotaryFrequencies: Array.from({ length: 20 }, (_, at) => 1 / (at + 1)) },
  {
    ...common,
    family: 'llama',
    rotaryFrequencies: Array.from({ length: 20 }, () => 1),
    hasSubNorms: true,
    hasSquaredRelu: true,
  },
];

/** Logits in every family and precision, from kernels that are compiled anew by `compiler`. */
async function computeLogits(compiler: typeof compileWide): Promise<Float32Array[]> {
  vi.resetModules();
  const { setWideCompiler } = await import('../../src/kernel/compiling/web-assembly.ts');
  const { Transformer } = await import('../../src/ml/transformer/transformer.ts');
  setWideCompiler(compiler);
  return shapes.flatMap((shape) =>
    precisions.flatMap((precision) => {
      const model = new Transformer(shape, precision, (layer) => randomLayer(shape, precision, layer, layer));
      const sequence = model.newSequence();
      return [1, 2, 3, 4, 37, 1].map((length) => sequence.feed(Array.from({ length }, (_, token) => token)));
    }),
  );
}

test('transformers give the same logits', async ({ skip }) => {
  if (process.arch !== 'x64') return skip('wide vectors need x86-64');
  const compiler = vi.fn<typeof compileWide>(compileWide);
  expect(await computeLogits(compiler)).toEqual(await computeLogits(() => undefined));
  expect(compiler).toHaveReturnedWith(expect.any(WebAssembly.Module));
});

/** Waits for a second thread, and then compiles with a slow stand-in that reports how many others are in it. */
const compilingThread = `
  const { parentPort, workerData: { url, base64, counts } } = require('node:worker_threads');
  const [arrived, inside] = [0, 1];
  import(url).then(({ compileWide }) => {
    WebAssembly.Module = function () {
      parentPort.postMessage(Atomics.add(counts, inside, 1));
      Atomics.wait(counts, inside, 1, 200);
      Atomics.sub(counts, inside, 1);
    };
    Atomics.add(counts, arrived, 1);
    Atomics.notify(counts, arrived);
    Atomics.wait(counts, arrived, 1);
    compileWide(base64);
  });`;

test('threads that compile at once take turns', async ({ skip }) => {
  if (process.arch !== 'x64') return skip('wide vectors need x86-64');
  const url = new URL('../../src/platform/wide-vectors.ts', import.meta.url).href;
  const workerData = { url, base64: denseKernels, counts: new Int32Array(new SharedArrayBuffer(8)) };
  const countOthersInside = async () => {
    const thread = new Worker(compilingThread, { eval: true, workerData, execArgv: [] });
    const [[others]] = await Promise.all([once(thread, 'message'), once(thread, 'exit')]);
    return others;
  };
  expect(await Promise.all([countOthersInside(), countOthersInside()])).toEqual([0, 0]);
});

/** The number with which a module's section of functions begins. */
function countFunctions(base64: string): number {
  const bytes = Buffer.from(base64, 'base64');
  const functionSection = 3;
  let at = 8;
  const readNumber = (): number => {
    const byte = bytes[at++]!;
    return byte < 128 ? byte : byte - 128 + 128 * readNumber();
  };
  for (;;) {
    const [section, size] = [readNumber(), readNumber()];
    if (section === functionSection) return readNumber();
    at += size;
  }
}

test('the mask of optimised functions covers each module', () => {
  for (const kernels of [denseKernels, transformerKernels]) expect(countFunctions(kernels)).toBeLessThanOrEqual(32);
});

test('the flags are as before, so that cached code stays valid', () => {
  expect(cachedDataVersionTag()).toBe(tagBefore);
});
