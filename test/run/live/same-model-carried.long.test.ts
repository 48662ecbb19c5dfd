/** A training without faults learns one model: directly and over each carrier, in the simulator and in processes. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { endOf, runInWorld } from '../../support/simulations/run-in-world.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const direct = (worker: number) => ({
  name: 'same-model',
  nodes: { bootstrap: 1, aggregator: 1, client: 1, worker },
  training: {
    model: 'bowl',
    dimensions: 1_500,
    rounds: 2,
    quorum: '100%',
    roundTimeout: 'off',
    joinTimeout: 'off',
  },
  limits: { virtualTime: '9m' },
  expect: [{ eventually: 'training finished' }],
});

interface Carrier {
  readonly nodes: object;
  /** Its nodes beside the aggregator, and beside the workers. */
  readonly far: object;
  readonly near: object;
  readonly sections?: object;
}

const mixnet = { layers: 2, size: '4 KiB', delay: '200ms', sendEvery: '250ms', announceEvery: '2s', patience: '30s' };
const carriers = {
  tunnels: (workers: number): Carrier => ({
    nodes: { 'tunnel-client': workers, 'tunnel-server': 1, gateway: 1 },
    far: { 'tunnel-server': 0, gateway: 0 },
    near: { 'tunnel-client': `0..${workers - 1}` },
  }),
  mixnet: (workers: number): Carrier => ({
    nodes: { 'mix-directory': 1, mix: 2, 'mix-client': workers + 1 },
    far: { 'mix-client': workers },
    near: { 'mix-client': `0..${workers - 1}` },
    sections: { mixnet },
  }),
  mesh: (workers: number): Carrier => ({
    nodes: { phone: workers + 1 },
    far: { phone: 0 },
    near: { phone: `1..${workers}` },
    sections: { mesh: { neighbours: 'line' } },
  }),
};

function carried(over: keyof typeof carriers, workers: number): object {
  const plain = direct(workers);
  const { nodes, far, near, sections } = carriers[over](workers);
  return {
    ...plain,
    nodes: { ...plain.nodes, ...nodes },
    machines: [
      { bootstrap: 0, aggregator: 0, client: 0, ...far },
      { worker: `0..${workers - 1}`, ...near },
    ],
    carry: [{ nodes: 'worker', over }],
    ...sections,
    expect: [...plain.expect, { always: 'nothing goes around the carrier' }],
  };
}

async function modelOf(scenario: object, world: 'sim' | 'tcp'): Promise<string | null> {
  const file = join(temporaryFolder(), 'same-model.yaml');
  writeFileSync(file, JSON.stringify(scenario));
  const result = await runInWorld(file, { world, pack: 3 });
  expect(endOf(result)).toBe('pass');
  return result.verdict.modelHash;
}

// Each worker's machine is a process of a live run. test/apps/mesh/live.long.test.ts trains over a live mesh.
test.for([
  ['tunnels', 'sim', 2],
  ['mixnet', 'sim', 2],
  ['mesh', 'sim', 2],
  ['tunnels', 'tcp', 1],
  ['mixnet', 'tcp', 1],
] as const)('%s in the world %s, with workers: %i', async ([over, world, workers]) => {
  const expected = await modelOf(direct(workers), 'sim');
  expect(expected).toMatch(/^[\da-f]{64}$/u);
  expect(await modelOf(carried(over, workers), world)).toBe(expected);
});
