/** What a model consists of, as a protocol with laws tells it to `why` and to the pages of a failure. */
import type { NodeId } from '../../kernel/ids.ts';
import type { Observation } from '../../kernel/properties.ts';

/** How much a model holds of one learner's trainings in one round. */
export interface Contribution {
  readonly round: number;
  readonly learner: NodeId;
  readonly factor: number;
  /** What the factor cannot show, as a predicate such as `was trained from the model of round 2`. */
  readonly remark?: string;
}

/** A model as a linear combination of the first weights and of trainings. */
export interface ModelContents {
  /** Such as `the model of round 7 at server-00`. */
  readonly name: string;
  readonly firstWeights: number;
  /** All learners of the scenario that no adversary wraps, also those that have no part in the model. */
  readonly learners: readonly NodeId[];
  /** At most one for each round and learner. */
  readonly contributions: readonly Contribution[];
  /** Present if trainings of the rounds before this one have been forgotten. */
  readonly firstWholeRound?: number;
  /** Why the factors are not exact or not complete, a sentence each. */
  readonly caveats: readonly string[];
}

/** Follows the run without faults, for the model that corresponds to that of a finding. */
export interface CounterpartWatch {
  /** Returns true once the rest of the run can bring no such model. */
  observe(observation: Observation): boolean;
  /** Undefined if the run has made none. */
  readonly contents: ModelContents | undefined;
}

/** Follows a failing run, for the models that its broken laws are about. */
export interface ContentsWatch {
  observe(observation: Observation): void;
  /** Takes the name of a broken law. Undefined if the run has made no model. */
  findModel(law: string): { readonly contents: ModelContents; readonly counterpart: CounterpartWatch } | undefined;
}
