/**
 * A whole run, and a property that fast-check tries with many inputs. More: node_modules/orrery/docs/guides/testing.md.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { runScenario } from 'orrery/testing';
import { credit, emptyAccount } from '../src/bank.ts';

test('the scenario passes with seed 1', async () => {
  const { verdict, findings } = await runScenario('scenarios/bank.yaml', { seed: 1 });
  assert.deepEqual({ verdict, findings }, { verdict: 'pass', findings: [] });
});

test('deposits add up, and a late copy of the first one changes nothing', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(1_000), { minLength: 2 }), (amounts) => {
      const account = amounts.reduce((before, amount, index) => credit(before, index + 1, amount), emptyAccount);
      assert.equal(
        account.balance,
        amounts.reduce((sum, amount) => sum + amount),
      );
      assert.deepEqual(credit(account, 1, amounts[0]!), account);
    }),
  );
});
