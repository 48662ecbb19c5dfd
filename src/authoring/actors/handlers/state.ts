/**
 * The state of a handler role: how a step reads and changes it.
 *
 * The context holds plain values only. While they have no tags (kernel/values/rich-values) but those of BigInts, and
 * the step has no draft, the handler reads real frozen values. Otherwise it reads views, and all changes go through a
 * draft (drafts/).
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import {
  copyOf,
  copyOfUnfrozen,
  holdsBytes,
  holdsCollections,
  holdsRich,
  freezeDeep,
} from '../../../kernel/values/plain-values.ts';
import { freezeRich } from '../../../kernel/values/read-only.ts';
import { isRecord, toPlain } from '../../../kernel/values/rich-values.ts';
import { withBigInts, withBigIntTags } from './big-integers.ts';
import type { HandlerStep, RoleFacts } from './context.ts';
import { Loans } from './drafts/loans.ts';
import { isScalar } from './drafts/object-draft.ts';
import { StateDraft, type DraftStep } from './drafts/state-draft.ts';
import { lendTo, viewState, type ViewedState } from './drafts/views.ts';
import { unknownName } from './mistakes.ts';

/** The state of the step that is being taken. Steps never nest. */
let active: StepState | undefined;

/** By node, the last state that was read as a view. The node's next step mostly begins with the same parts. */
const lastViews = new Map<NodeId, ViewedState>();
const lastViewsMax = 64;

/** The state of a context, to which only this module writes. */
function asStoredState(state: object): ValueMap;
function asStoredState(state: object): object {
  return state;
}

/** Whether a state has tags other than those of BigInts. Its top fields mostly tell, which saves a deep freeze. */
function needsViews(state: ValueMap): boolean {
  if (Object.isFrozen(state)) return holdsCollections(state);
  for (const key in state) {
    const part = state[key];
    if (isRecord(part) && part['$rich'] !== undefined && part['$rich'] !== 'BigInt') return true;
  }
  return holdsCollections(freezeDeep(state, 'state'));
}

/** The state during one step. */
export class StepState implements DraftStep {
  readonly #role: RoleFacts;
  readonly #step: HandlerStep;
  /** Whether the handler reads real values, and no views; undefined until it first uses the state. */
  #isPlain: boolean | undefined;
  #draft: StateDraft | undefined;
  #loans: Loans | undefined;
  #lastRead: ViewedState | undefined;

  constructor(role: RoleFacts, step: HandlerStep) {
    this.#role = role;
    this.#step = step;
  }

  get owner(): string {
    return this.#role.owner;
  }

  get step(): HandlerStep {
    return this.#step;
  }

  get loans(): Loans {
    return (this.#loans ??= new Loans(this.#role.immutable === true));
  }

  get hasDraft(): boolean {
    return this.#draft !== undefined;
  }

  get draft(): StateDraft {
    this.#isPlain = false;
    return (this.#draft ??= new StateDraft(this, asStoredState(this.#step.state.state)));
  }

  #readsPlain(): boolean {
    if (this.#isPlain !== undefined) return this.#isPlain;
    const context = this.#step.state;
    this.#isPlain = !needsViews(asStoredState(context.state));
    // Bytes cannot be frozen, so each step gets its own.
    if (this.#isPlain && holdsBytes(context.state)) context.state = this.#role.keep(context.state, 'state');
    return this.#isPlain;
  }

  read(): unknown {
    if (this.#readsPlain()) return withBigInts(this.#step.state.state);
    const state = this.#draft?.isOpen ? this.#draft.snapshot() : asStoredState(this.#step.state.state);
    this.#lastRead = viewState(state, this.#lastRead ?? lastViews.get(this.#step.state.self));
    return this.#lastRead.view;
  }

  set(changes: object): void {
    if (typeof changes !== 'object') {
      throw new Error('set takes the fields that change, as in set({ count: state.count + 1 })');
    }
    if (this.#readsPlain() && this.#setPlain(changes)) return;
    for (const field of Object.keys(changes)) this.draft.setField(field, asStoredState(changes)[field]);
  }

  /** Returns whether the changes were plain too. */
  #setPlain(changes: object): boolean {
    const context = this.#step.state;
    const before = asStoredState(context.state);
    const given = asStoredState(changes);
    let areScalars = true;
    for (const field of Object.keys(changes)) {
      if (!Object.hasOwn(before, field)) {
        throw unknownName(`the state of ${this.owner} has no field`, field, Object.keys(before));
      }
      areScalars &&= isScalar(given[field]);
    }
    if (areScalars && !holdsRich(before) && !holdsBytes(before)) {
      context.state = Object.freeze({ ...before, ...changes });
      return true;
    }
    const state = { ...withBigInts(context.state), ...changes };
    try {
      if (holdsCollections(freezeDeep(state, 'state'))) return false;
    } catch {
      return false; // The draft stores a Map or a Set, and names what cannot be stored.
    }
    const tagged = withBigIntTags(state);
    // Data that looks like the tag of a BigInt has been escaped.
    if (tagged !== state && holdsCollections(tagged)) return false;
    context.state = tagged;
    return true;
  }

  /** Ends the handler's changes. Labels then read the final state, which saves a snapshot of the draft. */
  closeDraft(): void {
    if (this.#draft === undefined || !this.#draft.isOpen) return;
    this.#step.state.state = this.#draft.close();
  }

  /** Keeps what the handler has changed. */
  commit(): void {
    this.closeDraft();
    this.#loans?.checkUnchanged();
    if (this.#lastRead === undefined) return;
    if (lastViews.size >= lastViewsMax) lastViews.clear();
    lastViews.set(this.#step.state.self, this.#lastRead);
  }
}

/** Says which step is being taken, if any. */
export function enterStep(state: StepState | undefined): void {
  active = state;
  lendTo(state);
}

/** Makes `keep` freeze a copy while a draft is open: an object that is sent may be in the draft too, and change on. */
export const sparingDrafts =
  (keep: typeof freezeDeep): typeof freezeDeep =>
  (value, field) =>
    keep(active?.hasDraft ? copyOfUnfrozen(value) : value, field);

export const stateKey = Symbol('state');
export type WithState = { readonly [stateKey]: StepState };

/**
 * The getter of `node.state`. All nodes share it, since a getter for each would put them in V8's slow dictionary mode.
 */
export const stateField: PropertyDescriptor = {
  enumerable: true,
  configurable: true,
  get(this: WithState): unknown {
    return this[stateKey].read();
  },
};

/** The state with which every start begins. It is frozen in depth, even if its author froze only the top. */
export function makeInitialState(owner: string, given: object): ValueMap {
  const plain = freezeDeep(copyOf(toPlain({ ...given })), 'state');
  if (!holdsCollections(plain)) {
    freezeDeep(given, 'state');
    return plain;
  }
  freezeRich(given);
  const draft = new StateDraft({ owner, loans: new Loans(false) }, plain);
  Object.assign(draft.root.proxy, given);
  return freezeDeep(draft.close(), 'state');
}
