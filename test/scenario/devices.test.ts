/** The key `devices`: profiles, overrides, its written form and its refusals. */
import { expect, it } from 'vitest';
import { liveRefusals } from '../../src/scenario/live-refusals.ts';
import { toYaml } from '../../src/scenario/write.ts';
import { scenarioOf } from '../../src/testing/run-scenario.ts';

const text = `name: fleet
nodes: { bootstrap: 1, aggregator: 1, worker: 4, client: 1 }
training: { model: bowl }
devices:
  - { nodes: { worker: all }, profile: phone, charge: { least: 10%, most: 50% } }
  - { nodes: { worker: 1..2 }, metered: true, battery: off }
  - { nodes: { id: worker-02 }, profile: server }
faults: [{ id: sun, at: 1s, surroundings: { nodes: { worker: 1 }, ambient: 40 } }]
expect: [{ sometimes: round-evaluated }]
`;

it('a later entry overrides keys, and a profile all of them', async () => {
  expect((await scenarioOf(text, {})).scenario.weather.devices).toMatchObject([
    { nodes: ['worker-00', 'worker-03'], model: { batteryJoules: 54_000, isMetered: false } },
    { nodes: ['worker-01'], model: { batteryJoules: null, isMetered: true, charge: { least: 0.1, most: 0.5 } } },
    { nodes: ['worker-02'], model: { idleWatts: 60, isMetered: false } },
  ]);
});

it('a resolved scenario keeps its devices, less those of nodes that shrinking has removed', async () => {
  const { scenario, registry } = await scenarioOf(text, {});
  expect((await scenarioOf(toYaml(scenario, registry), {})).scenario).toEqual(scenario);
  const fewer = await scenarioOf(
    toYaml({ ...scenario, faults: [], nodes: { ...scenario.nodes, worker: [1, 3] } }, registry),
    {},
  );
  expect(fewer.scenario.weather.devices!.map(({ nodes }) => nodes)).toEqual([['worker-01'], ['worker-03']]);
  expect(liveRefusals({ ...scenario, world: 'tcp' }, registry.adversaries)).toEqual([
    expect.stringContaining('read their real device'),
  ]);
});

it.each([
  [{ speed: '0 FLOP/s' }, 'greater than 0'],
  [{ cooling: '0s' }, 'longer than 0us'],
  [{ profile: 'phnoe' }, 'phone'],
  [{ charge: { least: '9%', most: '1%' } }, 'greater than most'],
  [{ nodes: { worker: 'training' } }, 'for the whole run'],
  [{ nodes: { worker: '7..9' } }, 'matches nothing'],
])('%o is refused', async (entry, words) => {
  await expect(scenarioOf(text, { set: { devices: [{ nodes: 'all', ...entry }] } })).rejects.toThrow(words);
});
