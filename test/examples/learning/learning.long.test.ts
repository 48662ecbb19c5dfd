/** The examples learn on their own data, and survive hunts. */
import { join } from 'node:path';
import { runScenario, searchScenario } from 'orrery/testing';
import { describe, expect, test } from 'vitest';
import { sweep } from '../../support/sampled.ts';
import { seedsFrom } from '../../support/simulations/shipped-scenarios.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { copyWithChange, makeExamplesFolder, names, readQuietScenario, readScenario, shrinkData } from './examples.ts';

const folder = makeExamplesFolder();

/** A guided hunt on the small table, in which all nodes may be killed at once. */
function huntWithAllKilled(shipped, runs = 30) {
  const scenario = shrinkData(shipped);
  const atOnce = Object.fromEntries(Object.keys(scenario.nodes).map((role) => [role, 'all']));
  const chaos = { ...scenario.chaos, atOnce, together: '30%' };
  // Further local steps would hardly change the timing of a round.
  const training = { ...scenario.training, ...(scenario.training.localSteps && { localSteps: 2 }) };
  return searchScenario({ ...scenario, chaos, training }, { folder, runs });
}

describe.for(names)('%s', (name) => {
  test.for(sweep(seedsFrom(1, 20), { secondsEach: 1.5, secondsMax: 1.5 }, name))(
    'passes with seed %i',
    async (seed) => {
      expect(await runScenario(join(folder, `${name}.yaml`), { seed })).toMatchObject({
        verdict: 'pass',
        findings: [],
      });
    },
  );

  test('misses its bound if it does not train', async () => {
    const set = { 'training.rate': 0, 'training.rounds': 2 };
    const { findings } = await runScenario(readQuietScenario(name), { folder, set });
    expect(findings).toMatchObject([{ class: 'fail', property: expect.stringMatching(/^atEnd /u) }]);
  });

  test('is judged by the laws of training in a guided hunt in which all nodes may be killed at once', async () => {
    const scenario = readScenario(name);
    // A law that a scenario states must also be judged in some run.
    const expectations = [...scenario.expect, { always: 'updates are no staler than declared' }];
    const { hunt, failure } = await huntWithAllKilled({ ...scenario, expect: expectations });
    // As roles, Ditto trains a round again after a restart. That is why its example is a strategy.
    const found = ['found', expect.stringContaining('no state is ahead of its model')];
    expect([hunt, failure?.message]).toEqual(name === 'ditto' ? found : ['clean', undefined]);
  });
});

describe('a crash between the saves of two clusters', () => {
  const descent = 'a model keeps the trainings of the model before it';
  // This server saved the model of each cluster by itself, and went on from the highest round that it found.
  const earlierFile = join(repositoryRoot, 'test/examples/learning/ifca-with-separate-saves.ts');
  const earlierRoles = { server: earlierFile, device: earlierFile };

  test('is found by a guided hunt of the earlier IFCA', async () => {
    const { failure } = await huntWithAllKilled({ ...readScenario('ifca'), roles: earlierRoles }, 150);
    expect(failure?.findings).toContainEqual(expect.objectContaining({ class: 'fail', property: descent }));
  });

  test('loses a round of the earlier IFCA, and none of the present one', async () => {
    // The kills are closer together than a save is long, and cover more than a round of either server.
    const times = Array.from({ length: 10 }, (_, index) => `${800 + 80 * index}ms`);
    const scenario = { ...readQuietScenario('ifca'), expect: [{ always: descent }, { sometimes: 'averaged' }] };
    async function listBrokenProperties(roles) {
      const broken = new Set<string>();
      for (const at of times) {
        const faults = [{ id: 'crash', at, powerOff: { server: 1 }, restart: '100ms' }];
        const set = { 'disk.save': '100ms', 'training.rounds': 6 };
        const { findings } = await runScenario({ ...scenario, roles, faults }, { folder, set });
        for (const { property } of findings) broken.add(property);
      }
      return [...broken];
    }
    expect(await listBrokenProperties(earlierRoles)).toEqual([descent]);
    expect(await listBrokenProperties(scenario.roles)).toEqual([]);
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
