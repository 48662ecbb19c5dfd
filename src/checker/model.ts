/**
 * What the checker can explore: a Model, in the sense of Stateright's trait of that name.
 *
 * A model says where it begins, what may happen in a state, and the result; the explorers of
 * this folder visit every state that can be reached. States are values: neither the model nor the
 * checker changes one after it was made. A model is deterministic in all its answers: the same state
 * gives the same actions in the same order, because a path is kept as positions in those lists.
 *
 * This file holds types alone. How a model file declares its parameters is in model-file.ts.
 */
import type { WordReader, WordWriter } from './words.ts';

/** A state machine whose states the checker visits. States are values, and every function is deterministic. */
export interface Model<State, Action> {
  readonly name: string;
  /** One or two sentences for people. */
  readonly about: string;
  /** What a verdict rests on, such as an intruder's budgets. Each sentence is printed above the verdicts. */
  readonly assumptions?: readonly string[];
  /** Promises that no function changes a state in place. The checker then saves the time of looking for that. */
  readonly immutable?: boolean;

  /** The states in which it may begin; at least one. */
  init(): readonly State[];
  /** What may happen in `state`, in one fixed order; at most 65,535 actions. */
  actions(state: State): readonly Action[];
  /** The state after `action`; null when it changes nothing and leads nowhere: then it did not happen. */
  next(state: State, action: Action): State | null;
  /** The properties to check; names must be unique. */
  readonly properties: readonly ModelProperty<State>[];

  /** States for which this is false are not counted, checked or expanded. By default all states are within bounds. */
  within?(state: State): boolean;
  /**
   * Writes the words that tell `state` from others: equal words, equal states. When absent, the words
   * are the state's canonical bytes, for which it has to be a plain value (kernel/codec).
   */
  fingerprint?(state: State, words: WordWriter): void;
  /**
   * The state of the words that `fingerprint` wrote, where they say everything. States that wait for
   * their turn are then kept as words, which take far less memory than objects.
   */
  restore?(words: WordReader): State;

  readonly symmetry?: Symmetry<State>;
  readonly reduction?: Reduction<State, Action>;

  /** One line: what happens. Different actions of one state have different lines. */
  actionText(action: Action): string;
  /**
   * The state as named parts in short words, in one fixed order of names; a step is told by the parts
   * that it changed. When absent, the state's own fields as JSON.
   */
  describe?(state: State): Readonly<Record<string, string>>;
  /**
   * A path to where `property` fails as a scenario that `orrery run` replays; of models made of actors.
   * Its files are in one folder; `modelImport` is how a file there imports the model's own file.
   */
  scenarioOf?(path: ModelPath<State, Action>, property: string, modelImport: string): ScenarioText;
}

/** A claim about the states of a model. */
export interface ModelProperty<State> {
  /** The property as a sentence. */
  readonly name: string;
  /**
   * - `always`: holds in every state that can be reached.
   * - `sometimes`: holds in at least one of them.
   * - `eventually`: every path that ends or runs into a cycle passes a state where it holds.
   */
  readonly kind: 'always' | 'sometimes' | 'eventually';
  holds(state: State): boolean;
  /** Why it does not hold in `state`, in words. */
  because?(state: State): string;
  /**
   * Variables of the model's reduction that `holds` looks at. An action that writes one of them is
   * visible. When absent, every action is, and without `awaits` the reduction then saves nothing.
   */
  readonly reads?: readonly string[];
  /**
   * Variables of which at least one has to change before `holds` can say anything else than it says in
   * `state`; those that it reads when absent. The fewer, the more the reduction saves: while no node
   * has committed, only a commit can break "no two decide differently", and no abort does.
   */
  awaits?(state: State): readonly string[];
}

/**
 * Nodes that may trade places. Two states that differ by such a trade alone count as one: the checker
 * keeps the renaming whose words are smallest, over all renamings of whole states, and not, as
 * Stateright's representative does, over the order of one field.
 *
 * Sound when renaming commutes with the model: the actions of a renamed state are the renamed
 * actions, and a property holds in both states or in neither. No checker sees that in the code;
 * `orrery check --symmetry` tries it on sampled states (symmetry-check.ts), which finds mistakes and
 * proves nothing. Refused together with `eventually`.
 */
export interface Symmetry<State> {
  /** How many nodes there are; their numbers are 0 .. nodes − 1. */
  readonly nodes: number;
  /** Numbers of nodes that are interchangeable among themselves; nodes in no group keep their numbers. */
  readonly groups: readonly (readonly number[])[];
  /** The state with node n called `renaming.newNumberOf[n]` wherever it is mentioned. */
  renamed(state: State, renaming: Renaming): State;
  /** What `fingerprint` would write of the renamed state, without making that state. */
  fingerprintRenamed?(state: State, renaming: Renaming, words: WordWriter): void;
  /**
   * A number for what a node looks like when no names are seen; renaming the state must not change
   * it. The checker then tries only those renamings that put nodes into the order of these numbers.
   */
  look?(state: State, node: number): number;
  /**
   * Whether nodes of the same `look` can trade places without changing the state. One renaming is
   * tried then instead of all those among equals.
   */
  readonly lookIsAll?: boolean;
}

/** A permutation of a model's nodes. */
export interface Renaming {
  /** Its place in the list of all renamings of this symmetry, for memories of renamed parts; 0 changes nothing. */
  readonly index: number;
  readonly newNumberOf: readonly number[];
}

/**
 * What the checker has to know of a model in order to leave out orders that make no difference
 * (stubborn sets: Valmari, "The state explosion problem", 1998). Variables are names for parts of a
 * state, as fine as the author cares to make them. Refused together with `eventually`, with a bound
 * on the depth, and with `within`.
 */
export interface Reduction<State, Action> {
  readonly groups: readonly ActionGroup[];
  /** The group of an action, as its position in `groups`; the same in every state. */
  groupOf(action: Action): number;
  /**
   * Variables of which at least one has to change by an action of another group before the group can
   * do anything that it cannot do in `state`. Empty when nothing that it cannot do now can ever become
   * possible by others. Of several conditions that all fail, those of one suffice: the fewer, the better.
   */
  awaits(state: State, group: number): readonly string[];
}

/** Actions that are taken or left out together, such as everything that one node may do. */
export interface ActionGroup {
  readonly name: string;
  /** Variables on which an action of the group, possible already, depends: whether it stays so, and what it does. */
  readonly reads: readonly string[];
  /** Variables that it may set. */
  readonly writes: readonly string[];
  /**
   * Variables that it may add to such that additions by two groups come to the same in either order,
   * as frames that are put into a set or bag of frames do. They conflict with reads and writes.
   */
  readonly adds?: readonly string[];
}

/** A path through a model: an initial state and steps. */
export interface ModelPath<State, Action> {
  readonly first: State;
  /** Which of the model's initial states it is. */
  readonly firstIndex: number;
  readonly steps: readonly ModelStep<State, Action>[];
}

export interface ModelStep<State, Action> {
  readonly action: Action;
  /** Position of the action among those of the state before. */
  readonly actionIndex: number;
  /** The state after it. */
  readonly state: State;
}

/** A path as files of a scenario by name, the scenario itself as `scenario.yaml`; or why there is none, in words. */
export type ScenarioText = { readonly files: ReadonlyMap<string, string> } | { readonly refused: string };
