/**
 * Records what xstate does in one microstep of a chart, so that the compiled stepper can repeat it.
 *
 * The active states alone decide which states a transition leaves and enters, and in which order its actions run.
 * Context and event play no part. So this file needs none of the rules of statecharts. It makes a copy of the chart
 * whose actions only record that they ran, and lets xstate's interpreter take the chosen transitions once in that copy.
 */
import type { AnyStateMachine, AnyStateNode, AnyTransitionDefinition } from 'xstate';
import { scopeOf, type ActorScope } from './reference.ts';
import type { ChartSnapshot } from './stepper.ts';

/** An action of the chart, as its author wrote it, or an event that xstate raises when a state is done. */
export type RecordedEffect = { readonly action: unknown } | { readonly raised: RaisedEvent };

export interface RaisedEvent {
  readonly type: string;
}

/** The record of one microstep. `cues` are its effects, in their order. */
export interface RecordedMicrostep {
  readonly cues: readonly RecordedEffect[];
  /** The requested transitions that took place. A transition that another overrides is left out. */
  readonly taken: readonly AnyTransitionDefinition[];
  /** The states after the microstep, as a snapshot without a context; undefined if the states are unchanged. */
  readonly after: ChartSnapshot | undefined;
}

/** What xstate gives to an action besides its arguments. */
interface Extra {
  readonly internalQueue: readonly RaisedEvent[];
}

export class MicrostepRecorder {
  readonly #machine: AnyStateMachine;
  readonly #copy: AnyStateMachine;
  readonly #scope: ActorScope = scopeOf({ carry: () => {}, took: () => {} });
  /** Maps each state of the chart to the same state of the copy, and back. */
  readonly #counterparts = new Map<AnyStateNode, AnyStateNode>();
  readonly #transitionCopies = new Map<AnyTransitionDefinition, AnyTransitionDefinition>();
  #chosen: readonly AnyTransitionDefinition[] | undefined;
  #cues: RecordedEffect[] = [];
  #taken: AnyTransitionDefinition[] = [];
  #candidates: AnyTransitionDefinition[] = [];
  #raisedNoted = 0;
  #raisedHandled = 0;

  constructor(machine: AnyStateMachine) {
    this.#machine = machine;
    this.#copy = machine.provide({});
    this.#copy.config = { ...this.#copy.config, context: {} };
    this.#copy.getTransitionData = (_snapshot, event) => this.#selectTransitions(event as RaisedEvent);
    this.#pairStates(machine.root, this.#copy.root);
    for (const [node, counterpart] of this.#counterparts) {
      if (node.machine === machine) this.#instrument(node, counterpart);
    }
  }

  /** Records the first microstep, which enters the initial states. */
  start(): RecordedMicrostep & { readonly after: ChartSnapshot } {
    this.#reset();
    const snapshot = this.#copy.getInitialSnapshot(this.#scope as never) as ChartSnapshot;
    if (snapshot.status === 'error') throw (snapshot as { error?: unknown }).error;
    return { cues: this.#cues, taken: [], after: this.#translate(snapshot, this.#machine) };
  }

  /** The microstep that takes these transitions from the states of a snapshot. */
  take(snapshot: ChartSnapshot, transitions: readonly AnyTransitionDefinition[]): RecordedMicrostep {
    this.#reset();
    this.#chosen = transitions.map((transition) => this.#transitionCopies.get(transition)!);
    const before = this.#translate(snapshot, this.#copy);
    const after = this.#copy.transition(before, { type: 'rehearsed' }, this.#scope) as ChartSnapshot;
    return {
      cues: this.#cues,
      taken: this.#taken,
      after: after === before ? undefined : this.#translate(after, this.#machine),
    };
  }

  /** The transitions of one state for an event, in the order in which xstate evaluates their guards. */
  candidates(node: AnyStateNode, type: string): readonly AnyTransitionDefinition[] {
    this.#candidates = [];
    const copy = this.#counterparts.get(node)! as AnyStateNode & {
      next(snapshot: object, event: RaisedEvent): unknown;
    };
    copy.next({ machine: this.#copy }, { type });
    return this.#candidates;
  }

  #reset(): void {
    this.#chosen = undefined;
    this.#cues = [];
    this.#taken = [];
    this.#raisedNoted = 0;
    this.#raisedHandled = 0;
  }

  #pairStates(node: AnyStateNode, copy: AnyStateNode): void {
    this.#counterparts.set(node, copy).set(copy, node);
    for (const [key, child] of Object.entries(node.states)) {
      this.#pairStates(child as AnyStateNode, copy.states[key] as AnyStateNode);
    }
  }

  /**
   * Fills a state of the copy with the original's transitions, and with actions that only record their turn. Eventless
   * transitions are kept out of the state, so that xstate takes them only when `take` chooses them.
   */
  #instrument(node: AnyStateNode, copy: AnyStateNode): void {
    copy.entry = node.entry.map(this.#makeActionNote);
    copy.exit = node.exit.map(this.#makeActionNote);
    if (node.type === 'compound') {
      (copy.initial as { actions: unknown }).actions = node.initial.actions.map(this.#makeActionNote);
    }
    copy.transitions = new Map(
      [...node.transitions].map(([type, transitions]) => [type, transitions.map(this.#copyTransition)]),
    );
    for (const transition of node.always ?? []) this.#copyTransition(transition);
    delete copy.always;
  }

  readonly #copyTransition = (transition: AnyTransitionDefinition): AnyTransitionDefinition => {
    const source = this.#counterparts.get(transition.source)!;
    const target = transition.target?.map((node) => this.#counterparts.get(node as AnyStateNode)!);
    const note = this.#makeNote(() => this.#taken.push(transition));
    const guard = (): boolean => {
      this.#candidates.push(transition);
      return false;
    };
    const copy = {
      ...transition,
      source,
      target,
      guard,
      actions: [note, ...transition.actions.map(this.#makeActionNote)],
    };
    this.#transitionCopies.set(transition, copy as AnyTransitionDefinition);
    return copy as AnyTransitionDefinition;
  };

  readonly #makeActionNote = (action: unknown): never => this.#makeNote(() => this.#cues.push({ action }));

  /** An action in the form of xstate's built-in actions. It changes nothing, and calls `record` when xstate runs it. */
  #makeNote(record: () => void): never {
    const resolve = (
      _scope: unknown,
      snapshot: ChartSnapshot,
      _given: unknown,
      _parameters: unknown,
      _action: unknown,
      extra: Extra,
    ) => {
      for (const raised of extra.internalQueue.slice(this.#raisedNoted)) this.#noteRaised(raised);
      record();
      return [snapshot, undefined, undefined];
    };
    return Object.assign(() => {}, { type: 'note', resolve }) as never;
  }

  #noteRaised(raised: RaisedEvent): void {
    this.#raisedNoted += 1;
    this.#cues.push({ raised });
  }

  /**
   * Replaces xstate's selection of transitions. The first call returns the transitions that `take` has chosen. Later
   * calls are for events that the microstep has raised: these events are recorded, and get no transition.
   */
  #selectTransitions(event: RaisedEvent): AnyTransitionDefinition[] {
    const chosen = this.#chosen;
    this.#chosen = undefined;
    if (chosen !== undefined) return [...chosen];
    this.#raisedHandled += 1;
    if (this.#raisedHandled > this.#raisedNoted) this.#noteRaised(event);
    return [];
  }

  /** Converts a snapshot of the chart to a snapshot of the copy, or back. `machine` is the target. */
  #translate(snapshot: ChartSnapshot, machine: AnyStateMachine): ChartSnapshot {
    return {
      ...snapshot,
      machine,
      _nodes: snapshot._nodes.map((node) => this.#counterparts.get(node)!),
    } as ChartSnapshot;
  }
}
