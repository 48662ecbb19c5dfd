/** Private trainings on the tables of sites, in all four ways of training. */
import { hash } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { runScenario } from '../../../../src/testing/run-scenario.ts';
import { patients, SiteProject, tableSites, visits } from '../../../support/learning/site-project.ts';
import { capturePrinted } from '../../../support/printed.ts';

const ways = {
  training: { bootstrap: 1, aggregator: 1, worker: 3, client: 1 },
  swarm: { 'swarm-peer': 3 },
  asynchronous: { 'parameter-server': 1, 'async-worker': 3 },
  'gossip-averaging': { 'gossip-learner': 3 },
};
const privacy = { mechanism: 'dp-sgd', epsilon: 3 };
const large = [1000, 1200, 800].map(patients);

async function train({ way = 'training', tables = large, section = {}, words = {}, files = {} }) {
  const project = new SiteProject(tableSites, tables);
  for (const [name, text] of Object.entries(files)) project.write(name, text);
  const training = { dataset: 'sites', ...tableSites, rounds: 3, privacy, ...section };
  const served =
    way === 'gossip-averaging' ? { sometimes: 'round-opened' } : { eventually: 'every site has the model' };
  project.write(
    'small.yaml',
    JSON.stringify({ name: 'small', nodes: ways[way], [way]: training, expect: [served], ...words }),
  );
  const { verdict, stderr } = await project.run();
  expect(verdict, stderr).toBe('pass');
  return { project, stderr, result: JSON.parse(project.read('run/metrics.json')) };
}

/** Gives a function that lists the data of the sites' observations of one kind. */
async function readObservations(project: SiteProject) {
  const all = (await project.events('"site-')).flatMap((line) => JSON.parse(line).observations ?? []);
  return (kind: string) => all.filter(({ observation }) => observation === kind).map(({ data }) => data);
}

/** A multiplier of 4 keeps ε = 3 for 8 steps on all rows. It spares these tests the search for one. */
const quickly = { privacy: { ...privacy, samplingRate: '100%', noiseMultiplier: 4 }, rate: 1, momentum: 0 };

describe('the pooled score', () => {
  test.each(Object.keys(ways))('of %s is near the exact accuracy, and no exact figure leaves a site', async (way) => {
    const section = { ...quickly, ...(way !== 'training' && { localSteps: 1 }) };
    const { project, result } = await train({ way, section, files: { 'sites/policy.yaml': 'groupMin: 3' } });
    expect(result.evaluation).toMatchObject({ round: 3, sites: 3, samples: 600, unit: 'person' });

    const dataOf = await readObservations(project);
    const own = dataOf('site-evaluated').filter(({ round, owner }) => round === 3 && owner === undefined);
    const exact = own.reduce((sum, { samples, figures }) => sum + samples * figures.accuracy, 0) / 600;
    const margin = Number(/±([\d.]+)/u.exec(result.note)[1]);
    expect(margin).toBeLessThan(0.04);
    expect(Math.abs(result.evaluation.accuracy - exact)).toBeLessThan(2 * margin);
    const released = dataOf('site-released').filter(({ what }) => !what.endsWith('update') && what !== 'refusal');
    expect(new Set(released.map(({ what }) => what))).toEqual(new Set(['noised scores']));
  });

  test('counts persons, and leaves out those of a test file who are also trained on', async () => {
    const ofTest = visits(1000)
      .split('\n')
      .filter((_, row) => row <= 250)
      .join('\n');
    const files = { 'sites/site-0/test.csv': ofTest };
    const { result } = await train({ tables: [visits(800), visits(400), visits(400)], section: quickly, files });
    const heldOut = Array.from({ length: 100 }, (_, id) => hash('sha256', `p${id}`)).filter(
      (digest) => digest < '3333',
    );
    expect(result.evaluation).toMatchObject({ samples: 50 + 2 * heldOut.length, sites: 3 });
  });

  test('survives a restart of a site after its score, with the same noise', async () => {
    const faults = [
      {
        id: 'kill',
        at: { observe: 'site-released', where: { what: 'noised scores' } },
        kill: { worker: 'all' },
        restart: '1s',
      },
    ];
    const { project, result } = await train({
      section: quickly,
      words: { faults },
      files: { 'sites/policy.yaml': 'groupMin: 3' },
    });
    expect(result.evaluation).toMatchObject({ sites: 3, samples: 600 });
    const released = (await readObservations(project))('site-released').flatMap(({ scores }) => scores ?? []);
    expect(released.length).toBeGreaterThan(3);
    expect(new Set(released.map(({ sums }) => String(sums))).size).toBe(3);
  });

  test.each([
    [{ siteMetrics: 'local' }, 'groupMin: 3', 'No figures leave a site'],
    [{}, 'metrics: [loss]', 'No site has scored the model'],
    [{}, 'heldOut: 0%', 'No site has scored the model'],
  ])('is missing with %j and the policy %s, and the result says why', async (section, policy, note) => {
    const { result } = await train({ section: { ...quickly, ...section }, files: { 'sites/policy.yaml': policy } });
    expect([result.evaluation?.accuracy, result.note]).toEqual([undefined, expect.stringContaining(note)]);
  });

  test.each([
    [{ privacy: undefined }, 'add privacy'],
    [{ privacy: { mechanism: 'dp-fedavg', epsilon: 3 } }, "hides a site's whole data"],
    [{ earlyStopping: { patience: 2 } }, 'only the last model gets a score'],
  ])('is refused beside %j', async (section, reason) => {
    capturePrinted();
    const training = { dataset: 'sites', ...tableSites, ...quickly, siteMetrics: 'noised', ...section };
    const scenario = {
      name: 'small',
      nodes: ways.training,
      training,
      expect: [{ sometimes: 'round-opened' }],
    };
    const { folder } = new SiteProject(tableSites, large);
    await expect(runScenario(JSON.parse(JSON.stringify(scenario)), { folder })).rejects.toThrow(reason);
  });
});

describe('the defaults', () => {
  /** A multiplier of 16 keeps ε = 3 for 60 steps, and for the reserve that FedBuff needs. */
  const section = { model: 'mlp', rounds: 6, privacy: { ...privacy, noiseMultiplier: 16 } };

  test.each(Object.keys(ways))('of %s learn from enough persons, without a warning', async (way) => {
    const { result } = await train({ way, section, tables: [300, 400, 200].map(patients) });
    expect(result.evaluation.accuracy).toBeGreaterThan(0.85);
    expect(String(result.warnings)).not.toContain('too few persons');
  });

  test('keep the loss of few persons near that of a guess, where a fixed rate does not', async () => {
    // No model is right for every patient, so one that is too sure has a high loss.
    const withException = patients(8).replace(',well,', ',ill,');
    async function trainOnFew(changes: object) {
      const { project, result } = await train({
        section: { ...section, ...changes },
        tables: [50, 40, 30].map(patients),
        files: Object.fromEntries([0, 1, 2].map((site) => [`sites/site-${site}/test.csv`, withException])),
      });
      const last = (await readObservations(project))('site-evaluated').filter(({ round }) => round === 6);
      expect(result.warnings[0]).toContain('There are too few persons for ε = 3');
      return last.reduce((sum, { figures }) => sum + figures.loss, 0) / last.length;
    }
    expect(await trainOnFew({})).toBeLessThan(1.5 * Math.LN2);
    expect(await trainOnFew({ privacy: { ...section.privacy, drift: 1000 } })).toBeGreaterThan(1.5 * Math.LN2);
  });

  test("are the same in a run's own scenario file", async () => {
    const { project } = await train({ section, tables: [50, 40, 30].map(patients) });
    const { stdout } = await project.orrery(
      'run',
      'run/scenario.resolved.yaml',
      '--out',
      'again',
      '--no-report',
      '--json',
    );
    expect(JSON.parse(stdout).trace).toBe(JSON.parse(project.read('run/verdict.json')).trace);
  });
});
