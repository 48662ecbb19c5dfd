/** Binds arguments as better-sqlite3 does: values and arrays fill each `?`, and one plain object fills the names. */
import type { Statement } from '../statement.ts';
import { toSqlValue } from '../values.ts';

function isPlain(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

function bindValue(statement: Statement, index: number | undefined, given: unknown): void {
  const value = toSqlValue(given ?? null);
  if (value === undefined) {
    if (typeof given === 'bigint') throw new RangeError('The bound string, buffer, or bigint is too big');
    throw new TypeError('SQLite3 can only bind numbers, strings, bigints, buffers, and null');
  }
  if (index === undefined) throw new RangeError('Too many parameter values were provided');
  statement.bind(index, value);
}

function bindNames(statement: Statement, values: object): void {
  for (const [index, name] of statement.parameterNames.entries()) {
    if (name === null) continue;
    const key = name.slice(1);
    if (!Object.hasOwn(values, key)) throw new RangeError(`Missing named parameter "${key}"`);
    bindValue(statement, index + 1, Reflect.get(values, key));
  }
}

/** Throws unless each parameter gets exactly one value. */
export function bindArguments(statement: Statement, given: readonly unknown[]): void {
  const unfilled = statement.parameterNames.flatMap((name, index) => (name === null ? [index + 1] : [])).toReversed();
  const hasNames = unfilled.length < statement.parameterNames.length;
  let hasObject = false;

  for (const argument of given) {
    const isObject = Object(argument) === argument && !ArrayBuffer.isView(argument);
    if (Array.isArray(argument)) {
      for (const value of argument) bindValue(statement, unfilled.pop(), value);
    } else if (isObject && isPlain(argument as object)) {
      if (hasObject) throw new TypeError('You cannot specify named parameters in two different objects');
      hasObject = true;
      bindNames(statement, argument as object);
    } else if (isObject && hasNames) throw new TypeError('Named parameters can only be passed within plain objects');
    else bindValue(statement, unfilled.pop(), argument);
  }

  if (hasNames && !hasObject) throw new TypeError('Missing named parameters');
  if (unfilled.length > 0) throw new RangeError('Too few parameter values were provided');
}
