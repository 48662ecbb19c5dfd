/** What FedBuff and gossip both promise to sites: figures, the model, and an end whoever is missing. */
import { describe, expect, it } from 'vitest';
import {
  buffered,
  gossiping,
  otherColumns,
  privately,
  runSites,
  tables,
} from '../../../support/learning/learner-sites.ts';

describe.each([buffered, gossiping])('$key', (way) => {
  const site = (index: number) => ({ id: `${way.role}-0${index}` });
  const roundsOf = ({ models }: Awaited<ReturnType<typeof runSites>>) => models.map((model) => model?.['round']);

  it('pools the figures of held-out rows by their counts', async () => {
    const run = await runSites(way, tables, { rateSchedule: 'constant' });
    const own = run.lastOfEach('site-evaluated') as { samples: number; figures: { loss: number } }[];
    const loss = own.reduce((sum, { samples, figures }) => sum + samples * figures.loss, 0) / 140;
    expect(loss).toBeLessThan(0.5);
    const evaluation = { sites: 4, samples: 140, loss: expect.closeTo(loss, 9) };
    for (const model of run.models) expect(model).toMatchObject({ round: 8, evaluation });
  });

  it('names a site with other columns at the others, which finish', async () => {
    const run = await runSites(way, tables.with(1, otherColumns));
    expect(roundsOf(run)).toEqual([8, undefined, 8, 8]);
    const heard = run.of('site-refused').find(({ node }) => node !== site(1).id)!;
    expect(heard.data['warning']).toContain(`${site(1).id} is left out, because its table lacks the column "age"`);
    expect(JSON.stringify(run.observations)).not.toContain('years');
  });

  it("leaves out sites whose trainer fails or miscounts, and keeps the trainer's words at its site", async () => {
    const sites = [{ error: 'row of Ada' }, { count: 1e15, shift: 1 }];
    const run = await runSites(way, sites, {}, { findings: [expect.stringContaining('no site contributed')] });
    const stop = run.observations.find(({ kind }) => kind.endsWith('-stopped'))!;
    expect(stop.data['words']).toContain('its training failed 3 times in a row');
    expect(stop.data['words']).toContain('its count of samples is above');
    const quoting = run.observations.filter(({ data }) => JSON.stringify(data).includes('Ada'));
    expect(new Set(quoting.map(({ node, kind }) => `${node} ${kind}`))).toEqual(new Set([`${site(0).id} task-failed`]));
    expect(run.of('model-received')).toEqual([]);
  });

  it.each([0, 1])('stops with its last model once all budgets are spent, with %i dead sites', async (dead) => {
    const privacy = { ...privately.privacy, noiseMultiplier: 3 };
    const faults = [{ id: 'dead', at: 'round 2', kill: site(0) }].slice(0, dead);
    const run = await runSites(way, tables, { ...privately, privacy, rounds: 500 }, { faults });
    const stepsCharged = 2 * run.of('budget-charged', 3).length;
    for (const model of run.models.slice(dead)) {
      expect(model).toMatchObject({ stepsCharged, stopped: expect.stringMatching(/too few sites.*budget/u) });
      expect(model).not.toHaveProperty('evaluation');
    }
  });

  it('gives the model to a site that was away at the end, with the steps that the others paid', async () => {
    const faults = [{ id: 'away', at: 'round 2', kill: site(0), restart: '38s' }];
    const run = await runSites(way, tables, privately, { faults });
    expect(roundsOf(run)).toEqual([8, 8, 8, 8]);
    expect(run.of('model-received', 1)[0]!.at).toBeLessThan(38e6);
    expect(run.models[0]!['stepsCharged']).toBe(run.models[1]!['stepsCharged']);
    expect(run.models[0]!['stepsCharged']).toBeGreaterThan(2 * run.of('budget-charged', 0).length);
  });

  it('gives the same model and figures again after a restart', async () => {
    const victim = way === buffered ? { id: 'parameter-server-00' } : site(0);
    const faults = [{ id: 'crash', at: { observe: 'model-received' }, kill: victim, restart: '500ms' }];
    const { of } = await runSites(way, tables, way === gossiping ? { wait: '30s' } : {}, { faults });
    const restartedAt = of('world-restored').at(-1)!.at;
    const again = of('model-received').findLast(({ node }) => node === victim.id)!;
    expect(again.at).toBeGreaterThanOrEqual(restartedAt);
    expect(again.data['evaluation']).toEqual(of('model-received')[0]!.data['evaluation']);
    expect(of('update-released').filter(({ at }) => at > restartedAt)).toEqual([]);
  });

  it('waits for a site that never answers, says so, and goes on', async () => {
    const run = await runSites(
      way,
      tables,
      {},
      { faults: [{ id: 'never', at: '0s', partition: [site(2), 'rest'], for: '10m' }] },
    );
    expect(run.of('sites-absent').find(({ node }) => node !== site(2).id)!.data['warning']).toContain(site(2).id);
    expect(run.of('update-released')[0]!.at / 1e6).toBeCloseTo(42, -1);
    expect(roundsOf(run)).toEqual([8, 8, way === buffered ? 8 : undefined, 8]);
  });

  it('charges a training again after a failed device, and waits out a full disk', async () => {
    const faults = [
      { id: 'full', at: '0s', disk: { nodes: { [way.role]: 'all' }, full: true }, for: '2s' },
      { id: 'device', at: '0s', compute: { nodes: { [way.role]: 'all' }, fail: '25%' }, for: '60s' },
    ];
    const run = await runSites(way, tables, privately, { faults });
    const failed = run.of('task-failed').filter(({ data }) => data['task'] === 'learning/train-privately').length;
    const updates = new Set(run.of('update-released').map(({ data }) => data['update'])).size;
    expect(failed).toBeGreaterThan(0);
    expect(run.of('budget-charged').length).toBeGreaterThanOrEqual(failed + updates);
    expect(run.models).not.toContain(undefined);
  });

  it('goes on without a node whose persons have all withdrawn', async () => {
    const consent = { withdrawals: [{ round: 2, workers: [site(1).id] }] };
    const section = { dataset: 'csv:table.csv', label: undefined, sites: undefined, consent };
    const run = await runSites(way, tables, section);
    expect(run.of('site-refused')[0]!.data['worker']).toBe(site(1).id);
    expect(roundsOf(run)).toEqual([8, 8, 8, 8]);
  });
});
