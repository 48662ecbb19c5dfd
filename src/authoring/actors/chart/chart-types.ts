/** The types of a chart that `chart` makes. All of them follow from its protocols, its options and its context. */
import type { Value } from '../../../kernel/codec.ts';
import type { HostEvent, Stamp } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Property } from '../../../kernel/properties.ts';
import type { Step } from '../../../kernel/step.ts';
import type { DurationText, Frozen } from '../handlers/node-types.ts';
import type { DataArgument, DataOf, SchemaFields, Kinds, None, Protocol } from '../handlers/protocol.ts';
import type { RecordKey, RecordValue, RestoredDisk } from '../handlers/records.ts';
import type { FieldsIn, DeclaredPart, Protocols } from '../handlers/role-types.ts';
import type { JobEventsIn, JobRecordsIn } from '../jobs.ts';
import type { RoleDefinition } from '../role-definition.ts';

/** The types of one chart. */
export interface ChartTypes {
  readonly protocol: Protocols;
  readonly context: object;
  readonly disk: object;
  readonly options: SchemaFields;
  readonly known: string;
}

/** The fields that Orrery adds to the context of every chart. */
export interface NodeFacts<P extends Protocols, Options extends SchemaFields, Known extends string> {
  readonly self: NodeId;
  /** The nodes of each role that `knows` names, in id order. */
  readonly known: Readonly<Record<Known, readonly NodeId[]>>;
  /** The options of the role and of its protocols. */
  readonly options: DataOf<FieldsIn<P, 'options'>> & DataOf<Options>;
}

type FactsOf<T extends ChartTypes> = NodeFacts<T['protocol'], T['options'], T['known']>;
type ContextIn<T extends ChartTypes> = Frozen<T['context']> & FactsOf<T>;
type MessagesIn<T extends ChartTypes> = FieldsIn<T['protocol'], 'messages'>;
type ObservationsIn<T extends ChartTypes> = FieldsIn<T['protocol'], 'observations'>;

type MessageIn<Messages extends Kinds> = {
  [Kind in keyof Messages & string]: { readonly kind: Kind } & DataOf<Messages[Kind]>;
}[keyof Messages & string];

/** By type, the fields of each event that a chart may get, apart from the type and the stamp. */
type EventTable<T extends ChartTypes> = {
  readonly [Kind in keyof MessagesIn<T> & string]: {
    readonly from: NodeId;
    readonly message: { readonly kind: Kind } & DataOf<MessagesIn<T>[Kind]>;
  };
} & { readonly [Event in Exclude<HostEvent, { type: 'restored' }> as Event['type']]: Event } & {
  readonly restored: {
    readonly records: RestoredDisk<T['disk']> & JobRecordsIn<T['protocol']>;
    readonly damaged: readonly string[];
  };
} & JobEventsIn<T['protocol']>;

type EventIn<T extends ChartTypes, Type extends keyof EventTable<T> = keyof EventTable<T>> = {
  [One in Type]: Stamp & { readonly type: One } & EventTable<T>[One];
}[Type];

/** An event of which an action knows only the stamp, because many events can lead to that action. */
type AnyEvent = Stamp & { readonly type: string };

type Untyped = 'mono' | 'at' | 'dice' | 'reject' | 'vault' | 'answer' | 'decline';

/**
 * One step of a chart under way. An action reads and acts only through this object. It is the `Step` of the built-in
 * roles, with the types of the chart, and it checks each call.
 */
export interface ChartStep<T extends ChartTypes> extends Pick<Step<object>, Untyped> {
  /** The context with all changes so far. It is read-only. */
  readonly state: ContextIn<T>;
  readonly self: NodeId;
  readonly known: FactsOf<T>['known'];
  readonly options: FactsOf<T>['options'];
  /** Replaces some fields of the context. */
  set(changes: Partial<Frozen<T['context']>>): void;
  /** Sends a message to one node, or to each of a list. The message may be lost. */
  send(to: NodeId | readonly NodeId[], message: MessageIn<MessagesIn<T>>): void;
  /** Tells properties and the trace what has happened. */
  observe<Kind extends keyof ObservationsIn<T> & string>(
    kind: Kind,
    ...data: DataArgument<ObservationsIn<T>[Kind]>
  ): void;
  /** Writes a record of `disk`; null removes it. `saved` or `saveFailed` follows, with the same key and ticket. */
  save<Key extends RecordKey<T['disk']>>(key: Key, value: RecordValue<T['disk'], Key>, ticket?: string): void;
  /** Runs one of the role's `tasks`. `computed` or `computeFailed` follows, with the same key. */
  compute(task: string, key: string, input: Value | bigint | object): void;
}

type OneOrMore<Item> = Item | readonly Item[];

/** The result is `void` or `undefined`, and not `void` alone, which would accept a promise or a new context too. */
type Action<T extends ChartTypes, Event> = (step: ChartStep<T>, event: Event) => void | undefined;

type ContextAndEvent<T extends ChartTypes, Event> = { readonly context: ContextIn<T>; readonly event: Event };

/** A sibling of the state, a state within a sibling, a child (`.child`), or the state with an `id` (`#id`). */
type Target<Sibling extends string> = Sibling | `${Sibling}.${string}` | `.${string}` | `#${string}`;

interface Transition<T extends ChartTypes, Event, Sibling extends string> {
  readonly target?: Target<Sibling>;
  readonly guard?: (given: ContextAndEvent<T, Event>) => boolean;
  readonly actions?: OneOrMore<Action<T, Event>>;
  /** Whether a transition to its own state leaves and enters that state, which starts its timers again. */
  readonly reenter?: boolean;
  readonly description?: string;
}

type Transitions<T extends ChartTypes, Event, Sibling extends string> = OneOrMore<
  Target<Sibling> | Transition<T, Event, Sibling>
>;

/** What the root of a chart and each of its states have in common. */
interface Behaviour<T extends ChartTypes, Sibling extends string, Delay extends string> {
  readonly entry?: OneOrMore<Action<T, AnyEvent>>;
  readonly exit?: OneOrMore<Action<T, AnyEvent>>;
  readonly on?: { readonly [Type in keyof EventTable<T>]?: Transitions<T, EventIn<T, Type>, Sibling> } & {
    readonly '*'?: Transitions<T, EventIn<T>, Sibling>;
  };
  readonly always?: Transitions<T, AnyEvent, Sibling>;
  /** By delay: a number of milliseconds, as in xstate, or a name under `delays`. */
  readonly after?: { readonly [Name in Delay | number]?: Transitions<T, AnyEvent, Sibling> };
}

/** A state, with xstate's keys. */
export interface ChartStateConfig<T extends ChartTypes, Sibling extends string, Delay extends string> extends Behaviour<
  T,
  Sibling,
  Delay
> {
  readonly id?: string;
  readonly description?: string;
  readonly type?: 'parallel' | 'final';
  readonly initial?: string;
  readonly states?: Readonly<Record<string, ChartStateConfig<T, string, Delay>>>;
  readonly onDone?: Transitions<T, AnyEvent, Sibling>;
}

/** The parts of a chart from which its types follow. */
export interface ChartDeclarations<
  P extends Protocols,
  Context extends object,
  Disk extends object,
  Options extends SchemaFields,
  Known extends string,
> {
  /** What the role speaks: one protocol, or a list. */
  readonly protocol: P;
  /** The roles whose nodes this role finds in `known`. */
  readonly knows?: readonly Known[];
  /** What a scenario may set under the role's name. */
  readonly options?: Options;
  /** The values with which every start begins, or a function that makes them. A crash loses the context. */
  readonly context?: Context | ((node: NoInfer<NodeFacts<P, Options, Known>>) => Context);
  /**
   * The records that the role saves. Each has the value that `restored` has while the disk lacks the record, or
   * `records()`.
   */
  readonly disk?: Disk;
}

/** The parts of a chart that say what it does. */
export interface ChartBehaviour<T extends ChartTypes, State extends string, Delay extends string>
  extends
    Behaviour<T, never, NoInfer<Delay>>,
    Partial<Pick<RoleDefinition, 'about' | 'concludes' | 'tasks' | 'ticks' | 'adversaries'>> {
  readonly properties?: readonly Property[];
  /** By name, a delay for `after`: a text such as `'100ms'`, or microseconds, as a `Duration` option holds them. */
  readonly delays?: { readonly [Name in Delay]: (given: ContextAndEvent<T, AnyEvent>) => number | DurationText };
  readonly type?: 'parallel';
  readonly initial?: NoInfer<State>;
  // `NoInfer` around the whole state would hide from its actions the context that a function makes.
  readonly states: { readonly [Name in State]: ChartStateConfig<T, NoInfer<State>, NoInfer<Delay>> };
}

/** The type of the context, also if the context is given as a function. */
type ContextType<Context> = Context extends (...given: never[]) => infer Result ? Extract<Result, object> : Context;

type TypesIn<Source> = {
  protocol: DeclaredPart<Source, 'protocol', Protocols, Protocol>;
  context: ContextType<DeclaredPart<Source, 'context', object, None>>;
  disk: DeclaredPart<Source, 'disk', object, None>;
  options: DeclaredPart<Source, 'options', SchemaFields, None>;
  known: DeclaredPart<Source, 'knows', readonly string[], []>[number];
};

/**
 * The type of `step`, for actions that are written outside of their chart. Give it an object with the chart's
 * `protocol`, `knows`, `options`, `context` and `disk`, which the chart then spreads: `StepOf<typeof parts>`.
 */
export type StepOf<Source extends { readonly protocol: Protocols }> = ChartStep<TypesIn<Source>>;

/** The event of one type, for such actions: `EventOf<typeof parts, 'Ping'>`. */
export type EventOf<
  Source extends { readonly protocol: Protocols },
  Type extends keyof EventTable<TypesIn<Source>>,
> = EventIn<TypesIn<Source>, Type>;
