/** Trainings in which workers cannot deliver: a few are ridden out, too many end the training with their reason. */
import { describe, expect, it } from 'vitest';
import { worker } from '../../../src/actors/learning/worker.ts';
import { workerActions } from '../../../src/actors/learning/worker/setup.ts';
import type { RoleDefinition } from '../../../src/authoring/actors/define.ts';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import type { ComputeCommand } from '../../../src/kernel/contract.ts';
import type { NodeId } from '../../../src/kernel/ids.ts';
import { altered, withActions } from '../../support/actors/altered-actions.ts';
import { attendances, committeeOfFive, expectPassing, ids } from '../../support/learning/training-stories.ts';
import { simulate, type Simulated, type Simulation } from '../../support/simulations/simulate.ts';

/** Far beyond every rate at which training converges. */
const rate = 1_000;

/** Workers of which some train at that rate. */
function workersThatDiverge(diverging: readonly NodeId[]): RoleDefinition {
  const planted = altered(workerActions.train, (honestly, given) => {
    const { commands } = honestly(given);
    if (!diverging.includes(given.context.presence.self)) return { commands };
    const [{ input, ...task }] = commands as readonly [ComputeCommand];
    return { commands: [{ ...task, input: { ...(input as ValueMap), rate } }] };
  });
  return withActions(worker, { train: planted });
}

const run = (simulation: Partial<Simulation>): Simulated =>
  simulate({ counts: committeeOfFive, virtualTimeMaxUs: 120_000_000, ...simulation });
const reasonsOf = (stopped: Simulated) => [
  ...new Set(stopped.of('training-stopped').map(({ data }) => String(data['reason']))),
];

describe('a training whose workers cannot deliver', () => {
  it.each([{}, { roundTimeout: 'off' }, { aggregate: 'median' }])(
    'ends within seconds, with their reason, given %o',
    (training) => {
      const stopped = run({ sections: { training: { rate, ...training } } });
      expect(stopped.end).toEqual({ kind: 'done', why: 'concluded' });
      expect(stopped.virtualUs).toBeLessThan(15_000_000);
      const [reason, ...others] = reasonsOf(stopped);
      expect(reason).toMatch(/^\d+ of 12 workers cannot train: training diverged: .*; lower the learning rate/u);
      expect(others).toEqual([]);
      expect(stopped.of('client-finished')).toHaveLength(2);
    },
  );

  it('goes on as long as the others are a quorum, and does not wait for those that fail', () => {
    const roles = [workersThatDiverge(ids('worker', 3))];
    const passed = expectPassing({ roles, sections: { training: { roundTimeout: 'off' } } });
    expect(attendances(passed)).toEqual([9, 9, 9, 9, 9, 9]);
  });

  it('is not stopped by as many as may lie', () => {
    const sections = { training: { quorum: '100%', byzantine: 2, aggregate: 'trimmed-mean' } };
    expect(
      reasonsOf(run({ roles: [workersThatDiverge(ids('worker', 2))], sections, virtualTimeMaxUs: 30_000_000 })),
    ).toEqual([]);
    expect(reasonsOf(run({ roles: [workersThatDiverge(ids('worker', 3))], sections }))).toHaveLength(1);
  });
});
