/** Under differential privacy, the coordinator does not hear that a row of a site has failed a training. */
import { expect, test } from 'vitest';
import { readingSites, SiteProject } from '../../support/learning/site-project.ts';
import { rowsOfSite, siteProject, stepsOfSite, usualSites } from './site-releases.ts';

/** What worker-00 has told others of failures, and whether it has sent an update. */
async function heardOf(project: SiteProject) {
  const { sent } = await stepsOfSite(project);
  const failures = sent.flatMap(({ failure, reason }) => failure ?? reason ?? []);
  return { failures, hasUpdate: sent.some(({ kind }) => kind === 'UpdateSubmitted') };
}

test.each([
  ['dp-sgd', { samplingRate: '100%' }, false],
  ['dp-fedavg', {}, true],
])('under %s, a row whose gradient overflows changes no message', async (mechanism, sampling, isOwnerTold) => {
  const sites = {
    ...usualSites,
    classes: undefined,
    targets: { dose: 'number' },
    columns: { income: { mean: 3e3, deviation: 1e3 } },
  };
  const privacy = { mechanism, epsilon: 8, ...sampling };
  const project = siteProject(
    { sites, model: { layers: ['dense 1'] }, label: undefined, privacy, siteMetrics: 'local' },
    'heldOut: 0%',
  );
  project.write('sites/site-0/rows.csv', rowsOfSite(true).replace('89,z,,9000000', '89,z,1,1e33'));

  expect((await project.run()).verdict).toBe('pass');
  expect(await heardOf(project)).toEqual({ failures: [], hasUpdate: true });
  expect((await project.events('failure-hidden')).length > 0).toBe(isOwnerTold);
});

test("under dp-fedavg, a trainer's error counts as an update of zero", async () => {
  const privacy = { mechanism: 'dp-fedavg', epsilon: 8, mock: true };
  const sites = [{ error: 'one row is too large' }, { weight: 0.75 }, { weight: 0.75 }].map((own) => ({
    count: 20,
    ...own,
  }));
  const project = new SiteProject({ ...readingSites, privacy, rounds: 1 }, sites);

  expect((await project.run()).findings).toEqual([]);
  expect(await heardOf(project)).toEqual({ failures: [], hasUpdate: true });
  expect(project.lastWeight()).toBeCloseTo(0.5, 5);
});
