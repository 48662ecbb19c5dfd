/** Trainings with more workers than a frame can name: lists travel as blobs. */
import { expect, it } from 'vitest';
import type { Message } from '../../../src/kernel/contract.ts';
import { workersPerFrameMax } from '../../../src/protocols/learning/round-commit/sizes.ts';
import { workersThatSay } from '../../support/learning/spoiled-workers.ts';
import {
  at,
  atMs,
  attendances,
  expectOneModelARound,
  expectPassing,
  fault,
  inRound,
  namesIn,
  nodes,
  theLeader,
  these,
} from '../../support/learning/training-stories.ts';
import type { Simulation } from '../../support/simulations/simulate.ts';

const worker = workersPerFrameMax + 1;
const counts = { bootstrap: 1, aggregator: 3, worker, client: 1 };
const sections = (training: object): NonNullable<Simulation['sections']> => ({
  training: { heartbeatEvery: '3s', ...training },
  membership: { announceEvery: '60s', presenceTimeout: '180s' },
  committee: { checkpointEvery: 1 },
});

it('one aggregator merges more workers than a round could weigh at 200 samples each', () => {
  const run = expectPassing({ counts: { ...counts, aggregator: 1, worker: 660 }, sections: sections({ rounds: 1 }) });
  expect(attendances(run)).toEqual([660]);
  expect(run.rejected['overweightUpdate']).toBeUndefined();
});

it('members recompute a rule that is no sum from the lists of the evidence', () => {
  const run = expectPassing({ counts, sections: sections({ rounds: 1, aggregate: 'median', byzantine: 1 }) });
  expect(attendances(run)).toEqual([worker]);
  expect(run.bytesByKind['UpdatesSent']).toBeGreaterThan(0);
});

it('members come back by checkpoints, from their disks and from the leader, also where devices fail', () => {
  const saved = at('checkpoint-saved', { round: 1 }, 100_000);
  const run = expectPassing({
    counts,
    sections: sections({ rounds: 3 }),
    restoreAfter: 9_000,
    faults: [
      fault(atMs(50), { kind: 'kill', who: these('aggregator-02'), restartAfterUs: 9_000_000 }, 'absent'),
      fault(saved, { kind: 'kill', who: theLeader, restartAfterUs: 8_000_000 }, 'crash'),
      fault(saved, { kind: 'compute', who: nodes('aggregator', 3), compute: { fail: 0.4 } }, 'devices'),
    ],
    phrases: ['training finished', 'a member restored from its own disk', 'a member installed a checkpoint'],
  });
  expectOneModelARound(run, 3);
  expect(new Set(run.of('round-closed').map(({ data }) => data['admitted']))).toEqual(new Set([worker]));
  expect(namesIn(run, 'task-failed', 'task')).toEqual(
    expect.arrayContaining(['learning/read-admitted', 'learning/read-counted']),
  );
});

it('witnesses find equivocations in the lists, and workers that come late are admitted together', () => {
  const liars = ['worker-01', 'worker-02', 'worker-03', 'worker-04'];
  const lying = workersThatSay(liars, (said) =>
    said.map(({ to, message }) => ({
      to,
      message: (message.kind === 'UpdateClaimed' ? { ...message, digest: 'f'.repeat(64) } : message) as Message,
    })),
  );
  const run = expectPassing({
    counts,
    roles: [lying],
    sections: sections({ rounds: 3, joinTimeout: '3s', roundTimeout: '8s' }),
    faults: [
      fault(atMs(450), { kind: 'kill', who: nodes('worker', 40, 300), restartAfterUs: 7_000_000 }, 'late'),
      fault(inRound(2), { kind: 'kill', who: these('worker-10') }, 'awaited'),
    ],
  });
  expect(namesIn(run, 'worker-removed', 'worker')).toEqual(liars);
  expect(attendances(run)[0]).toBe(worker - 40);
  expect(attendances(run)[2]).toBe(worker - liars.length - 1);
  const admissions = run.of('entry-committed').filter(({ data }) => data['decree'] === 'workersAdmitted');
  expect(new Set(admissions.map(({ data }) => data['index'])).size).toBeLessThan(20);
});
