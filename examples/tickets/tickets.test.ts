/**
 * Offices that burn down, lose their line or their disk: no ticket is sold twice, and every buyer is served in the end.
 */
import { fileURLToPath } from 'node:url';
import * as fc from 'fast-check';
import { assertScenario, runScenario } from 'orrery/testing';
import { expect, it } from 'vitest';
import { hastyOffice } from './tickets.ts';

const scenario = fileURLToPath(new URL('./leader-dies.yaml', import.meta.url));

it('the other offices go on selling when the leading one burns down', async () => {
  const { verdict, observations } = await runScenario(scenario, { seed: 1 });
  expect(verdict).toBe('pass');
  const tickets = observations.filter(({ kind }) => kind === 'ticket-bought').map(({ data }) => Number(data['ticket']));
  expect(tickets.toSorted((a, b) => a - b)).toEqual(Array.from({ length: 4 * 30 }, (_, place) => place + 1));
});

it('under drawn seeds, losses and faults', async () => {
  await assertScenario(
    {
      scenario,
      settings: {
        'network.loss': fc.integer({ min: 0, max: 10 }).map((percent) => `${percent}%`),
        'tickets.trustDisk': fc.boolean(),
      },
      faults: { kinds: ['kill', 'powerOff', 'pause', 'partition', 'link'], untilMs: 8_000 },
    },
    { numRuns: 40 },
  );
});

it('offices that decide alone are found out', async () => {
  const { verdict, findings } = await runScenario(scenario, { seed: 1, roles: [hastyOffice] });
  expect(verdict).toBe('fail');
  expect(findings.map(({ property }) => property)).toEqual([
    'a leader has the votes of a majority',
    'a committed entry is on the disks of a majority',
    'one decree at each index',
    'each ticket is sold once',
  ]);
});
