/**
 * A whole run, and a property that fast-check tries with many inputs. More: node_modules/orrery/docs/guides/testing.md.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { actorHarness, runScenario } from 'orrery/testing';
import { server } from '../src/ids.ts';

test('the scenario passes with seed 1', async () => {
  const { verdict, findings } = await runScenario('scenarios/ids.yaml', { seed: 1 });
  assert.deepEqual({ verdict, findings }, { verdict: 'pass', findings: [] });
});

test('the server counts on when it restarts between requests', async () => {
  await fc.assert(
    fc.property(fc.array(fc.boolean()), (restarts) => {
      const actor = actorHarness(server);
      for (const [index, restart] of restarts.entries()) {
        if (restart) actor.restart();
        const sent = [...actor.hear('client-00', { kind: 'Request' }).sent, ...actor.saved().sent];
        assert.deepEqual(sent, [{ to: 'client-00', message: { kind: 'Grant', id: index + 1 } }]);
      }
    }),
  );
});
