/** Sites evaluate each model and receive the last one, whoever dies or lies. */
import { describe, expect, it } from 'vitest';
import { aggregator } from '../../../src/actors/learning/aggregator.ts';
import { worker } from '../../../src/actors/learning/worker.ts';
import type { WorkerContext, WorkerEvent } from '../../../src/actors/learning/worker/context.ts';
import { workerActions } from '../../../src/actors/learning/worker/setup.ts';
import type { RoleAction } from '../../../src/authoring/actors/define.ts';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { altered, withActions } from '../../support/actors/altered-actions.ts';
import { honestActions } from '../../support/committee/aggregator-actions.ts';
import { HospitalProject, hospitals, type Story } from '../../support/learning/hospital-project.ts';

async function passed(training: object = {}, words: object = {}): Promise<Story> {
  const story = await new HospitalProject(training, words).simulate();
  expect(story.findings).toEqual([]);
  return story;
}

const losses = (story: Story): object =>
  Object.fromEntries(
    story.of('round-evaluated').map(({ round, loss, samples }) => [round, [samples, Number(loss).toFixed(10)]]),
  );
const receivers = (story: Story): string[] =>
  story
    .of('model-received')
    .map(({ node }) => node)
    .sort();
const privacy = { mechanism: 'dp-sgd', epsilon: 99, noiseMultiplier: 2, samplingRate: '50%' };
const inRound = (record: string, round: number): object => ({ observe: record, where: { round } });

/** worker-03 sends this report in place of its own. */
const lying = (report: ValueMap): RoleAction<WorkerContext, WorkerEvent> =>
  altered(workerActions.reportSiteMetrics, (honestly, given) => {
    const { context, commands } = honestly(given);
    if (context.presence.self !== 'worker-03') return { context, commands };
    return {
      context,
      commands: commands.map((one) => (one.type === 'send' ? { ...one, message: { ...one.message, report } } : one)),
    };
  });

describe('the evaluation by sites', () => {
  it('is the same when leaders die during it', async () => {
    const moments = [inRound('round-closed', 1), inRound('evaluation-committed', 2), inRound('site-evaluated', 3)];
    const faults = moments.map((at, index) => ({
      id: `crash-${index}`,
      at,
      kill: { aggregator: 'leader' },
      restart: '1s',
    }));
    const calm = await passed();
    expect(calm.of('round-evaluated').map(({ samples }) => samples)).toEqual([100, 100, 100]);
    expect(losses(await passed({}, { faults }))).toEqual(losses(calm));
  });

  it.each([
    [{ samples: 1e12, loss: 0 }, 'count of samples'],
    [{ samples: 5, accuracy: 7 }, 'its accuracy is 7'],
    [{ samples: 5, metrics: { auc: 1e300 } }, 'its auc is 1e+300'],
  ])('goes on without %j, and names the site', async (test, why) => {
    const roles = [withActions(worker, { reportSiteMetrics: lying({ test }) })];
    const story = await new HospitalProject({ rounds: 1 }).simulate({ roles });
    expect(story.of('round-evaluated')).toMatchObject([{ sites: 3, samples: 60 }]);
    expect(story.of('figures-refused')).toMatchObject([{ worker: 'worker-03', warning: expect.stringContaining(why) }]);
  });

  it('takes odd names as text', async () => {
    const metrics = { 10: 1, 2: 2, constructor: 3, blob: 4, bytes: 5, 'f1 @0.5': 6 };
    const roles = [withActions(worker, { reportSiteMetrics: lying({ test: { samples: 5, metrics } }) })];
    const story = await new HospitalProject({ rounds: 1 }).simulate({ roles });
    expect(story.findings).toEqual([]);
    expect(story.measures).toMatchObject({ 'metrics.10': 1, 'metrics.constructor': 3, 'metrics.f1 @0.5': 6 });
  });

  it('asks all sites, also behind masks and where few are selected', async () => {
    for (const training of [{ secureAggregation: { protocol: 'secagg' } }, { selection: { workers: 2 } }]) {
      expect((await passed(training)).of('round-evaluated').map(({ sites }) => sites)).toEqual([4, 4, 4]);
    }
  });

  it('stops early, and sites get the best model beside the last', async () => {
    const story = await passed({ rounds: 9, earlyStopping: { patience: 2, minDelta: 5 } });
    const best = story.of('round-closed')[0]!['weights'];
    expect(story.of('model-received')).toMatchObject(
      Array.from({ length: 5 }, () => ({ round: 3, bestRound: 1, best })),
    );
  });

  it('stays at the sites under privacy, unless a simulation shares it', async () => {
    const project = new HospitalProject({ privacy, rounds: 1 });
    await project.run();
    const withLoss = await project.events('"loss"');
    expect(withLoss.filter((line) => line.includes('site-evaluated'))).toHaveLength(4);
    expect(withLoss.filter((line) => line.includes('"node":"aggregator-'))).toEqual([]);
    await project.run('--set', 'training.siteMetrics=shared');
    expect((await project.events('"loss"')).join()).toContain('"node":"aggregator-');
    const { stderr } = await project.orrery(
      'deploy',
      'small.yaml',
      '--target',
      'systemd',
      '--out',
      'net',
      '--set',
      'training.siteMetrics=shared',
    );
    expect(stderr).toContain('sends figures without noise');
  });

  it.each([
    [{ privacy, earlyStopping: 2 }, 'with privacy only the last model gets a score'],
    [{ earlyStopping: { metric: 'metrics.auc', patience: 1 } }, 'needs better: higher'],
    [{ bandwidth: '0 Mbit/s' }, 'greater than 0'],
  ])('refuses %j', async (training, why) => {
    await expect(new HospitalProject(training).simulate()).rejects.toThrow(why);
  });
});

describe('the last model', () => {
  const down = { id: 'down', at: 'round 2', kill: { id: 'worker-00' } };

  it.each(['off', 2])(
    'reaches sites that return or join after the end, with stopAfterRound: %s',
    async (stopAfterRound) => {
      // The second client keeps the run going.
      const faults = [
        { ...down, restart: '90s' },
        { id: 'late', at: '100s', join: { id: 'worker-03' } },
        { id: 'follower', at: '150s', join: { id: 'client-01' } },
      ];
      const nodes = { bootstrap: 1, aggregator: 3, worker: 4, client: 2 };
      const story = await passed({ rounds: 5 }, { nodes, faults, client: { stopAfterRound } });
      expect(receivers(story)).toEqual(['client-00', 'client-01', ...hospitals]);
      const last = story.of('model-received').at(-2)!;
      expect(last).toMatchObject({ node: 'worker-00', evaluation: { round: last['round'], samples: 50 } });
      expect('stopped' in last).toBe(stopAfterRound !== 'off');
    },
  );

  it('is missed by the property while a site stays dead', async () => {
    const { findings } = await new HospitalProject({}, { faults: [down] }).simulate();
    expect(JSON.stringify(findings)).toContain('no model has reached worker-00');
  });

  it('is told from the model before it', async () => {
    const sendModelToSite = altered(honestActions.sendModelToSite, (honestly, { context, event }) => {
      const ledger = { ...context.ledger, model: context.ledger.modelBefore };
      return { commands: honestly({ context: { ...context, ledger }, event }).commands };
    });
    const { findings } = await new HospitalProject().simulate({
      roles: [withActions(aggregator, { sendModelToSite })],
    });
    expect(findings.map(({ property }) => property)).toContain('sites receive only the final model');
  });
});

it.each([
  [1, 'update-counted', 3],
  [3, 'evaluation-committed', 2],
])('with %i aggregators, the loss of the leader at %s blames no site', async (count, moment, round) => {
  const faults = [{ id: 'down', at: inRound(moment, round), kill: { aggregator: 'leader' }, restart: '2s' }];
  const nodes = { bootstrap: 1, aggregator: count, worker: 4, client: 1 };
  const story = await passed({}, { nodes, faults, committee: { checkpointEvery: 2 } });
  expect(story.of('leader-elected')).toHaveLength(2);
  expect(story.of('site-missed')).toEqual([]);
});
