/** The values, parameters and results of node:sqlite. */
import { types } from 'node:util';
import type { Runtime } from '../../runtime/runtime.ts';
import { codes, SqliteFailure } from '../codes.ts';
import type { Statement } from '../statement.ts';
import { toSqlValue, type SqlValue } from '../values.ts';
import { nodeError, requireState } from './arguments.ts';

/** The options that a statement takes over from its database. */
export interface StatementOptions {
  readBigInts: boolean;
  returnArrays: boolean;
  allowBareNamedParameters: boolean;
  allowUnknownNamedParameters: boolean;
}

const withView = (value: unknown): unknown => (types.isAnyArrayBuffer(value) ? new Uint8Array(value) : value);

/** Converts a value of SQLite for the program. */
export function fromSqlValue({ realm }: Runtime, value: SqlValue, readsBigInts: boolean): unknown {
  if (typeof value !== 'bigint' || readsBigInts) return realm.adopt(value);
  if (Number.isSafeInteger(Number(value))) return Number(value);
  throw nodeError('ERR_OUT_OF_RANGE', `Value is too large to be represented as a JavaScript number: ${value}`);
}

/** Converts what a function of the program returned. */
export function toResult(given: unknown): SqlValue {
  const value = toSqlValue(withView(given ?? null));
  if (value !== undefined) return value;
  if (typeof given === 'bigint') throw new SqliteFailure(codes.error, 'BigInt value is too large for SQLite');
  if (types.isPromise(given)) {
    throw new SqliteFailure(codes.error, 'Asynchronous user-defined functions are not supported');
  }
  throw new SqliteFailure(codes.error, 'Returned JavaScript value cannot be converted to a SQLite value');
}

function bindValue(statement: Statement, index: number, given: unknown): void {
  if (typeof given === 'boolean') return statement.bind(index, BigInt(given));
  const value = given === undefined ? null : toSqlValue(withView(given));
  if (value !== undefined) return statement.bind(index, value);
  if (typeof given === 'bigint') throw nodeError('ERR_INVALID_ARG_VALUE', 'BigInt value is too large to bind.');
  throw nodeError('ERR_INVALID_ARG_TYPE', `Provided value cannot be bound to SQLite parameter ${index}.`);
}

/** The full names of parameters, by their names without the prefix. */
function mapBareNames({ parameterNames }: Statement): Map<string, string> {
  const names = new Map<string, string>();
  for (const name of parameterNames) {
    if (name === null) continue;
    const bare = name.slice(1);
    const conflict = `conflicting names '${names.get(bare)}' and '${name}'`;
    requireState(!names.has(bare), `Cannot create bare named parameter '${bare}' because of ${conflict}.`);
    names.set(bare, name);
  }
  return names;
}

function bindNames(statement: Statement, values: object, options: StatementOptions): void {
  const fullNames = options.allowBareNamedParameters ? mapBareNames(statement) : undefined;
  for (const key of Object.keys(values)) {
    const index = statement.parameterNames.indexOf(fullNames?.get(key) ?? key);
    if (index >= 0) bindValue(statement, index + 1, Reflect.get(values, key));
    else requireState(options.allowUnknownNamedParameters, `Unknown named parameter '${key}'`);
  }
}

/** An object in the first place fills the names, and the other arguments fill each `?`. The rest is NULL. */
export function bindArguments(statement: Statement, given: readonly unknown[], options: StatementOptions): void {
  const [first] = given;
  const hasNames = Object(first) === first && !ArrayBuffer.isView(first) && !types.isAnyArrayBuffer(first);
  statement.clearBindings();
  if (hasNames) bindNames(statement, first as object, options);

  let index = 0;
  for (const value of given.slice(hasNames ? 1 : 0)) {
    while (statement.parameterNames[index]?.startsWith('?') === false) index += 1;
    index += 1;
    bindValue(statement, index, value);
  }
}
