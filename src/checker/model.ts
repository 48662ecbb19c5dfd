/**
 * What the checker can explore: a Model, in the sense of Stateright's trait of that name.
 *
 * A model gives its initial states, the actions of a state, and the state after an action. The explorers of this folder
 * visit every reachable state. States are immutable values. A model must be deterministic: the same state gives the
 * same actions in the same order, because a path is stored as positions in those lists.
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
  /** Promises that no function changes a state in place. The checker then skips its test for such changes. */
  readonly immutable?: boolean;

  /** The initial states; at least one. */
  init(): readonly State[];
  /** What may happen in `state`, in one fixed order; at most 65,535 actions. */
  actions(state: State): readonly Action[];
  /** The state after `action`, or null if the action is not enabled. The checker then ignores the action. */
  next(state: State, action: Action): State | null;
  /** The properties to check; names must be unique. */
  readonly properties: readonly ModelProperty<State>[];

  /** States for which this is false are not counted, checked or expanded. By default all states are within bounds. */
  within?(state: State): boolean;
  /**
   * Writes the 32-bit words that identify `state`: two states with equal words count as the same state. By default the
   * checker uses the state's canonical bytes, which requires a plain value (kernel/codec).
   */
  fingerprint?(state: State, words: WordWriter): void;
  /**
   * Rebuilds a state from the words that `fingerprint` wrote, which must then describe it completely. With this method,
   * pending states are kept as words, which take far less memory than objects.
   */
  restore?(words: WordReader): State;

  readonly symmetry?: Symmetry<State>;
  readonly reduction?: Reduction<State, Action>;

  /** Describes an action in one line. Different actions of one state must have different lines. */
  actionText(action: Action): string;
  /**
   * Describes the state as named parts with short texts, always in the same order. A step is reported by the parts that
   * it changed. By default the parts are the state's fields as JSON.
   */
  describe?(state: State): Readonly<Record<string, string>>;
  /**
   * For models made of actors: converts a path on which `property` fails to a scenario that `orrery run` replays. The
   * scenario's files are in one folder, and `modelImport` is the specifier by which they import the model's file.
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
  /** Explains why the property does not hold in `state`. */
  because?(state: State): string;
  /**
   * The variables of the model's reduction that `holds` reads. An action that writes one of these variables is
   * *visible*. By default every action is visible, so that without `awaits` the reduction saves nothing.
   */
  readonly reads?: readonly string[];
  /**
   * The variables of which at least one must change before `holds` can give another answer than in `state`. The default
   * is `reads`. Fewer variables let the reduction save more. For example, while no node has committed, only a commit
   * can break "no two decide differently", and an abort cannot.
   */
  awaits?(state: State): readonly string[];
}

/**
 * Declares nodes as interchangeable. Two states that differ only by a renaming of such nodes count as one state. The
 * checker represents a state by the renaming with the smallest fingerprint words. It compares whole renamed states,
 * whereas Stateright's representative sorts by one field.
 *
 * This is sound when renaming commutes with the model: the actions of a renamed state are the renamed actions, and a
 * property holds in both states or in neither. The checker cannot verify that from the code; `orrery check --symmetry`
 * tries it on sampled states (symmetry-check.ts), which finds mistakes and proves nothing. Refused together with
 * `eventually`.
 */
export interface Symmetry<State> {
  /** How many nodes there are; their numbers are 0 .. nodes − 1. */
  readonly nodes: number;
  /** Numbers of nodes that are interchangeable among themselves; nodes in no group keep their numbers. */
  readonly groups: readonly (readonly number[])[];
  /** The state with node n called `renaming.newNumberOf[n]` wherever it is mentioned. */
  renamed(state: State, renaming: Renaming): State;
  /** Writes what `fingerprint` would write for the renamed state, without building that state. */
  fingerprintRenamed?(state: State, renaming: Renaming, words: WordWriter): void;
  /**
   * A number that summarizes a node's state without using any node's name, so that renaming does not change the number.
   * The checker then tries only the renamings that sort the nodes by these numbers.
   */
  look?(state: State, node: number): number;
  /**
   * Whether swapping two nodes with the same `look` always leaves the state unchanged. The checker then tries one order
   * of such nodes instead of all orders.
   */
  readonly lookIsAll?: boolean;
}

/** A permutation of a model's nodes. */
export interface Renaming {
  /** The index among all renamings of this symmetry, as a key for caches of renamed parts. 0 is the identity. */
  readonly index: number;
  readonly newNumberOf: readonly number[];
}

/**
 * What the checker needs for partial-order reduction, which skips equivalent orders of actions (stubborn sets: Valmari,
 * "The state explosion problem", 1998). Variables are names for parts of a state, as fine as the author cares to make
 * them. Refused together with `eventually`, with a bound on the depth, and with `within`.
 */
export interface Reduction<State, Action> {
  readonly groups: readonly ActionGroup[];
  /** The group of an action, as its position in `groups`; the same in every state. */
  groupOf(action: Action): number;
  /**
   * The variables of which another group must change at least one before `group` can take an action that is disabled in
   * `state`. The list is empty if other groups can never enable such an action. If several preconditions of an action
   * fail, the variables of one precondition suffice. Shorter lists reduce more.
   */
  awaits(state: State, group: number): readonly string[];
}

/** Actions that are taken or left out together, such as everything that one node may do. */
export interface ActionGroup {
  readonly name: string;
  /** The variables that decide whether an enabled action of the group stays enabled, and what the action does. */
  readonly reads: readonly string[];
  /** The variables that the group may set. */
  readonly writes: readonly string[];
  /**
   * The variables to which the group only adds, such as a set of frames, so that the additions of two groups commute.
   * An addition still conflicts with reads and writes.
   */
  readonly adds?: readonly string[];
}

/** A path through a model: an initial state and steps. */
export interface ModelPath<State, Action> {
  readonly first: State;
  /** The index of `first` among the model's initial states. */
  readonly firstIndex: number;
  readonly steps: readonly ModelStep<State, Action>[];
}

export interface ModelStep<State, Action> {
  readonly action: Action;
  /** The position of the action among the actions of the previous state. */
  readonly actionIndex: number;
  /** The state after the action. */
  readonly state: State;
}

/** The files of a scenario by name, with the scenario itself as `scenario.yaml`; or why the path has no scenario. */
export type ScenarioText = { readonly files: ReadonlyMap<string, string> } | { readonly refused: string };
