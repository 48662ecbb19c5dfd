/**
 * The reference stepper: xstate's own interpreter.
 *
 * `machine.transition(snapshot, event, scope)` is pure and public (ActorLogic); the package-level
 * `transition()` rebuilds an actor at each call, which costs some 26 µs more a step.
 * The scope is reused, because a fold needs no identity of its own.
 */
import type { AnyStateMachine } from 'xstate';
import { InvariantViolation } from '../../kernel/assert.ts';
import type { StartInput } from '../../kernel/contract.ts';
import type { ResolvedAction, StepOutput } from './output.ts';
import type { ChartSnapshot, StampedEvent, Stepper } from './stepper.ts';

export type ActorScope = Parameters<AnyStateMachine['transition']>[2];

const actorReference = {
  id: 'actor',
  sessionId: 'actor',
  send: () => {},
  _parent: undefined,
  /** xstate asks an actor for its system only to start a child in it. */
  get system(): never {
    throw new InvariantViolation(
      'a chart started another actor by invoke or spawn, which no host carries out; use compute()',
    );
  },
};

/** What xstate steps a chart in: an actor without identity, whose actions and transitions are told to `output`. */
export function scopeOf(output: Pick<StepOutput, 'carry' | 'took'>): ActorScope {
  return {
    self: actorReference,
    id: 'actor',
    sessionId: 'actor',
    logger: () => {},
    defer: () => {},
    emit: () => {},
    stopChild: () => {},
    actionExecutor: (action: ResolvedAction) => output.carry(action),
    // xstate 5.33.3 tells its inspector after each microstep which transitions it took.
    system: {
      _sendInspectionEvent: ({ _transitions }: { _transitions: readonly object[] }) => output.took(_transitions),
    },
  } as unknown as ActorScope;
}

export class ReferenceStepper implements Stepper {
  readonly #machine: AnyStateMachine;
  readonly #scope: ActorScope;

  constructor(machine: AnyStateMachine, output: StepOutput) {
    this.#machine = machine;
    this.#scope = scopeOf(output);
  }

  start(input: StartInput): ChartSnapshot {
    const snapshot = this.#machine.getInitialSnapshot(this.#scope as never, input) as ChartSnapshot;
    if (snapshot.status === 'error') throw (snapshot as { error?: unknown }).error;
    return snapshot;
  }

  step(snapshot: ChartSnapshot, event: StampedEvent): ChartSnapshot {
    return this.#machine.transition(snapshot, event, this.#scope) as ChartSnapshot;
  }
}

/** Why a chart is left to the reference stepper, as the end of a sentence: `its state "a" invokes an actor`. */
export class NotCompiled extends Error {
  override readonly name = 'NotCompiled';
}
