/** The festival at its full size, and the small mesh under faults, over randomly drawn seeds. */
import { fileURLToPath } from 'node:url';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { emptyHistory, fatesOf, historyKinds, note } from '../../../src/protocols/mesh/reach.ts';
import { runScenario } from '../../../src/testing/run-scenario.ts';
import { assertScenario } from '../../../src/testing/scenario-property.ts';
import { largeMesh, verdictOf } from '../../support/simulations/shipped-scenarios.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

it('at the festival the reachable get their messages, and most of them need couriers', async () => {
  await fc.assert(
    fc.property(fc.noBias(fc.nat()), async (seed) => {
      const { findings, observations } = await runScenario(largeMesh, { seed, records: historyKinds });
      expect(findings).toEqual([]);
      const history = emptyHistory();
      for (const observation of observations) note(history, observation);
      const reaches = Object.groupBy(
        fatesOf(history, Infinity).filter(({ kind }) => kind === 'private'),
        ({ reach }) => reach,
      );
      expect(reaches.path!.length).toBeGreaterThan(10);
      expect(reaches.couriers!.length).toBeGreaterThan(100);
    }),
    { numRuns: 1, endOnFailure: true },
  );
});

it('with four copies of an envelope, the festival misses its 99%', async () => {
  const { findings } = await runScenario(largeMesh, { set: { 'mesh.copies': 4 }, records: [] });
  const failed = findings.filter((finding) => finding.class === 'fail').map(({ property }) => property);
  expect(failed).toEqual(['99% of the reachable recipients get their private messages']);
});

it('the small mesh keeps all its state in snapshots, and runs alike with real cryptography and bytes on the wire', async () => {
  const set = ['nodes.phone=12', 'limits.virtualTime=50s'];
  const plain = await verdictOf('test/protocols/mesh/fair.yaml', 1, 'trained', { set });
  const strict = await verdictOf('test/protocols/mesh/fair.yaml', 1, 'trained', { set, pure: true, wire: 'bytes' });
  expect(strict.trace).toBe(plain.trace);
  const real = await verdictOf('test/protocols/mesh/fair.yaml', 1, 'trained', { set: [...set, 'cryptography=real'] });
  expect(real.verdict).toBe(plain.verdict);
});

it('the invariants hold under any faults and options', async () => {
  await assertScenario(
    {
      scenario: fileURLToPath(new URL('fair.yaml', import.meta.url)),
      records: [],
      keepIn: temporaryFolder(),
      shrinkMsMax: 0,
      faults: { untilMs: 60_000, lastingMsMax: 20_000 },
      settings: {
        expect: fc.constant([{ sometimes: 'mesh-delivered' }]),
        network: fc.constantFrom(
          { profile: 'bluetooth' },
          { profile: 'bluetooth', loss: '10%', duplicate: '10%', reorder: '20%' },
        ),
        'mesh.copies': fc.constantFrom(1, 4, 'unlimited'),
        'mesh.ttl': fc.integer({ min: 1, max: 7 }),
        'mesh.carries': fc.constantFrom(2, 40),
      },
    },
    { numRuns: 6 },
  );
});
