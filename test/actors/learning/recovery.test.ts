/** A training goes on after its faults, and one that cannot says for whom it waits. */
import { describe, expect, test } from 'vitest';
import { HospitalProject, type Story } from '../../support/learning/hospital-project.ts';

const masks = { secureAggregation: true, siteMetrics: 'shared' };
const site = { id: 'worker-01' };
const hub = { aggregator: 1 };

/** Four sites, which every round needs, and one aggregator. */
function projectWith(faults: readonly object[], training: object = {}, words: object = {}): HospitalProject {
  return new HospitalProject(
    { quorum: '100%', ...training },
    {
      nodes: { bootstrap: 1, aggregator: 1, worker: 4, client: 1 },
      network: { latency: '150ms' },
      faults: faults.map((fault, index) => ({ id: `fault-${index}`, ...fault })),
      limits: { virtualTime: '45s' },
      ...words,
    },
  );
}

const messagesOf = ({ findings }: Story): string => findings.map(({ message }) => message).join('\n');

test('a round closes after its only aggregator has restarted with a slow disk', async () => {
  const faults = [
    { at: { observe: 'update-sent', where: { round: 2 } }, kill: hub, restart: '2s' },
    { at: { observe: 'leader-elected', where: { term: 2 } }, disk: { nodes: hub, stall: true }, for: '1500ms' },
    // A heartbeat of each site then arrives before its confirmation.
    {
      at: { observe: 'leader-elected', where: { term: 2 } },
      disk: { nodes: { worker: 'all' }, stall: true },
      for: '6s',
    },
  ];
  expect(messagesOf(await projectWith(faults).simulate())).toBe('');
});

test('a round under the median is committed although its restarted leader has lost the updates', async () => {
  // The only follower has the entry, and has yet to fetch the updates from which it would recompute the model.
  const at = { observe: 'round-proposed', where: { round: 2 }, after: '200ms' };
  const faults = [{ at, kill: { aggregator: 'leader' }, restart: '200ms' }];
  const nodes = { bootstrap: 1, aggregator: 2, worker: 4, client: 1 };
  expect(messagesOf(await projectWith(faults, { aggregate: 'median' }, { nodes }).simulate())).toBe('');
});

test('disks that are full for ten seconds cost a masked training no round', async () => {
  const full = { at: 'round 2', for: '10s', disk: { nodes: { worker: 'all' }, full: true } };
  const run = await projectWith([full], masks).simulate();
  expect(run.verdict).toBe('pass');
  expect(run.of('round-closed').map(({ attendance }) => attendance)).toEqual([4, 4, 4]);
});

test.each([1, 2, 3, 4])('`at: round N` strikes in a round that a leader inherits, seed %i', async (seed) => {
  // The followers commit round 1 without their leader. In some seeds neither of them serves the only worker.
  const faults = [
    { at: { observe: 'round-proposed', after: '200ms' }, kill: { aggregator: 'leader' } },
    { at: 'round 2', kill: { worker: 1 }, restart: '1s' },
  ];
  const nodes = { bootstrap: 1, aggregator: 3, worker: 1, client: 1 };
  const words = { nodes, training: { model: 'bowl', rounds: 3 }, expect: [{ eventually: 'training finished' }] };
  expect((await projectWith(faults, {}, words).simulate({ seed })).faultHits['fault-1']).toBe(1);
});

const masking = { observe: 'sum-step-begun', where: { round: 2, step: 'mask' } };

test.each([
  ['round 1 waits for worker-01 to join', { at: '5ms', kill: site }, {}],
  ['round 2 waits for an update from worker-01 (silent)', { at: masking, kill: site }, {}],
  ['round 2 waits for an update from worker-01', { at: masking, disk: { nodes: site, stall: true } }, {}],
  [
    'round 2 waits for worker-01 (silent) in the step "keys" of its secure sum (training.secureAggregation)',
    { at: 'round 2', kill: site },
    masks,
  ],
  [
    'the election of a leader waits for the disk of aggregator-00',
    { at: 'round 2', disk: { nodes: hub, stall: true } },
    {},
  ],
])('a stalled run says: %s', async (sentence, fault, training) => {
  // The run ends within an attempt of a secure sum, after the live sites have answered.
  const run = await projectWith([fault], training, { limits: { virtualTime: '40s' } }).simulate();
  expect(messagesOf(run).split('\n')).toContain(sentence);
});

describe('a sole aggregator that has lost rounds', () => {
  const restore = { at: 'round 2', for: '6s', restore: { nodes: hub, down: '1s' } };
  const restart = { at: { observe: 'member-returned' }, kill: { worker: 'all' }, restart: '1s' };

  test('says that its workers are ahead, and what to do', async () => {
    const run = await projectWith([restore], { rounds: 40 }).simulate();
    expect(messagesOf(run)).toMatch(/worker-00 \(already in round.*begin another training/u);
  });

  test('goes on if it has lost only the selection of the open round', async () => {
    const backup = { at: { observe: 'sum-step-begun', where: { round: 2, step: 'deliver' } }, for: '850ms' };
    const run = await projectWith([{ ...restore, ...backup }]).simulate();
    expect(run.of('round-skipped')).toMatchObject([{ round: 2 }]);
    expect(run.of('training-finished')).toHaveLength(1);
  });

  // A second training without `privacy reset` meets workers in the same state.
  test.each([
    ['by default', {}],
    ['without masks', { secureAggregation: 'off' }],
  ])('is reported by workers that have restarted too: %s', async (_, training) => {
    const run = await projectWith([restore, restart], { rounds: 40, ...training }).simulate();
    expect(messagesOf(run)).toMatch(/worker-00 is asked for round \d, .*begin another training.*orrery privacy reset/u);
  });

  test('stops under a fixed threshold, and says what to do', async () => {
    const run = await projectWith([restore, restart], { rounds: 40, secureAggregation: { threshold: 3 } }).simulate();
    expect(run.of('training-stopped')).toMatchObject([{ reason: expect.stringMatching(/privacy reset.*folder$/u) }]);
  });
});

describe('one of three aggregators is lost, and another restarts with an empty disk', () => {
  const nodes = { bootstrap: 1, aggregator: 3, worker: 4, client: 1 };
  const loss = { at: '200ms', kill: { id: 'aggregator-02' } };
  const restart = { at: '200ms', kill: { id: 'aggregator-01' }, restart: '100ms' };
  const restore = { at: '200ms', for: '3s', restore: { nodes: { id: 'aggregator-01' } } };

  test('the training finishes if that disk was never written', async () => {
    expect((await projectWith([loss, restart], {}, { nodes }).simulate()).verdict).toBe('pass');
  });

  test.each([
    ['comes from a backup', restore, true],
    ['is not trusted', restart, false],
  ])('it does not vote, and says why, if the disk %s', async (_, fault, trustDisk) => {
    const words = { nodes, committee: { trustDisk }, limits: { virtualTime: '10s' } };
    const run = await projectWith([loss, fault], { rounds: 20 }, words).simulate();
    expect(messagesOf(run)).toMatch(/aggregator-01 may have lost records.* waits for aggregator-02\. Start/u);
  });
});

describe('every site has the model', () => {
  const quorum = { quorum: '50%' };

  test('does not hold if a site was refused', async () => {
    const run = await projectWith([], quorum).simulate({ set: { 'training.sites.samplesMax': 70 } });
    expect(run.of('training-finished')).toHaveLength(1);
    expect(messagesOf(run)).toMatch(/no model has reached worker-00 \(refused\)$/u);
  });

  test.each([
    { at: '5ms', kill: site },
    { at: '0s', partition: [site, 'rest'] },
  ])('does not hold if a site never came: %j', async (fault) => {
    expect(messagesOf(await projectWith([fault], quorum).simulate())).toMatch(/has reached worker-01 \(absent\)$/u);
  });

  test('holds if the coordinator has removed a site', async () => {
    const run = await projectWith([{ at: 'round 2', leave: site, roster: true }], quorum).simulate();
    expect(run.verdict).toBe('pass');
  });
});
