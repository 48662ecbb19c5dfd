/** Selection by workers' devices, through a change of leader; and which reports a member believes. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { fitReport } from '../../../src/protocols/device-policy/rules.ts';
import { runScenario } from '../../../src/testing/run-scenario.ts';
import { SteppedAggregator } from '../../support/committee/stepped-aggregator.ts';
import { configurationWith, emptyDisk } from './configurations.ts';

const fleet = `name: fleet
nodes: { bootstrap: 1, aggregator: 3, worker: 6, client: 1 }
training: { model: bowl, rounds: 6, selection: { workers: 2, devices: {} } }
devices:
  - { nodes: { worker: all }, profile: phone }
  - { nodes: { worker: 0..1 }, charge: 10% }
  - { nodes: { id: worker-02 }, ambient: 45 }
faults: [{ id: leader-dies, at: round 3, kill: { aggregator: leader } }]
expect: [{ sometimes: worker-device-changed }, { eventually: training finished }]
`;

it('every leader spares the workers that are low or hot, and all members learn the same selection', async () => {
  await fc.assert(
    fc.property(fc.nat(), fc.constantFrom('random', 'oort'), async (seed, by) => {
      const set = { 'training.selection.by': by };
      const { verdict, observations } = await runScenario(fleet, { seed, set, records: ['workers-selected'] });
      const draws = new Set(observations.map(({ data }) => `${data['round']} ${data['draw']}`));
      expect(verdict).toBe('pass');
      expect(new Set(observations.map(({ data }) => JSON.stringify(data))).size).toBe(draws.size);
      expect(
        observations
          .filter(({ data }) => data['draw'] === 1)
          .map(({ data }) => data['workers'])
          .join(),
      ).not.toMatch(/worker-0[012]/u);
    }),
    { numRuns: 2 },
  );
});

it('a member passes on what a worker says of itself, and refuses what it says of another', () => {
  const member = new SteppedAggregator(
    configurationWith({ training: { selection: { workers: 1, devices: {} } } }, 2, 3),
  ).tell(emptyDisk);
  const hear = (from: string, worker: string) => {
    member.hear(from, { kind: 'DeviceReported', worker, device: fitReport });
    return [...member.sent.map(({ to }) => to), ...member.rejected];
  };
  expect(hear('worker-00', 'worker-00')).toEqual(['aggregator-01', 'aggregator-02']);
  expect(hear('worker-00', 'worker-01')).toEqual(['foreignDeviceReport']);
  expect(hear('client-00', 'client-00')).toEqual(['foreignDeviceReport']);
  expect(hear('aggregator-01', 'worker-01')).toEqual([]);
  // Its table has a row for each worker of the scenario, and no more.
  expect(hear('aggregator-01', 'worker-02')).toEqual(['foreignDeviceReport']);
});
