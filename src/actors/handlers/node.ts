/**
 * What a handler of `role` can read and do: a step (kernel/step) that checks each call, and guards the values that pass
 * through it against later changes.
 */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { Stamp } from '../../kernel/contract.ts';
import { choose, uniform } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { copyOf } from '../../kernel/plain-values.ts';
import type { Step, StepCommand } from '../../kernel/step.ts';
import type { Micros } from '../../kernel/time.ts';
import { dimensions, readQuantity } from '../../kernel/units.ts';
import type { VaultCall } from '../../kernel/vault.ts';
import { reject, type IssuedCommand } from '../define.ts';
import { checkKeys, frozen, unknownName } from './mistakes.ts';
import type { CheckedCommands, DataArgument, Kinds } from './protocol.ts';

/** A value that cannot be changed at any depth. */
export type Frozen<T> = T extends Uint8Array ? T : T extends object ? { readonly [Key in keyof T]: Frozen<T[Key]> } : T;

type DurationText = `${number}${'us' | 'ms' | 's' | 'm' | 'h'}`;
/**
 * `'100ms'`, or computed microseconds, as a `Duration` option holds them. A literal number is refused: it shows no
 * unit.
 */
type Delay<Given> = DurationText | (number extends Given ? Given : never);

/** The types of one role. */
export interface RoleTypes {
  readonly messages: Kinds;
  readonly observations: Kinds;
  readonly options: object;
  readonly state: object;
  readonly disk: object;
  readonly known: string;
  readonly timer: string;
}

export interface Speaker<Messages extends Kinds, Observations extends Kinds> {
  /** Sends a message to one node or to each of a list. It may be lost. */
  send<Kind extends keyof Messages & string>(
    to: NodeId | readonly NodeId[],
    kind: Kind,
    ...data: DataArgument<Messages[Kind]>
  ): void;
  /** Tells properties and the trace what has happened. */
  observe<Kind extends keyof Observations & string>(kind: Kind, ...data: DataArgument<Observations[Kind]>): void;
}

/** What waits until a record is on the disk. It is dropped if the save fails or the node dies first. */
export interface AfterSave<Messages extends Kinds, Observations extends Kinds> {
  thenSend<Kind extends keyof Messages & string>(
    to: NodeId | readonly NodeId[],
    kind: Kind,
    ...data: DataArgument<Messages[Kind]>
  ): this;
  thenObserve<Kind extends keyof Observations & string>(kind: Kind, ...data: DataArgument<Observations[Kind]>): this;
}

/** The node as a handler sees it. A handler reads and acts only through this object. */
export interface RoleNode<T extends RoleTypes> extends Speaker<T['messages'], T['observations']> {
  readonly self: NodeId;
  /** Rises with each restart. */
  readonly incarnation: number;
  /** The nodes of each role that `knows` names, in id order. */
  readonly known: Readonly<Record<T['known'], readonly NodeId[]>>;
  readonly options: T['options'];
  readonly state: Frozen<T['state']>;
  /** Replaces some fields of the state. */
  set(changes: Partial<Frozen<T['state']>>): void;
  /** Starts a timer, or starts it again, to fire once. */
  after<Given extends number | string>(delay: Delay<Given>, timer: T['timer']): void;
  /** Starts a timer, or starts it again, to fire until it is cancelled. */
  every<Given extends number | string>(period: Delay<Given>, timer: T['timer']): void;
  cancel(timer: T['timer']): void;
  /** Writes a record, which `start` gets after a restart. Null removes it. */
  save<Key extends keyof T['disk'] & string>(
    key: Key,
    value: Frozen<T['disk'][Key]>,
  ): AfterSave<T['messages'], T['observations']>;
  /** Runs one of the role's `tasks`; `computed` or `computeFailed` follows, with the same key. */
  compute(task: string, key: string, input: Value): void;
  /**
   * Runs some of the role's `acts`, all or none. `vaultDone` or `vaultRefused` is the next input, with the same ticket.
   */
  vault(ticket: Value, ...calls: readonly VaultCall[]): void;
  /** Sends a message encrypted, under a session that an act has installed. */
  sendSealed<Kind extends keyof T['messages'] & string>(
    to: NodeId,
    session: string,
    kind: Kind,
    ...data: DataArgument<T['messages'][Kind]>
  ): void;
  /** Ends an `operation` of the node's owner. */
  answer(id: string, result: Value): void;
  decline(id: string, reason: string): void;
  /** Counts an input as refused. */
  reject(reason: string, data?: ValueMap): void;
  /** One of the items, by the run's seed. The checker tries each. */
  pick<Item>(items: readonly Item[]): Item;
  /** A number in [0, 1), by the run's seed. */
  random(): number;
  /** The node's wall clock, with its skew and jumps. */
  now(): Micros;
  /** The time since this start. Timers count it, and it never jumps. */
  mono(): Micros;
  /**
   * Ends the node's work: no handler runs again, but saves under way complete. The role has to say `concludes: true`.
   */
  finish(): void;
}

export interface PendingSave {
  readonly value: Value;
  readonly commands: IssuedCommand[];
}

export interface HandlerContext {
  readonly self: NodeId;
  readonly incarnation: number;
  readonly known: Readonly<Record<string, readonly NodeId[]>>;
  readonly options: ValueMap;
  state: object;
  /** Of the timers that repeat. */
  periods: Readonly<Record<string, Micros>>;
  /** By ticket. */
  saving: Readonly<Record<string, PendingSave>>;
  finished: boolean;
}

/** What all steps of a role share. */
export interface RoleFacts {
  /** `the role "NAME"`. */
  readonly owner: string;
  readonly checked: CheckedCommands;
  /** By the name of each timer, the type of its event. */
  readonly timers: ReadonlyMap<string, string>;
  readonly disk: object;
  readonly concludes: boolean;
  /** Protects a value from later changes: freezes it and, unless the role is `immutable`, copies its bytes. */
  readonly keep: typeof frozen;
}

export type HandlerStep = Step<HandlerContext>;

export function without<Item>(table: Readonly<Record<string, Item>>, key: string): Record<string, Item> {
  const { [key]: _, ...others } = table;
  return others;
}

export function speakerInto(commands: StepCommand[], checked: CheckedCommands): Speaker<Kinds, Kinds> {
  return {
    send(to, kind, data?: object) {
      for (const one of Array.isArray(to) ? to : [to]) commands.push(checked.send(one, kind, data));
    },
    observe: (kind, data?: object) => void commands.push(checked.observe(kind, data)),
  };
}

const contextKey = Symbol('context');
type WithContext = { readonly [contextKey]: HandlerContext };

/**
 * All nodes share one getter. One of its own would make each node a dictionary, which is slow to build and to collect.
 */
const stateField: PropertyDescriptor = {
  enumerable: true,
  configurable: true,
  get(this: WithContext): object {
    return frozen(this[contextKey].state, 'state');
  },
};

type Origin = { readonly from?: NodeId | undefined; readonly session?: string | undefined };

/** The functions are closures, so that a handler can take them out of the node. */
export function nodeOf(role: RoleFacts, step: HandlerStep, event: Stamp & Origin): RoleNode<RoleTypes> {
  const context = step.state;
  const { send, observe } = speakerInto(step.commands, role.checked);
  let draws = 0;
  // A context that was read from a checkpoint is not frozen yet.
  const node: Omit<RoleNode<RoleTypes>, 'state'> & Origin & WithContext = {
    self: context.self,
    incarnation: context.incarnation,
    from: event.from,
    session: event.session,
    send,
    observe,
    known: frozen(context.known, 'known'),
    options: role.keep(context.options, 'options'),
    set(changes) {
      if (typeof changes !== 'object') {
        throw new Error('set takes the fields that change, as in set({ count: state.count + 1 })');
      }
      checkKeys(`the state of ${role.owner} has no field`, changes, Object.keys(context.state));
      step.set({ state: frozen({ ...context.state, ...changes }, 'state') });
    },
    after: (delay, timer) => startTimer(role, step, timer, delay, false),
    every: (period, timer) => startTimer(role, step, timer, period, true),
    cancel: (timer) => void cancelTimer(role, step, timer),
    save: (key, value) => saveRecord(role, step, key, value),
    compute: (task, key, input) => step.compute(task, key, copyOf(input)),
    vault(ticket, ...calls) {
      if (calls.length === 0 || calls.some((call) => typeof call?.act !== 'string')) {
        throw new Error("vault takes a ticket and calls of acts, as in vault('key', makeKey.call({}))");
      }
      step.vault(role.keep(ticket, 'ticket'), ...role.keep(calls, 'input'));
    },
    sendSealed(to, session, kind, data?: object) {
      if (typeof session !== 'string' || typeof kind !== 'string') {
        throw new Error('sendSealed takes a node, a session, a kind and fields');
      }
      step.send(to, role.checked.send(to, kind, data).message, session);
    },
    answer: (id, result) => step.answer(id, role.keep(result, 'result')),
    decline: (id, reason) => step.decline(id, reason),
    reject: (reason, data) => step.issue(reject(reason, data)),
    pick(items) {
      if (!(items?.length > 0)) throw new Error('pick needs a list with at least one item');
      return items[choose(step.dice, `pick ${(draws += 1)}`, items.length)]!;
    },
    random: () => uniform(step.dice, `random ${(draws += 1)}`),
    now: () => step.at,
    mono: () => step.mono,
    finish() {
      if (!role.concludes) throw new Error(`${role.owner} calls finish(): add \`concludes: true\` to it`);
      step.set({ finished: true });
    },
    [contextKey]: context,
  };
  return Object.defineProperty(node, 'state', stateField) as typeof node & RoleNode<RoleTypes>;
}

/** Gives the id of the timer. */
export function cancelTimer({ owner, timers }: RoleFacts, step: HandlerStep, timer: string): string {
  const id = timers.get(timer);
  if (id === undefined) throw unknownName(`${owner} has no timer`, timer, [...timers.keys()]);
  if (Object.hasOwn(step.state.periods, timer)) step.set({ periods: without(step.state.periods, timer) });
  step.cancel(id);
  return id;
}

function startTimer(role: RoleFacts, step: HandlerStep, timer: string, delay: string | number, repeats: boolean): void {
  const delayUs = typeof delay === 'number' ? Math.round(delay) : readQuantity(String(delay), dimensions.duration);
  if (delayUs === undefined || !Number.isSafeInteger(delayUs) || delayUs < (repeats ? 1 : 0)) {
    throw new Error(
      `a timer cannot wait for "${delay}": write the duration and then the name, as in after('100ms', 'retry')`,
    );
  }
  const id = cancelTimer(role, step, timer);
  if (repeats) step.set({ periods: { ...step.state.periods, [timer]: delayUs } });
  step.arm(id, delayUs);
}

function saveRecord(role: RoleFacts, step: HandlerStep, key: string, value: Value): AfterSave<Kinds, Kinds> {
  const { owner, disk, checked, keep } = role;
  if (!Object.hasOwn(disk, key)) throw unknownName(`the \`disk\` of ${owner} has no record`, key, Object.keys(disk));
  // The lowest free number: a counter would give the checker states without end.
  let number = 1;
  while (`save-${number}` in step.state.saving) number += 1;
  const pending: PendingSave = { value: keep(value, key), commands: [] };
  step.set({ saving: { ...step.state.saving, [`save-${number}`]: pending } });
  step.save(key, keep(value, key), `save-${number}`);
  const later = speakerInto(pending.commands, checked);
  const afterSave: AfterSave<Kinds, Kinds> = {
    thenSend(to, kind, ...data) {
      later.send(to, kind, ...data);
      return afterSave;
    },
    thenObserve(kind, ...data) {
      later.observe(kind, ...data);
      return afterSave;
    },
  };
  return afterSave;
}
