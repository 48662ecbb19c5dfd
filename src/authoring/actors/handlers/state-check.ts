/** The part of a property that judges the states of all nodes together, after each step that changes one. */
import { assert } from '../../../kernel/assert.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import {
  irrelevant,
  satisfied,
  unmet,
  type Fact,
  type JudgedNode,
  type Observation,
  type PropertyOutcome,
  type Property,
} from '../../../kernel/properties.ts';
import { looksLike } from '../../../kernel/text/misspelt.ts';
import { jsonText } from '../../../kernel/text/rich-text.ts';
import type { Micros } from '../../../kernel/time.ts';
import { asyncMistake, isObject, isPromise, describeValue } from '../../../kernel/user-code/user-calls.ts';
import { carriesState, stateKindOf, type StateData } from '../../../kernel/verdicts/node-states.ts';
import type { RoleDefinition } from '../role-definition.ts';
import { isSameValue } from './drafts/same-value.ts';
import { viewState } from './drafts/views.ts';
import { addAdviceToError, unknownName } from './mistakes.ts';
import type { Frozen } from './node-types.ts';
import type { Role } from './role-types.ts';

/** Roles, or their names. An object with a `state`, such as the parts of a role, stands for the role of its key. */
export type StateSources = Readonly<Record<string, RoleDefinition | string | { readonly state: object }>>;

type StateIn<Parts> = Parts extends { readonly state: infer State } ? State : Record<string, unknown>;
type StateOf<Source> = Frozen<StateIn<Source extends Role<infer Parts> ? Parts : Source>>;

/** A node, as `states` gets it. */
export interface NodeWithState<State> {
  readonly id: NodeId;
  readonly state: State;
  /** This state as a fact for `violated`. By default it shows the fields that the check has read. */
  fact(words?: string): Fact;
}

/** The second argument of `states`. */
export interface StatesSeen<Memory> {
  readonly memory: Memory;
  readonly at: Micros;
  /** The nodes of these roles that have no state now, because they have stopped or have not started yet. */
  readonly down: readonly NodeId[];
}

/** The parts of `always`, `sometimes` and `eventually` that read states. */
export interface StateCheck<Roles, Memory> {
  /** The roles whose nodes `states` gets, under the same keys. */
  readonly roles?: Roles;
  /** Judges the honest nodes that are up or have finished, after each step that changes the state of one. */
  readonly states?: NoInfer<
    (
      nodes: { readonly [Key in keyof Roles]: NodeWithState<StateOf<Roles[Key]>>[] },
      seen: StatesSeen<Memory>,
    ) => boolean | PropertyOutcome
  >;
}

type StepTime = { readonly sequence: number; readonly at: Micros };

/** The latest state of a node, with the step that brought it and the step that last changed each field. */
type KnownState = { readonly state: ValueMap; readonly step: StepTime; readonly changes: Record<string, StepTime> };

type RunState = {
  /** The state of the property's other parts. */
  readonly inner: Value;
  /** Null for a node that has stopped, and absent for one that has not started. */
  readonly nodes: Record<NodeId, KnownState | null>;
  /** Whether a state has changed since the last judgement. */
  isDue: boolean;
  /** Whether any node has had more than its first state. */
  hasChanged: boolean;
};

interface BoundCheck {
  readonly property: Property;
  readonly check: Function;
  /** The nodes under each key of `roles`. */
  readonly groups: readonly (readonly [key: string, ids: readonly NodeId[]])[];
}

/** A failure shows at most `shownNodesMax` nodes, and `fieldCharactersMax` characters of each field. */
const shownNodesMax = 8;
const fieldCharactersMax = 120;

const unchanged: PropertyOutcome = { ...irrelevant, because: 'no state that it reads ever changed' };

/** A property that judges states too. With `hasCallChecks`, its memory is a field of its state. */
export function withStateCheck(
  property: Property,
  { roles, states: check, memory }: { readonly roles?: unknown; readonly states?: unknown; readonly memory?: unknown },
  hasCallChecks: boolean,
): Property {
  const owner = `the expectation "${property.name}"`;
  if (typeof check !== 'function') throw new Error(`${owner} needs a function under \`states\`, beside its \`roles\``);
  const names = roleNamesIn(owner, roles);
  const watches = [...property.watches, ...new Set(names.map(([, role]) => stateKindOf(role)))];
  const needsHistory = memory !== undefined || property.watches.length > 0;

  const among = (all: readonly JudgedNode[]): Property<RunState> => {
    const idsOf = (name: string): NodeId[] => all.filter(({ role }) => role === name).map(({ id }) => id);
    const bound: BoundCheck = { property, check, groups: names.map(([key, role]) => [key, idsOf(role)]) };
    // Otherwise "all nodes agree" would be fulfilled by the first node that starts.
    const awaited = all.filter(({ role, isLate }) => isLate !== true && watches.includes(stateKindOf(role)));
    // Outcomes are cached, because a guided hunt gives the same earlier observations to the judge of each branch.
    const outcomes = needsHistory ? undefined : new WeakMap<Observation, PropertyOutcome>();

    const observe = (run: RunState, observation: Observation): PropertyOutcome => {
      if (!carriesState(observation)) return property.observe(run.inner, observation);
      assert(all.length > 0, 'a property over states is told the nodes of its run');
      noteState(run, observation);

      const { inconsistent } = observation.data;
      if (!run.isDue || inconsistent === 'states') return irrelevant;
      if (inconsistent === 'observations' && property.watches.length > 0) return irrelevant;
      if (property.kind !== 'always' && awaited.some(({ id }) => run.nodes[id] === undefined)) return irrelevant;
      run.isDue = false;

      const remembered = hasCallChecks ? (run.inner as ValueMap)['memory'] : run.inner;
      const outcome =
        outcomes?.get(observation) ?? judgeStates(bound, run, needsHistory ? remembered : undefined, observation);
      outcomes?.set(observation, outcome);
      return property.kind === 'always' && outcome === satisfied && !run.hasChanged ? unchanged : outcome;
    };
    const start = (): RunState => ({ inner: property.start(), nodes: {}, isDue: false, hasChanged: false });
    return { ...property, watches, start, observe, overStates: { among, needsHistory } };
  };
  return among([]);
}

function roleNamesIn(owner: string, roles: unknown): (readonly [key: string, role: string])[] {
  if (!isObject(roles) || Array.isArray(roles) || 'machine' in roles || Object.keys(roles).length === 0) {
    throw new Error(`${owner} reads states: name their roles, as in \`roles: { replica }\``);
  }

  return Object.entries(roles).map(([key, source]) => {
    if (typeof source === 'string') return [key, source];
    if (isObject(source) && typeof source['name'] === 'string') return [key, source['name']];
    if (isObject(source) && isObject(source['state'])) return [key, key];
    throw new Error(`\`roles.${key}\` of ${owner} is ${describeValue(source)}: give a role, its name, or { state }`);
  });
}

/** Keeps the state that an observation carries, if it differs from the node's last one. */
function noteState(run: RunState, { node, sequence, at, data }: Observation<string, StateData>): void {
  const { state } = data;
  const known = run.nodes[node];
  if (state === null) {
    run.isDue ||= known !== null;
    run.nodes[node] = null;
    return;
  }

  const fields = Object.keys({ ...known?.state, ...state });
  const changed = fields.filter((field) => !isSameValue(known?.state[field], state[field]));
  if (known && changed.length === 0) return;

  const step = { sequence, at };
  const changes = known?.changes ?? {};
  for (const field of changed) changes[field] = step;
  run.nodes[node] = { state, step, changes };
  run.isDue = true;
  run.hasChanged ||= Boolean(known); // The first state of an incarnation is no change.
}

function judgeStates(bound: BoundCheck, run: RunState, memory: unknown, observation: Observation): PropertyOutcome {
  const { property, check, groups } = bound;
  const isUp = (id: NodeId): boolean => Boolean(run.nodes[id]);
  const lists = groups.map(
    ([key, ids]) => [key, ids.filter(isUp).map((id) => new NodeView(id, run.nodes[id]!))] as const,
  );
  const views = lists.flatMap(([, list]) => list);
  if (views.length === 0) return irrelevant;
  const down = groups.flatMap(([, ids]) => ids.filter((id) => !isUp(id)));

  let answer: boolean | PropertyOutcome;
  try {
    answer = check(Object.fromEntries(lists), {
      memory,
      down: [...down],
      get at() {
        return timeOf(observation);
      },
    });
  } catch (error) {
    if (error instanceof TypeError) error.message += downWords(down);
    throw addAdviceToError(error, 'an expectation only reads them, so use toSorted or a copy');
  }
  if (answer === true) return (property.kind === 'always' && NodeView.findIdleRead(views)) || satisfied;
  if (isPromise(answer)) throw asyncMistake('its `states`');
  if (answer !== false && answer?.applies === undefined) {
    throw new Error(`its \`states\` returned ${describeValue(answer)}: return true, false, violated(…) or irrelevant`);
  }

  const outcome = answer === false ? unmet : answer;
  if (!outcome.applies || outcome.holds || property.kind === 'sometimes') return outcome;
  const facts = outcome.facts?.length ? outcome.facts : factsOf(views);
  // A message without any node would let the ids within the states decide whether two failures are the same.
  const isAfterStep = isUp(observation.node) && !Number.isNaN(observation.at);
  const unexplained = `it does not hold ${isAfterStep ? `after a step of ${observation.node}` : 'in these states'}`;
  return { ...outcome, because: (outcome.because ?? unexplained) + downWords(down), facts };
}

/** The model checker gives NaN, because its states have no time. */
function timeOf({ at }: Observation): Micros {
  if (Number.isNaN(at)) throw new Error('it reads `at`, and the states of a check have no time: use `orrery hunt`');
  return at;
}

function downWords(down: readonly NodeId[]): string {
  if (down.length === 0) return '';
  return ` (down: ${down.slice(0, shownNodesMax).join(', ')}${down.length > shownNodesMax ? ', …' : ''})`;
}

/** The states that the check has read; of many, those that changed last. */
function factsOf(views: readonly NodeView[]): Fact[] {
  const read = views.filter((view) => NodeView.wasRead(view));
  const facts = (read.length > 0 ? read : views).map((view) => view.fact());
  return facts.sort((a, b) => a.sequence - b.sequence).slice(-shownNodesMax);
}

/** A read-only view of a node for one judgement. It notes which fields the check reads. */
class NodeView implements NodeWithState<object> {
  readonly id: NodeId;
  readonly state: object;
  readonly #known: KnownState;
  readonly #readFields = new Set<string>();
  #absentField: string | undefined;

  constructor(id: NodeId, known: KnownState) {
    this.id = id;
    this.#known = known;
    this.state = new Proxy(viewState(known.state, undefined).view, { get: (view, field) => this.#read(view, field) });
  }

  static wasRead(view: NodeView): boolean {
    return view.#readFields.size > 0;
  }

  /** The outcome of a check that has read only fields which no state has, and so has tested nothing. */
  static findIdleRead(views: readonly NodeView[]): PropertyOutcome | undefined {
    const view = views.find((one) => one.#absentField !== undefined);
    if (view === undefined || views.some((one) => NodeView.wasRead(one))) return undefined;
    const fields = Object.keys(view.#known.state).join(', ');
    return {
      ...irrelevant,
      because: `it reads "${view.#absentField}", and the state of ${view.id} has only ${fields}`,
    };
  }

  #read(view: object, field: string | symbol): unknown {
    if (typeof field === 'string' && Object.hasOwn(view, field)) {
      this.#readFields.add(field);
    } else if (typeof field === 'string' && !(field in view)) {
      // An absent field may be an optional one, unless its name is a slip.
      if (Object.keys(view).some((other) => looksLike(field, other))) {
        throw unknownName(`the state of ${this.id} has no field`, field, Object.keys(view));
      }
      this.#absentField = field;
    }
    return Reflect.get(view, field);
  }

  /** The fact is placed at the step that last changed one of its fields. */
  readonly fact = (words?: string): Fact => {
    const { state, step, changes } = this.#known;
    const fields = Object.keys(state).filter((field) => this.#readFields.size === 0 || this.#readFields.has(field));
    const [latest = step] = fields.flatMap((field) => changes[field] ?? []).sort((a, b) => b.sequence - a.sequence);
    const shown =
      words ?? `has ${fields.map((field) => `${field}=${fieldText(state[field])}`).join(' ') || 'no state'}`;
    return { ...latest, node: this.id, words: shown };
  };
}

/** A long value loses its middle, because a log differs at its end. */
function fieldText(value: Value | undefined): string {
  const letters = [...jsonText(value, (bytes) => `<${bytes.length} bytes>`)];
  if (letters.length > fieldCharactersMax) {
    letters.splice(fieldCharactersMax / 2, letters.length - fieldCharactersMax, '…');
  }
  return letters.join('');
}
