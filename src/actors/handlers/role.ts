/**
 * The short form of a role: handlers by kind of message, which become a chart.
 *
 * The chart is `starting → running → done`, and each handler is one transition of `running`. Handlers arm their timers
 * by commands, under the event types that xstate gives to an `after`. Coverage, mutation and drawings therefore know
 * them as timers, and the chart has no state or guard for them that its author did not write.
 */
import type { AnyStateMachine } from 'xstate';
import type { ValueMap } from '../../kernel/codec.ts';
import type { HostEvent, Stamp, StartInput } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { copyOf, frozenWithOwnBytes } from '../../kernel/plain-values.ts';
import type { Property } from '../../kernel/properties.ts';
import type { RecoveryRule } from '../../kernel/recovery.ts';
import { Step } from '../../kernel/step.ts';
import { isPromise } from '../../kernel/user-calls.ts';
import { timerId } from '../alarms.ts';
import { defineRole, roleSetup, type RoleAction, type RoleDefinition } from '../define.ts';
import { stepActions } from '../step-actions.ts';
import { asyncHandler, checkCall, checkHandlers, checkKeys, explained, frozen } from './mistakes.ts';
import {
  cancelTimer,
  nodeOf,
  without,
  type HandlerStep,
  type Frozen,
  type HandlerContext,
  type RoleFacts,
  type RoleNode,
  type RoleTypes,
} from './node.ts';
import { byStanding } from './property.ts';
import {
  checkProtocol,
  commandsOf,
  sectionOf,
  type DataOf,
  type Fields,
  type None,
  type Protocol,
} from './protocol.ts';

/** Unlike `void` alone, this refuses a promise and a returned state. An arrow function may end with a `save`. */
type Nothing = void | { readonly thenSend: unknown };

const hostEvents = [
  'computed',
  'computeFailed',
  'linkUp',
  'linkDown',
  'sendRefused',
  'vaultDone',
  'vaultRefused',
  'openFailed',
  'operation',
  'deviceRead',
] as const;
const diskEvents = ['saved', 'saveFailed'];

type SavedRecord<Disk> = { [Key in keyof Disk]: { readonly key: Key; readonly value: Frozen<Disk[Key]> } }[keyof Disk];

/** `session` is that under which the message was sealed. */
type Sender = { readonly from: NodeId; readonly session?: string };

type Handlers<T extends RoleTypes> = {
  readonly [Kind in keyof T['messages']]?: (
    message: DataOf<T['messages'][Kind]>,
    node: RoleNode<T> & Sender,
  ) => Nothing;
} & {
  readonly [Type in (typeof hostEvents)[number]]?: (
    event: Extract<HostEvent, { type: Type }>,
    node: RoleNode<T>,
  ) => Nothing;
} & {
  readonly saved?: (record: SavedRecord<T['disk']>, node: RoleNode<T>) => Nothing;
  readonly saveFailed?: (record: SavedRecord<T['disk']> & { readonly reason: string }, node: RoleNode<T>) => Nothing;
};

/** The second argument of `role`: state, options and handlers. */
export interface RoleParts<
  P extends Protocol,
  State extends object,
  Disk extends object,
  Options extends Fields,
  Known extends string,
  Timer extends string,
  T extends RoleTypes = {
    messages: P['fields']['messages'];
    observations: P['fields']['observations'];
    options: DataOf<P['fields']['options']> & DataOf<Options>;
    state: State;
    disk: Disk;
    known: Known;
    timer: Timer;
  },
> extends Partial<
  Pick<RoleDefinition, 'about' | 'concludes' | 'tasks' | 'ticks' | 'adversaries' | 'acts' | 'ciphers' | 'operations'>
> {
  readonly protocol: P;
  /** Roles whose nodes it finds in `known`. */
  readonly knows?: readonly Known[];
  /**
   * What a scenario may set under the role's name. Handlers find it in `options`, beside the options of the protocol.
   */
  readonly options?: Options;
  /** Plain values with which every start begins. A crash loses the state. */
  readonly state?: State;
  /** The records that it saves, each with the value that `start` gets while the disk has none. */
  readonly disk?: Disk;
  /** Promises that no handler changes bytes in place, which saves copying them. */
  readonly immutable?: boolean;
  readonly properties?: readonly Property[];
  /** How a node is restored from a backup. */
  readonly recovery?: RecoveryRule;
  /** Runs first, at every start and restart. `damaged` names the records that could not be read. */
  readonly start?: NoInfer<(node: RoleNode<T>, disk: Frozen<Disk>, damaged: readonly string[]) => Nothing>;
  /** A message without a handler is ignored. */
  readonly on?: NoInfer<Handlers<T>>;
  /** By name, what runs when a timer of `after` or `every` fires. */
  readonly timers?: { readonly [Name in Timer]: NoInfer<(node: RoleNode<T>) => Nothing> };
}

type AnyParts = RoleParts<Protocol, object, object, Fields, string, string, RoleTypes>;
type AnyEvent = Stamp & { readonly type: string } & ValueMap;
type Handle = (node: RoleNode<RoleTypes>, event: AnyEvent, step: HandlerStep) => unknown;

const partNames = [
  'protocol',
  'knows',
  'options',
  'state',
  'disk',
  'properties',
  'start',
  'on',
  'timers',
  'about',
  'concludes',
  'tasks',
  'ticks',
  'adversaries',
  'acts',
  'ciphers',
  'operations',
  'recovery',
  'immutable',
];

/**
 * Defines a role by its handlers. A role with states of its own writes a chart and calls `defineRole`.
 *
 * @example
 * ```ts
 * import { role } from 'orrery';
 * import { ping } from './ping.ts';
 *
 * export const ponger = role('ponger', {
 *   protocol: ping,
 *   on: { Ping: ({ n }, node) => node.send(node.from, 'Pong', { n }) },
 * });
 * ```
 */
export function role<
  P extends Protocol,
  State extends object = None,
  Disk extends object = None,
  Options extends Fields = None,
  Known extends string = never,
  Timer extends string = never,
>(name: string, given: RoleParts<P, State, Disk, Options, Known, Timer>): RoleDefinition {
  checkCall('role', name, given, partNames);
  const parts = given as unknown as AnyParts;
  checkParts(`the role "${name}"`, parts);
  const {
    protocol,
    about = `The role ${name}.`,
    knows = [],
    tasks = [],
    concludes = false,
    ticks = false,
    adversaries = [],
  } = parts;
  return defineRole({
    name,
    about,
    protocols: [protocol],
    knows,
    tasks,
    concludes,
    ticks,
    adversaries,
    machine: chartOf(name, parts),
    ...sectionOf(name, parts.options),
    ...byStanding(parts.properties),
    ...(parts.acts && { acts: parts.acts }),
    ...(parts.ciphers && { ciphers: parts.ciphers }),
    ...(parts.operations && { operations: parts.operations }),
    ...(parts.recovery && { recovery: parts.recovery }),
    ...(parts.immutable === true && { immutable: true }),
    ...(parts.on?.deviceRead && { sensesDevice: () => true }),
  });
}

function checkParts(
  owner: string,
  { protocol, on, timers = {}, start, state = {}, disk = {}, options = {} }: AnyParts,
): void {
  checkProtocol(owner, protocol);
  const kinds = [...Object.keys(protocol.fields.messages), ...hostEvents, ...diskEvents];
  checkKeys(`${owner} can receive no message`, on ?? {}, kinds);
  for (const handlers of [on ?? {}, timers, start === undefined ? {} : { start }]) checkHandlers(owner, handlers);
  for (const [part, value] of Object.entries({ state, disk })) {
    if (typeof value !== 'object' || Array.isArray(value)) {
      throw new Error(`the ${part} of ${owner} has to be an object, such as { n: 0 }`);
    }
    frozen(value, part);
  }
  const odd = Object.keys(timers).find((timer) => !/^[A-Za-z][\w-]*$/u.test(timer));
  if (odd !== undefined) {
    throw new Error(`${owner} has a timer "${odd}": name it with a word, and start it with after('100ms', 'word')`);
  }
  const twice = Object.keys(options).find((option) => Object.hasOwn(protocol.fields.options, option));
  if (twice !== undefined) throw new Error(`${owner} and its protocol both have the option "${twice}": rename one`);
}

function chartOf(name: string, parts: AnyParts): AnyStateMachine {
  const { protocol, disk = {}, timers = {}, concludes = false, start } = parts;
  const events = new Map(Object.keys(timers).map((timer) => [timer, timerId(name, timer)]));
  const keep = parts.immutable === true ? frozen : frozenWithOwnBytes;
  const checked = commandsOf(protocol, keep);
  const facts: RoleFacts = { owner: `the role "${name}"`, checked, timers: events, disk, concludes, keep };
  // The copy is frozen in depth, even if its author froze only the top.
  const state = frozen(copyOf(parts.state ?? {}), 'state');
  const restore: Handle = (node, { records, damaged }) =>
    start?.(node, keep({ ...disk, ...(records as ValueMap) }, 'disk'), damaged as readonly string[]);
  const on = Object.fromEntries(
    Array.from(handlesOf(parts, events), ([type, handler, handle]) => [
      type,
      { actions: actionOf(facts, handler, handle) },
    ]),
  );
  return roleSetup<HandlerContext, AnyEvent>()
    .extend({ guards: { finished: ({ context }) => context.finished && Object.keys(context.saving).length === 0 } })
    .createMachine({
      id: name,
      context: ({ input }) => firstContext(name, { ...parts, state }, input),
      initial: 'starting',
      states: {
        starting: { on: { restored: { target: 'running', actions: actionOf(facts, 'start', restore) } } },
        running: concludes ? { on, always: { guard: 'finished', target: 'done' } } : { on },
        ...(concludes ? { done: { type: 'final' } } : {}),
      },
    });
}

function firstContext(name: string, { protocol, options, state = {} }: AnyParts, input: StartInput): HandlerContext {
  const { self, incarnation, config } = input;
  const sections = [protocol.section && config[protocol.name], options && config[name]];
  const known = (config['known'] ?? {}) as HandlerContext['known'];
  return {
    self,
    incarnation,
    known,
    options: Object.assign({}, ...sections),
    state,
    periods: {},
    saving: {},
    finished: false,
  };
}

/** What each event does in the state `running`. */
function* handlesOf(
  parts: AnyParts,
  timers: RoleFacts['timers'],
): Generator<readonly [type: string, handler: string, handle: Handle]> {
  const on = (parts.on ?? {}) as unknown as Readonly<
    Record<string, (given: object, node: RoleNode<RoleTypes>) => unknown>
  >;
  for (const [type, handler] of Object.entries(on)) {
    if (Object.hasOwn(parts.protocol.fields.messages, type)) {
      // Without its kind, a message can be passed on as the fields of another one or of an observation.
      yield [type, type, (node, { message }) => handler(frozen(without(message as ValueMap, 'kind'), type), node)];
    } else if (!diskEvents.includes(type)) {
      yield [type, type, (node, event) => handler(event, node)];
    }
  }
  for (const type of parts.disk === undefined ? [] : diskEvents) {
    const endSave: Handle = (node, { key, ticket, reason }, step) => {
      const { saving, finished } = step.state;
      const pending = saving[ticket as string];
      if (pending === undefined) return undefined;
      step.set({ saving: without(saving, ticket as string) });
      if (type === 'saved') step.issue(...pending.commands);
      if (finished) return undefined;
      return on[type]?.({ key, value: pending.value, ...(reason === undefined ? {} : { reason }) }, node);
    };
    yield [type, type, endSave];
  }
  for (const [timer, id] of timers) {
    const fire: Handle = (node, _, step) => {
      const { periods } = step.state;
      if (Object.hasOwn(periods, timer)) step.arm(id, periods[timer]!);
      return parts.timers![timer]!(node);
    };
    yield [id, timer, fire];
  }
}

const { action } = stepActions(
  (context: HandlerContext, event: AnyEvent): HandlerStep => new Step({ ...context }, event),
);

function actionOf(facts: RoleFacts, handler: string, handle: Handle): RoleAction<HandlerContext, AnyEvent> {
  return action((step, event) => {
    const context = step.state;
    // After `finish` a node only waits for its saves.
    if (context.finished && !diskEvents.includes(event.type)) return;
    // Bytes cannot be frozen, so each step gets its own.
    step.set({ state: facts.keep(context.state, 'state') });
    let returned: unknown;
    try {
      returned = handle(nodeOf(facts, step, event), event, step);
    } catch (error) {
      throw explained(error, 'give new values to set({ … }) and send');
    }
    if (isPromise(returned)) throw asyncHandler(handler, facts.owner);
    if (typeof returned === 'object' && returned !== null && !Array.isArray(returned) && !('thenSend' in returned)) {
      throw new Error(
        `the handler "${handler}" returns an object, which has no effect: call set, send or observe of its node`,
      );
    }
    if (context.finished) for (const timer of facts.timers.keys()) cancelTimer(facts, step, timer);
  });
}
