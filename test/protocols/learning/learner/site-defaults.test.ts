/** Which scenarios get the defaults for sites, and what FedBuff's weighting and the swarm's first wait do. */
import { describe, expect, test } from 'vitest';
import type { TrainingResult } from '../../../../src/protocols/learning/result/training-result.ts';
import { runScenario, scenarioOf } from '../../../../src/testing/run-scenario.ts';
import { SiteProject } from '../../../support/learning/site-project.ts';
import { classification, makeRows, ways, writeTable, type Way } from '../../../support/learning/unequal-sites.ts';

const [, swarm, fedBuff, gossip] = ways;

function prepare({ key, role, servers }: Way, section: object, words: object = {}) {
  const tables = [3, 0, 0, 0].map((site) => writeTable(makeRows(site, 'train')));
  const scenario = {
    name: 'sites',
    nodes: { ...servers, [role]: 4 },
    [key]: { ...classification, model: 'softmax', rounds: 2, ...section },
    network: { latency: '50ms' },
    expect: [{ eventually: 'every site has the model' }],
    ...words,
  };
  return { project: new SiteProject({}, tables), scenario };
}

async function train(...given: Parameters<typeof prepare>) {
  const { project, scenario } = prepare(...given);
  const run = await runScenario(scenario, { folder: project.folder });
  expect(run.findings).toEqual([]);
  return { ...run, result: run.execution.outcome.result?.document as TrainingResult };
}

async function listOutput(...given: Parameters<typeof prepare>): Promise<string> {
  const { project, scenario } = prepare(...given);
  project.write('sites.yaml', JSON.stringify(scenario));
  const { stdout, stderr } = await project.orrery('run', 'sites.yaml', '--out', 'run', '--threads', '1');
  return (stdout + stderr).replaceAll(/\s+/gu, ' ');
}

describe.each([swarm, fedBuff, gossip])('$key', (way) => {
  async function resolve(section: object) {
    const { project, scenario } = prepare(way, section);
    return (await scenarioOf(scenario, { folder: project.folder })).scenario.sections[way.key]!;
  }

  test.each([{ rate: 0.05 }, { optimizer: 'adamw' }])('keeps the plain steps beside %o', async (tuned) => {
    const section = await resolve(tuned);
    expect(section).toMatchObject({ ...tuned, localSteps: 10 });
    expect(section).not.toHaveProperty('rateSchedule');
  });

  test('keeps a written key beside the defaults', async () => {
    expect(await resolve({ localSteps: 3 })).toMatchObject({
      localSteps: 3,
      momentum: 0.9,
      rateSchedule: 'cosine',
      ...(way === swarm && { optimizer: 'sgd', outerMomentum: 0.5 }),
      ...(way === fedBuff && { weighting: 'across-buffers' }),
      ...(way === gossip && { neighbours: 8 }),
    });
  });
});

test('a few steps of Adam at the automatic rate get a warning', async () => {
  expect(await listOutput(swarm, { rounds: 3, optimizer: 'adamw' })).toContain('swarm.rate is auto');
  expect(await listOutput(swarm, { rounds: 3 })).not.toContain('swarm.rate is auto');
});

test.each([1, 2, 3])('in buffers of %i, sites count by their rows, also after a restart', async (buffer) => {
  const faults = [{ id: 'crash', at: 'round 20', kill: { id: 'parameter-server-00' }, restart: '100ms' }];
  const section = { buffer, rounds: 80, evaluateEvery: 80, localSteps: 1, stalenessExponent: 0 };
  const { result } = await train(fedBuff, section, { faults });
  expect(result.sites![0]!.share).toBeCloseTo(400 / 580, 1);

  const within = await train(fedBuff, { ...section, weighting: 'within-buffer' }, { faults });
  expect(within.result.sites![0]!.share).toBeLessThan(0.62);
});

test.each([0, 3])('a swarm begins as soon as its late site %i has come', async (site) => {
  const faults = [{ id: 'late', at: '16ms', kill: { id: `swarm-peer-0${site}` }, restart: '20s' }];
  const words = { faults, limits: { virtualTime: '2m' } };
  const { result } = await train(swarm, { joinTimeout: '10m' }, words);
  expect(result.sites!.map(({ rounds }) => rounds)).toEqual([2, 2, 2, 2]);

  const hasty = await train(swarm, { joinTimeout: '1s' }, words);
  expect(hasty.result.sites![site]!.rounds).toBe(0);
});
