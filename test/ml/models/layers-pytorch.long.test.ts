import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { bytesOfFloats } from '../../../src/ml/floats.ts';
import { firstWeights } from '../../../src/ml/models/first-weights.ts';
import { modelFileOf, parametersOfFile } from '../../../src/ml/models/model-file.ts';
import { evaluateLocally, trainLocally } from '../../../src/ml/training/local-training.ts';
import { optimizerNames } from '../../../src/ml/training/optimizer.ts';
import { sampleOrder } from '../../../src/ml/training/training.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { caseOf, randomCase } from './random-layers.ts';

const python = process.env['ORRERY_PYTHON'] ?? 'python3';
const probe = 'from importlib.util import find_spec; assert find_spec("torch") and find_spec("safetensors")';
const hasPyTorch = spawnSync(python, ['-c', probe]).status === 0;
const usual = {
  seed: 1,
  worker: 'worker-1',
  round: 1,
  epochs: 2,
  batch: 17,
  rate: 0.01,
  momentum: 0.9,
  weightDecay: 0.1,
  proximal: 0.5,
  optimizer: 'sgd',
} as const;

test.skipIf(!hasPyTorch)('PyTorch trains our layers to our weights (needs PyTorch)', () => {
  const folder = temporaryFolder();
  const cases = [
    ...Array.from({ length: 100 }, (_, seed) => ({ ...randomCase(seed, 0), options: usual })),
    ...optimizerNames.map((optimizer) => ({
      ...caseOf(['dense 9', 'tanh', 'batchnorm', 'dense 3']),
      options: { ...usual, optimizer },
    })),
  ];
  writeFileSync(
    join(folder, 'cases.json'),
    JSON.stringify(
      cases.map(({ model, data, options }, index) => {
        writeFileSync(join(folder, `${index}.safetensors`), modelFileOf(model, bytesOfFloats(firstWeights(model, 1))));
        const orders = [0, 1].map((epoch) => Array.from(sampleOrder(data.labels.length, options, epoch)));
        return { model, options, orders, x: [...data.values], y: [...(data.targets ?? data.labels)] };
      }),
    ),
  );
  const ran = spawnSync(python, [fileURLToPath(new URL('train-by-pytorch.py', import.meta.url)), folder], {
    encoding: 'utf8',
  });
  expect(ran.status, ran.stderr).toBe(0);
  const losses = JSON.parse(ran.stdout) as number[];
  const read = (name: string): Uint8Array => new Uint8Array(readFileSync(join(folder, name)));
  for (const [index, { model, data, options }] of cases.entries()) {
    const theirs = parametersOfFile(model, read(`${index}.trained.safetensors`));
    const { weights } = trainLocally(model, firstWeights(model, 1), data, options);
    const what = `${index}: ${model.layers.join(', ')}`;
    expect.soft(Math.max(...weights.map((value, at) => Math.abs(value - theirs[at]!))), what).toBeLessThan(1e-5);
    expect.soft(evaluateLocally(model, theirs, data).loss, what).toBeCloseTo(losses[index]!, 4);
  }
  for (const name of ['zip.pt', 'pickle.pt']) {
    expect(() => parametersOfFile(cases[0]!.model, read(name))).toThrow('as torch.save writes');
  }
});
