import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { normalisedPixels } from '../../../src/ml/data/dataset.ts';
import { drawDigits } from '../../../src/ml/data/digits.ts';
import { bytesOfFloats } from '../../../src/ml/floats.ts';
import { firstWeights } from '../../../src/ml/models/first-weights.ts';
import { modelFileOf, parametersOfFile } from '../../../src/ml/models/model-file.ts';
import { tensorsOf } from '../../../src/ml/models/models.ts';
import { networkOf } from '../../../src/ml/models/network.ts';
import { columnsFor, KernelNetwork } from '../../../src/ml/training/kernel-network.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const program = fileURLToPath(new URL('read-by-pytorch.py', import.meta.url));
const python = process.env['ORRERY_PYTHON'] ?? 'python3';
const hasPyTorch = spawnSync(python, ['-c', 'import torch, safetensors.torch']).status === 0;
const model = { name: 'cnn', channels: 1, height: 28, width: 28, classes: 10 } as const;

test.skipIf(!hasPyTorch)('PyTorch loads our file, gives our scores, and saves what we read (needs PyTorch)', () => {
  const folder = temporaryFolder();
  const [given, images, written] = ['given.safetensors', 'images.bin', 'written.safetensors'].map((name) =>
    join(folder, name),
  ) as [string, string, string];
  const parameters = firstWeights(model, 6);
  const samples = 4;
  const { train } = drawDigits(1, samples, 1);
  const seen = normalisedPixels(train);
  const rows = Float32Array.from(train.pixels, (pixel) => seen[pixel]!);
  writeFileSync(given, modelFileOf(model, bytesOfFloats(parameters)));
  writeFileSync(images, bytesOfFloats(rows));

  const ended = spawnSync(python, [program, given, images, written], { encoding: 'utf8' });
  expect(ended.stderr).not.toMatch(/Error/u);
  const said = JSON.parse(ended.stdout) as { shapes: Record<string, number[]>; scores: number[][] };
  expect(said.shapes).toEqual(Object.fromEntries(tensorsOf(model).map(({ name, shape }) => [name, shape])));
  const network = new KernelNetwork(networkOf(model), parameters, train, samples);
  const [scores, line] = [network.scoresOf(Uint32Array.of(0, 1, 2, 3)).slice(), columnsFor(samples)];
  network.free();
  said.scores.forEach((row, sample) => {
    row.forEach((score, label) =>
      expect(score, `image ${sample}, class ${label}`).toBeCloseTo(scores[label * line + sample]!, 4),
    );
  });
  expect(parametersOfFile(model, new Uint8Array(readFileSync(written)))).toEqual(parameters);
});
