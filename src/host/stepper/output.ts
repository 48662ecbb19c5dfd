/**
 * What comes out of a step besides its snapshot: commands in the order of the chart, and reports to
 * the listener of a watched role.
 *
 * xstate's actions become commands: those of `act` and `emit` as they stand, a delayed raise arms a
 * timer, cancel cancels it. An undelayed raise has already happened inside the step.
 */
import type { ChartWatch } from '../../authoring/actors/chart/watched.ts';
import { actType, type IssuedCommand } from '../../authoring/actors/define.ts';
import { assert, InvariantViolation } from '../../kernel/assert.ts';
import { limits } from '../../kernel/limits.ts';
import { fromMs } from '../../kernel/time.ts';
import type { HostedCommand } from './stepper.ts';

/** An action that xstate has resolved and hands to its host. */
export interface ResolvedAction {
  readonly type: string;
  readonly params?: {
    readonly event?: { readonly type: string };
    readonly id?: string;
    readonly delay?: number;
    readonly sendId?: string;
    readonly commands?: readonly IssuedCommand[];
  };
}

const { commandsPerStepMax } = limits;
const tooMany = `one step issued more than ${commandsPerStepMax} commands`;

const noCommands: readonly HostedCommand[] = [];

export class StepOutput {
  /** Most steps have one action, whose list is taken as it is; it is copied when more is added. */
  #commands = noCommands;
  #isOwn = false;
  /** The listener for the step that is under way; undefined unless its role is watched. */
  #watch: ChartWatch | undefined;

  /** Opens a step. */
  begin(watch: ChartWatch | undefined): void {
    this.#commands = noCommands;
    this.#isOwn = false;
    this.#watch = watch;
  }

  /** The commands of the step. */
  take(): readonly HostedCommand[] {
    const commands = this.#commands;
    this.#commands = noCommands;
    this.#isOwn = false;
    return commands;
  }

  /** One microstep took these transitions, xstate's own objects. */
  took(transitions: readonly object[]): void {
    this.#watch?.took(transitions);
  }

  /** An enabled buggify point was passed. */
  passed(point: string, fires: boolean): void {
    this.#watch?.passed(point, fires);
  }

  /** Takes what an `act` asks for. */
  issue(commands: readonly IssuedCommand[]): void {
    const list: readonly IssuedCommand[] = Array.isArray(commands) ? commands : [...commands];
    if (list.length === 0) return;
    if (this.#commands === noCommands) this.#commands = list;
    else for (let index = 0; index < list.length; index += 1) this.give(list[index]!);
    if (this.#watch !== undefined) {
      for (const command of list) if (command.type === 'save') this.#watch.saved(command.key);
    }
    this.#checkCount();
  }

  /** Adds one command; `issue` reports saves to the listener. */
  give(command: HostedCommand): void {
    const before = this.#commands;
    // A first push would reserve room for 17.
    if (this.#isOwn) (before as HostedCommand[]).push(command);
    else if (before.length === 0) this.#commands = [command];
    else if (before.length === 1) this.#commands = [before[0]!, command];
    else if (before.length === 2) this.#commands = [before[0]!, before[1]!, command];
    else if (before.length === 3) this.#commands = [before[0]!, before[1]!, before[2]!, command];
    else {
      this.#commands = [...before, command];
      this.#isOwn = true;
    }
    this.#checkCount();
  }

  /** Takes any action of a chart. */
  carry({ type, params }: ResolvedAction): void {
    if (type === actType) {
      this.issue(params!.commands!);
    } else if (type === 'xstate.emit') {
      this.give(params!.event as unknown as IssuedCommand);
    } else if (type === 'xstate.raise') {
      if (params!.delay === undefined) return;
      assert(params!.id !== undefined, 'a delayed raise has no id to be cancelled by');
      this.give({ type: 'arm', id: params!.id, delayUs: fromMs(params!.delay), event: params!.event!.type });
    } else if (type === 'xstate.cancel') {
      this.give({ type: 'cancel', id: params!.sendId! });
    } else {
      throw new InvariantViolation(`a chart used the action "${type}", which no host carries out; use act()`);
    }
  }

  #checkCount(): void {
    if (this.#commands.length > commandsPerStepMax) throw new InvariantViolation(tooMany);
  }
}
