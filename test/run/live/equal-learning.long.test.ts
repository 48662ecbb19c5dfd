/**
 * What is learnt does not depend on the world: the simulator with its seed, libp2p in one process, and processes
 * over TCP come to the same model, bit for bit, although the live worlds take their chance from the operating system.
 */
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { modelsOfWorlds } from '../../support/simulations/run-in-world.ts';

const file = fileURLToPath(new URL('./equal-learning.yaml', import.meta.url));

it.each([
  ['the mean', []],
  ['Multi-Krum', ['training.aggregate=multi-krum', 'training.byzantine=1']],
])('%s gives one model in sim, memory and tcp', async (_, set) => {
  const hashes = await modelsOfWorlds(file, set);
  expect(hashes[0]).toMatch(/^[0-9a-f]{64}$/u);
  expect(new Set(hashes).size).toBe(1);
});
