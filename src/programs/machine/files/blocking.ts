/**
 * A process that waits for its disk in a synchronous call, such as `fsyncSync`.
 *
 * The call has returned at once. So the commands that follow it, and all inputs, are held back until the disk answers.
 */
import type { StepCommand } from '../../../kernel/step.ts';
import type { MachineInput } from '../machine.ts';

export const blockingTicket = 'blocking';

const blocks = (command: StepCommand): boolean => command.type === 'save' && command.ticket === blockingTicket;

export class Blocking {
  readonly #step: (input: MachineInput) => readonly StepCommand[];
  readonly #wakeEvent: string;
  #isWaiting = false;
  /** The next one is the last. */
  #commands: StepCommand[] = [];
  readonly #inputs = new Set<MachineInput>();
  #wake: MachineInput | undefined;

  constructor(step: (input: MachineInput) => readonly StepCommand[], wakeEvent: string) {
    this.#step = step;
    this.#wakeEvent = wakeEvent;
  }

  step(input: MachineInput): readonly StepCommand[] {
    if (!this.#isWaiting) {
      const commands = this.#step(input);
      return commands.some(blocks) ? this.#release(this.#hold(commands, [])) : commands;
    }
    if (input['ticket'] !== blockingTicket) {
      if (input.type === this.#wakeEvent) this.#wake = input;
      this.#inputs.add(input);
      return [];
    }
    const released = this.#release([]);
    for (const held of this.#inputs) {
      if (this.#isWaiting) break;
      this.#inputs.delete(held);
      this.#release(this.#hold(this.#step({ ...held, at: input.at, mono: input.mono }), released));
    }
    return released;
  }

  /** The timer counts from this step, so it is not held. It replaces one that has fired and still waits. */
  #hold(commands: readonly StepCommand[], released: StepCommand[]): StepCommand[] {
    const timer = commands.find(({ type }) => type === 'arm');
    this.#commands = commands.filter((command) => command !== timer).toReversed();
    if (timer === undefined) return released;
    if (this.#wake !== undefined) this.#inputs.delete(this.#wake);
    released.push(timer);
    return released;
  }

  /** Adds the held commands to `released`, up to the next that blocks. */
  #release(released: StepCommand[]): StepCommand[] {
    this.#isWaiting = false;
    while (!this.#isWaiting && this.#commands.length > 0) {
      released.push(this.#commands.pop()!);
      this.#isWaiting = blocks(released.at(-1)!);
    }
    return released;
  }
}
