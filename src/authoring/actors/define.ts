/**
 * How a role is written as a chart. handlers/role makes a chart from handlers.
 *
 * A role is one xstate chart that has effects only through the helpers below: `act` changes context and issues
 * commands, `raise` puts a stamped event into the same step. invoke, spawn, sendTo and xstate's own raise are not used
 * (test/tidy checks this), because they need things that a fold does not have.
 */
import { raise as xstateRaise, setup, type ActionFunction, type AnyMachineSnapshot } from 'xstate';
import { assert } from '../../kernel/assert.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type {
  AnswerCommand,
  ComputeCommand,
  DeclineCommand,
  HostEvent,
  Message,
  RecordCommand,
  RejectCommand,
  SaveCommand,
  SendCommand,
  Stamp,
  StartInput,
} from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { anObject, checkAnswer, warnOnce, type Expected } from '../../kernel/user-code/user-calls.ts';
import { merged } from '../../kernel/values/merging.ts';
import { sealedKind, type VaultCall, type VaultCommand } from '../../kernel/vault.ts';
import type { ProtocolDefinition } from '../protocols/define.ts';
import type { SignedFrame } from '../protocols/signed-frames.ts';
import type { RoleDefinition } from './role-definition.ts';

export type { OperationDefinition, OperationDefinitions, RoleDefinition } from './role-definition.ts';

/** What an action may issue. Timers come from the chart's `after`, never from here. */
export type IssuedCommand =
  | SendCommand
  | ComputeCommand
  | SaveCommand
  | RecordCommand
  | RejectCommand
  | VaultCommand
  | AnswerCommand
  | DeclineCommand;

/** Only roles that ask for these events get them, so other roles may raise events of the same names. */
type VaultRoleEvent = 'vaultDone' | 'vaultRefused' | 'openFailed' | 'operation' | 'deviceRead' | 'rosterChanged';

/** The events of a role: its messages by kind, host events, and events that it raises itself. */
export type RoleEvent<Messages extends { readonly kind: string } = Message, Raised extends { type: string } = never> =
  | (Messages extends Message ? MessageEvent<Messages> : MessageEvent<PlainForm<Messages>>)
  | (Stamp & Exclude<HostEvent, { type: Raised['type'] & VaultRoleEvent }>)
  | (Raised extends never ? never : Stamp & Raised);

/** What `toPlain` makes of a value: each Map, Set, BigInt and typed array is a tagged object, which `fromPlain` reads. */
type PlainForm<Rich> = Rich extends Value
  ? Rich
  : Rich extends bigint | ArrayBufferView | ReadonlyMap<unknown, unknown> | ReadonlySet<unknown>
    ? ValueMap
    : { readonly [Key in keyof Rich]: PlainForm<Rich[Key]> };

/** A message that arrived, under the type of its kind. */
type MessageEvent<Received> = Stamp & {
  readonly type: Received['kind' & keyof Received];
  readonly from: NodeId;
  readonly message: Received;
  /** The frame as proof for other nodes, if the kind is signed (authoring/protocols/signed-frames). */
  readonly signed?: SignedFrame;
  /** The session under which the message was sealed; absent if it came in the clear. */
  readonly session?: string;
};

/** What an action returns: changes of the context, and commands in the order they are carried out. */
export interface Effects<Context> {
  readonly context?: Partial<Context>;
  /** The whole new context, from an action that has built it anyway. It is used as it is, and not copied again. */
  readonly wholeContext?: Context;
  readonly commands?: readonly IssuedCommand[];
}

/** What a guard or a delay of a chart is called with. */
export type GuardArguments<Context, Event> = { readonly context: Context; readonly event: Event };

/** An action of a chart, in the one form that roles use. */
export type RoleAction<Context extends object, Event extends { type: string }> = ActionFunction<
  Context,
  Event,
  Event,
  undefined,
  never,
  never,
  never,
  never,
  IssuedCommand
>;

/**
 * Begins a chart: xstate's `setup`, with the types of a role's context and events.
 *
 * @example
 * ```ts
 * import { roleSetup, type RoleEvent } from 'orrery';
 *
 * export const machine = roleSetup<{ self: string }, RoleEvent>().createMachine({
 *   context: ({ input }) => ({ self: input.self }),
 *   initial: 'starting',
 *   states: { starting: { on: { restored: 'ready' } }, ready: {} },
 * });
 * ```
 */
export function roleSetup<Context extends object, Event extends { type: string }>() {
  return setup({
    types: {
      context: {} as Context,
      events: {} as Event,
      input: {} as StartInput,
      emitted: {} as IssuedCommand,
    },
  });
}

/** The type of the action that `act` makes; the host carries out the commands in its `params`. */
export const actType = 'orrery.act';

/** What the action that `act` makes offers to a stepper other than xstate: the function that it was made from. */
export interface ActFunction {
  readonly type: typeof actType;
  readonly decide: (args: { context: object; event: { readonly type: string } }) => Effects<object>;
}

/**
 * An action from a pure function of context and event. On entry of the initial state the event is xstate's own init
 * event, which carries the start input and no message.
 *
 * @example
 * ```ts
 * import { act, send, type RoleEvent } from 'orrery';
 *
 * export const sendPing = act<{ sent: number }, RoleEvent>(({ context: { sent } }) => ({
 *   context: { sent: sent + 1 },
 *   commands: [send('ponger-00', { kind: 'Ping', n: sent + 1 })],
 * }));
 * ```
 */
export function act<Context extends object, Event extends { type: string }>(
  decide: (args: { context: Context; event: Event }) => Effects<Context>,
): RoleAction<Context, Event> {
  // The action has the form of xstate 5.33.3's built-in actions (assign, emit): a function with a `type`, a `resolve`
  // that gives [snapshot, params, further actions], and an `execute`. xstate's own enqueueActions builds an action
  // object for each change and command and derives the state value again; without it a step of the ring's member takes
  // 8.6 µs instead of 10.5. test/host/step.test.ts checks this form.
  const resolve = (_scope: unknown, snapshot: AnyMachineSnapshot, args: { context: Context; event: Event }) => {
    const effects = decide({ context: args.context, event: args.event });
    if (isEmpty(effects)) checkEffects(effects);
    const context = contextAfter(args.context, effects);
    // Only the context changes, so the state value and its tags may be shared with the new snapshot.
    const next = context === undefined ? snapshot : { ...snapshot, context };
    return [next, { commands: effects.commands ?? noCommands }, undefined];
  };
  const isAsync = decide.constructor.name === 'AsyncFunction';
  assert(!isAsync, 'an action is `async`: actions must be synchronous; use `compute` for slow work');
  const neverCalled = () => assert(false, 'xstate resolves this action and never calls it');
  return Object.assign(neverCalled, { type: actType, decide, resolve, execute }) as unknown as RoleAction<
    Context,
    Event
  >;
}

const someEffects: Expected = {
  words: '{ context, commands }, or {} to do nothing',
  accepts: (effects) => effects !== undefined && effects !== null,
};

const isEmpty = (effects: Effects<object> | undefined): boolean =>
  effects?.wholeContext === undefined && effects?.context === undefined && effects?.commands === undefined;

/** Throws or warns where an action has returned something other than effects. */
export function checkEffects(effects: Effects<object>): void {
  checkAnswer('an action', effects, someEffects);
  for (const key in effects) {
    if (key === 'context' || key === 'wholeContext' || key === 'commands') continue;
    const returned = Array.isArray(effects) ? 'an array' : `the key "${key}"`;
    warnOnce(`an action returned ${returned}, which has no effect: return ${someEffects.words}`);
  }
}

const noCommands: readonly IssuedCommand[] = [];

/** The context after an action; undefined if the action did not change it. */
export function contextAfter<Context extends object>(
  before: Context,
  { context, wholeContext }: Effects<Context>,
): Context | undefined {
  return wholeContext !== undefined || context === undefined ? wholeContext : merged(before, context);
}

/** Emits the commands where a chart runs in xstate's own interpreter, such as its inspector. */
function execute(
  scope: { defer(later: () => void): void; emit(command: IssuedCommand): void },
  { commands }: { commands: readonly IssuedCommand[] },
): void {
  for (const command of commands) scope.defer(() => scope.emit(command));
}

/**
 * Raises an event within the same step, stamped like the event that caused it.
 *
 * @example
 * ```ts
 * import { raise, type RoleEvent } from 'orrery';
 *
 * export const giveUp = raise<object, RoleEvent<never, { type: 'gaveUp' }>>(() => ({ type: 'gaveUp' }));
 * ```
 */
export function raise<Context extends object, Event extends { type: string }>(
  make: (args: { context: Context; event: Event }) => { readonly type: Event['type'] },
): RoleAction<Context, Event> {
  const action = xstateRaise<Context, Event, Event, undefined, never, never>(({ context, event }) => {
    return stampedLike(
      stampOf(event),
      checkAnswer('the function of `raise`', make({ context, event }), anObject),
    ) as unknown as Event;
  });
  return action as RoleAction<Context, Event>;
}

/**
 * The clocks and dice of any event, xstate's init event included.
 *
 * @example
 * ```ts
 * import { act, stampOf, type RoleEvent } from 'orrery';
 *
 * export const noteTime = act<{ sinceUs: number }, RoleEvent>(({ event }) => ({
 *   context: { sinceUs: stampOf(event).mono },
 * }));
 * ```
 */
export function stampOf(event: unknown): Stamp {
  const source = event as Partial<Stamp> & { input?: Stamp };
  // The `input` of an operation comes from its caller. Only the first event of an actor has its stamp in `input`.
  const stamp = source.dice === undefined ? (source.input ?? source) : source;
  // A checker's stamp may hold clocks that throw when they are read, so only their presence is checked.
  assert('at' in stamp && 'mono' in stamp && stamp.dice !== undefined, 'an event without a stamp reached an actor');
  return stamp as Stamp;
}

/**
 * Gives an event the stamp of another event. A checker's clocks, which throw when they are read, are passed on unread.
 */
function stampedLike(stamp: Stamp, event: { readonly type: string }): { readonly type: string } & Stamp {
  const { dice } = stamp;
  const clock = Object.getOwnPropertyDescriptor(stamp, 'at');
  if (clock?.get === undefined) return { ...event, at: stamp.at, mono: stamp.mono, dice };
  const { at, mono } = Object.getOwnPropertyDescriptors(stamp);
  return Object.defineProperties({ ...event, dice }, { at, mono }) as { readonly type: string } & Stamp;
}

/**
 * The command that sends a message, which may be lost. With a `session`, the host seals it.
 *
 * @example
 * ```ts
 * import { send } from 'orrery';
 *
 * export const commands = [send('ponger-00', { kind: 'Ping', n: 1 })];
 * ```
 */
export const send = (to: NodeId, message: Message, session?: string): SendCommand =>
  session === undefined ? { type: 'send', to, message } : { type: 'send', to, message, session };

/**
 * The command that runs acts, all or none. `vaultDone` or `vaultRefused` follows, with the same ticket.
 *
 * @example
 * ```ts
 * import { forgetEntries, vault } from 'orrery';
 *
 * export const commands = [vault('forgotten', forgetEntries.call({ handles: ['ephemeral'] }))];
 * ```
 */
export const vault = (ticket: Value, ...calls: readonly VaultCall[]): VaultCommand => ({
  type: 'vault',
  ticket,
  calls,
});

/**
 * The command that ends an operation of the node's owner with a result.
 *
 * @example
 * ```ts
 * import { answer } from 'orrery';
 *
 * export const tellCount = (operationId: string, count: number) => [answer(operationId, { count })];
 * ```
 */
export const answer = (id: string, result: Value): AnswerCommand => ({ type: 'answer', id, result });

/**
 * The command that ends an operation of the node's owner without a result.
 *
 * @example
 * ```ts
 * import { decline } from 'orrery';
 *
 * export const refuse = (operationId: string) => [decline(operationId, 'notLeader')];
 * ```
 */
export const decline = (id: string, reason: string): DeclineCommand => ({ type: 'decline', id, reason });

/**
 * The command that runs a task. `computed` or `computeFailed` follows, with the same key.
 *
 * @example
 * ```ts
 * import { compute } from 'orrery';
 *
 * export const commands = [compute('primes/count', 'round-1', { below: 1_000_000 })];
 * ```
 */
export const compute = (task: string, key: string, input: Value): ComputeCommand => ({
  type: 'compute',
  task,
  key,
  input,
});

/**
 * The command that writes a record; null removes it. `saved` or `saveFailed` follows, with the same key and ticket.
 *
 * @example
 * ```ts
 * import { save } from 'orrery';
 *
 * export const commands = [save('vote', { round: 3 })];
 * ```
 */
export const save = (key: string, value: Value, ticket = ''): SaveCommand => ({ type: 'save', key, value, ticket });

/**
 * The command that tells properties and the trace what has happened.
 *
 * @example
 * ```ts
 * import { observe } from 'orrery';
 *
 * export const commands = [observe('elected', { round: 3 })];
 * ```
 */
export const observe = (kind: string, data: ValueMap): RecordCommand => ({ type: 'record', kind, data });

/**
 * The command that counts an input as refused.
 *
 * @example
 * ```ts
 * import { reject } from 'orrery';
 *
 * export const commands = [reject('staleRound', { round: 2 })];
 * ```
 */
export const reject = (reason: string, data: ValueMap = {}): RejectCommand => ({ type: 'reject', reason, data });

const roleNamePattern = /^[a-z][a-z0-9]*(?:-[a-z][a-z0-9]*)*$/u;

/**
 * Defines a role by its xstate chart. Throws for a bad name, and if two of its protocols share a message kind.
 *
 * @example
 * ```ts
 * import { defineRole, roleSetup, type RoleEvent } from 'orrery';
 *
 * export const sleeper = defineRole({
 *   name: 'sleeper',
 *   about: 'Finishes after a second.',
 *   protocols: [],
 *   knows: [],
 *   tasks: [],
 *   machine: roleSetup<object, RoleEvent>().createMachine({
 *     context: {},
 *     initial: 'asleep',
 *     states: { asleep: { after: { 1000: 'done' } }, done: { type: 'final' } },
 *   }),
 * });
 * ```
 */
export function defineRole(definition: RoleDefinition): RoleDefinition {
  const { name } = definition;
  assert(typeof name === 'string', "a role has no name: write defineRole({ name: 'my-role', … })");
  assert(roleNamePattern.test(name), `role "${name}" is not in lower-case with dashes`);
  assert(
    typeof definition.protocols === 'object',
    `the role "${name}" does not list its protocols: write protocols: [] for none`,
  );
  const kinds = definition.protocols.flatMap((protocol) => protocol.messages.map((message) => message.kind));
  const duplicateKind = kinds.find((kind, index) => kinds.indexOf(kind) < index);
  assert(
    duplicateKind === undefined,
    `role ${name} uses two protocols that define the same message kind, ${duplicateKind}: rename it in one`,
  );
  const hidesSealed = definition.ciphers !== undefined && kinds.includes(sealedKind);
  assert(
    !hidesSealed,
    `role ${name} has ciphers, so the host uses the message kind ${sealedKind}: rename the role's own`,
  );
  const protocols = definition.protocols.map(originalOf);
  const isAsGiven = protocols.every((protocol, index) => protocol === definition.protocols[index]);
  return Object.freeze(isAsGiven ? definition : { ...definition, protocols });
}

/**
 * The definition from which `typedProtocol` made a protocol, or else the protocol itself. Roles share a protocol by the
 * identity of that definition.
 */
function originalOf(protocol: ProtocolDefinition & { readonly original?: ProtocolDefinition }): ProtocolDefinition {
  return protocol.original ?? protocol;
}

/** How the role's protocols use the radio; undefined if no protocol does. */
export const radioUseOf = ({ protocols }: RoleDefinition): ProtocolDefinition['radio'] =>
  protocols.find(({ radio }) => radio !== undefined)?.radio;
