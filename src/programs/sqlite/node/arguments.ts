/** The checks of arguments in node:sqlite, with its errors. */
import { types } from 'node:util';
import type { UserFunction } from '../functions.ts';

interface Kinds {
  'a boolean': boolean;
  'a string': string;
  'an integer': number;
  'a function': UserFunction;
  'an object': Record<string, unknown>;
  'a Uint8Array': Uint8Array;
}

const tests: Record<keyof Kinds, (value: unknown) => boolean> = {
  'a boolean': (value) => typeof value === 'boolean',
  'a string': (value) => typeof value === 'string',
  'an integer': (value) => typeof value === 'number' && (value | 0) === value,
  'a function': (value) => typeof value === 'function',
  'an object': (value) => Object(value) === value,
  'a Uint8Array': types.isUint8Array,
};

const errorClasses = {
  ERR_CONSTRUCT_CALL_REQUIRED: TypeError,
  ERR_ILLEGAL_CONSTRUCTOR: Error,
  ERR_INVALID_ARG_TYPE: TypeError,
  ERR_INVALID_ARG_VALUE: TypeError,
  ERR_INVALID_STATE: Error,
  ERR_INVALID_URL_SCHEME: TypeError,
  ERR_OUT_OF_RANGE: RangeError,
  ERR_SQLITE_ERROR: Error,
};

/** An error as Node's native code makes it. */
export const nodeError = (code: keyof typeof errorClasses, message: string): Error =>
  Object.assign(new errorClasses[code](message), { code });

/** Throws ERR_INVALID_STATE unless `holds`. */
export function requireState(holds: boolean, message: string): asserts holds {
  if (!holds) throw nodeError('ERR_INVALID_STATE', message);
}

/** The error for an argument of the wrong type. */
export const wrongType = (name: string, kind: string): Error =>
  nodeError('ERR_INVALID_ARG_TYPE', `The "${name}" argument must be ${kind}.`);

/** Gives an argument if it is of that kind, and throws otherwise. */
export function readArgument<Kind extends keyof Kinds>(value: unknown, name: string, kind: Kind): Kinds[Kind] {
  if (!tests[kind](value)) throw wrongType(name, kind);
  return value as Kinds[Kind];
}

/** Gives an option, or undefined if it is absent. */
export type OptionReader = <Kind extends keyof Kinds>(name: string, kind: Kind) => Kinds[Kind] | undefined;

/** Makes the reader of an argument `options`, which may be left out. */
export function readOptions(given: unknown = {}): OptionReader {
  const options = readArgument(given, 'options', 'an object');
  return (name, kind) => {
    const value = options[name];
    return value === undefined ? undefined : readArgument(value, `options.${name}`, kind);
  };
}

/** The location of a database. SQLite itself reads a `file:` URL. */
export function readPath(given: unknown, name: string): string {
  const href = (given as { href?: unknown } | null | undefined)?.href;
  const path = types.isUint8Array(given) ? Buffer.from(given).toString() : (href ?? given);
  if (typeof path !== 'string' || path.includes('\0')) {
    throw wrongType(name, 'a string, Uint8Array, or URL without null bytes');
  }
  if (href !== undefined && !path.startsWith('file:')) {
    throw nodeError('ERR_INVALID_URL_SCHEME', 'The URL must be of scheme file:');
  }
  return path;
}
