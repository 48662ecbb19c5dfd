/**
 * A role whose chart is altered in one place: a guard that always gives one answer, a timer that has no effect, or
 * saves that are not waited for.
 *
 * Such roles are mutants (R. DeMillo, R. Lipton, F. Sayward, "Hints on Test Data Selection", IEEE Computer, 1978): each
 * plants a bug, and a hunt that misses it has a gap. The altered chart is a copy; the original role is unchanged.
 * places.ts lists the places that can be altered.
 */
import type { AnyStateMachine, AnyTransitionDefinition } from 'xstate';
import { assert, present } from '../../../kernel/assert.ts';
import { actType, defineRole, stampOf, type IssuedCommand, type RoleDefinition } from '../define.ts';
import { listChartPlaces, stateNodeOf } from './places.ts';
import { kindOfKey } from './watched.ts';

/** One change of a chart. Names are those of `listChartPlaces`. */
export type ChartChange =
  | { readonly kind: 'guard'; readonly transition: string; readonly answer: boolean }
  | { readonly kind: 'timer'; readonly timer: string }
  /** `saved` is delivered immediately for records of this kind, before they are on disk. */
  | { readonly kind: 'save'; readonly records: string };

/** The role with its chart altered in one place. */
export function alterRole(role: RoleDefinition, change: ChartChange): RoleDefinition {
  const machine = role.machine.provide({});
  switch (change.kind) {
    case 'guard':
      forceGuard(machine, change.transition, change.answer);
      return defineRole({ ...role, machine });
    case 'timer':
      dropTimer(machine, change.timer);
      return defineRole({ ...role, machine });
    case 'save':
      return defineRole({ ...role, machine: withoutWaiting(machine, change.records) });
  }
}

function forceGuard(machine: AnyStateMachine, transition: string, answer: boolean): void {
  const place = listChartPlaces(machine).transitions.find(({ name }) => name === transition);
  assert(place !== undefined && place.guard !== null, `the chart has no guarded transition "${transition}"`);
  (place.definition as { guard?: unknown }).guard = () => answer;
}

/** The timer is armed as before, and no transition awaits its firing. */
function dropTimer(machine: AnyStateMachine, timer: string): void {
  const { source, eventType } = present(
    listChartPlaces(machine).timers.find(({ name }) => name === timer),
    `the timer "${timer}"`,
  );
  (stateNodeOf(machine, source).transitions as Map<string, AnyTransitionDefinition[]>).delete(eventType);
}

type Transition = AnyStateMachine['transition'];
type Snapshot = Parameters<Transition>[0];
type StepEvent = Parameters<Transition>[1];
type Scope = Parameters<Transition>[2];
type Save = Extract<IssuedCommand, { type: 'save' }>;

/** An action that a step emits; only its saves are inspected. */
interface HandedOut {
  readonly type: string;
  readonly params?: { readonly commands?: readonly IssuedCommand[] };
}

/** A machine that treats each save of a kind as done once it is issued, and ignores the disk's acknowledgement. */
function withoutWaiting(machine: AnyStateMachine, records: string): AnyStateMachine {
  const isAwaited = (command: IssuedCommand): command is Save =>
    command.type === 'save' && kindOfKey(command.key) === records;
  /** Takes a step, then immediately the steps that the acknowledgements of its saves would trigger. */
  const stepAndSave = (take: (scope: Scope) => Snapshot, event: unknown, scope: Scope): Snapshot => {
    const saves: Save[] = [];
    const hand = (scope as unknown as { actionExecutor: (action: HandedOut) => void }).actionExecutor;
    const noteAction = (action: HandedOut): void => {
      hand(action);
      if (action.type !== actType) return;
      for (const command of action.params!.commands!) if (isAwaited(command)) saves.push(command);
    };
    let snapshot = take({ ...(scope as object), actionExecutor: noteAction } as unknown as Scope);
    for (const { key, ticket } of saves) {
      const { at, mono, dice } = stampOf(event);
      snapshot = step(snapshot, { type: 'saved', key, ticket, at, mono, dice } as StepEvent, scope);
    }
    return snapshot;
  };
  const step = (snapshot: Snapshot, event: StepEvent, scope: Scope): Snapshot =>
    snapshot.status === 'active'
      ? stepAndSave((own) => machine.transition(snapshot, event, own), event, scope)
      : snapshot;
  const transition = (snapshot: Snapshot, event: StepEvent, scope: Scope): Snapshot => {
    const { type, key } = event as { readonly type: string; readonly key?: string };
    return type === 'saved' && kindOfKey(key!) === records ? snapshot : step(snapshot, event, scope);
  };
  const getInitialSnapshot = (scope: Scope, input: unknown): Snapshot =>
    stepAndSave((own) => machine.getInitialSnapshot(own as never, input as never) as Snapshot, input, scope);
  const changed = { transition: { value: transition }, getInitialSnapshot: { value: getInitialSnapshot } };
  return Object.create(machine, changed) as AnyStateMachine;
}
