/**
 * The current path of a depth-first exploration.
 *
 * Each frame has its state, its actions and how many were tried. On a long path only the last frames hold their states.
 * Backtracking rebuilds older states in batches by replaying the path, so depth costs little memory.
 */
import { assert, present } from '../kernel/assert.ts';
import type { Model } from './model.ts';

export interface SearchFrame<State, Action> {
  /** The state's number in `VisitedStates`. */
  readonly number: number;
  /** Position of the action that led here from the frame below. */
  readonly action: number;
  /** A number that the user of the stack may attach to the frame. */
  readonly tag: number;
  /** The positions of the actions to take; null if all actions are taken. */
  positions: readonly number[] | null;
  /** How many of these actions have been taken. */
  taken: number;
  /** Whether any action so far led to a state within the model's bounds. */
  leadsOn: boolean;
  /** Null while the frame is so deep in the stack that its state was dropped to save memory. */
  held: { readonly state: State; readonly actions: readonly Action[] } | null;
}

export class DepthFirstStack<State, Action> {
  readonly #model: Model<State, Action>;
  readonly #heldMax: number;
  readonly #frames: SearchFrame<State, Action>[] = [];
  #initialState: State | undefined;
  /** Frames below this index hold no state. */
  #heldFrom = 0;

  constructor(model: Model<State, Action>, heldMax: number) {
    assert(heldMax >= 1, 'a stack holds at least one state');
    this.#model = model;
    this.#heldMax = heldMax;
  }

  /** Frames on the stack; the state of the top frame is `length − 1` steps from an initial state. */
  get length(): number {
    return this.#frames.length;
  }

  /** Number of the topmost state; null when the stack is empty. */
  get topNumber(): number | null {
    return this.#frames.at(-1)?.number ?? null;
  }

  /** Puts a state on top. */
  push(state: State, number: number, action: number, tag: number): SearchFrame<State, Action> {
    if (this.#frames.length === 0) this.#initialState = state;
    const held = { state, actions: this.#model.actions(state) };
    const frame = { number, action, tag, positions: null, taken: 0, leadsOn: false, held };
    this.#frames.push(frame);
    if (this.#frames.length - this.#heldFrom > this.#heldMax) {
      this.#frames[this.#heldFrom]!.held = null;
      this.#heldFrom += 1;
    }
    return frame;
  }

  /** Takes the top frame away. */
  pop(): void {
    this.#frames.pop();
    this.#heldFrom = Math.min(this.#heldFrom, this.#frames.length);
  }

  /** The top frame, with its state; null when the stack is empty. */
  top(): SearchFrame<State, Action> | null {
    const frame = this.#frames.at(-1);
    if (frame === undefined) return null;
    if (frame.held === null) this.#rebuildStates();
    return frame;
  }

  /** The index of the frame whose state has this number; −1 if the state is not on the stack. */
  placeOf(number: number): number {
    return this.#frames.findIndex((frame) => frame.number === number);
  }

  /** Positions of the actions from the first frame to the top. */
  actions(): readonly number[] {
    return this.#frames.slice(1).map((frame) => frame.action);
  }

  /** Rebuilds the states of the topmost frames by replaying the path. */
  #rebuildStates(): void {
    const from = Math.max(0, this.#frames.length - Math.ceil(this.#heldMax / 2));
    let state = present(this.#initialState, 'the first state of a path');
    for (const [place, frame] of this.#frames.entries()) {
      const actions = this.#model.actions(state);
      if (place >= from) frame.held = { state, actions };
      const above = this.#frames[place + 1];
      if (above !== undefined) state = this.#model.next(state, actions[above.action]!)!;
    }
    this.#heldFrom = from;
  }
}
