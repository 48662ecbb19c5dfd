/** A search respects `finally`. */
import { expect, test } from 'vitest';
import { healedUs } from '../../../src/analysis/search/fault-spans.ts';
import { WholeRuns } from '../../../src/analysis/search/whole-runs.ts';
import { TrialRunner } from '../../../src/run/trial.ts';
import { scenarioOf } from '../../../src/testing/run-scenario.ts';
import { searchScenario } from '../../../src/testing/search-scenario.ts';
import { register } from '../../faults/calls/flawed-register.ts';
import { tagged } from '../../scenario/ready/copies.ts';
import { till } from './till.ts';

const search = (keys: string, runs = 1_000) =>
  searchScenario(`name: till\nnodes: { till: 1 }\n${keys}\n`, { roles: [till], runs });

const verified = `disk: { save: 100us }
workload: { clients: 1, calls: 3, mix: { move: 1 } }
finally: { heal: 2s, settle: 1s, verify: [{ name: total, expect: { result: 10 } }] }`;

test('the assumed faults end by heal, and final calls are judged', async () => {
  const { failure } = await search(`${verified}\ntill: { atomic: false }`);
  expect(failure?.message).toMatch(/total was answered with \d, and had to be answered with 10/u);
  expect(healedUs(failure!.scenario)).toBeLessThanOrEqual(2e6);
  expect((await search(verified, 40)).hunt).toBe('clean');
});

test('a system that does not recover gets more time to settle, within assumed chaos that fits', async () => {
  const { failure } = await search(`till: { sulks: true }
operate: [{ name: total }]
limits: { virtualTime: 15s }
expect: [{ eventually: recovers }]`);
  expect(failure?.message).toContain('"recovers"');
  expect(failure?.scenario.calls?.ending?.healAtUs).toBe(4e6);
  expect(failure?.scenario.calls?.ending?.settleUs).toBeGreaterThan(10e6);
});

async function listFailures(words: Record<string, unknown>): Promise<string[]> {
  const { scenario, registry } = await scenarioOf(words, { roles: [register] });
  const runs = new WholeRuns(scenario, new TrialRunner(), { registry, files: new Map() });
  return (await runs.judge(scenario, { isAsWritten: false })).failures.map(({ property }) => property);
}

test('states that never converge are a failure, although they last changed during a fault', async () => {
  const faults = [
    { id: 'crash', drawn: true, at: '500ms', kill: 'copy-00', restart: '100ms' },
    { id: 'nap', drawn: true, at: '400ms', pause: 'copy-02', for: '1s' },
  ];
  const lines = [{ eventually: 'converges', with: { state: { copy: ['tags'] } } }];
  expect(await listFailures({ ...tagged, copy: { flaw: 'noRepair' }, faults, expect: lines })).toEqual(['converges']);
});

test.for([
  ['forgetful', '1200ms', ['the call final:1 ends as expected']],
  ['none', '500ms', []],
] as const)('a final read must show what a workload wrote, if anything (%s, kill at %s)', async ([flaw, at, found]) => {
  const failures = await listFailures({
    name: 'kept',
    nodes: { register: 1 },
    register: { flaw },
    workload: { until: '1500ms', from: '1s', mix: { put: 1 }, fields: { key: ['a'], value: ['x'] } },
    faults: [{ id: 'crash', drawn: true, at, kill: 'all', restart: '2s' }],
    finally: { settle: '1s', verify: [{ name: 'get', input: { key: 'a' }, expect: { result: 'x' } }] },
  });
  expect(failures).toEqual(found);
});

test('a heal that leaves no time for faults is refused', async () => {
  await expect(search(verified.replace('heal: 2s', 'heal: 0s'))).rejects.toThrow('finally.heal leaves no time');
});
