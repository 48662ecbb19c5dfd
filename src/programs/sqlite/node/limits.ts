/** The option and the property `limits` of a `DatabaseSync`. */
import type { Connection } from '../connection.ts';
import type { Facade } from '../facade.ts';
import { nodeError, readArgument } from './arguments.ts';

/** In the order of their numbers for `sqlite3_limit`. */
const limitNames = `length sqlLength column exprDepth compoundSelect vdbeOp functionArg attach likePatternLength
  variableNumber triggerDepth`.split(/\s+/u);
const limitMax = 2 ** 31 - 1;
/** With this value, `sqlite3_limit` only reads. */
const unchanged = -1;

/** The arguments for `sqlite3_limit`, by the number of each limit. */
export function readLimits(given: Readonly<Record<string, unknown>> = {}): number[] {
  return limitNames.map((name) => {
    if (given[name] === undefined) return unchanged;
    const value = readArgument(given[name], `options.limits.${name}`, 'an integer');
    if (value < 0) throw nodeError('ERR_OUT_OF_RANGE', `The "options.limits.${name}" argument must be non-negative.`);
    return value;
  });
}

function readLimit(value: number): number {
  if (value !== Infinity && !Number.isInteger(value)) {
    throw nodeError('ERR_INVALID_ARG_TYPE', 'Limit value must be a non-negative integer or Infinity.');
  }
  if (value < 0) throw nodeError('ERR_OUT_OF_RANGE', 'Limit value must be non-negative.');
  return Math.min(value, limitMax);
}

/** Makes an object whose properties read and set the limits. */
export function makeLimits(facade: Facade, requireOpen: () => Connection): object {
  const limits = facade.runtime.realm.adopt({});
  for (const [number, name] of limitNames.entries()) {
    Object.defineProperty(limits, name, {
      get: facade.lend(name, () => requireOpen().call('sqlite3_limit', number, unchanged)),
      set: facade.lend(name, (_, [value]) => requireOpen().call('sqlite3_limit', number, readLimit(value!))),
      enumerable: true,
    });
  }
  return limits;
}
