/**
 * A configuration is a set of active states of a chart. It knows which transitions can be taken from these states, and
 * what each of them does. All of this is computed on first use, and cached.
 */
import type { AnyStateNode, AnyTransitionDefinition, StateValue } from 'xstate';
import { NameTable } from '../../kernel/collections/name-table.ts';
import type { CompiledAction } from './actions.ts';
import type { CompiledGuard } from './guards.ts';
import type { ChartSnapshot } from './stepper.ts';

/** A transition that is taken if its guard holds and no earlier candidate's does. */
export interface CandidateTransition extends CompiledGuard {
  readonly transition: AnyTransitionDefinition;
}

/** Handlers of an event: each inner region independently or, if none handles it, the first enabled candidate. */
export interface EventHandlers {
  readonly inside: readonly EventHandlers[];
  readonly candidates: readonly CandidateTransition[];
}

/** What a microstep does, in order, and where it leads. */
export interface Microstep {
  readonly operations: readonly CompiledAction[];
  readonly taken: readonly AnyTransitionDefinition[];
  /** Undefined where the active states stay as they are. */
  readonly next: StateConfiguration | undefined;
}

/** Chart lookups whose results the configurations cache. */
export interface TransitionTables {
  /** Transitions of one state for an event, in the order in which their guards are asked. */
  candidatesOn(node: AnyStateNode, type: string): readonly CandidateTransition[];
  /** Transitions of one state that wait for no event. */
  alwaysOf(node: AnyStateNode): readonly CandidateTransition[];
  microstepOf(states: ChartSnapshot, transitions: readonly AnyTransitionDefinition[]): Microstep;
}

/**
 * A list of the transitions chosen so far for one microstep. The lists form a prefix tree that starts at `emptyChoice`,
 * so choosing the same transitions again leads to the same object, which caches their microstep.
 */
export class TransitionChoice {
  readonly transitions: readonly AnyTransitionDefinition[];
  microstep: Microstep | undefined;
  /** The choices with one more transition, and that transition of each. */
  readonly #longer: TransitionChoice[] = [];
  readonly #added: AnyTransitionDefinition[] = [];

  constructor(transitions: readonly AnyTransitionDefinition[]) {
    this.transitions = transitions;
  }

  and(transition: AnyTransitionDefinition): TransitionChoice {
    const added = this.#added;
    for (let index = 0; index < added.length; index += 1) if (added[index] === transition) return this.#longer[index]!;
    const longer = new TransitionChoice([...this.transitions, transition]);
    added.push(transition);
    this.#longer.push(longer);
    return longer;
  }
}

export const isInnermost = ({ type }: AnyStateNode): boolean => type === 'atomic' || type === 'final';

const backLink = Symbol('configuration');

/** The configuration that made a snapshot; undefined for one that xstate made. */
export const configurationBehind = ({ _nodes }: ChartSnapshot): StateConfiguration | undefined =>
  (_nodes as { [backLink]?: StateConfiguration })[backLink];

export class StateConfiguration {
  /** The active states as a snapshot, whose context means nothing. */
  readonly states: ChartSnapshot;
  /**
   * For each innermost state the transitions without an event, from the inside out; states that have none are left out.
   */
  readonly eventless: readonly (readonly CandidateTransition[])[];
  readonly isActive: boolean;
  readonly #tables: TransitionTables;
  readonly #handlersByType = new NameTable<EventHandlers>();
  /** Where each choice of transitions begins. */
  emptyChoice = new TransitionChoice([]);
  #isForgotten = false;

  constructor(states: ChartSnapshot, tables: TransitionTables) {
    // `_nodes` is xstate's list of active states. All snapshots of this configuration share one copy of it, which links
    // back here for `configurationBehind`. The link is not enumerable, so copies and comparisons ignore it.
    const _nodes = Object.defineProperty([...states._nodes], backLink, { value: this });
    this.states = withContext({ ...states, _nodes } as ChartSnapshot, states.context as object);
    this.isActive = states.status === 'active';
    this.#tables = tables;
    const always = (node: AnyStateNode | undefined): readonly CandidateTransition[] =>
      node === undefined ? [] : [...tables.alwaysOf(node), ...always(node.parent)];
    this.eventless = states._nodes
      .filter(isInnermost)
      .map(always)
      .filter(({ length }) => length > 0);
  }

  /** Whether the chart with these tables still has this configuration in its cache. */
  isKnownTo(tables: TransitionTables): boolean {
    return this.#tables === tables && !this.#isForgotten;
  }

  /** Drops the references to later configurations, which an old snapshot would otherwise keep from being collected. */
  forget(): void {
    this.emptyChoice = new TransitionChoice([]);
    this.#isForgotten = true;
  }

  /** The handlers of an event type. */
  handlersOf(type: string): EventHandlers {
    const known = this.#handlersByType.get(type);
    return (
      known ?? this.#handlersByType.add(type, this.#findHandlers(this.states.machine.root, this.states.value, type))
    );
  }

  microstep(choice: TransitionChoice): Microstep {
    return (choice.microstep ??= this.#tables.microstepOf(this.states, choice.transitions));
  }

  snapshotWith(context: object): ChartSnapshot {
    return withContext(this.states, context);
  }

  #findHandlers(node: AnyStateNode, value: StateValue, type: string): EventHandlers {
    const active: readonly (readonly [string, StateValue])[] =
      typeof value === 'string' ? [[value, {}]] : Object.entries(value as object);
    const inside = active
      .map(([key, within]) => this.#findHandlers(node.states[key] as AnyStateNode, within, type))
      .filter((one) => one.inside.length > 0 || one.candidates.length > 0);
    const candidates = this.#tables.candidatesOn(node, type);
    // If only one child handles the event, and its handlers are a flat list, the two lists are joined. The child's
    // candidates come first, because inner states have priority.
    const [only] = inside;
    if (inside.length !== 1 || only!.inside.length > 0) return { inside, candidates };
    return { inside: [], candidates: [...only!.candidates, ...candidates] };
  }
}

/** Copies a snapshot with a new context. It lists the fields of xstate 5.33.3, because a spread would be slower. */
function withContext(states: ChartSnapshot, context: object): ChartSnapshot {
  const {
    status,
    output,
    error,
    machine,
    _nodes,
    value,
    tags,
    children,
    historyValue,
    matches,
    hasTag,
    can,
    getMeta,
    toJSON,
  } = states;
  return {
    status,
    output,
    error,
    machine,
    context,
    _nodes,
    value,
    tags,
    children,
    historyValue,
    matches,
    hasTag,
    can,
    getMeta,
    toJSON,
  } as ChartSnapshot;
}
