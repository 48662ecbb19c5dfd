/**
 * Explores a model breadth-first, so that each counterexample has the fewest steps.
 *
 * States are numbered in the order of their discovery, and expanded in that order. The waiting states are therefore
 * those numbered after the current one, and no queue of numbers is needed. With a reduction, paths are the shortest of
 * the reduced graph.
 */
import { assert } from '../kernel/assert.ts';
import { Discoveries, type Discovery } from './discoveries.ts';
import type { Exploration, ExplorationEnd, ExplorationOptions } from './exploration.ts';
import { Fingerprints } from './fingerprint.ts';
import { frontierOf, type Frontier } from './frontier.ts';
import type { Model } from './model.ts';
import { lastStateOf, pathTo } from './path.ts';
import { StubbornSets } from './stubborn-sets.ts';
import { actionsMax, VisitedStates } from './visited-states.ts';

export class BreadthFirst<State, Action> implements Exploration<State> {
  readonly visited = new VisitedStates();
  end: ExplorationEnd | null = null;
  generated = 0;
  depth = 0;
  readonly terminal: { count: number; first: number | null } = { count: 0, first: null };
  readonly #model: Model<State, Action>;
  readonly #options: ExplorationOptions;
  readonly #fingerprints: Fingerprints<State>;
  readonly #discoveries: Discoveries<State>;
  readonly #waiting: Frontier<State>;
  readonly #stubborn: StubbornSets<State, Action> | null;
  /** The state being expanded. */
  #expanding = 0;
  /** Steps from an initial state to that state, and the number at which the next level begins. */
  #level = 0;
  #levelEnd = 0;
  #wasCut = false;

  constructor(model: Model<State, Action>, options: ExplorationOptions) {
    this.#model = model;
    this.#options = options;
    this.#fingerprints = new Fingerprints(model, { withSymmetry: options.symmetry });
    this.#discoveries = new Discoveries(model);
    this.#waiting = frontierOf(model, options.heldStatesMax, (number) => this.stateOf(number));
    this.#stubborn = options.reduction ? new StubbornSets(model) : null;
    for (const [index, state] of model.init().entries()) this.#meet(state, -1 - index, 0);
    this.#levelEnd = this.visited.count;
    assert(this.visited.count > 0, `${model.name} has no initial state within its bounds`);
  }

  get found(): readonly Discovery[] {
    return this.#discoveries.found;
  }

  get leaving(): number | null {
    return this.#expanding === 0 ? null : this.#expanding - 1;
  }

  stateOf(number: number): State {
    return lastStateOf(pathTo(this.#model, this.visited, number));
  }

  advance(statesMax: number): boolean {
    const until = Math.min(this.#expanding + statesMax, Number.MAX_SAFE_INTEGER);
    while (this.end === null && this.#expanding < until) {
      if (this.#expanding === this.visited.count) {
        this.end = this.#wasCut ? 'depth-bound' : 'complete';
      } else {
        this.#leave();
      }
    }
    return this.end !== null;
  }

  /** Takes every action of the next state to expand, or those of a stubborn set. */
  #leave(): void {
    const number = this.#expanding;
    if (number === this.#levelEnd) {
      this.#level += 1;
      this.#levelEnd = this.visited.count;
    }
    const state = this.#waiting.take(number);
    this.#expanding += 1;
    this.#expand(state, number);
    this.#fingerprints.confirm(state, this.visited, number);
  }

  #expand(state: State, number: number): void {
    const actions = this.#model.actions(state);
    assert(
      actions.length <= actionsMax,
      () => `${this.#model.name} offers more than ${actionsMax} actions in one state`,
    );
    if (this.#level >= this.#options.depthMax) {
      this.#wasCut ||= actions.length > 0;
      return;
    }
    if (this.#stubborn !== null && this.#leaveReduced(this.#stubborn, state, actions, number)) return;
    let leadsOn = false;
    for (let index = 0; index < actions.length; index += 1) {
      const next = this.#model.next(state, actions[index]!);
      if (next !== null && this.#meet(next, number, index)) leadsOn = true;
      if (this.end !== null) return;
    }
    if (!leadsOn) this.#noteTerminal(number);
  }

  /** Takes the actions of the smallest stubborn set that postpones nothing. Returns false when there is none. */
  #leaveReduced(
    stubborn: StubbornSets<State, Action>,
    state: State,
    actions: readonly Action[],
    number: number,
  ): boolean {
    for (const { positions, mayPutOff } of stubborn.of(state, actions, this.#discoveries.open)) {
      const nexts = positions.map((index) => this.#model.next(state, actions[index]!));
      if (!nexts.some((next) => next !== null && (!mayPutOff || this.#waits(next, number)))) continue;
      for (const [place, next] of nexts.entries()) {
        if (next !== null) this.#meet(next, number, positions[place]!);
        if (this.end !== null) break;
      }
      return true;
    }
    return false;
  }

  /** Whether a state is new or will be expanded after the state with `number`. */
  #waits(state: State, number: number): boolean {
    this.#fingerprints.take(state);
    const known = this.visited.find(this.#fingerprints.low, this.#fingerprints.high);
    return known < 0 || known > number;
  }

  /** Counts a state, and notes it when it is new. Returns whether it is within the model's bounds. */
  #meet(state: State, parent: number, action: number): boolean {
    const model = this.#model;
    if (model.within !== undefined && !model.within(state)) return false;
    this.generated += 1;
    const fingerprints = this.#fingerprints;
    fingerprints.take(state);
    const { visited } = this;
    if (visited.count >= this.#options.statesMax) {
      if (visited.find(fingerprints.low, fingerprints.high) < 0) this.end = 'states-bound';
      return true;
    }
    const number = visited.add(fingerprints.low, fingerprints.high, parent, action);
    if (number < 0) return true;
    if (parent >= 0) this.depth = this.#level + 1;
    this.#discoveries.judge(state, number);
    if (this.#options.stopAtViolation && this.#discoveries.hasViolation) this.end = 'violation';
    this.#waiting.add(state);
    return true;
  }

  #noteTerminal(number: number): void {
    this.terminal.count += 1;
    this.terminal.first ??= number;
  }
}
