/**
 * Judges properties of kind `eventually`: looks for a path on which the property never comes true
 * and which ends or runs into a cycle.
 *
 * Depth-first over pairs of a state and the properties that were not met on the way there. A property
 * once met stays met, so a pair is left alone when nothing is open in it, and all pairs of a cycle
 * have the same open properties: a step back to a pair of the present path closes a cycle on which
 * they are never met. Every cycle has such a step in every order of the search, so a complete
 * search finds a cycle if there is one. Stateright 0.31 looks at ends of paths alone, as the
 * documentation of its `Property::eventually` says.
 *
 * No fairness is assumed: that an action is possible forever does not make it happen. A model in
 * which doing nothing changes the state into itself therefore breaks every such property.
 */
import { assert } from '../kernel/assert.ts';
import { DepthFirstStack, type SearchFrame } from './depth-first-stack.ts';
import type { ExplorationEnd, ExplorationOptions } from './exploration.ts';
import { Fingerprints } from './fingerprint.ts';
import type { Model, ModelProperty } from './model.ts';
import { VisitedStates } from './visited-states.ts';

/** A violated liveness property, with its path as indices (path.ts). */
export interface BrokenPromise {
  readonly property: string;
  readonly path: readonly number[];
  /** Steps from the initial state to where the cycle begins; null when the path ends. */
  readonly circleFrom: number | null;
}

/** Each property is one bit of a word. */
const promisesMax = 31;

export class LivenessSearch<State, Action> {
  readonly broken: BrokenPromise[] = [];
  end: ExplorationEnd | null = null;
  /** Pairs that were visited. */
  readonly visited = new VisitedStates();
  readonly #model: Model<State, Action>;
  readonly #options: ExplorationOptions;
  readonly #promises: readonly ModelProperty<State>[];
  readonly #fingerprints: Fingerprints<State>;
  readonly #stack: DepthFirstStack<State, Action>;
  readonly #onStack = new Set<number>();
  readonly #firstStates: readonly State[];
  #firstIndex = 0;
  #pathFirstIndex = 0;
  #wasCut = false;

  constructor(model: Model<State, Action>, options: ExplorationOptions) {
    this.#model = model;
    this.#options = options;
    this.#promises = model.properties.filter((property) => property.kind === 'eventually');
    assert(this.#promises.length <= promisesMax, `a model has at most ${promisesMax} expectations of kind eventually`);
    this.#fingerprints = new Fingerprints(model);
    this.#stack = new DepthFirstStack(model, options.heldStatesMax);
    this.#firstStates = model.init();
  }

  /** Takes at most `stepsMax` further steps. Returns whether the search is over. */
  advance(stepsMax: number): boolean {
    for (let step = 0; step < stepsMax && this.end === null; step += 1) {
      const frame = this.#stack.top();
      if (frame !== null) this.#takeNext(frame);
      else if (this.#firstIndex === this.#firstStates.length) this.end = this.#wasCut ? 'depth-bound' : 'complete';
      else this.#begin();
    }
    return this.end !== null;
  }

  #begin(): void {
    this.#pathFirstIndex = this.#firstIndex;
    this.#firstIndex += 1;
    const state = this.#firstStates[this.#pathFirstIndex]!;
    this.#meet(state, 2 ** this.#promises.length - 1, -1 - this.#pathFirstIndex, 0);
  }

  #takeNext(frame: SearchFrame<State, Action>): void {
    const { state, actions } = frame.held!;
    if (frame.taken < actions.length && this.#stack.length > this.#options.depthMax) {
      this.#wasCut = true;
      this.#leave(frame);
    } else if (frame.taken < actions.length) {
      frame.taken += 1;
      const next = this.#model.next(state, actions[frame.taken - 1]!);
      if (next !== null && this.#meet(next, frame.tag, frame.number, frame.taken - 1)) frame.leadsOn = true;
    } else {
      if (!frame.leadsOn) this.#noteBroken(frame.tag, [], null);
      this.#leave(frame);
    }
  }

  #leave(frame: SearchFrame<State, Action>): void {
    this.#fingerprints.confirm(frame.held!.state, this.visited, frame.number, frame.tag);
    this.#onStack.delete(frame.number);
    this.#stack.pop();
  }

  /** Meets a state with what was open before it. Returns whether it is within the model's bounds. */
  #meet(state: State, openBefore: number, parent: number, action: number): boolean {
    if (this.#model.within !== undefined && !this.#model.within(state)) return false;
    const open = this.#openIn(state, openBefore);
    if (open === 0) return true;
    this.#fingerprints.take(state, open);
    const { low, high } = this.#fingerprints;
    const known = this.visited.find(low, high);
    if (known >= 0) {
      if (this.#onStack.has(known)) this.#noteBroken(open, [action], this.#stack.placeOf(known));
      return true;
    }
    if (this.visited.count >= this.#options.statesMax) {
      this.end = 'states-bound';
      return true;
    }
    const number = this.visited.add(low, high, parent, action);
    this.#onStack.add(number);
    this.#stack.push(state, number, action, open);
    return true;
  }

  /** Which of the open properties stay open in `state`, as bits. */
  #openIn(state: State, open: number): number {
    let still = open;
    for (const [index, promise] of this.#promises.entries()) {
      if ((still & (1 << index)) !== 0 && promise.holds(state)) still &= ~(1 << index);
    }
    return still;
  }

  #noteBroken(open: number, lastActions: readonly number[], circleFrom: number | null): void {
    for (const [index, { name }] of this.#promises.entries()) {
      if ((open & (1 << index)) === 0 || this.broken.some((other) => other.property === name)) continue;
      const path = [this.#pathFirstIndex, ...this.#stack.actions(), ...lastActions];
      this.broken.push({ property: name, path, circleFrom });
    }
    if (this.#options.stopAtViolation || this.broken.length === this.#promises.length) this.end = 'violation';
  }
}
