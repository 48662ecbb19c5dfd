/** In every system, a node loses its links to one role while all other links stay. `--all` runs every cut. */
import { describe, expect, test } from 'vitest';
import { cutsOf, runCut } from '../support/cut-runs.ts';
import { sampled } from '../support/sampled.ts';
import { adviceOnRoles, systemCases } from '../support/system-cases.ts';

const cutNetworks = systemCases.flatMap(({ cuts = [] }) => cuts);

/** The five rounds of a secure training read the same list of workers. */
const equalTasksMax = 5;

test('every role that exchanges messages is on a side of some cut', () => {
  const cuts = cutNetworks.flatMap(({ lasting, healing }) => [...Object.entries(lasting), ...Object.entries(healing)]);
  const cut = new Set(cuts.flatMap(([victim, roles]) => [victim.replace(/-\d+$/u, ''), ...roles]));
  expect(adviceOnRoles(cut, 'rolesWithoutMessages', 'one of the cuts')).toEqual([]);
});

describe.each(cutNetworks)('$name', (network) => {
  const cuts = sampled(cutsOf(network), 2, network.name).map(({ title, faults }) => [title, faults] as const);
  test.each(cuts)('%s: the work gets done, and little of it twice', async (_title, faults) => {
    const { missing, failures, tasks } = await runCut(network, faults, 1);
    expect({ missing, failures }).toEqual({ missing: 0, failures: [] });
    expect([...tasks].filter(([, times]) => times > equalTasksMax)).toEqual([]);
  });
});
