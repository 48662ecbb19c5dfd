/** The steppers of every chart that a process steps, each made when it is first asked for. */
import type { AnyStateMachine } from 'xstate';
import { CompiledStepper } from './compiled.ts';
import type { StepOutput } from './output.ts';
import { NotCompiled, ReferenceStepper, scopeOf } from './reference.ts';
import type { Stepper, StepperName } from './stepper.ts';

interface ChosenStepper {
  readonly stepper: Stepper;
  /** Why it is the reference although the compiled one was asked for. */
  readonly reason?: string;
}

export class Steppers {
  readonly #output: StepOutput;
  readonly #made: Readonly<Record<StepperName, WeakMap<AnyStateMachine, ChosenStepper>>> = {
    compiled: new WeakMap(),
    reference: new WeakMap(),
  };

  constructor(output: StepOutput) {
    this.#output = output;
  }

  /** The stepper of a chart; a chart that cannot be compiled has the reference in its place. */
  of(machine: AnyStateMachine, name: StepperName): ChosenStepper {
    let chosen = this.#made[name].get(machine);
    if (chosen === undefined) this.#made[name].set(machine, (chosen = this.#make(machine, name)));
    return chosen;
  }

  #make(machine: AnyStateMachine, name: StepperName): ChosenStepper {
    if (name === 'reference') return { stepper: new ReferenceStepper(machine, this.#output) };
    try {
      return { stepper: new CompiledStepper({ machine, output: this.#output, scope: scopeOf(this.#output) }) };
    } catch (error) {
      if (!(error instanceof NotCompiled)) throw error;
      return { ...this.of(machine, 'reference'), reason: error.message };
    }
  }
}
