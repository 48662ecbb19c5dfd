/** The selector `observer`. The second `added` of these scenarios is that of copy-02. */
import { runScenario, scenarioOf } from 'orrery/testing';
import { expect, test } from 'vitest';
import { canBeSaid } from '../../src/analysis/shrink/trials.ts';
import { tagged } from '../scenario/ready/copies.ts';
import { resumeAt } from '../support/bugs/branch-stage.ts';
import { capturePrinted } from '../support/printed.ts';

const base = { ...tagged, limits: { virtualTime: '1s' } };
const second = { observe: 'added', occurrence: 2 };

const effects: Record<string, (who: unknown) => object> = {
  kill: (who) => ({ kill: who, restart: '100ms' }),
  leave: (who) => ({ leave: who }),
  pause: (who) => ({ pause: who, for: '300ms' }),
  slow: (who) => ({ slow: { nodes: who, factor: 5 }, for: '300ms' }),
  partition: (who) => ({ partition: [who, 'rest'], for: '300ms' }),
  link: (who) => ({ link: { from: who, to: 'all', delay: '20ms' }, for: '300ms' }),
  gate: (who) => ({ gate: { from: 'all', to: who }, for: '300ms' }),
};

test.for(Object.keys(effects))('a %s of the observer is that of its id, at once and later', async (kind) => {
  for (const at of [second, { ...second, after: '30ms' }]) {
    const run = (who: unknown) => runScenario({ ...base, faults: [{ id: 'it', at, ...effects[kind]!(who) }] });
    const [selected, named] = [await run('observer'), await run({ id: 'copy-02' })];
    expect(selected.faultHits['it']).toBeGreaterThan(0);
    expect(selected.execution.traceWithoutHeader).toBe(named.execution.traceWithoutHeader);
    expect(canBeSaid(selected.scenario, selected.registry)).toBe(true);
  }
});

test('a written call goes to the observer, and without `at` to the node of the call above', async () => {
  const list = { node: 'observer', name: 'list' };
  const operate = [...tagged.operate, { ...list, at: { observe: 'added', after: '50ms' } }, list];
  const { calls, scenario, registry } = await runScenario({ ...base, operate });
  expect(calls.map(({ node }) => node)).toEqual(['copy-01', 'copy-02', 'copy-01', 'copy-01']);
  expect(canBeSaid(scenario, registry)).toBe(true);
});

test.for([
  { faults: [{ id: 'it', at: '1s', kill: 'observer' }] },
  { operate: [{ at: '1s', node: 'observer', name: 'list' }] },
  { workload: { nodes: 'observer' } },
  { finally: { settle: '1ms', verify: [{ node: 'observer', name: 'list' }] } },
])('%j has no observer', async (words) => {
  await expect(scenarioOf({ ...base, ...words })).rejects.toThrow('with `at: { observe: KIND }` has an observer');
});

test('a checkpoint between the observation and its effect remembers the observer', async () => {
  const operate = [...tagged.operate, { at: { observe: 'added', after: '50ms' }, node: 'observer', name: 'list' }];
  const faults = [{ id: 'it', at: { ...second, after: '50ms' }, kill: 'observer' }];
  const { observed } = await resumeAt(await runScenario({ ...base, operate, faults }), 120_000);
  expect(observed).toEqual(expect.arrayContaining(['copy-01 world-operation-called', 'copy-02 world-killed']));
});

test('the observer is no state of a role', async () => {
  const faults = [{ id: 'it', at: second, kill: { copy: 'observer' } }];
  await expect(scenarioOf({ ...base, faults })).rejects.toThrow('write `observer` in place of { copy: observer }');
});

test('a misspelt field under `where` is named', async () => {
  const printed = capturePrinted();
  const run = (where: object) =>
    runScenario({ ...base, faults: [{ id: 'it', at: { observe: 'world-operation-ended', where }, kill: 'observer' }] });
  expect((await run({ name: 'add' })).verdict).toBe('pass');
  expect((await run({ nmae: 'add' })).verdict).toBe('vacuous');
  expect(printed().trim().split('\n')).toEqual([
    expect.stringMatching(/of it names the field "nmae".*they had call, name/u),
  ]);
});
