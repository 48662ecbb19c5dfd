/**
 * Canaries: bugs that were planted must be found under their names, and their healthy twins pass the same
 * seeds. The hunt of the command line, with shrinking, is in canaries.long.test.ts.
 */
import { globSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { assert, describe, expect, test } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { TrialRunner, trialEnd } from '../../src/run/trial.ts';
import { loadScenario } from '../../src/scenario/load.ts';
import { resolverOfSeeds } from '../../src/scenario/resolve.ts';
import { canaries, canaryPath } from '../support/bugs/canaries.ts';
import { seedsFrom } from '../support/simulations/shipped-scenarios.ts';
import { repositoryRoot } from '../tidy/sources.ts';

const runner = new TrialRunner();

/** What a scenario ends in: its class, and the property that is broken first. */
async function endOf(file: string, seed: number, overrides: readonly string[]): Promise<readonly [string, string]> {
  const loaded = await loadScenario({ file, overrides, systems, seed });
  if (loaded.kind === 'refused') throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
  const { verdict, findings } = trialEnd(
    await runner.execute(loaded.scenario, { registry: loaded.registry, files: new Map() }),
  );
  return [verdict, findings[0]?.property ?? ''];
}

/** Seeds within which a bug has to show. */
const budget = 40;
const healthySeeds = 3;

test('every folder of canaries is in the list', () => {
  const folders = globSync('test/canaries/*/found.yaml', { cwd: repositoryRoot }).map(dirname);
  expect(folders.sort()).toEqual(canaries.map(({ file }) => dirname(file)));
});

describe.each(canaries)('$name', (canary) => {
  test('is found under its name, and nothing else is found', async () => {
    for (const seed of seedsFrom(1, budget)) {
      const end = await endOf(canaryPath(canary), seed, []);
      if (end[0] === 'pass') continue;
      expect(end).toEqual([canary.verdict, canary.property]);
      return;
    }
    expect.unreachable(`${canary.name} was not found by ${budget} seeds`);
  });

  test('is found within as many seeds by a warm hunt', async () => {
    const loaded = await loadScenario({
      file: canaryPath(canary),
      overrides: ['warm={ until: 500ms, starts: 2, cold: 0% }'],
      systems,
    });
    assert(loaded.kind === 'loaded');
    const [resolve, files] = [resolverOfSeeds(loaded.root, loaded.registry), new Map<string, Uint8Array>()];
    for (const seed of seedsFrom(1, budget)) {
      const run = resolve(seed);
      assert(run.kind === 'resolved' && run.scenario.warm !== undefined);
      const { verdict, findings } = trialEnd(
        await runner.execute(run.scenario, { registry: loaded.registry, files, quick: true }),
      );
      // The first two seeds simulate the starts; only runs that restore one count.
      if (verdict === 'pass' || seed <= 2) continue;
      expect([verdict, findings[0]!.property]).toEqual([canary.verdict, canary.property]);
      return;
    }
    expect.unreachable(`${canary.name} was not found by ${budget} warm seeds`);
  });

  test('fails in the same way in the small scenario that was made of it and kept, and is mended there, too', async () => {
    const found = join(dirname(canaryPath(canary)), 'found.yaml');
    expect(await endOf(found, 1, [])).toEqual([canary.verdict, canary.property]);
    expect(await endOf(found, 1, [canary.healthy])).not.toContain(
      canary.property === '' ? canary.verdict : canary.property,
    );
  });

  test.each(seedsFrom(1, healthySeeds))('has a healthy twin that passes seed %i', async (seed) => {
    expect(await endOf(canaryPath(canary), seed, [canary.healthy])).toEqual(['pass', '']);
  });
});
