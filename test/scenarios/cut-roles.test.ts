/** In every system, a node loses its links to one role while all other links stay. `--all` runs every cut. */
import { afterAll, describe, expect, test } from 'vitest';
import { stopIdlePrograms } from '../../src/platform/subprocesses/program-pool.ts';
import { adviceOnRoles, systemCases } from '../support/actors/system-cases.ts';
import { cutsOf, runCut } from '../support/networks/cut-runs.ts';
import { needs } from '../support/python.ts';
import { sampled } from '../support/sampled.ts';

const cutNetworks = systemCases.flatMap(({ cuts = [], pythonModule }) => cuts.map((cut) => ({ ...cut, pythonModule })));

/** The five rounds of a secure training read the same list of workers. */
const equalTasksMax = 5;

afterAll(stopIdlePrograms);

test('every role that exchanges messages is on a side of some cut', () => {
  const cuts = cutNetworks.flatMap(({ lasting, healing }) => [...Object.entries(lasting), ...Object.entries(healing)]);
  const cut = new Set(cuts.flatMap(([victim, roles]) => [victim.replace(/-\d+$/u, ''), ...roles]));
  expect(adviceOnRoles(cut, 'rolesWithoutMessages', 'one of the cuts')).toEqual([]);
});

describe.each(cutNetworks)('$name', (network) => {
  const cuts = sampled(cutsOf(network), 2, network.name).map(({ title, faults }) => [title, faults] as const);
  test.for(cuts)('%s: the work gets done, and little of it twice', async ([, faults], context) => {
    if (network.pythonModule !== undefined) needs(context, network.pythonModule);
    const { missing, failures, tasks } = await runCut(network, faults, 1);
    expect({ missing, failures }).toEqual({ missing: 0, failures: [] });
    expect([...tasks].filter(([, times]) => times > equalTasksMax)).toEqual([]);
  });
});
