/** With `resting: silent`, a worker sends nothing while it is not selected, and no fault goes unnoticed for that. */
import { describe, expect, it } from 'vitest';
import { aggregator } from '../../../src/actors/learning/aggregator.ts';
import { worker } from '../../../src/actors/learning/worker.ts';
import { makeNodeId } from '../../../src/kernel/ids.ts';
import { sampleWorkers, selectionKey } from '../../../src/ml/selection/sampling.ts';
import { scenarioOf, runScenario } from '../../../src/testing/run-scenario.ts';
import { altered, withActions } from '../../support/actors/altered-actions.ts';
import { blobNamed, SteppedActor } from '../../support/actors/stepped-actor.ts';
import { honestActions } from '../../support/committee/aggregator-actions.ts';
import {
  attendances,
  decidedModels,
  expectPassing,
  fault,
  ids,
  inRound,
  namesIn,
  theLeader,
  these,
} from '../../support/learning/training-stories.ts';
import { simulate, wideArea, type Simulated } from '../../support/simulations/simulate.ts';
import { configurationWith, emptyDisk } from './configurations.ts';

const counts = { bootstrap: 1, aggregator: 1, worker: 12, client: 1 };
const silent = { selection: { workers: 3 }, resting: 'silent', quorum: '100%', rounds: 12 };

/** Rounds of some seconds, so that a worker rests for longer than it could otherwise be silent. */
const slowDevices = { ...wideArea, device: { ...wideArea.device, flopsPerSecond: 5_000, sigma: 0 } };

const story = (training: object = {}, more: object = {}) => ({
  counts,
  environment: slowDevices,
  sections: { training: { ...silent, roundTimeout: '1m', joinTimeout: '1m', ...training } },
  virtualTimeMaxUs: 200_000_000,
  phrases: ['training finished'],
  ...more,
});

const cohortOf = (round: number) => sampleWorkers(ids('worker', counts.worker), 3, selectionKey(1, round));

/** A worker that rests in the rounds 1 to 3, and the first round that selects it. */
const rester = ids('worker', counts.worker).find((node) =>
  [1, 2, 3].every((round) => !cohortOf(round).includes(node)),
)!;
const roundOfRester = [4, 5, 6, 7, 8, 9, 10, 11, 12].find((round) => cohortOf(round).includes(rester))!;

const drawsOf = (run: Simulated, round: number) =>
  Math.max(...run.of('workers-selected').map(({ data }) => (data['round'] === round ? Number(data['draw']) : 0)));

const trainingOf = async (training: object, workers = 4) => {
  const nodes = { ...counts, worker: workers };
  const words = { name: 'some', nodes, expect: [{ eventually: 'training finished' }] };
  const { scenario } = await scenarioOf({ ...words, training: { model: 'bowl', ...training } });
  return scenario.sections['training'];
};

describe('silence at rest', () => {
  it('is the default where workers rest and have nothing to report', async () => {
    const selection = { workers: 2 };
    expect(await trainingOf({ selection })).toMatchObject({ resting: 'silent' });
    expect(await trainingOf({ selection, resting: 'heartbeats' })).toMatchObject({ resting: 'heartbeats' });
    for (const training of [{}, { selection, dataset: 'sites' }, { selection: { ...selection, devices: {} } }]) {
      expect(await trainingOf(training)).not.toHaveProperty('resting');
      await expect(trainingOf({ ...training, resting: 'silent' })).rejects.toThrow('no worker rests in silence');
    }
  });

  it('gives the same models, and a further round has as many heartbeats with 36 workers as with 12', () => {
    const runOf = (workers: number, training: object) =>
      expectPassing(story(training, { counts: { ...counts, worker: workers } }));
    const heartbeatBytesOf = (workers: number, training: object) =>
      runOf(workers, training).bytesByKind['HeartbeatSent']!;
    const ofFourRounds = (workers: number, resting: string) =>
      heartbeatBytesOf(workers, { resting, rounds: 7 }) - heartbeatBytesOf(workers, { resting, rounds: 3 });
    expect(ofFourRounds(36, 'silent')).toBeLessThan(1.1 * ofFourRounds(12, 'silent'));
    expect(ofFourRounds(36, 'heartbeats')).toBeGreaterThan(2.5 * ofFourRounds(12, 'heartbeats'));

    const run = runOf(12, {});
    expect(decidedModels(run)).toEqual(decidedModels(runOf(12, { resting: 'heartbeats' })));
    expect([...run.of('worker-suspected'), ...run.of('peer-expired')]).toEqual([]);
  });

  it('suspects no worker whose model takes longer to arrive than a worker may be silent', () => {
    const environment = { ...wideArea, network: { ...wideArea.network, bandwidthBitsPerSecond: 100_000 } };
    const run = expectPassing(
      story(
        {
          dimensions: 30_000,
          rounds: 3,
          resendAfter: '2m',
          roundTimeout: '2m',
          joinTimeout: '2m',
          retryAfter: '1m',
          deviationMin: '500ms',
        },
        { environment, virtualTimeMaxUs: 600_000_000 },
      ),
    );
    expect(run.virtualUs).toBeGreaterThan(3 * 20_000_000);
    expect(run.of('worker-suspected')).toEqual([]);
  });
});

describe('a worker that fails at rest', () => {
  const who = these(rester);

  it.each([
    ['is killed', { kind: 'kill', who }],
    ['loses power', { kind: 'powerOff', who }],
    ['hangs', { kind: 'pause', who, forUs: 500_000_000 }],
  ] as const)('is replaced long before the time-out of its round if it %s', (_, effect) => {
    const run = expectPassing(story({}, { faults: [fault(inRound(3), effect)] }));
    expect(namesIn(run, 'worker-suspected', 'worker')).toEqual([rester]);
    expect(drawsOf(run, roundOfRester)).toBe(2);
    expect(run.of('round-overdue')).toEqual([]);
    expect(new Set(attendances(run))).toEqual(new Set([3]));
  });

  it('is suspected before any round selects it, if its link breaks', () => {
    const faults = [fault(inRound(2), { kind: 'kill', who })];
    const run = expectPassing(story({ rounds: 12 }, { faults }));
    const selected = run.of('workers-selected').find(({ data }) => data['round'] === roundOfRester)!;
    expect(run.of('worker-suspected')[0]!.at).toBeLessThan(selected.at);
  });

  it('trains in its round if it has restarted', () => {
    const faults = [fault(inRound(2), { kind: 'kill', who, restartAfterUs: 500_000 })];
    expect(drawsOf(expectPassing(story({}, { faults })), roundOfRester)).toBe(1);
  });
});

it('a selected worker that dies while it trains is replaced before the time-out', () => {
  const faults = [fault(inRound(roundOfRester, 1_000_000), { kind: 'pause', who: these(rester), forUs: 500_000_000 })];
  const run = expectPassing(story({}, { faults }));
  expect([drawsOf(run, roundOfRester), run.of('round-overdue').length]).toEqual([2, 0]);
});

it.each([1, 3])('silent workers outlast the restart of the leader of %i aggregators', (aggregators) => {
  const faults = [fault(inRound(3, 500_000), { kind: 'kill', who: theLeader, restartAfterUs: 3_000_000 })];
  const shape = { counts: { ...counts, aggregator: aggregators } };
  const run = expectPassing(story({}, { ...shape, faults, restoreAfter: 900 }));
  expect(decidedModels(run)).toEqual(decidedModels(expectPassing(story({}, shape))));
});

describe('a planted bug is found', () => {
  const hangs = [fault(inRound(3), { kind: 'pause', who: these(rester), forUs: 500_000_000 })];
  const findingsOf = (roles: readonly (typeof worker)[]) =>
    simulate(story({ roundTimeout: 'off' }, { roles, faults: hangs })).summary.findings.map(({ property }) => property);

  it('not where none is planted', () => expect(findingsOf([])).toEqual([]));

  it('in an aggregator that goes on excusing a worker that it has selected', () => {
    const runPeriodicCheck = altered(honestActions.runPeriodicCheck, (honestly, { context, event }) => {
      const rows = context.workers.rows.map((row) => (row.node === rester ? { ...row, isExcused: true } : row));
      return honestly({ context: { ...context, workers: { rows, place: context.workers.place } }, event });
    });
    expect(findingsOf([withActions(aggregator, { runPeriodicCheck })])).toEqual(['training finished']);
  });
});

describe('a worker that was granted rest', () => {
  const server = 'aggregator-00';
  const opened = (round: number) => ({ kind: 'RoundOpened', round, weights: blobNamed('1'), witness: null });
  const joined = () =>
    new SteppedActor(worker, makeNodeId('worker', 0), configurationWith({ training: silent }))
      .tell(emptyDisk)
      .hear('bootstrap-01', { kind: 'PeersFound', role: 'aggregator', attempt: 1, peers: [server] })
      .hear(server, { kind: 'JoinAccepted', attempt: 1, shard: null, samples: 200, kept: false })
      .tell({ type: 'saved', key: 'shard', ticket: '' });
  const excused = () => joined().hear(server, { kind: 'RestGranted', round: 0 });

  it('sends heartbeats again when it is called, gets a round, is redirected or loses its link', () => {
    expect(excused().isIn('beating')).toBe(false);
    const called = excused().hear('aggregator-01', { kind: 'HeartbeatRequested', round: 1 });
    expect(called.sent).toMatchObject([{ to: 'aggregator-01', message: { kind: 'HeartbeatSent' } }]);
    const woken = [
      called,
      excused().hear(server, opened(1)),
      excused().hear(server, { kind: 'Redirected', to: 'aggregator-01' }),
      excused().tell({ type: 'linkDown', peer: server, reason: 'reset' }),
    ];
    expect(woken.map((actor) => actor.isIn('beating'))).toEqual([true, true, true, true]);
    expect(excused().tell({ type: 'linkDown', peer: 'bootstrap-00', reason: 'reset' }).isIn('beating')).toBe(false);
  });

  it('ignores a grant that a later round has overtaken, and one that is not from the committee', () => {
    expect(joined().hear(server, opened(1)).hear(server, { kind: 'RestGranted', round: 0 }).isIn('beating')).toBe(true);
    expect(joined().hear('worker-01', { kind: 'RestGranted', round: 0 }).isIn('beating')).toBe(true);
  });

  it('lets go of the model and the update of its last round', () => {
    const result = { update: blobNamed('a'), samples: 200, loss: 1 };
    const actor = joined()
      .hear(server, opened(1))
      .tell({ type: 'computed', task: 'learning/train', key: 'round-1', result })
      .hear(server, { kind: 'UpdateReceived', round: 1 });
    expect(actor.context).toMatchObject({ update: blobNamed('a') });
    expect(actor.hear(server, { kind: 'RestGranted', round: 1 }).context).toMatchObject({
      update: null,
      weights: null,
    });
  });
});

it('thousands of workers share the rows by a shuffle, unless a partition is written', async () => {
  const partitionOf = async (workers: number, training = {}) =>
    (await trainingOf({ model: 'softmax', joinTimeout: '10m', ...training }, workers))!['partition'];
  expect(await partitionOf(4_097)).toBe('shuffled');
  expect(await partitionOf(4_096)).toBe('iid');
  expect(await partitionOf(4_097, { partition: 'iid' })).toBe('iid');
});

it('silent workers keep the promises of a training under drawn faults', async () => {
  const scenario = {
    name: 'silent-under-chaos',
    nodes: { ...counts, aggregator: 3, worker: 8 },
    training: { model: 'bowl', dimensions: 4, rounds: 8, selection: { workers: 3 }, quorum: '100%' },
    chaos: {
      until: '8s',
      strikes: '6..12',
      atOnce: { aggregator: 1, worker: 'all' },
      dead: { worker: 2 },
      at: ['workers-selected'],
    },
    expect: [{ eventually: 'training finished' }],
  };
  for (const seed of [1, 2, 3]) expect((await runScenario(scenario, { seed, records: [] })).findings).toEqual([]);
});
