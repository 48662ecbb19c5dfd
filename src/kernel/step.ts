/**
 * One step of an actor under way: the input's stamp, the next state, and the commands so far.
 *
 * Handlers of roles and of protocols take a step, and act only through it. Nothing happens during a call: the host
 * carries out the commands in their order once the step is over. authoring/actors/step-actions puts handlers into a chart.
 */
import { present } from './assert.ts';
import type { Value, ValueMap } from './codec.ts';
import type { ArmCommand, Command, Message, Stamp } from './contract.ts';
import type { Dice } from './draws.ts';
import type { NodeId } from './ids.ts';
import type { Micros } from './time.ts';
import { Merger } from './values/merging.ts';
import type { VaultCall } from './vault.ts';

/** A command as a step issues it. The host adds the generation of a timer. */
export type StepCommand = Exclude<Command, ArmCommand> | Omit<ArmCommand, 'generation'>;

/** A `Step` without `set`, for the steps of roles in which that name has a meaning of its own. */
export abstract class BaseStep<
  State extends object,
  Sent extends Message = Message,
  Observed extends Record<keyof Observed, ValueMap> = Record<string, ValueMap>,
> {
  /**
   * The state with all changes so far. The values of its fields are shared with earlier states, and must not be
   * mutated.
   *
   * `const { state } = step` takes no snapshot. `Step.set` writes into this same object, so `state` shows every later
   * `set`. To keep an old value, read its field first. A `CopyingStep` differs: its `set` replaces the object.
   */
  state: State;
  readonly commands: StepCommand[];
  /** The clocks are read on demand, because the model checker's clocks throw unless the role `ticks`. */
  readonly stamp: Partial<Stamp>;

  /**
   * The step changes `state`, so give it a shallow copy: `new Step({ ...context }, event)`. A protocol that reads only
   * `mono` needs no other field of the stamp. A nested step may share the `commands` of the outer step.
   */
  constructor(state: State, stamp: Partial<Stamp>, commands: StepCommand[] = []) {
    this.state = state;
    this.commands = commands;
    this.stamp = stamp;
  }

  /** The time since this incarnation started. Timers and deadlines use this clock, which never jumps. */
  get mono(): Micros {
    return present(this.stamp.mono, 'the time of this step');
  }

  /** The node's wall clock, with its skew and jumps. */
  get at(): Micros {
    return present(this.stamp.at, 'the wall clock of this step');
  }

  /** The wall clock as timestamps hold it: in whole milliseconds, and never negative. */
  get wallMs(): number {
    return Math.max(0, Math.floor(this.at / 1_000));
  }

  /** The input's randomness, for kernel/draws. */
  get dice(): Dice {
    return present(this.stamp.dice, 'the randomness of this step');
  }

  /** Sends a message, which may be lost. With a `session`, the host seals it. */
  send(to: NodeId, message: Sent, session?: string): void {
    this.commands.push(session === undefined ? { type: 'send', to, message } : { type: 'send', to, message, session });
  }

  /** Writes a record; null removes it. `saved` or `saveFailed` follows, with the same key and ticket. */
  save(key: string, value: Value, ticket: string = ''): void {
    this.commands.push({ type: 'save', key, value, ticket });
  }

  /** Runs a task. `computed` or `computeFailed` follows, with the same key. */
  compute(task: string, key: string, input: Value): void {
    this.commands.push({ type: 'compute', task, key, input });
  }

  /** Runs acts, all or none. `vaultDone` or `vaultRefused` is the next input, with the same ticket. */
  vault(ticket: Value, ...calls: readonly VaultCall[]): void {
    this.commands.push({ type: 'vault', ticket, calls });
  }

  /** Records an observation for properties and the trace. */
  observe<Kind extends keyof Observed & string>(kind: Kind, data: Observed[Kind]): void {
    this.commands.push({ type: 'record', kind, data });
  }

  /** Counts an input as refused. `about` is its sender, or other details. */
  reject(reason: string, about: NodeId | ValueMap = {}): void {
    this.commands.push({ type: 'reject', reason, data: typeof about === 'string' ? { from: about } : about });
  }

  /** Ends an operation of the node's owner with a result. */
  answer(id: string, result: Value): void {
    this.commands.push({ type: 'answer', id, result });
  }

  /** Ends an operation of the node's owner without a result. */
  decline(id: string, reason: string): void {
    this.commands.push({ type: 'decline', id, reason });
  }

  /** Starts a timer, or starts it again. Its event has `id` as its type: see `timerId` of authoring/actors/alarms. */
  arm(id: string, delayUs: Micros): void {
    this.commands.push({ type: 'arm', id, delayUs, event: id });
  }

  /** Stops a timer, if it runs. */
  cancel(id: string): void {
    this.commands.push({ type: 'cancel', id });
  }

  /** Adds commands that were made elsewhere, such as those of a protocol. */
  issue(...commands: readonly StepCommand[]): void {
    for (const command of commands) this.commands.push(command);
  }
}

/**
 * One step of an actor under way. It collects the next state, and commands that the host carries out afterwards. `Sent`
 * are the messages that the step may send, and `Observed` is the data of each kind of observation.
 *
 * @example
 * ```ts
 * const step = new Step({ pings: 0 }, { mono: 0 });
 * step.set({ pings: step.state.pings + 1 });
 * step.send('pinger-00', { kind: 'Pong' });
 * step.commands; // => [{ type: 'send', to: 'pinger-00', message: { kind: 'Pong' } }]
 * ```
 */
export class Step<
  State extends object,
  Sent extends Message = Message,
  Observed extends Record<keyof Observed, ValueMap> = Record<string, ValueMap>,
> extends BaseStep<State, Sent, Observed> {
  /** Replaces some fields of the state. */
  set(changes: Partial<State>): void {
    for (const key in changes) this.state[key] = changes[key]!;
  }
}

const merger = new Merger();

/**
 * A step whose `set` makes a new state each time, so it needs no copy to begin with. It suits code that compares states
 * by identity, and roles whose steps mostly change nothing. Read `step.state` again after a `set`.
 */
export class CopyingStep<
  State extends object,
  Sent extends Message = Message,
  Observed extends Record<keyof Observed, ValueMap> = Record<string, ValueMap>,
> extends Step<State, Sent, Observed> {
  override set(changes: Partial<State>): void {
    this.state = merger.merge(this.state, changes);
  }
}
