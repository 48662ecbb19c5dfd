/** The device policy in a whole network of servers, against the same run without it. */
import { expect, it } from 'vitest';
import { inferenceRun } from '../../support/inference/inference-runs.ts';
import { randomInt } from '../../support/random.ts';

const seed = randomInt(1, 1_000_000);

async function run(...set: readonly string[]) {
  const {
    verdict: { verdict },
    observations,
    of,
  } = await inferenceRun('test/actors/inference/devices.yaml', seed, set);
  const nodesOf = (kind: string) => [
    ...new Set(observations.filter((one) => one.kind === kind).map(({ node }) => node)),
  ];
  return {
    verdict,
    servers: of('inference-assigned').map(({ server }) => server),
    handsOver: of('inference-replaced').some(({ reason }) => reason === 'leaving'),
    emptied: nodesOf('world-battery-emptied'),
    meteredFetches: nodesOf('weights-fetched').includes('layer-server-02'),
  };
}

it(`a server hands over before its battery is empty, and a metered one fetches nothing, seed ${seed}`, async () => {
  expect(await run()).toEqual({
    verdict: 'pass',
    servers: ['layer-server-00', 'layer-server-01'],
    handsOver: true,
    emptied: [],
    meteredFetches: false,
  });
  expect(await run('inference.devicePolicy=off')).toMatchObject({
    verdict: 'pass',
    handsOver: false,
    emptied: ['layer-server-00'],
    meteredFetches: true,
  });
});

it.each([
  'devices.1.charge=15%',
  'devices.1.ambient=41',
  'devices.0.plugged=true devices.1.plugged=false devices.1.speed=8MFLOP/s',
])(`a client takes a slower server where %s, seed ${seed}`, async (set) =>
  expect(await run(...set.split(' '))).toMatchObject({ verdict: 'pass', servers: ['layer-server-01'] }),
);

it(`a metered server fetches layers that no other can hold, seed ${seed}`, async () => {
  const halves = 'placement.servers={ layer-server-00: { layers: [0, 2] }, layer-server-01: { layers: [0, 2] } }';
  expect(await run(halves, 'devices.1.plugged=true')).toMatchObject({ verdict: 'pass', meteredFetches: true });
});

it(`a metered server becomes the second holder that verification needs, seed ${seed}`, async () => {
  const fleet = [
    'nodes.layer-server=[0, 2]',
    'placement.servers={}',
    'devices.1.plugged=true',
    'inference.requests.0.tokensMax=8',
  ];
  expect(await run(...fleet, 'inference.verifyEvery=4')).toMatchObject({ verdict: 'pass', meteredFetches: true });
});

it.each([
  ['slow: { nodes: { id: layer-server-00 }, factor: 30 }, for: 3s', ['layer-server-00']],
  ['pause: { id: layer-server-00 }, for: 1m', ['layer-server-00', 'layer-server-01']],
])(
  `a server that is leaving replaces one that is gone, and none that is only late: %s, seed ${seed}`,
  async (fault, servers) => {
    const fleet = [
      'nodes.layer-server=2',
      'devices.1.plugged=true',
      'devices.2={ nodes: { layer-server: 1..1 }, charge: 3% }',
    ];
    expect(
      await run(...fleet, 'inference.requests.0.tokensMax=24', `faults=[{ id: late, at: 4200ms, ${fault} }]`),
    ).toMatchObject({ verdict: 'pass', servers });
  },
);

it(`a metered server takes over from holders that all decline, seed ${seed}`, async () => {
  const fleet = [
    'devices.0.charge=15%',
    'devices.1.charge=15%',
    'devices.2.plugged=true',
    'inference.requests.0.tokensMax=8',
  ];
  expect(await run(...fleet)).toMatchObject({ verdict: 'pass', servers: ['layer-server-02'] });
});
