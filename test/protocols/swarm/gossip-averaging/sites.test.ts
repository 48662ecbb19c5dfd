/** Gossiping sites meet at the mean of their models, weighted by their rows. */
import { expect, it } from 'vitest';
import { gossiping, privately, runSites, tables } from '../../../support/learning/learner-sites.ts';

const sites = [
  { count: 100, shift: 1 },
  { count: 200, shift: 9 },
  { count: 150, shift: 4 },
  { count: 300, shift: 2 },
  { count: 250, shift: 7 },
];
const mean = (100 * 1 + 200 * 9 + 150 * 4 + 300 * 2 + 250 * 7) / 1_000;
const at = (weight: number) => ({ figures: { loss: expect.closeTo(weight, 4) } });

it.each([
  [{ topology: 'all', rounds: 1 }, mean],
  [{ topology: 'ring', rounds: 36 }, mean],
  [{ topology: 'all', rounds: 1, aggregate: 'median', byzantine: 1 }, 4],
])('%j ends at %d, although one site is late', async (section, weight) => {
  const faults = [{ id: 'late', at: 'round 1', pause: { id: 'gossip-learner-02' }, for: '2s' }];
  const run = await runSites(gossiping, sites, { ...section, wait: '30s', evaluateEvery: 100 }, { faults });
  expect(run.lastOfEach('site-evaluated')).toMatchObject(sites.map(() => at(weight)));
});

it('a ring closes around two left-out sites that would cut it', async () => {
  const unfit = { count: 1e15, shift: 50 };
  const run = await runSites(gossiping, sites.with(1, unfit).with(3, unfit));
  const ofRest = at((100 * 1 + 150 * 4 + 250 * 7) / 500);
  expect(run.lastOfEach('site-evaluated')).toMatchObject([ofRest, undefined, ofRest, undefined, ofRest]);
});

it('a site that is cut off keeps its budget, and stops with the reason', async () => {
  const faults = [{ id: 'cut', at: 'round 4', partition: [{ id: 'gossip-learner-00' }, 'rest'], for: '10m' }];
  const { of, models } = await runSites(gossiping, tables, privately, { faults });
  expect(of('budget-charged', 0).length).toBeLessThanOrEqual(5);
  expect(models).toMatchObject([
    { stopped: expect.stringContaining('no answer') },
    { round: 8 },
    { round: 8 },
    { round: 8 },
  ]);
});

it('the others stay for a site whose last model is not on its disk', async () => {
  const site = { id: 'gossip-learner-00' };
  const faults = [
    { id: 'full', at: 'round 4', disk: { nodes: site, full: true }, for: '10s' },
    { id: 'crash', at: '8s', kill: site, restart: '10s' },
  ];
  const { of } = await runSites(gossiping, tables, {}, { faults });
  const last = of('model-received', 0).at(-1)!;
  expect(last.at).toBeGreaterThan(18e6);
  expect(last.data['round']).toBe(8);
});

it("the owner's log names a site that gets the model only after the last round", async () => {
  const late = 'gossip-learner-00';
  const faults = [{ id: 'away', at: 'round 2', kill: { id: late }, restart: '38s' }];
  const { of } = await runSites(gossiping, tables, {}, { faults }, 'personsMin: 5');
  const logged = of('site-released', 1).map(({ data }) => data);
  expect(logged).toContainEqual(expect.objectContaining({ what: 'update', round: 8, to: late }));
});
