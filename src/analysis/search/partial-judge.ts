/** Judges a run that stops in the middle, while faults are still active. Only safety properties apply to such a run. */
import { builtInInvariants } from '../../judge/built-in-invariants.ts';
import { Evaluation, type EvaluationOptions, type EvaluationSummary } from '../../judge/evaluate.ts';
import { runEndedKind } from '../../judge/measures.ts';
import type { Observation, Property } from '../../kernel/properties.ts';
import { evaluationOptions } from '../../scenario/properties/evaluation-options.ts';
import { linearizablePhrase } from '../../scenario/properties/linearizable.ts';
import { vocabularyOf, type Registry } from '../../scenario/registry.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';

/** Evaluates the safety properties of a scenario on the observations of an unfinished run. */
export class PartialJudge {
  /** The kinds of observations that safety properties read, also the built-in ones. */
  readonly kinds: ReadonlySet<string>;
  /** The names of the properties that this judge evaluates. */
  readonly names: ReadonlySet<string>;
  /** The names of the `always` properties among them. */
  readonly #ownInvariants: readonly string[];
  readonly #options: EvaluationOptions;

  constructor(scenario: ResolvedScenario, registry: Registry) {
    const all = evaluationOptions(scenario, registry);
    const history = linearizablePhrase(vocabularyOf(registry, Object.keys(scenario.nodes)));
    // Other properties that watch the end of a run check that all work is done, which a stopped run cannot satisfy.
    const withoutEndCheck = (property: Property): Property =>
      property.name === history
        ? property
        : { ...property, watches: property.watches.filter((kind) => kind !== runEndedKind) };
    const stated = new Set(all.expectations.map(({ property }) => property.name));
    const expected = all.expectations.filter(({ breaks }, index) => !breaks && 'phrase' in scenario.expect[index]!);
    const safety = [
      ...all.invariants.filter(({ name }) => !stated.has(name)),
      ...expected.map(({ property }) => property),
    ]
      .filter(({ kind }) => kind !== 'eventually')
      .map(withoutEndCheck);
    // The built-in invariants check the simulator itself at each save, so they are left to the runs that reach the end.
    const invariants = safety.filter(({ name }) => builtInInvariants.every((builtIn) => builtIn.name !== name));
    this.#options = { ...all, invariants, expectations: [], faults: [] };
    this.names = new Set(invariants.map(({ name }) => name));
    this.#ownInvariants = invariants.filter(({ kind }) => kind === 'always').map(({ name }) => name);
    this.kinds = new Set(safety.flatMap(({ watches }) => watches));
  }

  /** Whether an invariant of the scenario or its roles had something to judge in a run. */
  hasApplied({ unexercised }: EvaluationSummary): boolean {
    return this.#ownInvariants.some((name) => !unexercised.includes(name));
  }

  /** Properties may keep any state, so they are given all observations from the start. */
  judge(observations: readonly Observation[]): EvaluationSummary {
    const evaluation = new Evaluation(this.#options);
    for (const observation of observations) evaluation.observe(observation);
    const { sequence = 0, at = 0 } = observations.at(-1) ?? {};
    return evaluation.finish({ sequence, at, complete: false, because: 'the search went elsewhere' });
  }
}
