/** Functions, aggregates and window functions of SQL that a program defines. */
import { codes } from './codes.ts';
import type { Connection } from './connection.ts';
import { readValues, writeValue, type SqlValue } from './values.ts';
import type { Pointer } from './wasm.ts';

/** A function of a program. */
export type UserFunction = (...given: unknown[]) => unknown;

/** How a function is called, and how its module converts values. */
export interface Definition {
  readonly name: string;
  /** -1 for any number. */
  readonly argumentCount: number;
  readonly isDeterministic: boolean;
  readonly isDirectOnly: boolean;
  readonly toArgument: (value: SqlValue) => unknown;
  readonly toResult: (value: unknown) => SqlValue;
}

/** `start` is the first total, or makes it. With `inverse`, the aggregate is a window function too. */
export interface Aggregate {
  readonly start: unknown;
  readonly step: UserFunction;
  readonly inverse: UserFunction | undefined;
  readonly result: UserFunction | undefined;
}

const flags = { utf8: 1, deterministic: 0x800, directOnly: 0x80000 } as const;

function register(connection: Connection, creator: string, definition: Definition, callbacks: Pointer[]): void {
  const { name, argumentCount, isDeterministic, isDirectOnly } = definition;
  const mask = flags.utf8 | (isDeterministic ? flags.deterministic : 0) | (isDirectOnly ? flags.directOnly : 0);
  connection.check(connection.call(creator, name, argumentCount, mask, 0, ...callbacks, 0));
}

/** Makes the statement fail if `work` throws. */
function runGuarded(connection: Connection, context: Pointer, work: () => void): void {
  if (connection.guard(codes.error, work) !== codes.ok) connection.wasm.call('sqlite3_result_error', context, '', 0);
}

/** Defines a scalar function. */
export function defineFunction(connection: Connection, definition: Definition, compute: UserFunction): void {
  const { wasm } = connection;
  const call = wasm.addFunction('iii:', (context: Pointer, count: number, values: Pointer) => {
    runGuarded(connection, context, () => {
      const result = compute(...readValues(wasm, count, values).map(definition.toArgument));
      writeValue(wasm, 'result', [context], definition.toResult(result));
    });
  });
  register(connection, 'sqlite3_create_function_v2', definition, [call, 0, 0]);
}

/** Defines an aggregate. */
export function defineAggregate(connection: Connection, definition: Definition, aggregate: Aggregate): void {
  const { wasm } = connection;
  const { start, step, inverse, result } = aggregate;
  const groups = new Map<Pointer, { total: unknown; isWindow: boolean }>();
  const keyOf = (context: Pointer): Pointer => wasm.call('sqlite3_aggregate_context', context, 1);
  const groupOf = (context: Pointer): { total: unknown; isWindow: boolean } => {
    const key = keyOf(context);
    if (!groups.has(key)) groups.set(key, { total: typeof start === 'function' ? start() : start, isWindow: false });
    return groups.get(key)!;
  };

  const addFold = (fold: UserFunction): Pointer =>
    wasm.addFunction('iii:', (context: Pointer, count: number, values: Pointer) => {
      runGuarded(connection, context, () => {
        const group = groupOf(context);
        group.total = fold(group.total, ...readValues(wasm, count, values).map(definition.toArgument));
      });
    });

  const addResult = (isFinal: boolean): Pointer =>
    wasm.addFunction('i:', (context: Pointer) => {
      runGuarded(connection, context, () => {
        const group = groupOf(context);
        if (isFinal && group.isWindow) return;
        group.isWindow = !isFinal;
        writeValue(wasm, 'result', [context], definition.toResult(result ? result(group.total) : group.total));
      });
      if (isFinal) groups.delete(keyOf(context));
    });

  const windowCallbacks = inverse === undefined ? [0, 0] : [addResult(false), addFold(inverse)];
  register(connection, 'sqlite3_create_window_function', definition, [
    addFold(step),
    addResult(true),
    ...windowCallbacks,
  ]);
}
