/**
 * A model from a user's file, built with its parameters.
 *
 * The file's default export comes from `defineModel`. Errors in the file or in a parameter are returned as messages,
 * not thrown.
 */
import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { defaultsOf, type ModelDefinition, type Parameter, type ParameterValues } from '../../checker/model-file.ts';
import type { Model } from '../../checker/model.ts';
import { printable } from '../../kernel/text/plain-words.ts';
import { labelUserLogs } from '../../platform/user-logs.ts';
import { nearestWord } from '../../scenario/nearest-word.ts';
import { resolveOrreryImports } from '../../scenario/roles/orrery-imports.ts';

/** A model, and the values that it was built with. */
export interface LoadedModel {
  readonly kind: 'loaded';
  readonly model: Model<unknown, unknown>;
  readonly values: Readonly<Record<string, number | boolean | string>>;
  /** Makes a new instance of the model, as another process would. */
  readonly rebuild?: () => Model<unknown, unknown>;
}

export type RefusedModel = { readonly kind: 'refused'; readonly name: string; readonly messages: readonly string[] };

export type ModelLoaded = Required<LoadedModel> | RefusedModel;

/** Loads the model of `file`, with `NAME=VALUE` for each parameter that is set. */
export async function loadModel(file: string, sets: readonly string[]): Promise<ModelLoaded> {
  labelUserLogs();
  const definition = await importDefinition(file);
  if (typeof definition === 'string') {
    return { kind: 'refused', name: '-', messages: [printable(`${file} ${definition}`)] };
  }
  const values = defaultsOf(definition.parameters);
  const messages = sets.flatMap((set) => setValue(definition.parameters, values, set)).map(printable);
  if (messages.length > 0) return { kind: 'refused', name: definition.name, messages };
  try {
    const rebuild = () => definition.build(values as ParameterValues<typeof definition.parameters>);
    return { kind: 'loaded', model: rebuild(), values, rebuild };
  } catch (error) {
    const given = valuesText(values);
    const message = `${file} cannot be built${given && ` with ${given}`}: ${firstLine(error)}`;
    return { kind: 'refused', name: definition.name, messages: [printable(message)] };
  }
}

/** `managers=5 faults=true`; empty without parameters. */
export function valuesText(values: LoadedModel['values']): string {
  return Object.entries(values)
    .map(([name, value]) => `${name}=${String(value)}`)
    .join(' ');
}

/** The definition of a file, or what is wrong with the file, as the end of a sentence. */
async function importDefinition(file: string): Promise<ModelDefinition | string> {
  const path = resolve(file);
  const found = await stat(path).catch(() => undefined);
  if (found === undefined) return 'does not exist';
  if (!found.isFile()) return 'is not a file: name the file that exports the model';
  let module: { readonly default?: unknown };
  try {
    resolveOrreryImports();
    module = (await import(pathToFileURL(path).href)) as typeof module;
  } catch (error) {
    return `cannot be imported: ${firstLine(error)}`;
  }
  const exported = module.default;
  const isDefinition =
    typeof exported === 'object' && exported !== null && 'kind' in exported && exported.kind === 'orrery-model';
  return isDefinition ? (exported as ModelDefinition) : 'has no model: its default export must come from defineModel';
}

/** A user's own file may throw anything; its first line says enough for one message. */
function firstLine(error: unknown): string {
  return (error instanceof Error ? error.message : String(error)).split('\n')[0]!;
}

/** Puts one `NAME=VALUE` into the values; returns what is wrong with it. */
function setValue(
  parameters: ModelDefinition['parameters'],
  values: Record<string, number | boolean | string>,
  set: string,
): readonly string[] {
  const equals = set.indexOf('=');
  if (equals < 1) return [`--set ${set}: expected NAME=VALUE`];
  const name = set.slice(0, equals);
  const text = set.slice(equals + 1);
  const parameter = Object.hasOwn(parameters, name) ? parameters[name] : undefined;
  if (parameter === undefined) {
    const nearest = nearestWord(name, Object.keys(parameters));
    const known = Object.keys(parameters).join(', ') || 'none';
    const hint = nearest === undefined ? `there are: ${known}` : `did you mean "${nearest}"?`;
    return [`--set ${set}: the model has no parameter "${name}"; ${hint}`];
  }
  const value = parseValue(parameter, text);
  if (value === undefined) return [`--set ${set}: ${name} is ${describeAllowedValues(parameter)}`];
  values[name] = value;
  return [];
}

function parseValue(parameter: Parameter, text: string): number | boolean | string | undefined {
  if ('oneOf' in parameter) return parameter.oneOf.includes(text) ? text : undefined;
  if ('min' in parameter) {
    const value = /^-?\d{1,15}$/u.test(text) ? Number(text) : Number.NaN;
    return value >= parameter.min && value <= parameter.max ? value : undefined;
  }
  // Node checks no types, so a word or a number may come without its range.
  if (typeof parameter.default === 'string') return text;
  if (typeof parameter.default === 'number') return /^-?\d{1,15}(?:\.\d+)?$/u.test(text) ? Number(text) : undefined;
  return text === 'true' ? true : text === 'false' ? false : undefined;
}

function describeAllowedValues(parameter: Parameter): string {
  if ('oneOf' in parameter) return `one of ${parameter.oneOf.join(', ')}`;
  if ('min' in parameter) return `a whole number from ${parameter.min} to ${parameter.max}`;
  return typeof parameter.default === 'number' ? 'a number' : 'true or false';
}
