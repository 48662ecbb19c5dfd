/**
 * Finds the step of a node that requested its current input: a timer, an answer of the disk, a result.
 *
 * run-tables/frame-ledger does this for messages. Events without a requesting step, such as a start or the
 * end of a link, have no cause here.
 */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { computedTimerOf, isComputedTimer } from '../../kernel/node/timer-names.ts';
import type { Micros } from '../../kernel/time.ts';
import { isMap } from '../run-tables/reading.ts';

/** The reason for the time between a step and the one that it caused. */
export type Wait = 'message' | 'timer' | 'disk' | 'computation' | 'start';

/** Identifies a step. Each step has one such object. */
export interface StepMark {
  /** The sequence number of the step's input, as in reports and `why`. */
  readonly number: number;
  readonly at: Micros;
  readonly node: NodeId;
  /** What the format needs of this step when it writes a step that this one caused. */
  note: unknown;
}

export interface Cause {
  readonly step: StepMark;
  readonly wait: Wait;
  /** Number of the frame that delivered it, for a message. */
  readonly frame: number | null;
}

/** The pending requests of one node in its current life, each with its step. */
export class StepCauses {
  readonly #asked = new Map<string, Cause>();
  /** The vault answers in order. */
  #askedVault: Cause[] = [];

  /** Handles the input of a step, and returns its cause. */
  given(step: StepMark, event: Value): Cause | null {
    if (!isMap(event)) return null;
    if (event['type'] === 'start') {
      this.#asked.clear();
      this.#askedVault = [];
      this.#asked.set('restored', { step, wait: 'start', frame: null });
      return null;
    }
    if (event['type'] === 'vaultDone' || event['type'] === 'vaultRefused') return this.#askedVault.shift() ?? null;
    const name = computedTimerOf(event) ?? nameOfAnswer(event);
    const found = this.#asked.get(name);
    if (found === undefined) return null;
    this.#asked.delete(name);
    return found;
  }

  /** Handles a command of a step, in the form of the trace. */
  asked(step: StepMark, command: Value): void {
    if (Array.isArray(command) && command[0] === 'arm') {
      const timer = { id: String(command[1]), event: String(command[4]) };
      this.#asked.set(isComputedTimer(timer) ? timer.id : timer.event, { step, wait: 'timer', frame: null });
    }
    if (!isMap(command)) return;
    const { type } = command;
    if (type === 'cancel') this.#asked.delete(String(command['id']));
    else if (type === 'save') this.#asked.set(nameOfSave(command), { step, wait: 'disk', frame: null });
    else if (type === 'vault') this.#askedVault.push({ step, wait: 'disk', frame: null });
    else if (type === 'compute') this.#asked.set(nameOfTask(command), { step, wait: 'computation', frame: null });
  }
}

function nameOfAnswer(event: ValueMap): string {
  const type = String(event['type']);
  if (type === 'saved' || type === 'saveFailed') return nameOfSave(event);
  return type === 'computed' || type === 'computeFailed' ? nameOfTask(event) : type;
}

function nameOfSave({ ticket }: ValueMap): string {
  return `saved ${String(ticket)}`;
}

function nameOfTask({ task, key }: ValueMap): string {
  return `computed ${String(task)} ${String(key)}`;
}
