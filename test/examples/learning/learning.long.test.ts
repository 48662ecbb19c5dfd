/** The examples learn on their own data, and survive hunts. */
import { join } from 'node:path';
import { runScenario, searchScenario } from 'orrery/testing';
import { describe, expect, test } from 'vitest';
import { sweep } from '../../support/sampled.ts';
import { seedsFrom } from '../../support/simulations/shipped-scenarios.ts';
import { copyWithChange, folder, names, readQuietScenario, readScenario, shrinkData } from './examples.ts';

describe.for(names)('%s', (name) => {
  test.for(sweep(seedsFrom(1, 20), { secondsEach: 1.5, secondsMax: 3 }, name))('passes with seed %i', async (seed) => {
    expect(await runScenario(join(folder, `${name}.yaml`), { seed })).toMatchObject({ verdict: 'pass', findings: [] });
  });

  test('misses its bound if it does not train', async () => {
    const { findings } = await runScenario(readQuietScenario(name), { folder, set: { 'training.rate': 0 } });
    expect(findings).toMatchObject([{ class: 'fail', property: expect.stringMatching(/^atEnd /u) }]);
  });

  test('survives a guided hunt in which all nodes may be killed at once', async () => {
    const scenario = shrinkData(readScenario(name));
    const atOnce = Object.fromEntries(Object.keys(scenario.nodes).map((role) => [role, 'all']));
    const chaos = { ...scenario.chaos, atOnce, together: '30%' };
    const { hunt, failure } = await searchScenario({ ...scenario, chaos }, { folder, runs: 60 });
    expect({ hunt, message: failure?.message }).toEqual({ hunt: 'clean', message: undefined });
  });
});

async function scorePersonalModels(name: string, options = {}) {
  const { measures } = await runScenario(readQuietScenario(name), { folder, ...options });
  return measures.personalAccuracy;
}

test('IFCA beats federated averaging, which is IFCA with one cluster', async () => {
  expect(await scorePersonalModels('ifca')).toBeGreaterThan(0.9);
  expect(await scorePersonalModels('ifca', { set: { 'ifca.clusters': 1 } })).toBeLessThan(0.6);
});

test("Ditto's personal models beat the shared model on the same rows", async () => {
  const sharing = copyWithChange('ditto', 'weights, personal: true', 'weights: node.state.shared!, personal: true');
  const ofShared = await scorePersonalModels('ditto', { folder: sharing });
  expect(ofShared).toBeGreaterThan(0.7);
  expect(await scorePersonalModels('ditto')).toBeGreaterThan(ofShared + 0.05);
});
