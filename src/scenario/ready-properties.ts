/**
 * The properties that any scenario can expect without writing them, such as `recovers`.
 *
 * Each is a row of `readyProperties` and a module in ready/, which is loaded only for a scenario that expects it.
 */
import * as Schema from 'effect/Schema';
import { present } from '../kernel/assert.ts';
import type { ValueMap } from '../kernel/codec.ts';
import type { Property, PropertyKind } from '../kernel/properties.ts';
import { UserMistake } from '../kernel/user-calls.ts';
import { described } from '../protocols/quantities.ts';
import { builtInName } from './beside-own.ts';
import { loadHistoryJudge, misfitOfModel } from './linearizable.ts';
import type { KeyPath } from './problems.ts';
import { isObservable, vocabularyOf, type Registry } from './registry.ts';
import type { Expectation, ResolvedScenario } from './resolved.ts';

/** What a ready property is made from. */
export interface ReadyRequest {
  /** The phrase under `expect`, which becomes the name of the property. */
  readonly name: string;
  /** The content of `with`, as it is written. The row's schema has accepted it. */
  readonly options: ValueMap;
  readonly scenario: ResolvedScenario;
  readonly vocabulary: Registry;
}

interface ReadyModule {
  /** Throws `UserMistake` if the scenario cannot be judged in this way. It is then refused before it runs. */
  makeProperty(request: ReadyRequest): Property;
}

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
  load: () => import('./ready/recovers.ts'),
};

export const readyProperties: readonly ReadyProperty[] = [recovers];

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
