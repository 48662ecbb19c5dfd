/**
 * The key `resolved`, which holds the defaults that a training began with, so that an upgrade does not change them.
 *
 * Orrery writes it into a deployed scenario and into a submitted one. For other stored files, beginning.ts adds it in
 * memory. A key that the scenario writes always counts before a kept value.
 */
import * as Result from 'effect/Result';
import * as Schema from 'effect/Schema';
import * as Parser from 'effect/SchemaParser';
import type { SectionDefinition } from '../../authoring/protocols/define.ts';
import type { DefaultsInput } from '../../authoring/protocols/sections/section-defaults.ts';
import { sha256Pure } from '../../crypto/digest.ts';
import { assert } from '../../kernel/assert.ts';
import { encode, type Value, type ValueMap } from '../../kernel/codec.ts';
import { omitKeys } from '../../kernel/collections/maps.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { isModulePath } from '../../kernel/user-code/modules.ts';
import { isRecord } from '../../kernel/values/rich-values.ts';
import type { Registry } from '../registry.ts';
import { decodeStrictly } from '../text/schema-problems.ts';
import { nodeAt, plainValue, type SourceNode } from '../text/source.ts';
import { youngerKey } from '../top-level-keys.ts';
import { Edition } from './edition.ts';

export const KeptDefaults = Schema.Struct({
  edition: Schema.optionalKey(Edition).annotateKey({
    description: 'Set if the training began with the defaults of this edition, under Orrery 0.5.0 or earlier.',
  }),
  settings: Schema.optionalKey(Schema.String).annotateKey({
    description: 'A digest of the nodes, the network and the sections. The values apply as long as those are the same.',
  }),
  values: Schema.optionalKey(Schema.Record(Schema.String, Schema.Record(Schema.String, Schema.Unknown))).annotateKey({
    description: 'By section, the values of the keys that the scenario leaves out.',
  }),
}).annotate({ description: 'Written by Orrery: the defaults that a deployed or submitted training began with.' });

export type KeptDefaults = {
  readonly edition?: number;
  readonly settings?: string;
  readonly values?: Readonly<Record<string, ValueMap>>;
};

function wordsAt(root: SourceNode, key: string): ValueMap {
  const node = nodeAt(root, [key]);
  return node?.kind === 'map' ? (plainValue(node) as ValueMap) : {};
}

/**
 * A digest of the written keys on which defaults depend. If one of them changes, the defaults are chosen anew, so that
 * the training is the one that a simulation of the changed scenario shows.
 */
export function digestSettings(root: SourceNode, registry: Registry): string {
  const sectionKeys = [...registry.sections.values()].flatMap(({ key, topLevel = {} }) => [
    key,
    ...Object.keys(topLevel),
  ]);
  const settings = ['nodes', 'network', youngerKey('carry', registry), ...sectionKeys].flatMap((key) => {
    const node = nodeAt(root, [key]);
    return node === undefined ? [] : [[key, plainValue(node)]];
  });
  return toHex(sha256Pure(encode(Object.fromEntries(settings)))).slice(0, 16);
}

/** A decoded section as a file writes it. */
export function encodeSection({ key, schema }: SectionDefinition, section: ValueMap): ValueMap {
  const encoded = Parser.encodeUnknownResult(schema)(section);
  assert(Result.isSuccess(encoded), `the section "${key}" has no words`);
  return encoded.success as ValueMap;
}

/** The values of `whole` at the keys that `written` lacks, at any depth. */
export function listUnwritten(whole: ValueMap, written: ValueMap): ValueMap {
  const entries = Object.entries(whole).flatMap(([key, value]): [string, Value][] => {
    if (!Object.hasOwn(written, key)) return [[key, value]];
    const below = written[key];
    const unwritten = isRecord(value) && isRecord(below) ? listUnwritten(value, below) : {};
    return Object.keys(unwritten).length > 0 ? [[key, unwritten]] : [];
  });
  return Object.fromEntries(entries);
}

/** The `values` of a scenario whose decoded `sections` have their defaults. */
export function listDefaults(
  sections: Readonly<Record<string, ValueMap>>,
  root: SourceNode,
  registry: Registry,
): Record<string, ValueMap> {
  const entries = Object.entries(sections).map(([key, section]) => {
    const definition = registry.sections.get(key)!;
    const words = omitKeys(encodeSection(definition, section), Object.keys(definition.topLevel ?? {}));
    return [key, listUnwritten(words, wordsAt(root, key))];
  });
  return Object.fromEntries(entries);
}

/** Adds values under those that are written, at any depth. */
function mergeUnder(written: ValueMap, values: ValueMap): ValueMap {
  const merged = Object.entries(written).map(([key, value]) => {
    const below = values[key];
    return [key, isRecord(value) && isRecord(below) ? mergeUnder(value, below) : value];
  });
  return { ...values, ...Object.fromEntries(merged) };
}

/** `whole` with only the keys that `wanted` has, at any depth. */
export function keepKeysOf(wanted: ValueMap, whole: ValueMap): ValueMap {
  const entries = Object.entries(whole).flatMap(([key, value]): [string, Value][] => {
    if (!Object.hasOwn(wanted, key)) return [];
    const below = wanted[key];
    return [[key, isRecord(value) && isRecord(below) ? keepKeysOf(below, value) : value]];
  });
  return Object.fromEntries(entries);
}

function hasText(value: Value | undefined, isWanted: (text: string) => boolean): boolean {
  if (typeof value === 'string') return isWanted(value);
  const parts = Array.isArray(value) || isRecord(value) ? Object.values(value) : [];
  return parts.some((part) => hasText(part, isWanted));
}

function hasPath(words: Value | undefined, [key, ...rest]: readonly string[]): boolean {
  return key === undefined || (isRecord(words) && Object.hasOwn(words, key) && hasPath(words[key], rest));
}

/** A decoded section, with what it needs to get its defaults. */
export interface UndecidedSection {
  readonly definition: SectionDefinition;
  readonly section: ValueMap;
  /** The scenario's tree, which has the section's written keys. */
  readonly root: SourceNode;
  readonly input: DefaultsInput;
}

/**
 * Gives a section the kept `values` for its unwritten keys, and no default besides: an optional key that the training
 * began without stays absent. Returns why the values do not fit, if they do not. Throws `SectionRefused`.
 */
export function applyKeptValues(
  { definition, section, root, input }: UndecidedSection,
  values: ValueMap,
): { readonly ok: true; readonly section: ValueMap } | { readonly ok: false; readonly reason: string } {
  const { key, schema, topLevel = {}, withDefaults = (plain) => plain } = definition;
  // A site's owner approves the code that the written keys name, so a kept value must not add a module or a command.
  const today = withDefaults(section, input);
  const written = wordsAt(root, key);
  const added = listUnwritten(values, written);
  const codeKey = Object.keys(added).find((name) => hasText(added[name], name in today ? isModulePath : () => true));
  if (codeKey !== undefined) return { ok: false, reason: `${codeKey} is no default: write it under ${key} itself` };

  const decoded = decodeStrictly(schema, mergeUnder(written, values), [key]);
  if (decoded.kind !== 'decoded') {
    const { path, message } = decoded.problems[0]!;
    return { ok: false, reason: `${path.join('.')}: ${message}` };
  }

  const lifted = Object.entries(section).filter(([name]) => Object.hasOwn(topLevel, name));
  const kept = { ...(decoded.value as ValueMap), ...Object.fromEntries(lifted) };
  const isWritten = (path: readonly string[]): boolean => input.isWritten(path) || hasPath({ [key]: values }, path);
  // A written value may still need its completion, as `rate: auto` does. A kept value is final.
  const completed = keepKeysOf(kept, withDefaults(kept, { ...input, isWritten }));
  return { ok: true, section: mergeUnder(keepKeysOf(values, kept), completed) };
}
