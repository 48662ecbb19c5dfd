/**
 * A whole run, and a property that fast-check tries with many inputs. More: node_modules/orrery/docs/guides/testing.md.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { runScenario } from 'orrery/testing';
import { average } from '../src/averaging.ts';

test('the scenario passes with seed 1, and finds the line', async () => {
  const { verdict, findings, observations } = await runScenario('scenarios/averaging.yaml', { seed: 1 });
  assert.deepEqual({ verdict, findings }, { verdict: 'pass', findings: [] });
  const { slope, bias } = observations.findLast(({ kind }) => kind === 'averaged')!.data;
  assert.ok(Math.abs(Number(slope) - 3) < 0.1 && Math.abs(Number(bias) - 1) < 0.1, `found y = ${slope}x + ${bias}`);
});

test('an update of n samples weighs as much as n updates of one sample', () => {
  const update = fc.record({
    model: fc.record({ slope: fc.integer(), bias: fc.integer() }),
    samples: fc.integer({ min: 1, max: 40 }),
  });
  fc.assert(
    fc.property(fc.array(update, { minLength: 1 }), (updates) => {
      const singles = updates.flatMap(({ model, samples }) =>
        Array.from({ length: samples }, () => ({ model, samples: 1 })),
      );
      assert.deepEqual(average(updates), average(singles));
    }),
  );
});
