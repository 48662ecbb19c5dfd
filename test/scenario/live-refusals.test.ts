/** A live world refuses, in words, whatever it cannot do as the simulator does it; it never does something else. */
import { fileURLToPath } from 'node:url';
import { assert, expect, it } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { recreate, type RecordedSource } from '../../src/run/live/recreate.ts';
import { liveRefusals } from '../../src/scenario/live-refusals.ts';
import { loadScenario } from '../../src/scenario/load.ts';

const file = fileURLToPath(new URL('../run/live/equal-learning.yaml', import.meta.url));

async function refusalsOf(world: 'memory' | 'tcp', set: string): Promise<string> {
  const loaded = await loadScenario({ file, overrides: [set], systems, world });
  if (loaded.kind === 'refused') throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
  return liveRefusals(loaded.scenario, loaded.registry.adversaries).join('\n');
}

const slow = 'faults=[{ id: a, at: 1s, slow: { nodes: { worker: 1 }, factor: 4 }, for: 1s }]';
const torn = 'faults=[{ id: a, at: 1s, disk: { nodes: { worker: 1 }, tornWrites: true } }]';
const narrow =
  'faults=[{ id: a, at: 1s, link: { from: { worker: all }, to: { aggregator: all }, bandwidth: 1 Mbit/s } }]';

it.each([
  [
    'memory',
    slow,
    /^faults\.a \(slow worker-\d\d\): a live world does not slow processors down\. The world sim can do it\.$/u,
  ],
  ['tcp', torn, /the disk is a real one/u],
  ['tcp', narrow, /cannot limit bandwidth/u],
  ['memory', 'faults=[{ id: a, at: 1s, powerOff: { worker: 1 } }]', /cannot lose their power one by one; say kill/u],
  ['tcp', 'reseed=[{ at: 1s, salt: 3 }]', /randomness comes from the operating system/u],
  ['tcp', 'wrap={ worker: { count: 1, as: ipm } }', /wrap\.worker: ipm overhears what others send/u],
] as const)('in the world %s, %s is refused', async (world, set, words) => {
  expect(await refusalsOf(world, set)).toMatch(words);
});

it.each([
  ['tcp', 'faults=[{ id: a, at: 1s, powerOff: { worker: 1 } }]'],
  ['memory', 'wrap={ worker: { count: 1, as: label-flip } }'],
  ['memory', 'faults=[{ id: a, at: 1s, disk: { nodes: { worker: 1 }, full: true } }]'],
] as const)('in the world %s, %s is not', async (world, set) => {
  expect(await refusalsOf(world, set)).toBe('');
});

it('points to chaos.kinds for a fault that was drawn', async () => {
  expect(await refusalsOf('memory', 'chaos={ until: 5s, strikes: 3, atOnce: { worker: 1 }, kinds: [slow] }')).toContain(
    'list only other kinds in chaos.kinds',
  );
});

it('leaves out and names the drawn faults that it cannot do, if the file lists no kinds', async () => {
  const overrides = ['chaos={ until: 50s, strikes: 30, swarm: 0%, atOnce: { worker: all } }'];
  const live = await loadScenario({ file, overrides, systems, world: 'memory' });
  const simulated = await loadScenario({ file, overrides, systems, world: 'sim' });
  assert(live.kind === 'loaded' && simulated.kind === 'loaded');
  expect(liveRefusals(live.scenario, live.registry.adversaries)).toEqual([]);
  expect(live.notes.join()).toContain('chaos-tornWrites');
  expect(live.scenario.faults).toEqual(
    simulated.scenario.faults.filter(({ id }) => !live.notes.join().includes(`${id} (`)),
  );
  const source = { scenario: live.scenario, recording: { lives: [] }, deaths: [], calls: [] };
  expect(recreate(simulated.scenario, source as unknown as RecordedSource).scenario.faults).toEqual([]);
});
