/**
 * A system of real roles as a Model of the checker.
 *
 * A state is a short list of numbers: a node state and an inbox for each node, what each property
 * remembers, what is left of each budget, and the partition of the network. Its words hold the
 * whole state. What a node may do is looked up (moves.ts); an action is one of those moves, or a
 * change of the partition.
 *
 * Frames may never arrive, so loss needs no action. There is no partial-order reduction: a stubborn set with one node
 * contains every node that may send to it, and an error in any step is a property of every node. Either makes the
 * smallest set the whole system.
 */
import { SymbolicPrimitives } from '../../crypto/symbolic/primitives.ts';
import { usesVault } from '../../crypto/vault.ts';
import { checkKind, type Property } from '../../kernel/properties.ts';
import { isChangeOfFrozen } from '../../kernel/user-code/user-calls.ts';
import { copyOf } from '../../kernel/values/plain-values.ts';
import type { Model, ModelProperty } from '../model.ts';
import { withOpportunities } from '../walks/opportunities.ts';
import { describeState, textOfMove } from './action-text.ts';
import { refuseUnfitCalls, withHistory } from './calls.ts';
import { NodeMoves, inboxAfter, type NodeMove } from './moves.ts';
import { FrameTable, Inboxes } from './network.ts';
import type { NodeStep } from './node-steps.ts';
import { isAcross, Opportunities } from './opportunities.ts';
import { Promises } from './promises.ts';
import { CheckRefused } from './refused.ts';
import { symmetryOf } from './renamed-states.ts';
import type { ClientMoves, RunRules } from './run-rules.ts';
import { scenarioOfPath } from './scenario.ts';
import { StateLayout, type CheckedState } from './state-layout.ts';
import { statePredicatesOf } from './state-predicates.ts';
import { SystemViews } from './system-view.ts';
import type { CheckedSystem, SystemView } from './system.ts';

/** A change of the partition; `side` has bit n set for each node n of one side, and is 0 where the network is whole. */
export interface CutMove {
  readonly kind: 'cut' | 'heal';
  readonly side: number;
}

export type CheckedAction = NodeMove | CutMove;

/** The model of a scenario takes a sample of more initial states than this. */
const firstStatesMax = 256;

const healing: readonly CutMove[] = [{ kind: 'heal', side: 0 }];
const noClientMoves: ClientMoves = { calls: [], timeouts: [] };

/** The tables of one system and how its states are laid out. */
export class ActorSystem {
  readonly system: CheckedSystem;
  readonly frames: FrameTable;
  readonly inboxes: Inboxes;
  readonly promises: Promises;
  readonly predicates: NonNullable<CheckedSystem['predicates']>;
  readonly nodes: readonly NodeMoves[];
  readonly layout: StateLayout;
  readonly primitives: SymbolicPrimitives = new SymbolicPrimitives();
  readonly rules: RunRules | undefined;
  /** By the number of the clients' memory. */
  readonly #clientMoves = new Map<number, ClientMoves>();
  readonly #cuts: readonly CutMove[];

  constructor(system: CheckedSystem, frames: FrameTable = new FrameTable(system), rules?: RunRules) {
    this.rules = rules;
    this.system = system;
    this.frames = frames;
    this.inboxes = new Inboxes(system.network, this.frames);
    const properties = system.properties ?? promisedBy(system);
    const folds = properties.filter(({ overStates }) => overStates === undefined);
    this.predicates = [...(system.predicates ?? []), ...statePredicatesOf(properties, system.nodes)];
    this.promises = new Promises(withHistory(system, folds), system.nodes);
    const shared = { system, frames: this.frames, promises: this.promises, primitives: this.primitives, rules };
    this.nodes = system.nodes.map((node, place) => new NodeMoves(place, node, shared));
    this.layout = new StateLayout(system, this.promises.properties.length);
    this.#cuts = (system.budgets?.partitions ?? 0) > 0 ? cutsOf(system.nodes.length) : [];
  }

  /** All nodes have started, in order, and know what their empty disks hold. */
  first(): readonly CheckedState[] {
    return this.#everyBirths().map((births) => {
      const state = this.layout.empty(this.promises.first());
      for (const [place, birth] of births.entries()) this.#carry(state, place, birth);
      return state;
    });
  }

  /** How each node started in the initial state with this index. */
  birthsOf(firstIndex: number): readonly NodeStep[] {
    return this.#everyBirths()[firstIndex]!;
  }

  /** Every combination of the nodes' first steps, over all random outcomes. */
  #everyBirths(): readonly (readonly NodeStep[])[] {
    let ways: readonly (readonly NodeStep[])[] = [[]];
    for (const node of this.nodes) {
      const births = node.births();
      if (this.rules === undefined || ways.length * births.length <= firstStatesMax) {
        ways = ways.flatMap((way) => births.map((birth) => [...way, birth]));
      } else {
        this.rules.simplifications.hasSampled = true;
        ways = ways.map((way, index) => [...way, births[index % births.length]!]);
      }
    }
    return ways;
  }

  actions(state: CheckedState): readonly CheckedAction[] {
    const { layout, inboxes } = this;
    const actions: CheckedAction[] = [];
    if (this.rules !== undefined) {
      for (const opportunity of new Opportunities(this, state).list) actions.push(...opportunity.actions());
      return actions;
    }
    const side = layout.cutOf(state);
    const add = (moves: readonly NodeMove[]): void => {
      for (const move of moves) {
        if (move.cost !== undefined && layout.budgetOf(state, move.cost) === 0) continue;
        if (side !== 0 && move.from >= 0 && isAcross(side, move.from, move.node) && move.kind !== 'lose') continue;
        actions.push(move);
      }
    };
    const call = this.nextCall(state);
    for (const [place, node] of this.nodes.entries()) {
      for (const frame of inboxes.deliverable(state[layout.inboxAt(place)]!)) add(node.onFrame(state[place]!, frame));
      add(node.own(state[place]!));
      if (call !== undefined) add(node.onCall(state[place]!, call));
    }
    if (this.#cuts.length > 0) actions.push(...this.cutsIn(state));
    return actions;
  }

  /** How the partition may change in a state. */
  cutsIn(state: CheckedState): readonly CutMove[] {
    if (this.layout.cutOf(state) !== 0) return healing;
    return this.layout.budgetOf(state, 'partitions') > 0 ? this.#cuts : [];
  }

  /** What the clients of a scenario may do in a state. */
  clientMovesIn(state: CheckedState): ClientMoves {
    const clients = this.rules?.clients;
    if (clients === undefined) return noClientMoves;
    const memory = state[this.layout.propertyAt(0)]!;
    if (!this.#clientMoves.has(memory)) this.#clientMoves.set(memory, clients.movesOf(this.promises.openOf(0, memory)));
    return this.#clientMoves.get(memory)!;
  }

  /** The number of the call that may begin in a state, from 1; undefined if none may. */
  nextCall(state: CheckedState): number | undefined {
    const { calls, budgets } = this.system;
    if (calls === undefined) return undefined;
    const left = this.layout.budgetOf(state, 'calls');
    if (left === 0) return undefined;
    const underWay = this.nodes.flatMap(({ states }, place) => states.stateOf(state[place]!).calls ?? []);
    return underWay.length < (calls.clients ?? Infinity) ? budgets!.calls! - left + 1 : undefined;
  }

  next(state: CheckedState, action: CheckedAction): CheckedState {
    const after = this.layout.blank();
    after.set(state);
    if ('side' in action) {
      this.layout.setCut(after, action.side);
      if (action.kind === 'cut') this.layout.spend(after, 'partitions');
      return after;
    }
    const inboxAt = this.layout.inboxAt(action.node);
    after[inboxAt] = inboxAfter(this.inboxes, state[inboxAt]!, action);
    if (action.cost !== undefined) this.layout.spend(after, action.cost);
    this.#carry(after, action.node, action);
    return after;
  }

  /** Puts what a node did into a state. */
  #carry(state: CheckedState, place: number, { nodeAfter, sends, observations }: NodeStep): void {
    const { layout } = this;
    state[place] = nodeAfter;
    for (const { to, frame } of sends) {
      const at = layout.inboxAt(to);
      state[at] = this.inboxes.with(state[at]!, frame);
    }
    this.observe(state, observations);
  }

  /** Folds observations into the properties of a state that is being made. */
  observe(state: CheckedState, observations: readonly number[]): void {
    const { layout } = this;
    for (const observation of observations) {
      for (let index = 0; index < this.promises.properties.length; index += 1) {
        const at = layout.propertyAt(index);
        state[at] = this.promises.after(index, state[at]!, observation);
      }
    }
  }

  /** The failure of a node's step in a state; empty when none failed. */
  failureIn(state: CheckedState): string {
    for (const [place, node] of this.nodes.entries()) {
      const { failure } = node.states.stateOf(state[place]!);
      if (failure !== '') return failure;
    }
    return '';
  }
}

/** The invariants of the roles and their protocols. */
function promisedBy({ nodes }: CheckedSystem): Property[] {
  const promised = nodes.flatMap(({ role }) => [role, ...role.protocols].flatMap(({ invariants }) => invariants ?? []));
  for (const { name, kind } of promised) checkKind(name, kind);
  return [...new Set(promised)].filter(({ kind }) => kind === 'always');
}

/** Every way in which a network can fall into two sides; the side without the last node is named. */
function cutsOf(nodes: number): readonly CutMove[] {
  return Array.from({ length: (1 << (nodes - 1)) - 1 }, (_, index) => ({ kind: 'cut', side: index + 1 }));
}

/** The part of a model that a system of actors makes; name and about are the model file's. */
export type ActorModel = Omit<Model<CheckedState, CheckedAction>, 'name' | 'about'>;

/** Maximum number of nodes: a partition is a bit set in one word. */
export const nodesMax = 24;

/**
 * The model of some nodes in every order of their events, for the `build` of `defineModel`. Throws `CheckRefused` if
 * their outcomes cannot be enumerated.
 *
 * @example
 * ```ts
 * import { actorModel, nodesOf } from 'orrery/checker';
 * import { pinger, ponger } from './ping.ts';
 *
 * const nodes = nodesOf([{ role: pinger, count: 1 }, { role: ponger, count: 1 }]);
 * export const model = actorModel({ nodes, network: 'unordered', budgets: { crashes: 1, firings: 2 } });
 * ```
 */
export function actorModel(declared: CheckedSystem): ActorModel {
  refuseUnfit(declared);
  refuseUnfitCalls(declared);
  return modelOfSystem(new ActorSystem(declared));
}

export function modelOfSystem(system: ActorSystem): ActorModel {
  const views = new SystemViews(system);
  const { layout } = system;
  const { within } = system.system;
  const symmetry = symmetryOf(system);
  return {
    immutable: true,
    init: () => system.first(),
    actions: withOpportunities(
      (state: CheckedState) => system.actions(state),
      (state) => new Opportunities(system, state).list,
    ),
    next: (state, action) => system.next(state, action),
    properties: propertiesOf(system, views),
    fingerprint: (state, words) => {
      for (let index = 0; index < layout.width; index += 1) words.word(state[index]!);
    },
    restore: (words) => {
      const state = layout.blank();
      for (let index = 0; index < layout.width; index += 1) state[index] = words.word();
      return state;
    },
    actionText: (action) => textOfMove(system, action),
    describe: (state) => describeState(system, state),
    scenarioOf: (path, property, modelImport) => scenarioOfPath(system, path, property, modelImport),
    ...(within === undefined ? {} : { within: makeStateQuery(views, within) }),
    ...(symmetry === undefined ? {} : { symmetry }),
  };
}

/** Rejects budgets and node counts that the checker does not support. */
function refuseUnfit({ nodes, network, budgets = {}, interchangeable = [] }: CheckedSystem): void {
  if (interchangeable.length > 0 && nodes.some(usesVault)) {
    throw new CheckRefused('the keys in a vault cannot be renamed with their nodes: leave out `interchangeable`');
  }
  if (nodes.length > nodesMax) {
    throw new CheckRefused(`a checked system has at most ${nodesMax} nodes, and this one has ${nodes.length}`);
  }
  for (const name of ['losses', 'duplications'] as const) {
    if (network === 'unordered' || (budgets[name] ?? 0) === 0) continue;
    throw new CheckRefused(`the budget of ${name} is for an unordered network, and this one is ${network}`);
  }
}

const copying = (view: SystemView): SystemView => ({
  chart: (node) => copyOf(view.chart(node)),
  records: (node) => copyOf(view.records(node)),
  frames: () => copyOf(view.frames()),
});

/** The data of a view are frozen. A function that tries to change them, as `sort` does, gets copies from then on. */
function makeStateQuery<Answer>(
  views: SystemViews,
  ask: (view: SystemView) => Answer,
): (state: CheckedState) => Answer {
  let needsCopies = false;
  return (state) => {
    try {
      if (!needsCopies) return ask(views.of(state));
    } catch (error) {
      if (!isChangeOfFrozen(error)) throw error;
      needsCopies = true;
    }
    return ask(copying(views.of(state)));
  };
}

export const stepErrorProperty = 'no step ends in an error';

export function propertiesOf(
  system: ActorSystem,
  views: SystemViews = new SystemViews(system),
): ModelProperty<CheckedState>[] {
  const { promises, layout } = system;
  const folds = promises.properties.map((property, index): ModelProperty<CheckedState> => {
    const isSettled = (state: CheckedState) => promises.isSettled(index, state[layout.propertyAt(index)]!);
    const { name, kind } = property;
    return {
      name,
      kind,
      holds: kind === 'always' ? (state) => !isSettled(state) : isSettled,
      because: (state) => promises.because(index, state[layout.propertyAt(index)]!),
    };
  });
  const predicates = system.predicates.map((predicate): ModelProperty<CheckedState> => ({
    name: predicate.name,
    kind: predicate.kind,
    holds: makeStateQuery(views, (view) => predicate.holds(view)),
    because: makeStateQuery(views, (view) => predicate.because?.(view) ?? 'it does not hold in this state'),
  }));
  return [
    ...(system.rules?.clients === undefined ? folds : folds.slice(1)),
    ...predicates,
    {
      name: stepErrorProperty,
      kind: 'always',
      holds: (state) => system.failureIn(state) === '',
      because: (state) => system.failureIn(state),
    },
  ];
}
