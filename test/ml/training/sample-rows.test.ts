/** Samples reach the kernels in the order of their batch, whether or not all pixels fit into their memory. */
import { expect, onTestFinished, test } from 'vitest';
import { KernelMemory } from '../../../src/ml/training/kernel-memory.ts';
import { SampleRows } from '../../../src/ml/training/sample-rows.ts';

test.each([3, 700_000])('the last and the first of %d images are written as normalised rows', (count) => {
  const pixels = new Uint8Array(3 * count);
  pixels.set([0, 51, 102]);
  pixels.set([153, 204, 255], 3 * (count - 1));
  const memory = new KernelMemory();
  onTestFinished(() => memory.free());
  const rows = new SampleRows(memory, { channels: 1, height: 1, width: 3, mean: 0.4, deviation: 0.2, pixels });
  const into = memory.allocate(64);
  rows.write(Uint32Array.of(count - 1, 0), into);
  expect([...memory.floatsAt(into, 6)]).toEqual([1, 2, 3, -2, -1, 0].map((value) => expect.closeTo(value, 5)));
});
