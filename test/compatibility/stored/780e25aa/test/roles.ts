/** One actor, a whole run and a shrunk failure, as in docs/guides/testing.md. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { describe, it } from 'node:test';
import { actorHarness, assertScenario, runScenario } from 'orrery/testing';
import { office, visitor } from '../src/stamps.ts';

describe('the office', () => {
  it('counts on after a restart, if its disk has kept the number', () => {
    const actor = actorHarness(office).hear('visitor-00', { kind: 'Want' }).saved().restart();
    actor.hear('visitor-00', { kind: 'Want' });
    assert.deepEqual(actor.sent, [{ to: 'visitor-00', message: { kind: 'Stamp', n: 2 } }]);
  });

  it('is found out when it is killed before that', async () => {
    const scenario = {
      name: 'hasty',
      edition: 7,
      nodes: { office: 1, visitor: 2 },
      disk: { save: '200ms' },
      limits: { virtualTime: '4s' },
      expect: [{ sometimes: 'stamped' }],
    };
    const faults = { kinds: ['kill'] as const, untilMs: 2_000 };
    const failing = assertScenario({ scenario, roles: [office, visitor], faults, keepIn: 'kept' }, { seed: 1 });
    await assert.rejects(failing, /"no stamp comes twice"/u);
    assert.match(readdirSync('kept').join(), /^hasty-shrunk-[0-9a-f]{8}\.yaml$/u);
  });
});

describe('FedPer', () => {
  it('passes with another seed', async () => {
    const { verdict, findings, observations } = await runScenario('scenarios/fedper.yaml', { seed: 2 });
    assert.deepEqual({ verdict, findings }, { verdict: 'pass', findings: [] });
    assert.ok(observations.some(({ kind }) => kind === 'model-evaluated'));
  });
});
