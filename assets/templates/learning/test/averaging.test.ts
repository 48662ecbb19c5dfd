/**
 * A whole run, and a property that fast-check tries with many runs. More: node_modules/orrery/docs/guides/testing.md.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { assertScenario, runScenario, type ScenarioRun } from 'orrery/testing';

const scenario = 'scenarios/averaging.yaml';

test('the scenario passes with seed 1, and its model learns', async () => {
  const { verdict, findings, measures } = await runScenario(scenario, { seed: 1 });
  assert.deepEqual({ verdict, findings }, { verdict: 'pass', findings: [] });
  assert.ok(measures['accuracy']! > 0.9, `the accuracy is ${measures['accuracy']}`);
});

/** A crash may make the server repeat the round that it had not saved yet, but no earlier one. */
function requireRoundsInOrder({ observations }: ScenarioRun): void {
  const rounds = observations.filter(({ kind }) => kind === 'averaged').map(({ data }) => Number(data['round']));
  const sorted = rounds.toSorted((a, b) => a - b);
  assert.deepEqual(rounds, sorted, 'the server has gone back to an earlier round');
  assert.equal(rounds.at(-1), 12, 'the server has not averaged the last round');
}

test('with any number of learners, a server that crashes goes on from its last round', async () => {
  await assertScenario(
    {
      scenario,
      settings: { 'nodes.learner': fc.integer({ min: 3, max: 8 }), 'chaos.kinds': fc.constant(['kill']) },
      faults: { kinds: ['kill'], nodes: ['server-00'], countMax: 2, untilMs: 3_000, lastingMsMax: 500 },
      require: requireRoundsInOrder,
    },
    { numRuns: 20 },
  );
});
