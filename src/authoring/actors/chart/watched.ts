/**
 * A role whose chart is watched: which transitions its steps take, and what its guards answer.
 *
 * The chart is a copy of the role's own with a listener around each guard, so that the host (host/step) takes the same
 * steps and gives the same commands. A role that is not watched has no overhead. Coverage is kept as marks on numbered
 * places; host/intent.ts gives them names and merges runs.
 */
import type { AnyStateMachine, AnyTransitionDefinition } from 'xstate';
import { defineRole, type RoleDefinition } from '../define.ts';
import { listChartPlaces, type ChartPlaces } from './places.ts';

/** The stepper of a chart reports its steps to this. */
export interface ChartWatch {
  /** The chart has started and entered its first states. */
  started(): void;
  /** One microstep took these transitions, xstate's own objects. */
  took(transitions: readonly object[]): void;
  /** The chart has asked for a save under this key. */
  saved(key: string): void;
  /** An enabled buggify point was passed. */
  passed(point: string, fires: boolean): void;
}

/** A role that tells a watch what its chart does. */
export interface WatchedRole extends RoleDefinition {
  readonly watch: ChartMarks;
}

type GuardArguments = { readonly context: unknown; readonly event: unknown };
type PlainGuard = (guardArguments: GuardArguments, parameters: unknown) => boolean;
/** A composite guard (and, or, not), as xstate 5.33.3 resolves it. */
type CompositeGuard = { readonly check: (snapshot: unknown, guardArguments: GuardArguments, self: unknown) => boolean };

/**
 * A watched guard's own function, and where its answers are marked. With these, host/stepper/guards.ts marks an answer
 * itself, which is faster than calling the listener.
 */
export interface GuardMarks {
  readonly condition: PlainGuard;
  readonly answers: Uint8Array;
  readonly index: number;
}

/** Marks of one run on the places of one role's chart. */
export class ChartMarks implements ChartWatch {
  readonly places: ChartPlaces;
  readonly #indexOf = new Map<object, number>();
  /** For each transition: 1 if it was taken. */
  taken: Uint8Array;
  /** For each transition: 1 if its guard was seen to be true, 2 if false, and 3 if both. */
  answers: Uint8Array;
  starts = 0;
  /** How often each enabled buggify point fired; 0 for a point that was reached but never fired. */
  readonly points = new Map<string, number>();
  /** The first words of the keys that the chart has saved, such as `vote` and `log`. */
  readonly saves = new Set<string>();

  constructor(places: ChartPlaces) {
    this.places = places;
    for (const [index, { definition }] of places.transitions.entries()) this.#indexOf.set(definition, index);
    this.taken = new Uint8Array(places.transitions.length);
    this.answers = new Uint8Array(places.transitions.length);
  }

  /** Forgets everything, for the next run. */
  clear(): void {
    this.taken.fill(0);
    this.answers.fill(0);
    this.starts = 0;
    this.points.clear();
    this.saves.clear();
  }

  started(): void {
    this.starts += 1;
  }

  took(transitions: readonly object[]): void {
    for (let place = 0; place < transitions.length; place += 1) {
      const index = this.#indexOf.get(transitions[place]!);
      if (index !== undefined) this.taken[index] = 1;
    }
  }

  saved(key: string): void {
    this.saves.add(kindOfKey(key));
  }

  passed(point: string, fires: boolean): void {
    this.points.set(point, (this.points.get(point) ?? 0) + (fires ? 1 : 0));
  }
}

/** The kind of a record's key: its first word, so that `log/17` and `log/18` are of one kind. */
export function kindOfKey(key: string): string {
  return /^[A-Za-z]+/u.exec(key)?.[0] ?? key;
}

/** Copies a role, and watches the chart of the copy. */
export function watchRole(role: RoleDefinition): WatchedRole {
  const machine = role.machine.provide({});
  const watch = new ChartMarks(listChartPlaces(machine));
  for (const [index, { definition }] of watch.places.transitions.entries()) {
    listenToGuard(machine, definition, index, watch);
  }
  return Object.freeze({ ...defineRole({ ...role, machine }), watch });
}

/** Replaces a transition's guard with a listener, which records the guard's answer and returns it. */
function listenToGuard(
  machine: AnyStateMachine,
  definition: AnyTransitionDefinition,
  index: number,
  watch: ChartMarks,
): void {
  const { guard } = definition;
  if (guard === undefined) return;
  const parametersOf = parameterReaderOf(guard);
  const guards = machine.implementations.guards as Readonly<Record<string, PlainGuard | CompositeGuard>>;
  const resolvedGuard =
    typeof guard === 'function'
      ? (guard as PlainGuard | CompositeGuard)
      : guards[typeof guard === 'string' ? guard : guard.type];
  // xstate itself reports an unknown guard when it evaluates it.
  if (resolvedGuard === undefined) return;
  const listen = (answer: boolean): boolean => {
    watch.answers[index]! |= answer ? 1 : 2;
    return answer;
  };
  const mutableTransition = definition as { guard?: unknown };
  if ('check' in resolvedGuard) {
    // A function with a `check` is given the snapshot, which composite guards need.
    const check = (snapshot: unknown, guardArguments: GuardArguments): boolean =>
      listen(resolvedGuard.check(snapshot, guardArguments, resolvedGuard));
    mutableTransition.guard = Object.assign(() => false, { check });
  } else {
    const listener = (guardArguments: GuardArguments): boolean =>
      listen(resolvedGuard(guardArguments, parametersOf(guardArguments)));
    const marks: GuardMarks = { condition: resolvedGuard, answers: watch.answers, index };
    mutableTransition.guard = typeof guard === 'object' ? listener : Object.assign(listener, { marks });
  }
}

/** What a guard is given besides context and event: the parameters that its transition names. */
function parameterReaderOf(guard: unknown): (guardArguments: GuardArguments) => unknown {
  const { params } = (typeof guard === 'object' ? guard : {}) as { readonly params?: unknown };
  return typeof params === 'function'
    ? (guardArguments) => (params as (guardArguments: GuardArguments) => unknown)(guardArguments)
    : () => params;
}
