/** The types that follow from the parts of a role: its node, its operations and its observations. */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { RoleDefinition } from '../role-definition.ts';
import type { RoleNode, RoleTypes } from './node-types.ts';
import type { DataOf, SchemaFields, Kinds, None, Protocol } from './protocol.ts';
import type { TypeOfShape } from './shapes.ts';

/** One protocol, or several. */
export type Protocols = Protocol | readonly Protocol[];

type Intersection<Union> = (Union extends unknown ? (member: Union) => void : never) extends (all: infer All) => void
  ? All
  : never;

/** The `messages`, `observations` or `options` of one protocol, or of all in a list. */
export type FieldsIn<P extends Protocols, Table extends keyof Protocol['fields']> = P extends readonly Protocol[]
  ? Extract<Intersection<P[number]['fields'][Table]>, Protocol['fields'][Table]>
  : P extends Protocol
    ? P['fields'][Table]
    : never;

/**
 * What `role` returns: a definition whose type remembers the parts, for `NodeOf`, `InputOf`, `ResultOf` and
 * `ObservationOf`. Any role can be assigned to a variable that holds another role.
 */
export interface Role<_Parts = unknown> extends RoleDefinition {}

type PartsOf<Source> = Source extends Role<infer Parts> ? Parts : Source;
/** The part `Name` of a role or of its parts, or `Absent` if there is no such part that fits `Bound`. */
export type DeclaredPart<Source, Name extends string, Bound, Absent> =
  PartsOf<Source> extends { readonly [_ in Name]: infer Given extends Bound } ? Given : Absent;
type ProtocolsOf<Source> = DeclaredPart<Source, 'protocol', Protocols, Protocol>;

/**
 * A separate interface is compared by its members, so a node with certain timers fits a node type that allows any
 * timer.
 */
interface HelperNode<T extends RoleTypes> extends RoleNode<T> {
  readonly self: RoleNode<T>['self'];
}

/**
 * The type of `node`, for helper functions. Give it an object with the parts that are no handlers, which the role then
 * spreads: `NodeOf<typeof parts>`. `NodeOf<typeof store>` works too, unless a handler of that role is such a helper or
 * returns its value.
 */
export type NodeOf<Source extends RoleDefinition | { readonly protocol: Protocols }> = HelperNode<{
  messages: FieldsIn<ProtocolsOf<Source>, 'messages'>;
  observations: FieldsIn<ProtocolsOf<Source>, 'observations'>;
  options: DataOf<FieldsIn<ProtocolsOf<Source>, 'options'>> &
    DataOf<DeclaredPart<Source, 'options', SchemaFields, None>>;
  state: DeclaredPart<Source, 'state', object, None>;
  disk: DeclaredPart<Source, 'disk', object, None>;
  known: DeclaredPart<Source, 'knows', readonly string[], []>[number];
  timer: keyof DeclaredPart<Source, 'timers', object, Record<string, unknown>> & string;
  operations: DeclaredPart<Source, 'operations', object, None>;
  payloads: DeclaredPart<Source, 'payloads', object, None>;
}>;

export type InputIn<Operation> = Operation extends { readonly input: infer Input } ? TypeOfShape<Input> : None;
export type ResultIn<Operation, Undeclared = unknown> = Operation extends { readonly result: infer Result }
  ? TypeOfShape<Result>
  : Undeclared;

type OperationsOf<R> = DeclaredPart<R, 'operations', object, Record<string, unknown>>;

/** The names of a role's operations; any string for a role that `role` has not made. */
export type OperationNameOf<R> = keyof OperationsOf<R> & string;

/** The input of an operation: `InputOf<typeof store, 'put'>`. */
export type InputOf<R, Name extends OperationNameOf<R>> =
  string extends OperationNameOf<R> ? ValueMap : InputIn<OperationsOf<R>[Name]>;

type InputFieldsIn<Operation> = Operation extends { readonly input: infer Input }
  ? Input extends { readonly ast: unknown; readonly fields: infer Inner }
    ? Inner
    : Input
  : None;
type OmissibleIn<Given> = {
  [Key in keyof Given]: Given[Key] extends { readonly '~encoded.optionality': 'optional' } ? Key : never;
}[keyof Given];
type WithOptional<Input, Keys> = [Keys] extends [never] ? Input : Omit<Input, Keys & keyof Input> & Partial<Input>;

/** The input as a caller gives it: a field with a default may be left out. */
export type GivenInputOf<R, Name extends OperationNameOf<R>> =
  string extends OperationNameOf<R>
    ? ValueMap
    : WithOptional<InputOf<R, Name>, OmissibleIn<InputFieldsIn<OperationsOf<R>[Name]>>>;

/** The result of an operation: `ResultOf<typeof store, 'get'>`. */
export type ResultOf<R, Name extends OperationNameOf<R>> = ResultIn<OperationsOf<R>[Name], Value>;

type ObservationIn<Observations extends Kinds> = string extends keyof Observations
  ? { readonly kind: string; readonly data: ValueMap }
  : {
      [Kind in keyof Observations & string]: { readonly kind: Kind; readonly data: DataOf<Observations[Kind]> };
    }[keyof Observations & string];

/** The observations of a role, as a union of `{ kind, data }`. */
export type ObservationOf<R> = ObservationIn<FieldsIn<ProtocolsOf<R>, 'observations'>>;
