/** A stepper by itself, and all that its steps show: for comparing the two. */
import type { AnyStateMachine } from 'xstate';
import { CompiledStepper } from '../../../src/host/stepper/compiled.ts';
import { StepOutput } from '../../../src/host/stepper/output.ts';
import { ReferenceStepper, scopeOf } from '../../../src/host/stepper/reference.ts';
import type { ChartSnapshot, StampedEvent, HostedCommand, Stepper } from '../../../src/host/stepper/stepper.ts';
import { stamp } from './planted-role.ts';

export interface ShownStep {
  /** Undefined where the step ended in an error. */
  readonly snapshot?: ChartSnapshot;
  readonly error?: string;
  readonly commands: readonly HostedCommand[];
  /** By microstep, the transitions that it took. */
  readonly took: readonly (readonly object[])[];
}

export class ListenedStepper {
  readonly #output = new StepOutput();
  readonly #stepper: Stepper;

  private constructor(make: (output: StepOutput) => Stepper) {
    this.#stepper = make(this.#output);
  }

  static reference(machine: AnyStateMachine): ListenedStepper {
    return new ListenedStepper((output) => new ReferenceStepper(machine, output));
  }

  static compiled(machine: AnyStateMachine): ListenedStepper {
    return new ListenedStepper((output) => new CompiledStepper({ machine, output, scope: scopeOf(output) }));
  }

  start(input: object): ShownStep {
    return this.#listen(() => this.#stepper.start({ ...input, ...stamp } as never));
  }

  step(snapshot: ChartSnapshot, type: string): ShownStep {
    return this.#listen(() => this.#stepper.step(snapshot, { type, ...stamp } as StampedEvent));
  }

  #listen(run: () => ChartSnapshot): ShownStep {
    const took: (readonly object[])[] = [];
    const ignore = (): void => {};
    this.#output.begin({
      started: ignore,
      saved: ignore,
      passed: ignore,
      took: (transitions) => void took.push([...transitions]),
    });
    try {
      return { snapshot: run(), commands: this.#output.take(), took };
    } catch (error) {
      return { error: String(error), commands: this.#output.take(), took };
    }
  }
}

/**
 * What of a snapshot may show anywhere. Its value is a text here, because regions answer in the order in which they
 * stand in it.
 */
export const factsOf = (snapshot: ChartSnapshot | undefined) =>
  snapshot === undefined
    ? undefined
    : {
        persisted: JSON.stringify(snapshot.machine.getPersistedSnapshot(snapshot)),
        states: snapshot._nodes.map(({ id }) => id).sort(),
        tags: [...snapshot.tags].sort(),
      };
