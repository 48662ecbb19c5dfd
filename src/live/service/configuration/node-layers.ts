/**
 * Merges the settings of a node from a file, the environment and flags into one tree, in which every value
 * has its source position. Flags override the environment, which overrides the file.
 *
 * Paths in a file are relative to its folder, others to the working folder. The meaning of the values is
 * checked elsewhere.
 */
import { dirname, isAbsolute, join } from 'node:path';
import { nearestWord } from '../../../scenario/nearest-word.ts';
import type { Position, Problem } from '../../../scenario/problems.ts';
import type { SourceEntry, SourceNode } from '../../../scenario/text/source.ts';
import {
  configVariable,
  flagOf,
  nodeKeyNames,
  nodeKeys,
  variableOf,
  variablePrefix,
  type NodeKey,
  type NodeKeyName,
} from './node-keys.ts';

/** Flags as the command line parser returns them: texts, or lists of them where a flag may be repeated. */
export type NodeFlags = { readonly [name in NodeKeyName]?: string | readonly string[] | undefined };
export type Environment = Readonly<Record<string, string | undefined>>;

type Layer = ReadonlyMap<string, SourceEntry>;

/** The keys of a file, with paths relative to the working folder. */
export function fileLayer(root: Extract<SourceNode, { kind: 'map' }>, file: string): Layer {
  const entries = new Map(root.entries);
  for (const name of nodeKeyNames) {
    const entry = entries.get(name);
    if (nodeKeys[name].form !== 'path' || entry?.node.kind !== 'scalar') continue;
    const { value } = entry.node;
    if (typeof value !== 'string' || value === '' || isAbsolute(value)) continue;
    entries.set(name, { ...entry, node: { ...entry.node, value: join(dirname(file), value) } });
  }
  return entries;
}

/** The settings that flags give. If a flag for a single value is repeated, the last one counts. */
export function flagLayer(flags: NodeFlags): Layer {
  const entries = new Map<string, SourceEntry>();
  for (const name of nodeKeyNames) {
    const value = flags[name];
    if (value === undefined || value.length === 0) continue;
    const form = nodeKeys[name].form;
    const values = typeof value === 'string' ? [value] : value;
    entries.set(name, entryOf(isList(form) ? values : values.at(-1)!, form, { file: `--${flagOf(name)}` }));
  }
  return entries;
}

/** Reads a node's settings from environment variables. An empty variable, as from a line `NAME=`, counts as not set. */
export function environmentLayer(environment: Environment): Layer {
  const entries = new Map<string, SourceEntry>();
  for (const name of nodeKeyNames) {
    const text = environment[variableOf(name)]?.trim() ?? '';
    if (text === '') continue;
    const form = nodeKeys[name].form;
    const separator = form === 'addresses' ? /[\s,]+/u : /\s*\n\s*/u;
    const values = isList(form) ? text.split(separator).filter((part) => part !== '') : text;
    entries.set(name, entryOf(values, form, { file: variableOf(name) }));
  }
  return entries;
}

/**
 * Variables that Kubernetes sets in every pod when a service has the name orrery-node; they are not settings
 * of a node.
 */
const serviceVariable = /_SERVICE_(?:HOST|PORT)(?:_\w+)?$|_PORT(?:_\d+_(?:TCP|UDP)(?:_\w+)?)?$/u;

/** Variables with the prefix of node settings that name no setting: a misspelt setting must not be ignored silently. */
export function unknownVariables(environment: Environment): Problem[] {
  const known = [configVariable, ...nodeKeyNames.map(variableOf)];
  const asked = Object.keys(environment).filter(
    (name) => name.startsWith(variablePrefix) && environment[name] !== undefined,
  );
  return asked
    .filter((name) => !known.includes(name) && !serviceVariable.test(name))
    .sort()
    .map((name) => {
      const nearest = nearestWord(
        name.slice(variablePrefix.length),
        known.map((one) => one.slice(variablePrefix.length)),
      );
      const problem = { at: { file: name }, path: '', message: 'no node reads this variable' };
      return nearest === undefined ? problem : { ...problem, nearest: `${variablePrefix}${nearest}` };
    });
}

/**
 * Alternative ways to identify the node: `id` in a layer overrides `role` and `index` of earlier layers, and vice
 * versa.
 */
const sayWho: readonly string[] = ['id', 'role', 'index'];

/** Merges layers into one tree. Later layers take precedence, but add to the list `set`, which a deployment writes. */
export function joinLayers(layers: readonly Layer[], at: Position): SourceNode {
  const entries = new Map<string, SourceEntry>();
  for (const layer of layers) {
    if (layer.has('id')) for (const key of sayWho) entries.delete(key);
    if (layer.has('role') || layer.has('index')) entries.delete('id');
    for (const [key, entry] of layer) entries.set(key, key === 'set' ? appendEntry(entries.get(key), entry) : entry);
  }
  return { kind: 'map', at, entries };
}

function appendEntry(earlier: SourceEntry | undefined, later: SourceEntry): SourceEntry {
  if (earlier === undefined) return later;
  // A file may write a single value without brackets.
  const items = [earlier, later].flatMap(({ node }) => (node.kind === 'list' ? node.items : [node]));
  return { ...earlier, node: { kind: 'list', at: earlier.node.at, items } };
}

const isList = (form: NodeKey['form']): boolean => form === 'addresses' || form === 'lines';

function entryOf(value: string | readonly string[], form: NodeKey['form'], at: Position): SourceEntry {
  const scalar = (text: string): SourceNode => {
    return {
      kind: 'scalar',
      at,
      value: form === 'number' && /^\d{1,16}(?:\.\d{1,16})?$/u.test(text) ? Number(text) : text,
    };
  };
  if (typeof value === 'string') return { keyAt: at, node: scalar(value) };
  return { keyAt: at, node: { kind: 'list', at, items: value.map(scalar) } };
}
