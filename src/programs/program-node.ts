/** One incarnation of a node: a simulated machine, and on it one process of Node. */
import type { StepCommand } from '../kernel/step.ts';
import { Machine, type MachineIdentity, type MachineInput } from './machine/machine.ts';
import type { Program } from './program.ts';
import { NodeProcess } from './runtime/node-process.ts';

export class ProgramNode {
  readonly #program: Program;
  readonly #machine: Machine;
  #process: NodeProcess | undefined;

  constructor(program: Program, identity: MachineIdentity, wakeEvent: string) {
    this.#program = program;
    this.#machine = new Machine(identity, wakeEvent);
  }

  /** The first input is `restored`. A crash of the program is thrown. */
  step(input: MachineInput): readonly StepCommand[] {
    const machine = this.#machine;
    machine.take(input);
    this.#process ??= new NodeProcess(this.#program, machine);
    return machine.endStep(this.#process.run());
  }

  dispose(): void {
    this.#process?.dispose();
  }
}
