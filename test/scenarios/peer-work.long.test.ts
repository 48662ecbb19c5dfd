/** Training between simulated peers, with chaos, and with real cryptography under both handshakes. */
import { expect, test } from 'vitest';
import { runScenario } from '../../src/testing/run-scenario.ts';
import { seedsFrom, verdictOf } from '../support/simulations/shipped-scenarios.ts';

const shipped = 'scenarios/peers-train.yaml';
const chaos = 'scenarios/peer-work-chaos.yaml';

test('the training finishes under every kind of fault', async () => {
  const reached = new Set<string>();
  for (const seed of seedsFrom(1, 40)) {
    const { findings, sometimes } = await runScenario(chaos, { seed, records: [] });
    expect(findings, `seed ${seed}`).toEqual([]);
    for (const [name, count] of Object.entries(sometimes)) if (count > 0) reached.add(name);
  }
  expect(reached.size).toBe(3);
});

test.each(['hardened', 'compatible'])(
  'real cryptography gives the rounds of the stand-ins, with the handshake %s',
  async (handshake) => {
    const roundsWith = async (set: object): Promise<readonly unknown[]> => {
      const run = await runScenario(shipped, {
        set: { ...set, 'sessions.handshake': handshake },
        records: ['peer-round-closed'],
      });
      expect([run.findings, run.observations.length]).toEqual([[], 20]);
      // A tally lists the peers in the order of their keys, which differ between the two.
      const bySite = (key, value) => (key === 'sites' ? value.toSorted((a, b) => a.site.localeCompare(b.site)) : value);
      return run.observations.map(({ at, data }) => [at, JSON.parse(JSON.stringify(data), bySite)]);
    };
    expect(await roundsWith({ cryptography: 'real' })).toEqual(await roundsWith({}));
  },
);

test('its steps are pure', async () => {
  expect(await verdictOf(shipped, 1, 'trained', { pure: true })).toMatchObject({ findings: [], verdict: 'pass' });
});
