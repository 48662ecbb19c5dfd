/** A training without faults learns one model: directly and over each carrier, in the simulator and in processes. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { endOf, runInWorld } from '../../support/simulations/run-in-world.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const nodes = { bootstrap: 1, aggregator: 1, client: 1, worker: 2 };
const direct = {
  name: 'same-model',
  draws: 3,
  nodes,
  training: {
    model: 'quadratic',
    dimensions: 1_500,
    rounds: 2,
    quorum: '100%',
    roundTimeout: 'off',
    joinTimeout: 'off',
  },
  limits: { virtualTime: '9m' },
  expect: [{ eventually: 'training finished' }],
};

/** `far` is the carrier beside the aggregator, and `near` those beside the workers. */
const carried = (over: string, carriers: object, far: object, near: object, sections: object = {}): object => ({
  ...direct,
  nodes: { ...nodes, ...carriers },
  machines: [
    { bootstrap: 0, aggregator: 0, client: 0, ...far },
    { worker: '0..1', ...near },
  ],
  carry: [{ nodes: 'worker', over }],
  ...sections,
  expect: [...direct.expect, { always: 'nothing goes around the carrier' }],
});

const tunnels = { 'tunnel-client': 2, 'tunnel-server': 1, gateway: 1 };
const mixes = { 'mix-directory': 1, mix: 2, 'mix-client': 3 };
const mixnet = { layers: 2, size: '4 KiB', delay: '200ms', sendEvery: '250ms', announceEvery: '2s', patience: '30s' };
const scenarios = {
  direct,
  tunnels: carried('tunnels', tunnels, { 'tunnel-server': 0 }, { 'tunnel-client': '0..1' }),
  mixnet: carried('mixnet', mixes, { 'mix-client': 2 }, { 'mix-client': '0..1' }, { mixnet }),
  mesh: carried('mesh', { phone: 3 }, { phone: 0 }, { phone: '1..2' }, { mesh: { neighbours: 'line' } }),
};

async function modelOf(scenario: object, world: 'sim' | 'tcp'): Promise<string | null> {
  const file = join(temporaryFolder(), 'same-model.yaml');
  writeFileSync(file, JSON.stringify(scenario));
  const result = await runInWorld(file, { world, pack: 3 });
  expect(endOf(result)).toBe('pass');
  return result.verdict.modelHash;
}

test.for(Object.entries(scenarios))('%s, simulated and live', async ([, scenario]) => {
  const expected = await modelOf(direct, 'sim');
  expect(expected).toMatch(/^[\da-f]{64}$/u);
  expect([await modelOf(scenario, 'sim'), await modelOf(scenario, 'tcp')]).toEqual([expected, expected]);
});
