/**
 * `always: linearizable`, and the key `linearizable`, which names its model. The code that judges is loaded only for a
 * scenario that has one of the two.
 */
import * as Schema from 'effect/Schema';
import { switchable } from '../../authoring/protocols/schemas/quantities.ts';
import { present } from '../../kernel/assert.ts';
import type { Property } from '../../kernel/properties.ts';
import { isModulePath } from '../../kernel/user-code/modules.ts';
import type { KeyPath } from '../problems.ts';
import { vocabularyOf, type Registry } from '../registry.ts';
import type { ResolvedScenario } from '../resolved.ts';
import { builtInName } from '../roles/beside-own.ts';
import { youngerKey } from '../top-level-keys.ts';
import type * as Judge from './linearizable-judge.ts';

const modelForm = 'register, key-value, or a file such as ./model.ts';
const ModelName = Schema.String.annotate({ expected: modelForm }).check(
  Schema.isPattern(/^(?:register|key-value|.+\.[cm]?[jt]s)$/u, { expected: modelForm }),
);
const Names = Schema.Union([Schema.String, Schema.Array(Schema.String)]);

const optional = <Key extends Schema.Top>(schema: Key, description: string) =>
  Schema.optionalKey(schema.annotate({ description }));

const Mapping = Schema.Struct({
  model: optional(ModelName, `The model: ${modelForm}. By default it is inferred from the operations.`),
  ignore: optional(Schema.Array(Schema.String), 'Operations that the model lacks and that change nothing in it.'),
  read: optional(Names, 'The operations that read; by default get or read.'),
  write: optional(Names, 'The operations that write; by default put, set or write.'),
  delete: optional(Names, 'The operations that delete; by default delete, del or remove.'),
  cas: optional(Names, 'The operations that compare and swap; by default cas, compareAndSet or compareAndSwap.'),
  key: optional(Schema.String, 'The field of each input that holds the key.'),
  value: optional(Schema.String, 'The field of a write that holds the value.'),
  from: optional(Schema.String, 'The field of a swap that holds the expected value.'),
  to: optional(Schema.String, 'The field of a swap that holds the new value.'),
  result: optional(Schema.String, "The field of a read's result that holds the value."),
  initial: optional(Schema.Json, 'What a read returns before any write, and after a deletion.'),
});

export type DecodedLinearizable = typeof Mapping.Type;

export const linearizableWords = switchable(Mapping, { word: 'model' }).annotate({
  description: `The model by which \`always: linearizable\` judges the calls of operations: ${modelForm}.`,
});

export function resolveLinearizable(
  words: Readonly<Record<string, unknown>>,
  registry: Registry,
): Pick<ResolvedScenario, 'linearizable'> {
  const given = words[youngerKey('linearizable', registry)];
  if (given === undefined || !Schema.is(linearizableWords)(given)) return {};
  return { linearizable: given };
}

/** The file of the user's model, if there is one. */
export const modelFilesOf = ({ linearizable }: Pick<ResolvedScenario, 'linearizable'>): string[] =>
  [linearizable?.model ?? ''].filter(isModulePath);

/** The phrase under `expect`. A property or an observation of the user's with that name goes first. */
export function linearizablePhrase({ properties, records }: Registry): string {
  const name = 'linearizable';
  const isAlias = [...properties.values()].some(({ property }) => property.alias === name);
  return isAlias || properties.has(name) || records.has(name) ? builtInName(name) : name;
}

function isAsked({ linearizable, expect, nodes }: ResolvedScenario, registry: Registry): boolean {
  const isItsPhrase = (phrase: string): boolean =>
    phrase.endsWith('linearizable') && phrase === linearizablePhrase(vocabularyOf(registry, Object.keys(nodes)));
  return linearizable !== undefined || expect.some((line) => 'phrase' in line && isItsPhrase(line.phrase));
}

let judge: typeof Judge | undefined;

/** Loads what judges the calls of a scenario; undefined if the scenario does not ask for it. */
export function loadHistoryJudge(scenario: ResolvedScenario, registry: Registry): Promise<typeof Judge> | undefined {
  if (!isAsked(scenario, registry)) return undefined;
  return import('./linearizable-judge.ts').then((loaded) => (judge = loaded));
}

/** Why the calls of a scenario cannot be judged as it asks, and where it asks. */
export async function misfitOfModel(
  scenario: ResolvedScenario,
  registry: Registry,
): Promise<{ readonly path: KeyPath; readonly message: string } | undefined> {
  const { linearizable, nodes } = scenario;
  const loaded = await loadHistoryJudge(scenario, registry);
  const message = loaded?.misfitOf(linearizable ?? {}, vocabularyOf(registry, Object.keys(nodes)));
  if (message === undefined) return undefined;
  if (linearizable === undefined) return { path: ['expect'], message: `linearizable: ${message}` };
  return { path: [youngerKey('linearizable', registry)], message };
}

/** The property. It can be started once `loadHistoryJudge` has ended. */
export function linearizablePropertyOf(vocabulary: Registry, words: DecodedLinearizable = {}): Property {
  const name = linearizablePhrase(vocabulary);
  let made: Property | undefined;
  const loaded = (): Property => (made ??= present(judge, 'the judge of calls').propertyOf(name, words, vocabulary));
  return {
    name,
    kind: 'always',
    watches: ['world-operation-called', 'world-operation-ended', 'world-run-ended'],
    start: () => loaded().start(),
    observe: (state, observation) => loaded().observe(state, observation),
  };
}
