/**
 * `--set path=value`: one value of a scenario replaced from the command line.
 *
 * A path goes by keys, and through lists by the id of an item or, where items have none, by index
 * (`faults.massacre.kill.worker=10`). The value is a YAML scalar or flow value. What an override
 * brings carries the flag as its place, so that later errors name the flag and not a line.
 *
 * A key under a word of a section turns that word into `{ name: WORD, KEY: VALUE }`. Where the schema has no `name`
 * there, decoding leaves it out, so that the keys replace the word.
 *
 * The defaults of a project (projects.ts) are put into the tree here too, under what is written.
 */
import type { SystemDefinition } from '../../authoring/actors/system.ts';
import { assert } from '../../kernel/assert.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { isModulePath } from '../../kernel/user-code/modules.ts';
import { nearestWord } from '../nearest-word.ts';
import type { Position, Problem } from '../problems.ts';
import { progressKeys } from '../properties/expectations.ts';
import type { Registry } from '../registry.ts';
import { idOf, nodeAt, parseSource, plainValue, type SourceNode } from './source.ts';

export type Overridden =
  | { readonly kind: 'overridden'; readonly root: SourceNode }
  | { readonly kind: 'refused'; readonly problem: Problem };

/** A path that leads nowhere; thrown from within the walk and caught by `withOverride` alone. */
class PathRefused extends Error {
  readonly nearest: string | undefined;

  constructor(message: string, nearest?: string) {
    super(message);
    this.nearest = nearest;
  }
}

/** Puts the value of one flag into the tree; the tree given is left as it was. */
export function withOverride(root: SourceNode, override: string): Overridden {
  const file = `--set ${override}`;
  const refused = (message: string, nearest?: string): Overridden => ({
    kind: 'refused',
    problem: { at: { file }, path: '', message, ...(nearest === undefined ? {} : { nearest }) },
  });
  // `rounds: 5`, as in a file, and `rounds 5` can mean nothing else.
  const equals = /^[^=]*?(?==)/u.exec(override)?.[0].length ?? /^[\w.-]+(?=:| )/u.exec(override)?.[0].length ?? -1;
  const path = equals < 0 ? [] : stepsOf(override.slice(0, equals));
  if (path.length === 0 || path.some((step) => step === '')) {
    return refused('expected PATH=VALUE, such as network.loss=1%');
  }
  const text = override.slice(equals + 1);
  if (text.trim() === '') return refused('has no value after "="');
  if (text.trim() === '***') return refused('was printed with its credential masked: write the value in place of ***');
  const value = parseSource(text, file);
  if (value.kind === 'broken') return refused(value.problem.message);
  try {
    return { kind: 'overridden', root: put(root, path, placedAt(value.root, { file }), { file }) };
  } catch (error) {
    if (error instanceof PathRefused) return refused(error.message, error.nearest);
    throw error;
  }
}

/** The keys of a path. The path of a module under `roles`, and the title of a version, keep their dots. */
function stepsOf(path: string): string[] {
  const role = /^roles\.(.+)$/u.exec(path.trim())?.[1];
  if (role !== undefined && isModulePath(role)) return ['roles', role];
  const [, title, below] = /^([\w-]+@.+?\.[cm]?[jt]s)(?:\.(.+))?$/u.exec(path.trim()) ?? [];
  if (title !== undefined) return [title, ...(below?.split('.') ?? [])];
  return path.split('.').map((step) => step.trim());
}

/** A value for one path of a scenario that is in another file, which knows its own place. */
export interface Change {
  readonly path: readonly string[];
  readonly value: SourceNode;
}

/** Puts a value from another file into the tree; what is wrong with it later is told at its place there. */
export function withChange(root: SourceNode, { path, value }: Change): Overridden {
  try {
    return { kind: 'overridden', root: put(root, path, value, value.at) };
  } catch (error) {
    if (!(error instanceof PathRefused)) throw error;
    const { message, nearest } = error;
    const problem: Problem = {
      at: value.at,
      path: path.join('.'),
      message,
      ...(nearest === undefined ? {} : { nearest }),
    };
    return { kind: 'refused', problem };
  }
}

/** The tree with another seed; the tree given is left as it was. */
export function withSeed(root: SourceNode, seed: number): SourceNode {
  return put(root, ['seed'], { kind: 'scalar', at: root.at, value: seed }, root.at);
}

/** The system whose kind of project a scenario names. With roles of the user, a section of that name may be theirs. */
export function findProjectSystem(
  root: SourceNode,
  systems: readonly SystemDefinition[],
): SystemDefinition | undefined {
  const roles = nodeAt(root, ['roles']);
  if (roles?.kind === 'map' && [...roles.entries.keys()].some((name) => !isModulePath(name))) return undefined;
  return systems.find(({ projectKind }) => projectKind && nodeAt(root, [projectKind.section]));
}

/** The scenario with the defaults for the project that it names, if any. `chaos` may be false, and then also true. */
export function withProjectDefaults(root: SourceNode, registry: Registry): SourceNode {
  const { systems, own } = registry;
  const defaults = own.size === 0 ? findProjectSystem(root, systems)?.projectDefaults : undefined;
  if (root.kind !== 'map') return root;

  const entries = new Map(root.entries);
  const written = entries.get('chaos');
  const chaos = written === undefined ? false : plainValue(written.node);
  if (typeof chaos === 'boolean') entries.delete('chaos');
  if (defaults === undefined) return written !== undefined && chaos === false ? { ...root, entries } : root;

  // Nodes come with the project's file, so that a variant of `shrink` does not get back a role that it has removed.
  const { nodes: _, ...words } = defaults.words;
  const expected = entries.get('expect');
  if (expected !== undefined) entries.set('expect', { ...expected, node: withProgress(expected.node, words) });

  const limited = withDefaults({ ...root, entries }, { limits: { stalledAfter: 'certain' } });
  return withDefaults(limited, { ...words, ...(chaos !== false && { chaos: defaults.chaos }) });
}

/** Adds the default `expect` to one that asks for nothing to happen. */
function withProgress(expected: SourceNode, defaults: ValueMap): SourceNode {
  if (expected.kind !== 'list') return expected;
  if (expected.items.some((item) => progressKeys.some((key) => nodeAt(item, [key]) !== undefined))) return expected;

  const added = nodeAt(treeOf(defaults, expected.at.file), ['expect']);
  return added?.kind === 'list' ? { ...expected, items: [...expected.items, ...added.items] } : expected;
}

/** The tree with the keys of `defaults` that it lacks, at its top and in its sections. */
export function withDefaults(root: SourceNode, defaults: ValueMap): SourceNode {
  return merge(root, treeOf(defaults, root.at.file), 2);
}

/** The tree of plain values that stand in no line of `file`. */
export function treeOf(words: ValueMap, file: string): SourceNode {
  const parsed = parseSource(JSON.stringify(words), file);
  assert(parsed.kind === 'parsed', 'values written as JSON are YAML');
  return placedAt(parsed.root, { file });
}

function merge(written: SourceNode, defaults: SourceNode, levels: number): SourceNode {
  if (levels === 0 || written.kind !== 'map' || defaults.kind !== 'map') return written;

  const entries = new Map(written.entries);
  for (const [key, entry] of defaults.entries) {
    const own = entries.get(key);
    entries.set(key, own === undefined ? entry : { ...own, node: merge(own.node, entry.node, levels - 1) });
  }
  return { ...written, entries };
}

/** Copies a tree and gives every part of it the position `at`, so that messages point to the flag. */
function placedAt(node: SourceNode, at: Position): SourceNode {
  if (node.kind === 'scalar') return { ...node, at };
  if (node.kind === 'list') return { ...node, at, items: node.items.map((item) => placedAt(item, at)) };
  const entries = [...node.entries].map(
    ([key, entry]) => [key, { keyAt: at, node: placedAt(entry.node, at) }] as const,
  );
  return { ...node, at, entries: new Map(entries) };
}

function put(
  node: SourceNode,
  path: readonly string[],
  value: SourceNode,
  at: Position,
  depth: number = 0,
): SourceNode {
  const [step, ...rest] = path;
  if (step === undefined) return value;
  if (node.kind === 'scalar' && (typeof node.value === 'boolean' || (node.value !== null && depth === 2))) {
    return put(
      { kind: 'map', at, entries: new Map([['name', { keyAt: at, node, isImplied: true }]]) },
      path,
      value,
      at,
      depth,
    );
  }
  if (node.kind === 'scalar') {
    throw new PathRefused(`cannot set "${step}" inside a value that is neither a map nor a list`);
  }
  if (node.kind === 'list') return putIntoList(node, step, rest, value, at);
  const entries = new Map(node.entries);
  const old = entries.get(step);
  const child: SourceNode = old?.node ?? { kind: 'map', at, entries: new Map() };
  const replaced = put(child, rest, value, at, depth + 1);
  const keyAt = old === undefined || rest.length === 0 ? at : old.keyAt;
  entries.set(step, { keyAt, node: replaced });
  return { ...node, entries };
}

function putIntoList(
  list: Extract<SourceNode, { kind: 'list' }>,
  step: string,
  rest: readonly string[],
  value: SourceNode,
  at: Position,
): SourceNode {
  if (step === '+' && rest.length === 0) return { ...list, items: [...list.items, value] };
  const ids = list.items.map(idOf);
  const index = ids.includes(step) ? ids.indexOf(step) : /^\d+$/u.test(step) ? Number(step) : -1;
  const item = list.items[index];
  if (item === undefined) {
    const known = ids.filter((id) => id !== undefined);
    throw new PathRefused(`no item of this list has the id "${step}"`, nearestWord(step, known));
  }
  const items = [...list.items];
  items[index] = put(item, rest, value, at, Infinity);
  return { ...list, items };
}
