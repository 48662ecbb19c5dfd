/** Properties over the states of all nodes, in simulated runs. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { always, eventually, irrelevant, sometimes, violated, type Property } from 'orrery';
import { runScenario, searchScenario } from 'orrery/testing';
import { expect, expectTypeOf, test } from 'vitest';
import { splitInvariants } from '../../../../../src/authoring/actors/handlers/property.ts';
import { TrialRunner } from '../../../../../src/run/trial.ts';
import { resumeAt } from '../../../../support/bugs/branch-stage.ts';
import { orreryHere } from '../../../../support/orrery-here.ts';
import { temporaryFolder } from '../../../../support/temporary-folder.ts';
import { backup, counting, primary } from './counters.ts';

const file = join(import.meta.dirname, 'counters.yaml');
const roles = { backups: backup };
const outage = { id: 'outage', at: '220ms', powerOff: { primary: 1 }, restart: '10ms' };
const crash = { id: 'crash', at: '1500ms', kill: { id: 'backup-01' }, restart: '10ms' };
const chaos = { until: '1s', atOnce: { primary: 1 }, kinds: ['powerOff'] };

/** Runs the counters with a property that the backups list, and expects it. */
function runWith(property: Property, set = {}) {
  const expected = [{ [property.kind]: property.name }, { sometimes: 'copied' }];
  return runScenario(file, {
    roles: [primary, { ...backup, ...splitInvariants([property]) }],
    set: { expect: expected, ...set },
  });
}

test('a failure shows the fields that were read, each at the step that changed it', async () => {
  const run = (hasty: boolean) => runScenario(file, { seed: 2, set: { 'counting.hasty': hasty, faults: [outage] } });
  const facts = [
    { node: 'backup-00', words: 'has count=2' },
    { node: 'primary-00', words: 'has count=1', at: expect.closeTo(230_000, -3) },
  ];
  expect((await run(true)).findings).toMatchObject([{ class: 'fail', property: 'no backup is ahead', facts }]);
  expect((await run(false)).findings).toEqual([]);
});

test('it is judged once for each change, with typed states, and changes no trace', async () => {
  const counted = sometimes('any', {
    roles,
    states({ backups }) {
      expectTypeOf(backups[0]!.state.seen).toEqualTypeOf<ReadonlySet<number>>();
      backups[0]!.state.bytes.fill(9);
      return backups[0]!.state.bytes[0] === 1;
    },
  });
  const judged = await runWith(counted);
  const plain = await runScenario(file, { set: { properties: [], expect: [{ sometimes: 'copied' }] } });
  expect(judged.sometimes['any']).toBe(1 + 2 * 8);
  expect(judged.execution.traceWithoutHeader).toBe(plain.execution.traceWithoutHeader);
  expect(judged.observations).toEqual(plain.observations);
});

test('`always` is vacuous in a system that does nothing but restart', async () => {
  const faults = [{ id: 'again', at: '100ms', restart: 'all' }];
  const { findings } = await runScenario(file, { set: { 'counting.last': 0, faults } });
  const finding = findings.find(({ property }) => property === 'no backup is ahead');
  expect(finding).toMatchObject({ class: 'vacuous', message: 'no state that it reads ever changed' });
});

test('`eventually` is not fulfilled by a system that does nothing or stops', async () => {
  const run = (set: object) =>
    runScenario(file, { set: { expect: [{ eventually: 'all have the eighth count' }], ...set } });
  expect((await run({})).verdict).toBe('pass');
  expect((await run({ 'counting.last': 0 })).findings).toMatchObject([
    { class: 'stalled', facts: [{ words: 'has seen=Set[]' }] },
  ]);
  expect((await run({ faults: [{ id: 'end', at: '300ms', kill: 'all' }] })).verdict).toBe('stalled');
  expect((await runWith(eventually('alone', { roles, states: ({ backups }) => backups.length === 1 }))).verdict).toBe(
    'stalled',
  );
});

test('`memory` is shared with observations, and `down` lists the stopped nodes', async () => {
  const kept = always('kept', {
    roles,
    protocol: counting,
    memory: new Map<string, number>(),
    on: {
      copied({ count }, { memory, node }) {
        memory.set(node, count);
        return irrelevant;
      },
    },
    states: ({ backups }, { memory }) => backups.every(({ id, state }) => state.count === (memory.get(id) ?? 0)),
  });
  expect((await runWith(kept)).findings).toEqual([]);
  expect((await runWith(kept, { faults: [crash] })).findings).toMatchObject([{ class: 'fail', node: 'backup-01' }]);

  const whole = always('whole', {
    roles,
    states: (_, { at, down }) => at < 1_000_000 || down.length === 0 || violated('one is gone'),
  });
  expect((await runWith(whole, { faults: [crash] })).findings).toMatchObject([
    { message: 'one is gone (down: backup-01)' },
  ]);
});

type Untyped = ReturnType<typeof JSON.parse>;

test.for<[string, string, (state: Untyped) => Untyped]>([
  ['crash', 'cannot be changed in place', (state) => (state.count = 5) > 0],
  ['crash', 'cannot be changed in place', (state) => state.log.push(5) > 0],
  ['crash', 'cannot be changed in place', (state) => state.seen.add(5).size > 0],
  ['crash', 'returned undefined', () => {}],
  ['crash', 'async', async () => false],
  ['crash', 'has no field "cuont"', (state) => state.cuont !== 3],
  ['vacuous', 'it reads "total"', (state) => state.total !== 3],
])('a wrong check is %s: %s', async ([verdict, words, check]) => {
  const { findings } = await runWith(always('wrong', { roles, states: ({ backups }) => check(backups[0]!.state) }));
  expect(findings).toMatchObject([{ class: verdict, message: expect.stringContaining(words) }]);
});

test('a violation that is made inside `every` is no pass', async () => {
  const dropped = always('dropped', {
    roles,
    states: ({ backups }) => backups.every(({ state }) => state.count < 3 || violated('three')),
  });
  expect((await runWith(dropped)).findings).toMatchObject([{ message: expect.stringContaining('three') }]);
});

function writeProperty(code: string): string {
  const path = join(temporaryFolder(), 'own.mjs');
  const entry = new URL('../../../../../src/index.ts', import.meta.url).href;
  writeFileSync(path, `import { always } from '${entry}';\nexport const own = ${code};`);
  return path;
}

test.for([
  ["always('a', { roles: { all: 'bakup' }, states: () => true })", 'did you mean "backup"'],
  ["always('a', { on: { copeid: () => true } })", 'did you mean "copied"'],
  ["always('a', { states: () => true })", 'name their roles'],
  ["always('no backup is ahead', { on: { copied: () => true } })", 'already defined by ./invariants.ts'],
  ['1', 'exports no expectation'],
] as const)('the file of %s is refused', async ([code, words]) => {
  await expect(runScenario(file, { set: { properties: ['./invariants.ts', writeProperty(code)] } })).rejects.toThrow(
    words,
  );
});

test('a file can judge the chart of a built-in role', async () => {
  const properties = writeProperty(`always('still', { roles: { all: 'gossiper' }, memory: {},
    states: ({ all }, { memory }) => all.every(({ id, state }) => (memory[id] ??= JSON.stringify(state)) === JSON.stringify(state)) })`);
  const { findings } = await runScenario('scenarios/rumours.yaml', {
    set: { properties, 'nodes.gossiper': 3, faults: [] },
  });
  expect(findings[0]).toMatchObject({ class: 'fail', property: 'still' });
  expect(findings[0]!.facts[0]!.words).toContain('has chart=');
});

test('warm starts and branches keep the states of nodes that take no further step', async () => {
  const run = await runScenario(file, {
    seed: 2,
    set: { 'counting.hasty': true, warm: { until: '210ms', seed: 1 }, faults: [outage] },
  });
  const { scenario, registry, files, findings } = run;
  expect(findings).toMatchObject([{ class: 'fail' }]);

  const runner = new TrialRunner();
  await runner.execute(scenario, { registry, files, quick: true });
  expect((await runner.execute(scenario, { registry, files, quick: true })).summary.findings).toEqual(findings);

  const { simulation } = await resumeAt(run, 215_000);
  expect(simulation.judge.judge(simulation.observations).findings).toEqual(findings);
});

test('a guided hunt finds the planted bug, and nothing in its twin', async () => {
  const hunt = (hasty: boolean) => searchScenario(file, { runs: 40, set: { 'counting.hasty': hasty, chaos } });
  expect((await hunt(true)).failure?.findings).toMatchObject([{ property: 'no backup is ahead' }]);
  expect((await hunt(false)).hunt).toBe('clean');
});

test.for([
  [true, 'check=fail'],
  [false, 'check=pass'],
] as const)('`check` with hasty=%s gives %s', async ([hasty, words]) => {
  const sets = ['--set', `counting.hasty=${hasty}`, '--set', 'counting.last=1'];
  const { stdout } = await orreryHere(['check', file, ...sets], { folder: temporaryFolder() });
  expect(stdout).toContain(words);
});
