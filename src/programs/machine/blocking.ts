/**
 * Makes a blocked event loop take virtual time: a busy wait, `Atomics.wait`, or a synchronous call such as `fsyncSync`.
 *
 * A step cannot be suspended, so the process runs ahead of its world to the end of the step. The commands that it issued
 * after it blocked, and all new inputs, are held back until the world has caught up. A kill in that time discards them.
 */
import { assert } from '../../kernel/assert.ts';
import type { Stamp } from '../../kernel/contract.ts';
import type { StepCommand } from '../../kernel/step.ts';
import type { Micros } from '../../kernel/time.ts';
import type { MachineInput } from './machine.ts';

/** The ticket of a save for whose answer the whole process waits. */
export const blockingTicket = 'blocking';

/** A command for the world, or a `wait`, which holds back later commands until the machine's clock shows `untilUs`. */
export type MachineCommand = StepCommand | { readonly type: 'wait'; readonly untilUs: Micros };

/** The timer that ends a `wait`, given the timer that wakes the same program. */
export const unblockEventOf = (wakeEvent: string): string => wakeEvent.replace('wake', 'unblock');

/** A process that can block. */
export interface BlockingProcess {
  /** Gives inputs to the machine, and runs the event loop until it is idle or has blocked. */
  run(inputs: readonly MachineInput[]): readonly MachineCommand[];
  /** Whether the next run takes all held inputs, as one `epoll_wait` does. Otherwise each has a run of its own. */
  takesAllInputs(): boolean;
}

/** Stands between a process and its world, and holds back commands and inputs while the process is blocked. */
export class Blocking {
  readonly #process: BlockingProcess;
  readonly #wakeEvent: string;
  readonly #unblockEvent: string;
  #waitsFor: 'disk' | 'clock' | undefined;
  /** Commands that are held back, reversed so that `pop()` gives the next. */
  #commands: MachineCommand[] = [];
  /** Inputs that are held back, the oldest first. */
  readonly #inputs = new Set<MachineInput>();
  /** The latest firing of the wake timer that was held back. */
  #wake: MachineInput | undefined;

  constructor(process: BlockingProcess, wakeEvent: string) {
    this.#process = process;
    this.#wakeEvent = wakeEvent;
    this.#unblockEvent = unblockEventOf(wakeEvent);
    assert(this.#unblockEvent !== wakeEvent, 'a program needs two different timers');
  }

  /** Takes an input, and returns the commands that are due now. */
  step(input: MachineInput): readonly StepCommand[] {
    if (this.#waitsFor === undefined) {
      const commands = this.#process.run([input]);
      return commands.every(isImmediate) ? commands : [...this.#hold(commands), ...this.#release(input)];
    }

    const endsWait = this.#waitsFor === 'disk' ? input['ticket'] === blockingTicket : input.type === this.#unblockEvent;
    if (endsWait) return this.#resume(input);

    if (input.type === this.#wakeEvent) this.#wake = input;
    this.#inputs.add(input);
    return [];
  }

  /** Releases the held commands, and runs the process on the held inputs, until it blocks again. */
  #resume(now: Stamp): StepCommand[] {
    const released = [this.#release(now)];
    for (const oldest of this.#inputs) {
      if (this.#waitsFor !== undefined) break;
      const inputs = this.#process.takesAllInputs() ? [...this.#inputs] : [oldest];
      for (const input of inputs) this.#inputs.delete(input);

      const commands = this.#process.run(inputs.map((input) => ({ ...input, at: now.at, mono: now.mono })));
      released.push(this.#hold(commands), this.#release(now));
    }
    return released.flat();
  }

  /**
   * Holds back the commands of a run. The wake timer, the only one that a machine arms, is returned instead, because
   * its delay counts from this step. It replaces a firing that is still held.
   */
  #hold(commands: readonly MachineCommand[]): StepCommand[] {
    assert(this.#commands.length === 0, 'a blocked process has run');
    const timer = commands.find((command) => command.type === 'arm');
    this.#commands = commands.filter((command) => command !== timer).toReversed();
    if (timer === undefined) return [];

    if (this.#wake !== undefined) this.#inputs.delete(this.#wake);
    return [timer];
  }

  /** Returns the held commands up to the next one that blocks. */
  #release({ mono }: Stamp): StepCommand[] {
    const released: StepCommand[] = [];
    this.#waitsFor = undefined;
    while (this.#waitsFor === undefined && this.#commands.length > 0) {
      const command = this.#commands.pop()!;
      if (command.type !== 'wait') {
        released.push(command);
        if (!isImmediate(command)) this.#waitsFor = 'disk';
      } else if (command.untilUs > mono) {
        const id = this.#unblockEvent;
        released.push({ type: 'arm', id, event: id, delayUs: Math.ceil(command.untilUs - mono) });
        this.#waitsFor = 'clock';
      }
    }
    return released;
  }
}

/** Whether a command holds back none of those after it. */
function isImmediate(command: MachineCommand): command is StepCommand {
  return command.type !== 'wait' && (command.type !== 'save' || command.ticket !== blockingTicket);
}
