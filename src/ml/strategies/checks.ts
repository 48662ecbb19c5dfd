/**
 * Checks a strategy's definition and all that its functions return. Each mistake becomes one `TaskRefused` that names
 * its place.
 */
import { TaskRefused } from '../../kernel/node/tasks.ts';
import { printable } from '../../kernel/text/plain-words.ts';
import { asyncMistake, isPromise } from '../../kernel/user-code/user-calls.ts';
import { isBounded } from '../compression/workspace.ts';
import { optimizerNames } from '../training/optimizer.ts';
import type { StrategyDefinition, StrategyTensor } from './definition.ts';
import { hasTwoFunctions } from './two-functions.ts';

/** Maximum number of state vectors of a strategy, on the server and on a worker each. */
export const stateVectorsMax = 8;

type Fields = Readonly<Record<string, unknown>>;

const isList = (value: unknown): value is ArrayLike<unknown> =>
  Array.isArray(value) || value instanceof Float32Array || value instanceof Float64Array;
const isMap = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !isList(value) && !isPromise(value);
const isFromZero = (value: unknown): value is number => Number.isFinite(value) && (value as number) >= 0;
const isOption = (value: unknown): boolean => Number.isFinite(isMap(value) ? value['default'] : value);

function described(value: unknown): string {
  if (isPromise(value)) return 'a promise';
  if (typeof value === 'function') return 'a function';
  if (typeof value === 'string') return `"${printable(value.slice(0, 40))}"`;
  if (isList(value)) return `a list of ${value.length}`;
  return isMap(value) ? 'an object' : String(value);
}

type Part = readonly [expected: string, accepts: (value: unknown, definition: Fields) => boolean];

const aFunction: Part = ['a function', (value) => typeof value === 'function'];
const names: Part = [
  `a list of at most ${stateVectorsMax} different names`,
  (value) =>
    Array.isArray(value) &&
    value.length <= stateVectorsMax &&
    value.every((name, place) => typeof name === 'string' && value.indexOf(name) === place),
];
const parts: Readonly<Record<keyof StrategyDefinition, Part>> = {
  options: [
    'a number or { default, min, max } under each name',
    (value) => isMap(value) && Object.values(value).every(isOption),
  ],
  serverRate: ['a number from 0', isFromZero],
  serverState: names,
  broadcast: [
    'one of the names in serverState',
    (value, { serverState }) => Array.isArray(serverState) && serverState.includes(value),
  ],
  workerState: names,
  reports: [
    'false, or true beside afterTraining',
    (value, { afterTraining }) => value === false || (value === true && !!afterTraining),
  ],
  optimizer: [optimizerNames.join(', '), (value) => optimizerNames.some((name) => name === value)],
  personal: aFunction,
  beforeTraining: aFunction,
  afterTraining: aFunction,
  serverStep: aFunction,
};

/** The strategy that a user's file exports by default. */
export function definitionIn(name: string, exports: Fields): StrategyDefinition {
  const definition = exports['default'];
  if (!isMap(definition)) {
    throw new TaskRefused(
      `strategy ${name}: its default export is ${described(definition)}; write "export default defineStrategy({ … })"`,
    );
  }
  // declarations.ts checks the other parts of a strategy of two functions.
  const checked = hasTwoFunctions(definition) ? { options: definition.options } : definition;
  for (const [key, value] of Object.entries(checked)) {
    if (!Object.hasOwn(parts, key)) {
      throw new TaskRefused(
        `strategy ${name}: ${described(key)} is not part of a strategy; expected local or combine, or ${Object.keys(parts).join(', ')}`,
      );
    }
    const [expected, accepts] = parts[key as keyof StrategyDefinition];
    if (value === undefined || accepts(value, definition)) continue;
    throw new TaskRefused(`strategy ${name}: ${key} is ${described(value)}; expected ${expected}`);
  }
  return definition;
}

/** Calls a function of a strategy, and turns an exception into `TaskRefused` with `place` as the message prefix. */
export function guarded<Result>(place: string, call: () => Result): Result {
  let result: Result;
  try {
    result = call();
  } catch (error) {
    throw new TaskRefused(
      `${place} threw ${error instanceof Error ? printable(`${error.name}: ${error.message}`) : described(error)}`,
    );
  }
  if (isPromise(result)) throw new TaskRefused(asyncMistake(place).message);
  return result;
}

/** What one function of a strategy returned, checked field by field as it is read. */
export class Answer {
  readonly #place: string;
  readonly #tensors: readonly StrategyTensor[];
  readonly #fields: Fields;

  constructor(place: string, tensors: readonly StrategyTensor[], keys: readonly string[], call: () => unknown) {
    this.#place = place;
    this.#tensors = tensors;
    const answer = guarded(place, call);
    this.#fields = this.#map(answer, keys, '');
  }

  has(key: string): boolean {
    return this.#fields[key] !== undefined;
  }

  numberFromZero(key: string): number {
    const value = this.#fields[key];
    return isFromZero(value) ? value : this.#refuse(`${described(value)} as ${key}`, 'a finite number from 0');
  }

  /** A copy of a field, or of `otherwise` where it is absent, whose numbers are all below `bound` in magnitude. */
  vector(key: string, otherwise?: Float32Array, bound: number = Infinity): Float32Array {
    return this.#vector(this.#fields[key] ?? otherwise, key, bound);
  }

  /** The next state in the order of its names. A vector that is not returned stays as the function left it. */
  state(order: readonly string[], given: Readonly<Record<string, Float32Array>>): Float32Array[] {
    const returned = this.#map(this.#fields['state'] ?? {}, order, ' as state');
    return order.map((name) => this.#vector(returned[name] ?? given[name], `state.${name}`, Infinity));
  }

  #map(value: unknown, keys: readonly string[], role: string): Fields {
    const expected = keys.length === 0 ? 'none, since it declares none' : `{ ${keys.join(', ')} }`;
    if (!isMap(value)) return this.#refuse(`${described(value)}${role}`, expected);
    const unknown = Object.keys(value).find((key) => !keys.includes(key));
    return unknown === undefined ? value : this.#refuse(`the key ${described(unknown)}${role}`, expected);
  }

  #vector(value: unknown, what: string, bound: number): Float32Array {
    const count = this.#tensors.reduce((sum, { length }) => sum + length, 0);
    if (!isList(value) || value.length !== count) {
      return this.#refuse(`${described(value)} as ${what}`, `${count} numbers, one for each parameter of the model`);
    }
    if (value instanceof Float32Array && isBounded(value, bound)) return value.slice();
    const vector = new Float32Array(count);
    for (let index = 0; index < count; index += 1) {
      const number = value[index];
      vector[index] = typeof number === 'number' ? number : Number.NaN;
      if (!(Math.abs(vector[index]!) < bound)) this.#refuseNumber(number, what, index, bound);
    }
    return vector;
  }

  #refuseNumber(number: unknown, what: string, index: number, bound: number): never {
    const { name } = this.#tensors.findLast(({ offset }) => offset <= index)!;
    const isTooLarge = Number.isFinite(number) && bound < Infinity;
    const expected = isTooLarge
      ? `a number within ±${bound}: lower the learning rate, or scale the vector`
      : 'a finite float32 number';
    return this.#refuse(`${described(number)} in ${what}[${index}] (${name})`, expected);
  }

  #refuse(found: string, expected: string): never {
    throw new TaskRefused(`${this.#place} returned ${found}; expected ${expected}`);
  }
}
