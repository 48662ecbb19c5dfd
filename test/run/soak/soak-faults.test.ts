import { globSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import { victimsOf } from '../../../src/faults/effects.ts';
import { drawSoakFaults } from '../../../src/run/soak/soak-faults.ts';
import { liveRefusals } from '../../../src/scenario/live-refusals.ts';
import { loadScenario } from '../../../src/scenario/load.ts';
import { toYaml } from '../../../src/scenario/write.ts';
import { adviceOnRoles } from '../../support/actors/system-cases.ts';

const hourUs = 3_600_000_000;
const shipped = await Promise.all(
  globSync(fileURLToPath(new URL('../../../scenarios/soaks/*.yaml', import.meta.url))).map(async (file) => {
    const loaded = await loadScenario({ file, systems, overrides: [], world: 'tcp' });
    if (loaded.kind === 'refused') throw new Error(JSON.stringify(loaded.problems));
    return { file, ...loaded };
  }),
);

it('ships a network for every built-in role that its system does not except', () => {
  const soaked = new Set(shipped.flatMap(({ scenario }) => Object.keys(scenario.nodes)));
  expect(adviceOnRoles(soaked, 'rolesWithoutSoak', 'a network in scenarios/soaks/')).toEqual([]);
});

it('draws faults that live nodes can read and suffer', async () => {
  for (const { file, scenario, registry } of shipped) {
    const struck = {
      ...scenario,
      faults: [...scenario.faults, ...drawSoakFaults(scenario, registry, hourUs, 90_000_000)],
    };
    expect(liveRefusals(struck, registry.adversaries, registry.roles)).toEqual([]);
    expect(await loadScenario({ file, text: toYaml(struck, registry), systems, overrides: [] })).toMatchObject({
      kind: 'loaded',
    });
  }
});

it('draws one fault at a time all through the soak, from the seed, and never kills the first node of a role', async () => {
  const durations = fc.integer({ min: 1, max: 100 }).map((hours) => hours * hourUs);
  await fc.assert(
    fc.property(fc.constantFrom(...shipped), fc.nat(), durations, ({ scenario, registry }, seed, durationUs) => {
      const draw = (from: number) => drawSoakFaults({ ...scenario, seed: from }, registry, durationUs, 90_000_000);
      const faults = draw(seed);
      expect(faults).toEqual(draw(seed));
      expect(faults).not.toEqual(draw(seed + 1));
      expect(faults.length).toBeLessThan(1_000);
      let freeAt = 0;
      for (const { trigger, effect } of faults) {
        const atUs = trigger.kind === 'time' ? trigger.atUs : Number.NaN;
        expect(atUs > freeAt && atUs - freeAt < durationUs / 20).toBe(true);
        freeAt =
          atUs + ('restartAfterUs' in effect ? effect.restartAfterUs! : 'forUs' in effect ? effect.forUs! : Infinity);
        expect(JSON.stringify('restartAfterUs' in effect ? victimsOf(effect) : [])).not.toContain('-00');
      }
      expect(freeAt / durationUs).toSatisfy((part: number) => part > 0.9 && part < 1);
    }),
    { numRuns: 6 },
  );
});

it('divides no machine, and never kills that of the first node of a role', async () => {
  const text = `name: shared
nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 4 }
machines: [[aggregator-00, worker-01], [worker-02, worker-03]]
expect: [{ eventually: training finished }]`;
  const loaded = await loadScenario({ file: 'shared.yaml', text, systems, overrides: [], world: 'tcp' });
  if (loaded.kind === 'refused') throw new Error(JSON.stringify(loaded.problems));
  const { scenario, registry } = loaded;
  const faults = drawSoakFaults(scenario, registry, hourUs, 30_000_000);
  const stopped = faults.flatMap(({ effect }) => ('restartAfterUs' in effect ? victimsOf(effect) : []));
  expect(new Set(stopped.flatMap((who) => (who.kind === 'nodes' ? who.nodes : [])))).toEqual(
    new Set(['worker-02', 'worker-03']),
  );
  const written = { file: 'shared.yaml', text: toYaml({ ...scenario, faults }, registry), systems, overrides: [] };
  expect(await loadScenario(written)).toMatchObject({ kind: 'loaded' });
});
