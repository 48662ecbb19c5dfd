/**
 * What is learnt does not depend on the world: the simulator with its seed, libp2p in one process, and processes
 * over TCP come to the same model, bit for bit, although the live worlds take their chance from the operating system.
 */
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { endOf, runInWorld } from '../../support/simulations/run-in-world.ts';

const file = fileURLToPath(new URL('./equal-learning.yaml', import.meta.url));

it.each([
  ['the mean', 'tcp', []],
  ['Multi-Krum', 'memory', ['training.aggregate=multi-krum', 'training.byzantine=1']],
] as const)('%s gives one model in sim and %s', async (_, live, rule) => {
  const hashes: (string | null)[] = [];
  for (const world of ['sim', live] as const) {
    const result = await runInWorld(file, { world, pack: 5, set: ['training.rounds=2', ...rule] });
    expect(endOf(result)).toBe('pass');
    hashes.push(result.verdict.modelHash);
  }
  expect(hashes[0]).toMatch(/^[0-9a-f]{64}$/u);
  expect(hashes[1]).toBe(hashes[0]);
});
