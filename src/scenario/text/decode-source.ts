/**
 * Decodes the tree of a file by a schema; what is wrong comes with its place, and with what to write where that is
 * known.
 *
 * The schema has one form of each value. Where it refuses one, other readings of the same words are tried
 * (typed-values.ts): one that can only be meant takes the value's place in the tree, and any other one that fits is
 * what the problem says to write. A file that is right costs nothing more.
 */
import { stringify } from 'yaml';
import { inOrderOfPlace, type KeyPath, type Problem } from '../problems.ts';
import type { LooseSchema } from '../words.ts';
import { decodeStrictly, type IsUsable, type SchemaProblem } from './schema-problems.ts';
import { nodeAt, placeOf, plainValue, type SourceNode, type SourceValue } from './source.ts';
import { readingsOf, type Reading } from './typed-values.ts';

export type DecodedSource =
  /** `root` has the values that were meant. */
  | { readonly kind: 'decoded'; readonly value: unknown; readonly root: SourceNode }
  | { readonly kind: 'refused'; readonly problems: readonly Problem[] };

/** A file with more refused values than these has a bigger problem than typing mistakes. */
const mendedMax = 1_000;

/** A refused value with what it may mean. */
interface Refused {
  readonly path: KeyPath;
  readonly readings: readonly Reading[];
  meant?: Reading;
}

/** Decodes a file. */
export function decodeSource(schema: LooseSchema, root: SourceNode, isUsable?: IsUsable): DecodedSource {
  const first = decodeStrictly(schema, plainValue(root), [], isUsable);
  if (first.kind === 'decoded') return { ...first, root };
  const bare = first.problems.reduce((tree, { path }) => withoutImplied(tree, path), root);
  if (bare !== root) return decodeSource(schema, bare, isUsable);
  const refused =
    first.problems.length > mendedMax ? [] : first.problems.flatMap((problem) => refusedValue(root, problem));
  const most = Math.max(0, ...refused.map(({ readings }) => readings.length));
  for (let turn = 0; turn < most; turn += 1) {
    const open = refused.filter(({ meant, readings }) => meant === undefined && readings[turn] !== undefined);
    if (open.length === 0) continue;
    const tried = open.map(({ path, readings }) => ({ path, value: readings[turn]!.value }));
    const found = decodeStrictly(schema, plainValue(withValues(root, tried)));
    const left = found.kind === 'decoded' ? [] : found.problems;
    for (const one of open) if (!left.some(({ path }) => isWithin(path, one.path))) one.meant = one.readings[turn]!;
  }
  const sure = refused.flatMap(({ path, meant }) => (meant?.sure === true ? [{ path, value: meant.value }] : []));
  const mended = withValues(root, sure);
  const last = sure.length === 0 ? first : decodeStrictly(schema, plainValue(mended), [], isUsable);
  if (last.kind === 'decoded') return { ...last, root: mended };
  const problems = last.problems.map(({ path, message, nearest }): Problem => {
    const meant = refused.find((one) => isSame(one.path, path))?.meant;
    if (meant === undefined || meant.sure || meant.value === nearest) {
      return { message, ...(nearest === undefined ? {} : { nearest }), ...placeOf(root, path) };
    }
    return { message, write: writtenAs(path, meant.value), ...placeOf(root, path) };
  });
  return { kind: 'refused', problems: inOrderOfPlace(problems) };
}

const isSame = (a: KeyPath, b: KeyPath): boolean => a.length === b.length && isWithin(a, b);
const isWithin = (path: KeyPath, above: KeyPath): boolean =>
  above.every((step, place) => String(step) === String(path[place]));

/** The tree without the key at a path, if that is only implied (overrides.ts); otherwise the very same tree. */
function withoutImplied(node: SourceNode, [step, ...rest]: KeyPath): SourceNode {
  const key = String(step);
  if (step === undefined || node.kind !== 'map' || !node.entries.has(key)) return node;
  const entry = node.entries.get(key)!;
  if (entry.isImplied === true) {
    return { ...node, entries: new Map([...node.entries].filter(([other]) => other !== key)) };
  }
  const child = withoutImplied(entry.node, rest);
  return child === entry.node ? node : { ...node, entries: new Map(node.entries).set(key, { ...entry, node: child }) };
}

function refusedValue(root: SourceNode, { path, isWord = false }: SchemaProblem): Refused[] {
  const node = nodeAt(root, path);
  return node === undefined || path.length === 0
    ? []
    : [{ path, readings: readingsOf(node, plainValue(node), isWord) }];
}

/** `rounds: 1000`, as it would be in the file. */
function writtenAs(path: KeyPath, value: SourceValue): string {
  const key = path.at(-1)!;
  const text = stringify(value, { lineWidth: 0, collectionStyle: 'flow' }).trim();
  return typeof key === 'number' ? text : `${key}: ${text}`;
}

function withValues(
  root: SourceNode,
  values: readonly { readonly path: KeyPath; readonly value: SourceValue }[],
): SourceNode {
  let changed = root;
  for (const { path, value } of values) changed = withValue(changed, path, value);
  return changed;
}

function withValue(node: SourceNode, [step, ...rest]: KeyPath, value: SourceValue): SourceNode {
  if (step === undefined) return sourceOf(value, node.at);
  if (node.kind === 'list') {
    return { ...node, items: node.items.with(Number(step), withValue(node.items[Number(step)]!, rest, value)) };
  }
  if (node.kind === 'scalar') return node;
  const entries = new Map(node.entries);
  const entry = entries.get(String(step))!;
  entries.set(String(step), { ...entry, node: withValue(entry.node, rest, value) });
  return { ...node, entries };
}

/** A value as a tree whose nodes all have the position of the value that it replaces. */
function sourceOf(value: SourceValue, at: SourceNode['at']): SourceNode {
  if (Array.isArray(value)) return { kind: 'list', at, items: value.map((item: SourceValue) => sourceOf(item, at)) };
  if (typeof value !== 'object' || value === null) return { kind: 'scalar', at, value: value as null };
  return {
    kind: 'map',
    at,
    entries: new Map(Object.entries(value).map(([key, part]) => [key, { keyAt: at, node: sourceOf(part, at) }])),
  };
}
