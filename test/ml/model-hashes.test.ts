import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { numerics } from '../../src/ml/backend.ts';

const program = fileURLToPath(new URL('print-model-hashes.ts', import.meta.url));

const printHashes = (): string => execFileSync(process.execPath, [program], { encoding: 'utf8' });

const hashes = printHashes();

test('training repeats bit for bit in a fresh process', () => {
  expect(hashes).toMatch(/^(?:[0-9a-f]{64} [\d. ]+\n){4}$/u);
  expect(printHashes()).toBe(hashes);
});

test('each network has the bits that its part of the numerics tag stands for', () => {
  const [mlp, softmax, cnn] = hashes.split('\n').map((line) => line.slice(0, 16));
  expect({ numerics, mlp, softmax, cnn }).toEqual({
    numerics: 'dense 1, convolution 2, wasm simd, one thread',
    mlp: '651c670fe5efc4fd',
    softmax: '0fb0ab87227ccbae',
    cnn: '5466571aa50825f5',
  });
});
