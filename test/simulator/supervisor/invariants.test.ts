/** Broken followers show that the checks of the supervisor can fail. test/canaries/stewards has bugs for the others. */
import { expect, test } from 'vitest';
import type { QueueStep } from '../../../src/actors/learning/queue/step.ts';
import { runScenario } from '../../../src/testing/run-scenario.ts';
import { plant } from '../../canaries/stewards/plant.ts';

const scenario = {
  name: 'broken',
  nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 3 },
  invite: 'worker',
  training: { model: 'bowl', rounds: 8, quorum: '50%' },
  operate: [{ at: 'round 2', node: 'client-00', name: 'roster.remove', input: { node: 'worker-00' } }],
};

function neverDeliver(step: QueueStep): void {
  step.set({ delivery: { ...step.state.delivery, turn: 9 } });
}

function admitRemoved(step: QueueStep): void {
  const { roster, rosterChanges } = step.state;
  if (rosterChanges[0]?.phase !== 'done') return;
  step.order('roster/admit', {
    roster: { ...roster!, nodes: roster!.nodes.map(({ id, publicKey }) => ({ id, ...(publicKey && { publicKey }) })) },
  });
}

test.each([
  ['the network recovers after faults', 'worker-01 lacks the results of training 1', 'worker-follower', neverDeliver],
  ['a removed site gets nothing new', 'aggregator-00 talked to worker-00', 'aggregator-follower', admitRemoved],
])('"%s" fails: %s', async (property, message, name, bug) => {
  const roles = [plant(name, bug)];
  const { findings } = await runScenario(scenario, { roles });
  expect(findings[0]).toMatchObject({ property, message: expect.stringContaining(message) });
  expect((await runScenario(scenario, { roles, set: { 'steward.planted': false } })).findings).toEqual([]);
});
