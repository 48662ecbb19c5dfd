/**
 * How a file says that it is a model: its default export comes from `defineModel`.
 *
 * A model has parameters, such as how many managers there are; they are declared with their defaults
 * and ranges, so that a command line can set them and a mistake gets a clear message. This file loads
 * nothing and explores nothing.
 */
import { assert } from '../kernel/assert.ts';
import { anObject, callUser } from '../kernel/user-code/user-calls.ts';
import { checkedModel } from './checked-model.ts';
import type { Model } from './model.ts';

/** A number, a switch or a word that a model can be built with. */
export type Parameter =
  | { readonly about: string; readonly default: number; readonly min: number; readonly max: number }
  | { readonly about: string; readonly default: boolean }
  | { readonly about: string; readonly default: string; readonly oneOf: readonly string[] };

export type Parameters = Readonly<Record<string, Parameter>>;

/** The values of declared parameters. */
export type ParameterValues<Declared extends Parameters> = {
  readonly [Name in keyof Declared]: Declared[Name]['default'] extends number
    ? number
    : Declared[Name]['default'] extends boolean
      ? boolean
      : string;
};

/** What `defineModel` returns: a model that is not yet built with the values of its parameters. */
export interface ModelDefinition<State = unknown, Action = unknown, Declared extends Parameters = Parameters> {
  readonly kind: 'orrery-model';
  readonly name: string;
  readonly about: string;
  readonly parameters: Declared;
  build(values: ParameterValues<Declared>): Model<State, Action>;
}

/** What `defineModel` is given. */
export interface ModelDeclaration<State, Action, Declared extends Parameters> {
  /** Lower-case words joined by hyphens. */
  readonly name: string;
  readonly about: string;
  readonly parameters: Declared;
  /** The model of these values. Name and about come from here; the rest is the model's own. */
  build(values: ParameterValues<Declared>): Omit<Model<State, Action>, 'name' | 'about'>;
}

/**
 * Defines a model, as the default export of a file for `orrery check`.
 *
 * @example
 * ```ts
 * import { defineModel } from 'orrery/checker';
 *
 * export default defineModel({
 *   name: 'clock',
 *   about: 'A hand moves by one or two hours.',
 *   parameters: { hours: { about: 'the hours of the dial', default: 12, min: 2, max: 24 } },
 *   build: ({ hours }) => ({
 *     init: () => [0],
 *     actions: () => [1, 2],
 *     next: (hour: number, move: number) => (hour + move) % hours,
 *     properties: [{ name: 'the hand stays on the dial', kind: 'always', holds: (hour: number) => hour < hours }],
 *     actionText: (move: number) => `${move} forward`,
 *   }),
 * });
 * ```
 */
export function defineModel<State, Action, const Declared extends Parameters>(
  declaration: ModelDeclaration<State, Action, Declared>,
): ModelDefinition<State, Action, Declared> {
  const { name, about } = declaration;
  // A model without parameters may leave them out.
  const parameters = { ...declaration.parameters };
  assert(
    /^[a-z][a-z0-9]*(?:-[a-z0-9]+)*$/u.test(name),
    `a model's name is lower-case words with hyphens, got "${name}"`,
  );
  return {
    kind: 'orrery-model',
    name,
    about,
    parameters,
    build: (values) => checkedModel({ ...callUser('`build`', () => declaration.build(values), anObject), name, about }),
  };
}

/** The values of parameters that are not set. */
export function defaultsOf(parameters: Parameters): Record<string, number | boolean | string> {
  return Object.fromEntries(Object.entries(parameters).map(([name, parameter]) => [name, parameter.default]));
}
