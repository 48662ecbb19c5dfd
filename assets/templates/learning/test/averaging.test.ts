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

function requireEveryRound({ observations }: ScenarioRun): void {
  const rounds = observations.filter(({ kind }) => kind === 'round-finished').map(({ data }) => Number(data['round']));
  assert.deepEqual(
    rounds,
    rounds.toSorted((a, b) => a - b),
    'the server has gone back to an earlier round',
  );
  assert.equal(new Set(rounds).size, 12, 'the server has left out a round');
}

test('with any number of learners, a server that crashes goes on from its last round', async () => {
  await assertScenario(
    {
      scenario,
      settings: { 'nodes.learner': fc.integer({ min: 3, max: 8 }), 'chaos.kinds': fc.constant(['kill']) },
      faults: { kinds: ['kill'], nodes: ['server-00'], countMax: 2, untilMs: 3_000, lastingMsMax: 500 },
      require: requireEveryRound,
    },
    { numRuns: 20 },
  );
});
