/** The contract once more, where each node has a process of its own: to kill it is SIGKILL, to pause it SIGSTOP. */
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { endOf, runInWorld } from '../support/simulations/run-in-world.ts';
import { contractCases } from './contract-cases.ts';

it.each(contractCases)('%s', async (_name, file) => {
  expect(endOf(await runInWorld(file, { world: 'tcp', pack: 1 }))).toBe('pass');
});

it('a process that loses its power says nothing to anybody, and returns', async () => {
  const file = fileURLToPath(new URL('./processes/power-off.yaml', import.meta.url));
  expect(endOf(await runInWorld(file, { world: 'sim', pack: 1 }))).toBe('pass');
  expect(endOf(await runInWorld(file, { world: 'tcp', pack: 1 }))).toBe('pass');
});
