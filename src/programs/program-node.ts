/** One incarnation of a node: a simulated machine, and on it one process of Node at a time. */
import { InvariantViolation } from '../kernel/assert.ts';
import type { ValueMap } from '../kernel/codec.ts';
import type { StepCommand } from '../kernel/step.ts';
import { fullTicket } from '../kernel/storage/saves.ts';
import { AddonImports } from './bindings/addons/uncalled.ts';
import { Calls } from './calls/calls.ts';
import { programLimits } from './limits.ts';
import { Blocking, type MachineCommand } from './machine/blocking.ts';
import { Machine, type MachineIdentity, type MachineInput } from './machine/machine.ts';
import { isImage, type Program, type StockServer } from './program.ts';
import { linesIn } from './protocol.ts';
import { NodeProcess } from './runtime/node-process.ts';

/** The commands of a step that crashes are lost, but they often explain it: by what it printed, or by a full disk. */
function explainedBy(commands: readonly StepCommand[], { message, context }: InvariantViolation): InvariantViolation {
  const lines = linesIn(commands).slice(-programLimits.crashLinesMax);
  const printed = lines.length === 0 ? '' : ['\nit printed last:', ...lines].join('\n    ');
  const isFull = commands.some((command) => command.type === 'save' && command.ticket === fullTicket);
  return new InvariantViolation(message + printed, isFull ? { ...context, disk: 'full' } : context);
}

export class ProgramNode {
  readonly #program: Program;
  readonly #machine: Machine;
  readonly #blocking: Blocking;
  readonly #addons = new AddonImports();
  #process: NodeProcess | StockServer | undefined;
  #calls: Calls | undefined;
  #adviceTaken = 0;
  #processesStarted = 0;

  constructor(program: Program, identity: MachineIdentity, wakeEvent: string) {
    this.#program = program;
    this.#machine = new Machine(identity, wakeEvent, program.bundle.files);
    this.#machine.hosts.addAliases(program.options.hostAliases ?? {});
    this.#blocking = new Blocking(
      { run: (inputs) => this.#run(inputs), takesAllInputs: () => this.#machine.isBlocked },
      wakeEvent,
    );
  }

  /** The first input is `restored`. A crash of the program is thrown. */
  step(input: MachineInput): readonly StepCommand[] {
    return this.#blocking.step(input);
  }

  #take(input: MachineInput): void {
    const machine = this.#machine;
    machine.take(input);
    if (input.type === 'operation') {
      this.#calls ??= new Calls(this.#program.options.http!, machine, this.#program.warn);
      this.#calls.begin(input['id'] as string, input['name'] as string, input['input'] as ValueMap);
    }
    this.#process ??= this.#program.startServer?.(machine) ?? this.#startProcess();
    if (input.type === 'leaving') this.#process.leave();
  }

  /** Starts the next step of the start script, or after these the program. */
  #startProcess(): NodeProcess {
    const { bundle } = this.#program;
    const machine = this.#machine;
    const step = isImage(bundle) ? bundle.steps?.[this.#processesStarted] : undefined;
    this.#processesStarted += 1;
    const process = new NodeProcess(this.#program, machine, this.#addons, step);
    if (step !== undefined) {
      machine.note(`step ${this.#processesStarted} of the start script must end first: ${step.main}`);
    }
    return process;
  }

  /** Runs what is due, and says when the next step is needed. */
  #runProcess(): number {
    const process = (this.#process ??= this.#startProcess());
    const dueUs = process.run();
    if (!(process instanceof NodeProcess && process.hasSuccessor)) return dueUs;
    if (process.isRepeated) this.#processesStarted -= 1;
    process.dispose();
    this.#process = undefined;
    return this.#machine.clock.monoUs;
  }

  #run(inputs: readonly MachineInput[]): readonly MachineCommand[] {
    const machine = this.#machine;
    if (machine.isInterrupted) return [];
    machine.tcp.isCatchingUp = machine.isBlocked;
    for (const input of inputs) this.#take(input);

    try {
      return machine.endStep(this.#runProcess());
    } catch (error) {
      throw error instanceof InvariantViolation ? explainedBy(machine.issued, error) : error;
    }
  }

  /** The advice that the machine has given since the last call. */
  takeAdvice(): string[] {
    const fresh = [...this.#machine.advice].slice(this.#adviceTaken);
    this.#adviceTaken += fresh.length;
    return fresh;
  }

  get openHandles(): number {
    if (this.#process?.hasEnded !== false) return 0;
    return this.#process instanceof NodeProcess ? this.#process.loop.active.size : this.#process.openHandles;
  }

  dispose(): void {
    this.#process?.dispose();
  }
}
