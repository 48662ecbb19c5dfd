/** How a buffer weighs sites, and fills when they are slow or few. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { buffered, otherColumns, privately, runSites, tables } from '../../support/learning/learner-sites.ts';

it.each([
  ['mean', (9_000_001 * 0.5 + 1_234_567 * 3 + 77 * 60) / 10_234_645],
  ['median', 3],
])('the %s of three unequal sites is %d', async (aggregate, weight) => {
  const sites = [
    { count: 9_000_001, shift: 0.5 },
    { count: 1_234_567, shift: 3 },
    { count: 77, shift: 60 },
  ];
  // One at a time, each site trains once.
  const { models } = await runSites(buffered, sites, { aggregate, buffer: 3, rounds: 1, concurrency: 1 });
  expect(models[0]).toMatchObject({ evaluation: { loss: expect.closeTo(weight, 6) } });
});

it.each(['mean', 'median'])(
  'the default noise lasts under the %s, although one site is far faster',
  async (aggregate) => {
    const faults = [{ id: 'slow', at: '0s', slow: { nodes: { 'async-worker': '1..3' }, factor: 50 } }];
    // A buffer of two updates is too small for a median that tolerates an attacker.
    const rule = { aggregate, ...(aggregate === 'median' && { byzantine: 0 }) };
    const run = await runSites(
      buffered,
      tables,
      { ...privately, ...rule },
      { faults, device: { speed: '200000 FLOP/s' } },
    );
    const trainings = aggregate === 'mean' ? 6 : 8;
    expect(run.of('budget-charged', 0).at(-1)!.data['epsilon']).toBeLessThanOrEqual(4);
    expect(run.of('budget-charged', 0).length).toBeGreaterThanOrEqual(6);
    expect(run.of('budget-charged', 0).length).toBeLessThanOrEqual(trainings);
    expect(run.of('parameter-server-finished')).toHaveLength(1);
    expect(run.of('model-received')).toHaveLength(5);
  },
);

it('a robust rule takes a smaller buffer of the remaining sites, but none that is too small for it', async () => {
  const section = { aggregate: 'median', byzantine: 1, buffer: 4 };
  const three = await runSites(buffered, tables.with(0, otherColumns), section);
  expect(three.of('buffer-applied').map(({ data }) => (data['updates'] as []).length)).toEqual(Array(8).fill(3));

  const findings = [expect.stringContaining('no site contributed')];
  const two = await runSites(buffered, tables.with(0, otherColumns).with(1, otherColumns), section, { findings });
  expect(two.of('buffer-applied')).toEqual([]);
  expect(two.of('parameter-server-stopped')[0]!.data['words']).toMatch(/async-worker-00.*async-worker-01.*lacks/u);
});

it.each([2, 3])('the model of round %i counts the steps of updates that were seen and not applied', async (rounds) => {
  const { of } = await runSites(buffered, tables, { ...privately, rounds, stalenessMax: 1 });
  const submitted = tables.map((_, index) => of('result-submitted', index).length);
  expect(of('model-received').map(({ data }) => data['stepsCharged'])).toEqual(
    Array(5).fill(2 * Math.max(...submitted)),
  );
});

it('the model of a server whose strategy throws still says why a site was left out', async () => {
  const strategies = { own: join(import.meta.dirname, 'own-strategy.ts') };
  const section = { strategies, strategy: { name: 'own', failsAt: 2 } };
  const run = await runSites(buffered, tables.with(0, otherColumns), section, { findings: expect.any(Array) });
  expect(run.models[1]).toMatchObject({
    stopped: expect.stringContaining('as planned'),
    lineage: { sites: expect.arrayContaining([expect.objectContaining({ reason: expect.stringContaining('lacks') })]) },
  });
});
