/**
 * Explores a model along one path at a time.
 *
 * It visits the same states as the breadth-first exploration and holds fewer pending states, but reports longer paths.
 * A bound on the depth is refused: a state that is first reached at the bound would count as visited, so a shorter path
 * to it would never explore its successors.
 */
import { assert } from '../kernel/assert.ts';
import { DepthFirstStack, type SearchFrame } from './depth-first-stack.ts';
import { Discoveries, type Discovery } from './discoveries.ts';
import type { Exploration, ExplorationEnd, ExplorationOptions } from './exploration.ts';
import { Fingerprints } from './fingerprint.ts';
import type { Model } from './model.ts';
import { lastStateOf, pathTo } from './path.ts';
import { StubbornSets } from './stubborn-sets.ts';
import { actionsMax, VisitedStates } from './visited-states.ts';

/** This exploration keeps nothing in `SearchFrame.tag`. */
const unusedTag = 0;

export class DepthFirst<State, Action> implements Exploration<State> {
  readonly visited = new VisitedStates();
  end: ExplorationEnd | null = null;
  generated = 0;
  depth = 0;
  readonly terminal: { count: number; first: number | null } = { count: 0, first: null };
  readonly #model: Model<State, Action>;
  readonly #options: ExplorationOptions;
  readonly #fingerprints: Fingerprints<State>;
  readonly #discoveries: Discoveries<State>;
  readonly #stubborn: StubbornSets<State, Action> | null;
  readonly #stack: DepthFirstStack<State, Action>;
  readonly #initialStates: readonly State[];
  #nextInitialIndex = 0;

  constructor(model: Model<State, Action>, options: ExplorationOptions) {
    assert(options.depthMax === Number.POSITIVE_INFINITY, 'a depth-first exploration has no bound on its depth');
    this.#model = model;
    this.#options = options;
    this.#fingerprints = new Fingerprints(model, { withSymmetry: options.symmetry });
    this.#discoveries = new Discoveries(model);
    this.#stubborn = options.reduction ? new StubbornSets(model) : null;
    this.#stack = new DepthFirstStack(model, options.heldStatesMax);
    this.#initialStates = model.init();
    const anyWithin = this.#initialStates.some((state) => model.within?.(state) ?? true);
    assert(anyWithin, `${model.name} has no initial state within its bounds`);
  }

  get found(): readonly Discovery[] {
    return this.#discoveries.found;
  }

  get leaving(): number | null {
    return this.#stack.topNumber;
  }

  stateOf(number: number): State {
    return lastStateOf(pathTo(this.#model, this.visited, number));
  }

  advance(statesMax: number): boolean {
    for (let finishedCount = 0; finishedCount < statesMax && this.end === null;) {
      const frame = this.#stack.top();
      if (frame === null) {
        if (this.#nextInitialIndex === this.#initialStates.length) this.end = 'complete';
        else this.#visitNextInitialState();
      } else if (this.#takeNextAction(frame)) {
        finishedCount += 1;
      }
    }
    return this.end !== null;
  }

  /** Visits the next initial state. */
  #visitNextInitialState(): void {
    const index = this.#nextInitialIndex;
    this.#nextInitialIndex += 1;
    // `VisitedStates` stores the n-th initial state with the parent −1 − n. No action led to it.
    const parent = -1 - index;
    this.#visit(this.#initialStates[index]!, parent, 0);
  }

  /** Takes the next action of the top frame, or pops the frame if no action remains. Returns whether it was popped. */
  #takeNextAction(frame: SearchFrame<State, Action>): boolean {
    const { state, actions } = frame.held!;
    if (frame.taken === 0 && this.#stubborn !== null) this.#chooseStubbornSet(this.#stubborn, frame);
    const { positions } = frame;
    if (frame.taken === (positions?.length ?? actions.length)) {
      if (!frame.leadsOn) this.#noteTerminal(frame.number);
      // Throws if the model has changed the state in place.
      this.#fingerprints.confirm(state, this.visited, frame.number);
      this.#stack.pop();
      return true;
    }
    const position = positions?.[frame.taken] ?? frame.taken;
    frame.taken += 1;
    const next = this.#model.next(state, actions[position]!);
    if (next !== null && this.#visit(next, frame.number, position)) frame.leadsOn = true;
    return false;
  }

  /**
   * Restricts the frame to the smallest stubborn set that has an enabled action, if there is such a set. As the cycle
   * proviso, a set that could defer other actions forever (`mayPutOff`) must lead to an unvisited state.
   */
  #chooseStubbornSet(stubborn: StubbornSets<State, Action>, frame: SearchFrame<State, Action>): void {
    const { state, actions } = frame.held!;
    const stubbornSet = stubborn.of(state, actions, this.#discoveries.open).find(({ positions, mayPutOff }) =>
      positions.some((position) => {
        const next = this.#model.next(state, actions[position]!);
        return next !== null && (!mayPutOff || this.#isNew(next));
      }),
    );
    frame.positions = stubbornSet?.positions ?? null;
  }

  #isNew(state: State): boolean {
    this.#fingerprints.take(state);
    return this.visited.find(this.#fingerprints.low, this.#fingerprints.high) < 0;
  }

  /** Counts a state. A new state is also checked and pushed. Returns whether the state is within the model's bounds. */
  #visit(state: State, parent: number, action: number): boolean {
    const model = this.#model;
    if (model.within !== undefined && !model.within(state)) return false;
    this.generated += 1;
    this.#fingerprints.take(state);
    const { low, high } = this.#fingerprints;
    if (this.visited.count >= this.#options.statesMax) {
      if (this.visited.find(low, high) < 0) this.end = 'states-bound';
      return true;
    }
    const number = this.visited.add(low, high, parent, action);
    const wasVisited = number < 0;
    if (wasVisited) return true;
    this.#discoveries.judge(state, number);
    if (this.#options.stopAtViolation && this.#discoveries.hasViolation) this.end = 'violation';
    const frame = this.#stack.push(state, number, action, unusedTag);
    assert(
      frame.held!.actions.length <= actionsMax,
      `${model.name} offers more than ${actionsMax} actions in one state`,
    );
    this.depth = Math.max(this.depth, this.#stack.length - 1);
    return true;
  }

  #noteTerminal(number: number): void {
    this.terminal.count += 1;
    this.terminal.first ??= number;
  }
}
