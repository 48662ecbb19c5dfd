/**
 * The properties that any scenario can expect without writing them, such as `recovers`.
 *
 * Each is a row of `readyProperties` and a module in ready/, which is loaded only for a scenario that expects it.
 */
import * as Schema from 'effect/Schema';
import { described } from '../../authoring/protocols/schemas/quantities.ts';
import type { FinalRead } from '../../faults/calls/call-world.ts';
import { present } from '../../kernel/assert.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { Property, PropertyKind } from '../../kernel/properties.ts';
import { UserMistake } from '../../kernel/user-code/user-calls.ts';
import type { KeyPath } from '../problems.ts';
import { isObservable, vocabularyOf, type Registry } from '../registry.ts';
import type { Expectation, ResolvedScenario } from '../resolved.ts';
import { builtInName } from '../roles/beside-own.ts';
import { loadHistoryJudge, misfitOfModel } from './linearizable.ts';

/** What a ready property is made from. */
export interface ReadyRequest {
  /** The phrase under `expect`, which becomes the name of the property. */
  readonly name: string;
  /** The content of `with`, as it is written. The row's schema has accepted it. */
  readonly options: ValueMap;
  readonly scenario: ResolvedScenario;
  readonly vocabulary: Registry;
}

/** The code of a ready property. */
export interface ReadyModule {
  /** Throws `UserMistake` if the scenario cannot be judged in this way. It is then refused before it runs. */
  makeProperty(request: ReadyRequest): Property;
  /** What it needs among the final calls of a scenario without `finally.verify`. */
  listFinalReads?(request: ReadyRequest): FinalRead[];
}

/** A row of `readyProperties`. */
export interface ReadyProperty {
  readonly phrase: string;
  readonly kind: PropertyKind;
  readonly about: string;
  /** The schema of `with`. */
  readonly options: Schema.Codec<unknown, unknown>;
  /** Whether it is judged after the system has settled, so that it implies `finally`. */
  readonly needsEnding: boolean;
  load(): Promise<ReadyModule>;
}

const Texts = Schema.Array(Schema.String);

/** `with` of `eventually: recovers`. */
export const RecoversOptions = Schema.Struct({
  progress: described(
    Schema.optionalKey(Schema.Union([Schema.String, Schema.Record(Schema.String, Schema.String)])),
    'An observation that some node must make again, or `{ ROLE: OBSERVATION }` for every living node of a role.',
  ),
  declines: described(
    Schema.optionalKey(Texts),
    'Reasons for which a sound node may decline an operation that another node answers; notLeader by default.',
  ),
  ignore: described(Schema.optionalKey(Texts), 'Operations that need not succeed again.'),
});

export const recovers: ReadyProperty = {
  phrase: 'recovers',
  kind: 'eventually',
  about: 'After the faults, every operation succeeds again, or work advances, on every living node.',
  options: RecoversOptions,
  needsEnding: true,
  load: () => import('../ready/recovers.ts'),
};

const SomeTexts = Texts.check(Schema.isMinLength(1));

/** `with` of `eventually: converges`. */
export const ConvergesOptions = Schema.Struct({
  reads: described(
    Schema.optionalKey(SomeTexts),
    'The operations to compare; by default all reads, or none with `state`.',
  ),
  state: described(
    Schema.optionalKey(Schema.Record(Schema.String, SomeTexts)),
    'The fields of states to compare, as `{ ROLE: [FIELD] }`. A field may be a path such as `store.items`.',
  ),
  unordered: described(Schema.optionalKey(Schema.Boolean), 'Whether the order of lists does not matter.'),
  ignore: described(Schema.optionalKey(Texts), 'Fields within the compared values that may differ between nodes.'),
});

const converges: ReadyProperty = {
  phrase: 'converges',
  kind: 'eventually',
  about: 'After the faults, all living nodes give the same final reads, or have the same fields in their states.',
  options: ConvergesOptions,
  needsEnding: true,
  load: () => import('../ready/converges.ts'),
};

const option = <Type extends Schema.Top>(schema: Type, about: string) => described(Schema.optionalKey(schema), about);
const operations = (what: string) => option(Schema.Union([Schema.String, Texts]), `The operations that ${what}.`);

const mappingOptions = {
  ignore: operations('change nothing that this expectation judges'),
  key: option(Schema.NullOr(Schema.String), 'The input field with the key; null if there are no keys.'),
  value: option(Schema.String, 'The input field with the item or value.'),
  result: option(Schema.String, 'The field of a result that holds what was read.'),
};
const setOperations = {
  add: operations('add an item to a set'),
  remove: operations('remove an item from a set'),
  read: operations('return the whole content'),
  contains: operations('tell whether a set has an item'),
};
const staleReads = option(Schema.Boolean, 'Whether reads before the final ones may be out of date; true by default.');
const order = option(
  Schema.Literals(['per-node', 'real-time']),
  'Whether a later write must win only over those that its node knew, or over all that were acknowledged.',
);

/** `with` of `always: set`. */
export const SetOptions = Schema.Struct({ ...setOperations, ...mappingOptions, staleReads, order });

/** `with` of `always: counter`. */
export const CounterOptions = Schema.Struct({
  add: operations('add an amount'),
  subtract: operations('subtract an amount'),
  read: operations('return the total'),
  ...mappingOptions,
  value: option(Schema.NullOr(Schema.String), 'The input field with the amount; null if each call counts 1.'),
  initial: option(Schema.Finite, 'The total before any call; 0 by default.'),
  staleReads,
});

/** `with` of `always: queue`. */
export const QueueOptions = Schema.Struct({
  enqueue: operations('add an item'),
  dequeue: operations('take an item, or a list of items'),
  ack: operations('confirm a delivery'),
  ...mappingOptions,
  delivery: option(
    Schema.Literals(['exactly-once', 'at-least-once']),
    'By default exactly-once, unless there is an ack.',
  ),
  empty: option(Schema.Json, 'What a dequeue returns for an empty queue, besides null.'),
});

/** `with` of `always: read-your-writes`. */
export const SessionOptions = Schema.Struct({
  write: operations('write a value'),
  delete: operations('delete a value'),
  cas: operations('compare and swap'),
  ...setOperations,
  ...mappingOptions,
  from: option(Schema.String, 'The field of a swap that holds the expected value.'),
  to: option(Schema.String, 'The field of a swap that holds the new value.'),
  initial: option(Schema.Json, 'What a read returns before any write, and after a deletion.'),
  sticky: option(Schema.Boolean, 'Whether a client is promised its writes only at the node that took them.'),
  order,
});

const loadDataTypes = () => import('../ready/data-types.ts');

const dataTypes: readonly ReadyProperty[] = [
  {
    phrase: 'set',
    kind: 'always',
    about: 'No item of a set is lost, unexpected, duplicated or back after its removal.',
    options: SetOptions,
    needsEnding: true,
    load: async () => (await loadDataTypes()).set,
  },
  {
    phrase: 'counter',
    kind: 'always',
    about: 'Each acknowledged change of a counter counts once, and no declined one counts.',
    options: CounterOptions,
    needsEnding: true,
    load: async () => (await loadDataTypes()).counter,
  },
  {
    phrase: 'queue',
    kind: 'always',
    about: 'No item of a queue is lost, unexpected or duplicated.',
    options: QueueOptions,
    needsEnding: true,
    load: async () => (await loadDataTypes()).queue,
  },
  {
    phrase: 'read-your-writes',
    kind: 'always',
    about: "A client's reads reflect its own acknowledged writes.",
    options: SessionOptions,
    needsEnding: false,
    load: async () => (await loadDataTypes()).readYourWrites,
  },
];

export const readyProperties: readonly ReadyProperty[] = [recovers, converges, ...dataTypes];

/**
 * The ready property that a line under `expect` asks for. A property or an observation of the user's with the same name
 * goes first, and the ready one is then `built-in-NAME`.
 */
export function findReadyProperty(line: Expectation, vocabulary: Registry): ReadyProperty | undefined {
  if (!('phrase' in line) || vocabulary.properties.has(line.phrase)) return undefined;
  const ready = readyProperties.find(({ phrase }) => line.phrase === phrase || line.phrase === builtInName(phrase));
  // No observation can be expected `always`.
  return ready && (line.kind === 'always' || !isObservable(vocabulary, line.phrase)) ? ready : undefined;
}

const modules = new Map<ReadyProperty, ReadyModule>();

/** Loads the code of a scenario's ready properties and of `linearizable`; undefined if there is nothing to load. */
export function loadJudges(scenario: ResolvedScenario, registry: Registry): Promise<unknown> | undefined {
  const vocabulary = vocabularyOf(registry, Object.keys(scenario.nodes));
  const missing = scenario.expect
    .flatMap((line) => findReadyProperty(line, vocabulary) ?? [])
    .filter((ready) => !modules.has(ready));
  const history = loadHistoryJudge(scenario, registry);
  if (missing.length === 0) return history;
  return Promise.all([history, ...missing.map(async (ready) => modules.set(ready, await ready.load()))]);
}

/** The property of a line under `expect`, if it is a ready one. `loadJudges` must have ended. */
export function makeReadyProperty(
  line: Expectation,
  scenario: ResolvedScenario,
  vocabulary: Registry,
): Property | undefined {
  const ready = findReadyProperty(line, vocabulary);
  if (ready === undefined || !('phrase' in line)) return undefined;
  const request = { name: line.phrase, options: line.with ?? {}, scenario, vocabulary };
  return present(modules.get(ready), `the code of "${ready.phrase}"`).makeProperty(request);
}

/** The final reads that a scenario's ready properties need. `loadJudges` must have ended. */
export function listFinalReads(scenario: ResolvedScenario, registry: Registry): FinalRead[] {
  if (scenario.calls?.ending === undefined) return [];
  const vocabulary = vocabularyOf(registry, Object.keys(scenario.nodes));
  return scenario.expect.flatMap((line) => {
    const ready = findReadyProperty(line, vocabulary);
    if (ready === undefined || !('phrase' in line)) return [];
    const request = { name: line.phrase, options: line.with ?? {}, scenario, vocabulary };
    return present(modules.get(ready), `the code of "${ready.phrase}"`).listFinalReads?.(request) ?? [];
  });
}

/** Why a scenario cannot be judged as it asks, and where it asks; undefined if it can. */
export async function findMisfit(
  scenario: ResolvedScenario,
  registry: Registry,
): Promise<{ readonly path: KeyPath; readonly message: string } | undefined> {
  await loadJudges(scenario, registry);
  const vocabulary = vocabularyOf(registry, Object.keys(scenario.nodes));
  for (const [index, line] of scenario.expect.entries()) {
    try {
      makeReadyProperty(line, scenario, vocabulary);
    } catch (error) {
      if (error instanceof UserMistake) return { path: ['expect', index], message: error.message };
      throw error;
    }
  }
  return misfitOfModel(scenario, registry);
}
