import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { numerics } from '../../src/ml/backend.ts';

const program = fileURLToPath(new URL('print-model-hashes.ts', import.meta.url));
const node26 = fileURLToPath(new URL('../../node_modules/node26/bin/node', import.meta.url));

/** Standard output of the program under one Node. */
function hashesUnder(node: string): string {
  return execFileSync(node, [program], { encoding: 'utf8' });
}

const hashes = hashesUnder(process.execPath);

test('training repeats bit for bit in a fresh process', () => {
  expect(hashes).toMatch(/^(?:[0-9a-f]{64} [\d. ]+\n){4}$/u);
  expect(hashesUnder(process.execPath)).toBe(hashes);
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

test.skipIf(!existsSync(node26))('Node 26 trains the same models (needs Node 26)', () => {
  expect(hashesUnder(node26)).toBe(hashes);
});
