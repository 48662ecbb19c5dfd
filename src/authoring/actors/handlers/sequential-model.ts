/** A user's description of what a role's operations do when they come one after another. */
import { isObject, UserMistake, describeValue } from '../../../kernel/user-code/user-calls.ts';
import type { RoleDefinition } from '../role-definition.ts';
import type { InputOf, OperationNameOf, ResultOf } from './role-types.ts';

type Returned<Result> = null extends Result ? Result | undefined | void : Result;

/** The argument of `sequentialModel`. `Name` are the operations that it describes. */
export interface SequentialModelParts<Role, State, Name extends OperationNameOf<Role>, Unchecked extends string> {
  /** The state before any call: an object, array, Map or Set of ordinary values. */
  readonly state: State;
  /** Each function changes the state in place, and returns the right result. Nothing counts as null. */
  readonly apply: {
    readonly [One in Name]: (
      input: InputOf<Role, One>,
      state: NoInfer<State>,
    ) => One extends NoInfer<Unchecked> ? unknown : Returned<ResultOf<Role, One>>;
  };
  /** The key of a call, if calls with different keys do not affect each other. Each key then has its own state. */
  readonly partition?: (input: NoInfer<{ [One in Name]: InputOf<Role, One> }[Name]>, name: NoInfer<Name>) => unknown;
  /** Operations whose results are not judged, such as one that returns an index of a log. */
  readonly unchecked?: readonly Unchecked[];
  /** Operations that replace the whole state of their key without looking at it. They make the search far shorter. */
  readonly overwrites?: readonly NoInfer<Name>[];
}

/** The result of `sequentialModel`. */
export interface SequentialModel {
  readonly isSequentialModel: true;
  readonly state: object;
  readonly apply: Readonly<Record<string, (input: never, state: never) => unknown>>;
  readonly partition?: (input: never, name: never) => unknown;
  readonly unchecked?: readonly string[];
  readonly overwrites?: readonly string[];
}

const partNames = ['state', 'apply', 'partition', 'unchecked', 'overwrites'];

/**
 * What the operations of a role do on a single copy of its data, for `always: linearizable`. A scenario names the file
 * that exports it, as `linearizable: ./model.ts`.
 *
 * @example
 * ```ts
 * import { Count, role, sequentialModel } from 'orrery';
 * import { ping } from './ping.ts';
 *
 * const counter = role('counter', {
 *   protocol: ping,
 *   state: { total: 0 },
 *   operations: { add: { input: { amount: Count }, result: Count } },
 *   serve: {
 *     add({ amount }, node) {
 *       node.set({ total: node.state.total + amount });
 *       node.answer(node.call, node.state.total);
 *     },
 *   },
 * });
 *
 * export const sum = sequentialModel(counter, {
 *   state: { total: 0 },
 *   apply: { add: ({ amount }, state) => (state.total += amount) },
 * });
 * ```
 */
export function sequentialModel<
  Role extends RoleDefinition,
  State extends object,
  Name extends OperationNameOf<Role>,
  Unchecked extends OperationNameOf<Role> = never,
>(role: Role, parts: SequentialModelParts<Role, State, Name, Unchecked>): SequentialModel;
export function sequentialModel(
  role: RoleDefinition,
  parts: Omit<SequentialModel, 'isSequentialModel'>,
): SequentialModel {
  const mistake = mistakeIn(role, parts);
  if (mistake !== undefined) throw new UserMistake(`sequentialModel: ${mistake}`);
  return { ...parts, isSequentialModel: true };
}

function mistakeIn(role: RoleDefinition, parts: Omit<SequentialModel, 'isSequentialModel'>): string | undefined {
  if (role?.operations === undefined || !isObject(parts?.apply)) {
    return 'write sequentialModel(ROLE, { state, apply: { NAME(input, state) { … } } }), for a role with operations';
  }
  const { state, apply, partition, unchecked = [], overwrites = [] } = parts;
  const stray = Object.keys(parts).find((part) => !partNames.includes(part));
  if (stray !== undefined) return `there is no part "${stray}": expected one of ${partNames.join(', ')}`;
  if (!isObject(state)) return `\`state\` is ${describeValue(state)}: it is changed in place, so write { value: … }`;
  if (partition !== undefined && typeof partition !== 'function') return 'write `partition` as ({ key }) => key';
  const operations = Object.keys(role.operations);
  for (const [name, applied] of Object.entries(apply)) {
    if (!operations.includes(name)) return `${role.name} has no operation "${name}", but ${operations.join(', ')}`;
    if (typeof applied !== 'function') return `\`apply.${name}\` is ${describeValue(applied)}: write a function`;
  }
  const unknown = [...unchecked, ...overwrites].find((name) => !Object.hasOwn(apply, name));
  return unknown === undefined
    ? undefined
    : `\`unchecked\` or \`overwrites\` lists "${unknown}", which \`apply\` lacks`;
}
