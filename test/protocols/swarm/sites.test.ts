/** A swarm whose peers keep their own data, with and without noise. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { swarmPeer } from '../../../src/actors/swarm/peer.ts';
import type { Peer, PeerEvent } from '../../../src/actors/swarm/peer/step.ts';
import type { RoleAction, RoleDefinition } from '../../../src/authoring/actors/define.ts';
import { chargeSite } from '../../../src/protocols/learning/private-training/worker-acts.ts';
import { altered, withActions } from '../../support/actors/altered-actions.ts';
import { patients, tableSites } from '../../support/learning/site-project.ts';
import { swarmRun } from '../../support/learning/swarm-runs.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const peers = ['swarm-peer-00', 'swarm-peer-01', 'swarm-peer-02'] as const;
const [first, second, third] = peers;
const tables = [100, 200, 400].map(patients);
const otherColumns = { 'c/rows.csv': tables[2]!.replace('age', 'secret-name') };

/** The noise is the least with which the budget lasts exactly the four rounds. */
const tight = { privacy: { mechanism: 'dp-sgd', epsilon: 4, samplingRate: '100%' }, siteMetrics: 'local' };
const ample = { ...tight, privacy: { ...tight.privacy, epsilon: 8, noiseMultiplier: 3 } };

const crash = (id: string, observe: string, round: number, restart = '100ms') => ({
  at: { observe, where: { round } },
  kill: { id },
  restart,
});

type Case = { swarm?: object; faults?: object[]; files?: Record<string, string>; roles?: RoleDefinition[] };

async function run({ swarm = {}, faults = [], files = {}, roles = [] }: Case) {
  const folder = temporaryFolder();
  for (const [index, site] of ['a', 'b', 'c'].entries()) {
    mkdirSync(join(folder, 'sites', site), { recursive: true });
    writeFileSync(join(folder, 'sites', site, 'rows.csv'), tables[index]!);
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, 'sites', name), text);
  const scenario = {
    name: 'sites',
    nodes: { 'swarm-peer': 3 },
    swarm: { dataset: 'sites', ...tableSites, rounds: 4, localSteps: 2, rate: 0.1, linger: '5s', ...swarm },
    network: { latency: '20ms' },
    faults: faults.map((fault, index) => ({ id: `fault-${index}`, ...fault })),
    expect: [{ always: 'peers finish with one state' }, { sometimes: 'model-received' }],
  };
  writeFileSync(join(folder, 'sites.yaml'), JSON.stringify(scenario));

  const result = await swarmRun(join(folder, 'sites.yaml'), 1, [], undefined, roles);
  const at = (node: string, kind: string) => result.of(kind).flatMap((one) => (one.node === node ? [one.data] : []));
  return { ...result, at, models: peers.map((node) => at(node, 'model-received').at(-1)) };
}

async function passing(given: Case) {
  const result = await run(given);
  expect(result.verdict.verdict, JSON.stringify(result.verdict)).toBe('pass');
  return result;
}

const atAll = (model: object): object[] => peers.map(() => model);

describe('sites', () => {
  it.each(['diloco', 'synchronous'])('count by their rows in the mean and in the figures (%s)', async (method) => {
    const { at, of, models } = await passing({ swarm: { method } });
    expect(new Set(of('all-reduce-ended').map(({ data }) => data['weight']))).toEqual(new Set([560]));

    const pooled = [1, 2, 3, 4].map((round) => {
      const own = of('site-evaluated').flatMap(({ data }) => (data['round'] === round ? [data] : []));
      const losses = own.map(({ samples, figures }) => Number(samples) * (figures as { loss: number }).loss);
      return { round, sites: 3, samples: 140, loss: expect.closeTo(losses.reduce((a, b) => a + b) / 140, 9) };
    });
    for (const node of peers) expect(at(node, 'round-evaluated')).toMatchObject(pooled);
    expect(models).toMatchObject(atAll({ round: 4, evaluation: pooled[3] }));
  });

  it('keep their figures under privacy, and log each update', async () => {
    const { at, of, models } = await passing({ swarm: tight, files: { 'a/policy.yaml': 'personsMin: 10' } });
    expect(of('site-evaluated')).toHaveLength(12);
    expect(of('round-evaluated')).toEqual([]);
    expect(at(first, 'site-released')).toMatchObject(
      [1, 2, 3, 4].map((round) => ({ round, what: 'update', noise: 'dp-sgd', samples: 80 })),
    );
    const lineage = { hasMoved: true, sites: peers.map((site) => ({ site, rounds: 4, weight: expect.any(Number) })) };
    expect(models).toEqual(atAll({ round: 4, weights: expect.any(String), stepsCharged: 8, lineage }));
  });

  it('deliver the same model and figures from the disk after the others have left', async () => {
    const late = { at: { observe: 'swarm-stepped', where: { round: 4 }, after: '500ms' }, kill: { id: third } };
    const { at, models } = await passing({
      swarm: { ...ample, siteMetrics: 'shared' },
      faults: [{ ...late, restart: '1m' }],
    });
    expect(at(third, 'swarm-state-taken')).toMatchObject([{ from: 'disk' }]);
    expect(models[2]).toMatchObject({ stepsCharged: 8, evaluation: { sites: 3 } });
    expect(models[2]).toEqual(models[0]);
  });

  it('write their last state only once, so that no torn write can destroy it', async () => {
    const saved: string[] = [];
    const watched = withHandler((honestly, given) => {
      if (given.event.type === 'saved' && given.event.key === 'swarm/last-state') saved.push(given.context.self);
      return honestly(given);
    });
    const at = { observe: 'swarm-stepped', where: { round: 4 }, after: '500ms' };
    await passing({ roles: [watched], faults: [{ at, kill: { id: third }, restart: '1s' }] });
    expect(saved.sort()).toEqual(peers);
  });

  it('cannot divide noisy steps by speed', async () => {
    await expect(run({ swarm: { ...ample, divideBySpeed: true } })).rejects.toThrow('planned for equal steps');
  });
});

function withHandler(change: Parameters<typeof altered<Peer, PeerEvent>>[1]): RoleDefinition {
  const handle = swarmPeer.machine.implementations.actions['handle'] as RoleAction<Peer, PeerEvent>;
  return withActions(swarmPeer, { handle: altered(handle, change) });
}

describe('repeated work', () => {
  const powerCut = { at: { observe: 'all-reduce-ended' }, powerOff: 'all', restart: '1s' };

  it('is the same release after a failed all-reduce', async () => {
    const fails = { at: { observe: 'group-joined' }, compute: { nodes: 'all', fail: '100%' }, for: '500ms' };
    const { at, of, models } = await passing({ swarm: { ...tight, minGroup: 3 }, faults: [fails] });
    const { node } = of('all-reduce-refused')[0]!;
    const [once, again] = at(node, 'update-released');
    expect(again).toEqual(once);
    expect(models).toMatchObject(atAll({ round: 4, stepsCharged: 8 }));
  });

  it('is charged again after a crash, and every model says so', async () => {
    const { at, models } = await passing({ swarm: ample, faults: [powerCut] });
    expect(at(first, 'update-released').map(({ round }) => round)).toEqual([1, 1, 2, 3, 4]);
    expect(models).toMatchObject(atAll({ round: 4, stepsCharged: 10 }));
  });

  it('breaks the property at a peer that takes a round as paid before its crash', async () => {
    const planted = withHandler((honestly, given) => {
      const { context, commands } = honestly(given);
      const { local, options } = context;
      if (local!.stepsCharged !== local!.round * options.localSteps) return { context, commands };
      const free = chargeSite.call({ privacy: { ...options.privacy!, mock: true }, training: 1, epsilonMax: 'off' });
      return {
        context,
        commands: commands.map((one) =>
          one.type === 'vault' && one.calls.length === 2 ? { ...one, calls: [one.calls[0]!, free] } : one,
        ),
      };
    });
    await passing({ swarm: ample, roles: [planted] });
    const { verdict } = await run({ swarm: ample, roles: [planted], faults: [powerCut] });
    expect(verdict.verdict).toBe('fail');
    expect(JSON.stringify(verdict)).toContain('released a new update without a new charge');

    // The drawn faults of the shipped scenario find it too.
    const verdictOf = async (seed: number, roles: RoleDefinition[]) =>
      (await swarmRun('scenarios/private-swarm.yaml', seed, ['faults=[]'], undefined, roles)).verdict;
    let seed = 1;
    while (seed < 20 && (await verdictOf(seed, [planted])).verdict !== 'fail') seed += 1;
    expect(JSON.stringify(await verdictOf(seed, [planted]))).toContain('without a new charge');
    expect((await verdictOf(seed, [])).verdict).toBe('pass');
  });

  it('costs nothing while the disk is full', async () => {
    const full = { at: 'round 2', disk: { nodes: { id: third }, full: true }, for: '2s' };
    const { at, models } = await passing({ swarm: { ...tight, minGroup: 3 }, faults: [full] });
    expect(at(third, 'release-refused')).not.toEqual([]);
    expect(models).toMatchObject(atAll({ round: 4, stepsCharged: 8 }));
  });
});

describe('a site that cannot train', () => {
  it.each([
    ['other columns', otherColumns, 'age'],
    ['a spent budget', { 'c/policy.yaml': 'epsilonMax: 0.01' }, 'budget'],
    ['a policy that requires masks', { 'c/policy.yaml': 'masks: required' }, 'masks'],
  ])('is named at the others, which do not wait: %s', async (_, files, word) => {
    const { at, of, models } = await passing({ swarm: ample, files });
    for (const node of [first, second]) {
      expect(at(node, 'site-refused')).toMatchObject([{ worker: third, reason: expect.stringContaining(word) }]);
    }
    expect(JSON.stringify(of('site-refused'))).not.toContain('secret-name');
    expect([...at(third, 'update-released'), ...at(third, 'site-evaluated')]).toEqual([]);
    expect(of('swarm-stepped').at(-1)!.at).toBeLessThan(2_000_000);
    expect(models).toMatchObject(atAll({ round: 4 }));
  });

  it('gets the model after its budget has ended in mid-training', async () => {
    const { at, models } = await passing({ swarm: ample, files: { 'a/policy.yaml': 'epsilonMax: 3' } });
    expect(at(first, 'update-released')).toHaveLength(2);
    expect(models).toMatchObject(atAll({ round: 4, stepsCharged: 8 }));
  });

  it('pays for three failed trainings at most, warns of each, and keeps their reason', async () => {
    const failing = withHandler((honestly, { context, event }) => {
      const fails = context.self === third && event.type === 'computed' && event.task === 'learning/train-privately';
      return honestly({ context, event: fails ? { ...event, type: 'computeFailed', reason: 'row of Ann' } : event });
    });
    const { at, models, verdict } = await run({ swarm: { ...ample, minGroup: 3 }, roles: [failing] });
    expect(verdict.findings).toMatchObject([{ property: 'something was learned' }]);
    expect([at(third, 'budget-charged').length, at(third, 'swarm-charge-lost').length]).toEqual([3, 3]);
    expect(at(first, 'budget-charged')).toHaveLength(1);
    expect(models).toMatchObject(atAll({ round: 0, stopped: expect.stringContaining('failed 3 times') }));
    expect(JSON.stringify([models, at(first, 'site-refused')])).not.toContain('Ann');
  });
});

describe('a swarm with too few sites that can train', () => {
  it('stops with its last model and the reason', async () => {
    const { models } = await passing({
      swarm: { ...tight, minGroup: 3 },
      faults: [{ ...crash(third, 'budget-charged', 2), kill: 'observer' }],
    });
    const stopped = expect.stringMatching(
      /^2 of 3 sites can train, and a group needs 3\. "swarm-peer-0\d".*: .*spent/u,
    );
    expect(models).toMatchObject(atAll({ round: 3, stepsCharged: 8, stopped }));
  });

  it('does not wait for ever for a dead site', async () => {
    const { models } = await passing({ files: otherColumns, faults: [{ at: 'round 2', kill: { id: second } }] });
    const stopped = expect.stringContaining('"swarm-peer-01": no answer');
    expect(models).toMatchObject([{ stopped }, undefined, { stopped }]);
  });

  it('waits for that site as long as awaitSites says', async () => {
    const faults = [crash(second, 'round-opened', 2, '43s')];
    const { at, models } = await passing({ swarm: { awaitSites: '1m' }, files: otherColumns, faults });
    expect([at(first, 'swarm-stopped'), models]).toMatchObject([[], atAll({ round: 4 })]);
  });

  it('goes on if that site returns before the others have left', async () => {
    const { at, models } = await passing({ files: otherColumns, faults: [crash(second, 'round-opened', 2, '43s')] });
    expect(at(first, 'swarm-stopped')).toHaveLength(1);
    expect(models).toMatchObject(atAll({ round: 4 }));
    expect(models[0]).not.toHaveProperty('stopped');
  });
});

it('dealt rows are used with noise and consent, and evaluated on the common test set', async () => {
  const { verdict, of } = await swarmRun('test/protocols/swarm/small.yaml', 1, [
    'swarm.rounds=3',
    'swarm.privacy={ mechanism: dp-sgd, epsilon: 8, noiseMultiplier: 3, samplingRate: 100% }',
    'swarm.consent={ withdrawals: [{ round: 2, workers: [swarm-peer-01] }] }',
  ]);
  expect(verdict.verdict).toBe('pass');
  expect(of('update-released').filter(({ node }) => node === second)).toHaveLength(1);
  expect(of('round-evaluated').at(-1)!.data).toMatchObject({ round: 3, accuracy: expect.any(Number) });
  expect(of('model-received').map(({ data }) => data['stepsCharged'])).toEqual([12, 12, 12, 12]);
});
