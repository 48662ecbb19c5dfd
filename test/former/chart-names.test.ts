/** Programs and files that use the names which guards and actions of the roles of federated learning had up to 0.4.0. */
import { expect, it } from 'vitest';
import { aggregator } from '../../src/actors/learning/aggregator.ts';
import { client } from '../../src/actors/learning/client.ts';
import {
  formerAggregatorNames,
  formerClientNames,
  formerWorkerNames,
} from '../../src/actors/learning/former-chart-names.ts';
import { worker } from '../../src/actors/learning/worker.ts';
import { readDeclared } from '../../src/analysis/mutation/declared.ts';
import { mutantsOf, presentMutantName } from '../../src/analysis/mutation/mutants.ts';
import { aggregatorSetup, joiningHandlers } from '../../src/former/aggregator.ts';

it.each([
  ['guards', worker.name, worker, formerWorkerNames],
  ['actions', worker.name, worker, formerWorkerNames],
  ['guards', aggregator.name, aggregator, formerAggregatorNames],
  ['actions', aggregator.name, aggregator, formerAggregatorNames],
  ['guards', client.name, client, formerClientNames],
  ['actions', client.name, client, formerClientNames],
] as const)('the %s of the %s can be read and replaced under their former names', (kind, _, { machine }, names) => {
  const implementations = machine.implementations[kind];
  const replacements = Object.fromEntries(Object.keys(names[kind]).map((former) => [former, () => true]));
  const replaced = machine.provide({}).provide({ [kind]: replacements }).implementations[kind];
  for (const [former, name] of Object.entries(names[kind])) {
    expect(Object.keys(implementations)).toContain(name);
    expect(implementations[former]).toBe(implementations[name]);
    expect(replaced[name]).toBe(replacements[former]);
  }
  expect(Object.keys(replaced)).toEqual(Object.keys(implementations));
});

it('a table of handlers keeps its former keys', () => {
  expect(joiningHandlers.letGo.name).toBe('removeWorker');
});

it("a chart that is made from the aggregator's setup may use the former names", () => {
  const { guards, actions } = aggregatorSetup().createMachine({
    context: {} as never,
    on: { computed: { guard: 'isCutEvent', actions: 'takeShare' } },
  }).implementations;
  expect(guards['isCutEvent']).toBe(guards['isShardTask']);
  expect(Object.keys(actions)).toEqual(expect.arrayContaining(['takeShare', 'distributeShards']));
});

it('a file of equivalent mutants may name a guard by its former name', () => {
  const names = new Set(mutantsOf(aggregator, []).map(({ name }) => name));
  const mutant = 'aggregator: guard forced true: anywhere on computed if';
  const text = `# a reason\n${mutant} isCutEvent\n`;
  expect(readDeclared(text, 'file.txt', names, (name) => presentMutantName(aggregator, name))).toEqual({
    kind: 'read',
    reasons: new Map([[`${mutant} isShardTask`, 'a reason']]),
  });
});
