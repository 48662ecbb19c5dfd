/** The operation `privacy.revoke` at a running learner of each way of training. */
import { expect, it } from 'vitest';
import { runScenario } from '../../../../src/testing/run-scenario.ts';
import { buffered, gossiping } from '../../../support/learning/learner-sites.ts';

const swarming = { key: 'swarm', role: 'swarm-peer', servers: {}, own: {} };

it.each([swarming, buffered, gossiping])('$key leaves the person out from then on, also after a crash', async (way) => {
  const learner = `${way.role}-00`;
  const input = { subject: `${learner}.person-0` };
  const { findings, observations } = await runScenario({
    name: 'revoking',
    nodes: { ...way.servers, [way.role]: 2 },
    [way.key]: { model: 'bowl', rounds: 10, consent: { rowsPerPerson: 10 }, ...way.own },
    network: { latency: '100ms' },
    operate: [{ at: 'round 2', node: learner, name: 'privacy.revoke', input, expect: 'answered' }],
    faults: [{ id: 'crash', at: 'round 6', kill: { id: learner }, restart: '10ms' }],
  });
  expect(findings).toEqual([]);

  const own = observations.filter(({ node }) => node === learner);
  const revoked = own.findIndex(({ kind }) => kind === 'consent-revoked');
  const restarted = own.findLastIndex(({ kind }) => kind === 'world-restored');
  const openedIn = (from: number, to?: number) =>
    own.slice(from, to).flatMap(({ kind, data }) => (kind === 'rows-opened' ? [data['persons'] as number[]] : []));

  const [first, ...others] = openedIn(0, revoked)[0]!;
  expect(first).toBe(0);
  for (const opened of [openedIn(revoked, restarted), openedIn(restarted)]) {
    expect(new Set(opened.map(String))).toEqual(new Set([String(others)]));
  }
});
