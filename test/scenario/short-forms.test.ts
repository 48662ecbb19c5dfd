/** Short forms mean their long ones, and a hint for a misplaced key names only places that take it. */
import * as AST from 'effect/SchemaAST';
import { expect, test } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { createRegistry } from '../../src/scenario/registry.ts';
import { keysOf } from '../../src/scenario/text/schema-problems.ts';
import { scenarioSchema } from '../../src/scenario/words.ts';
import { scenarioOf } from '../../src/testing/run-scenario.ts';
import { idleCases } from './idle-key-cases.ts';
import { problemsOf } from './reading.ts';

const registry = createRegistry(systems);
const base = { name: 'a', nodes: { worker: 4, validator: 1, peer: 1 }, expect: [{ sometimes: 'round-evaluated' }] };
const resolved = async (set: Record<string, unknown>): Promise<unknown> => (await scenarioOf(base, { set })).scenario;

test.each<[string, unknown, unknown]>([
  ['training.secureAggregation', true, {}],
  ['training.secureAggregation', 'on', {}],
  ['training.secureAggregation', 'secagg+', { protocol: 'secagg+' }],
  ['training.secureAggregation', 'LightSecAgg', { protocol: 'lightsecagg' }],
  ['training.consent', 'enrolled', { rows: 'enrolled' }],
  ['training.selection', '50%', { fraction: '50%' }],
  ['training.selection', 2, { workers: 2 }],
  ['training.selection.devices', true, {}],
  ['training.earlyStopping', 5, { patience: 5 }],
  ['ledger.market', true, {}],
  ['sessions.limits', false, 'off'],
  ['training.secureAggregation', false, 'off'],
])('%s: %j means %j', async (path, short, long) => {
  expect(await resolved({ [path]: short })).toEqual(await resolved({ [path]: long }));
});

test.each([
  'training.privacy',
  'training.consent',
  'training.selection',
  'training.earlyStopping',
  'ledger.market',
  'chaos',
  'warm',
])('%s can be switched off', async (path) => {
  for (const off of ['off', false]) expect(await resolved({ [path]: off })).toEqual(await resolved({}));
});

test.each([
  ['secagg+', 'secagg+'],
  [true, 'secagg'],
])('--set below the short form %j keeps it', async (short, protocol) => {
  const key = 'training.secureAggregation';
  expect(await resolved({ [key]: short, [`${key}.groups`]: 2 })).toEqual(
    await resolved({ [key]: { protocol, groups: 2 } }),
  );
});

test('a wrong or incomplete short form says what to write', async () => {
  await expect(resolved({ 'training.secureAggregation': 'secag' })).rejects.toThrow('did you mean "secagg"');
  await expect(resolved({ 'training.privacy': 'dp-sgd' })).rejects.toThrow('training.privacy.epsilon: is missing');
});

test('a swarm is told that it has no selection of workers', () => {
  expect(
    problemsOf(JSON.stringify({ ...base, nodes: { 'swarm-peer': 2 } }), ['swarm.selection.workers=1'], registry),
  ).toEqual([expect.stringContaining('no such option; remove it, or change nodes to roles that use training')]);
});

const networks = new Map(idleCases.map(({ scenario }) => [Object.keys(scenario['nodes'] ?? {}).join(), scenario]));

test.each([...networks])(
  'among %s, the hint for each key of the schema names a section that takes it',
  (_, scenario) => {
    const { ast } = scenarioSchema(registry);
    const tops = AST.isObjects(ast) ? ast.propertySignatures : [];
    const keysBySection = new Map(tops.map(({ name, type }) => [String(name), keysOf(type)]));
    const keys = [...keysBySection.values()].flat().filter((key) => !keysBySection.has(key));
    const misplaced = Object.fromEntries(keys.map((key) => [key, true]));
    const problemsWith = (more: object): string[] =>
      problemsOf(
        JSON.stringify({ ...more, name: 'a', nodes: scenario['nodes'], expect: scenario['expect'] }),
        [],
        registry,
      );
    const hints = problemsWith({ ...misplaced, start: misplaced }).flatMap((problem) => {
      const [, key, several, one] =
        /unknown key "(.*?)"(?:: it belongs under (.*)|; did you mean "(.*)\.)/u.exec(problem) ?? [];
      return (several ?? one)?.split(' or ').map((section) => ({ section, key })) ?? [];
    });
    expect(hints.length).toBeGreaterThan(50);
    expect(hints.filter(({ section, key = '' }) => !keysBySection.get(section)?.includes(key))).toEqual([]);
    // These two have required keys, and any scenario may have them.
    const named = hints.map(({ section }) => section).filter((section) => !['chaos', 'warm'].includes(section));
    expect(problemsWith(Object.fromEntries(named.map((section) => [section, {}])))).toEqual([]);
  },
);
