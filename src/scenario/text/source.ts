/**
 * A scenario file as a tree in which every key and value knows its place.
 *
 * It gives plain values for the schemas and positions for the error messages; it knows nothing of what the keys
 * mean. Anchors, aliases, tags, merge keys and second documents are refused: a scenario is read by people first.
 * The parser is asked in read-yaml.ts.
 */
import { isAlias, isMap, isScalar, isSeq, visit, type Document, type Node, type ParsedNode } from 'yaml';
import { limits } from '../../kernel/limits.ts';
import type { KeyPath, Position, Problem } from '../problems.ts';
import { readYaml } from './read-yaml.ts';

export type SourceScalar = null | boolean | number | string;
export type SourceValue = SourceScalar | readonly SourceValue[] | { readonly [key: string]: SourceValue };

export type SourceNode = (
  | { readonly kind: 'scalar'; readonly value: SourceScalar }
  | { readonly kind: 'list'; readonly items: readonly SourceNode[] }
  | { readonly kind: 'map'; readonly entries: ReadonlyMap<string, SourceEntry> }
) & {
  readonly at: Position;
  /**
   * As it is in the file, where that is short and no text: `007`, `[draft]`; behind a key without a value its comment.
   */
  readonly written?: string;
};

export interface SourceEntry {
  readonly keyAt: Position;
  /** The word that stood in place of this map before an override set a key under it. */
  readonly isImplied?: true;
  readonly node: SourceNode;
}

export type Parsed =
  | { readonly kind: 'parsed'; readonly root: SourceNode }
  | { readonly kind: 'broken'; readonly problem: Problem };

/** Parses YAML text; the first thing that is wrong with it is the one problem. */
export function parseSource(text: string, file: string): Parsed {
  const broken = (message: string, at: Position = { file }): Parsed => {
    return { kind: 'broken', problem: { at, path: '', message } };
  };
  if (text.length > limits.scenarioBytesMax) return broken(`is larger than ${limits.scenarioBytesMax} bytes`);
  const tooDeep = tooDeepAt(text);
  if (tooDeep !== undefined) return broken(tooDeepText, { file, line: tooDeep, column: 1 });
  const { document, source, lines, problem } = readYaml(text);
  const position = (offset: number): Position => {
    const { line, col } = lines.linePos(offset);
    return { file, line: Math.max(line, 1), column: Math.max(col, 1) };
  };
  if (problem !== undefined) {
    return broken(`this is not valid YAML: ${problem.words}`, { file, line: problem.line, column: problem.column });
  }
  const refused = refusedNode(document);
  if (refused !== undefined) return broken(refused.message, position(refused.offset));
  if (document.contents === null) return broken('is empty');
  const faulty = faultyKey(document, (offset) => position(offset).line);
  if (faulty !== undefined) return broken(faulty.message, position(faulty.offset));
  return { kind: 'parsed', root: convert(document.contents, { position, source }) };
}

/**
 * The first line that opens more levels than a scenario may have. The parser recurses, so its stack
 * must be guarded before it runs: levels are at most the open brackets plus the block markers of a
 * line plus the steps of indentation, also where brackets turn out to be text.
 */
function tooDeepAt(text: string): number | undefined {
  let open = 0;
  let line = 0;
  for (const content of text.split('\n')) {
    line += 1;
    for (const letter of content) {
      if (letter === '[' || letter === '{') open += 1;
      else if ((letter === ']' || letter === '}') && open > 0) open -= 1;
      if (open > nestingGuard) return line;
    }
    const markers = /^(?: *[-?:] )*/u.exec(content)![0].replaceAll(' ', '').length;
    const indentation = /^ */u.exec(content)![0].length;
    if (markers + indentation > nestingGuard * 2) return line;
  }
  return undefined;
}

const tooDeepText = `nests deeper than ${limits.valueDepthMax} levels`;

/** Far above any scenario's depth and far below what the parser's stack bears. */
const nestingGuard = limits.valueDepthMax * 8;

/** What a scenario may not use, although YAML has it. */
function refusedNode(document: Document.Parsed): { message: string; offset: number } | undefined {
  let refused: { message: string; offset: number } | undefined;
  const refuse = (node: Node, message: string) => {
    refused = { message, offset: node.range?.[0] ?? 0 };
    return visit.BREAK;
  };
  visit(document, {
    Node(_key, node, ancestors) {
      if (isAlias(node)) return refuse(node, 'aliases (*name) are not supported: write the value out');
      if (node.anchor !== undefined) return refuse(node, 'anchors (&name) are not supported: write the value out');
      if (ancestors.length / 2 > limits.valueDepthMax) return refuse(node, tooDeepText);
      return undefined;
    },
    Pair(_key, pair) {
      if (isScalar(pair.key) && ['string', 'number', 'boolean'].includes(typeof pair.key.value)) return undefined;
      return refuse(pair.key as Node, 'a key must be a plain word');
    },
  });
  return refused;
}

/**
 * A duplicate key, or one too many. The parser's own search compares each key with all that
 * stand before it, which takes minutes for a large map.
 */
function faultyKey(
  document: Document.Parsed,
  lineOf: (offset: number) => number | undefined,
): { message: string; offset: number } | undefined {
  let faulty: { message: string; offset: number } | undefined;
  visit(document, {
    Map(_key, map) {
      const seen = new Map<string, number>();
      for (const { key } of map.items as { key: Node & { value: unknown } }[]) {
        const name = String(key.value);
        const first = seen.get(name);
        seen.set(name, key.range?.[0] ?? 0);
        if (first === undefined && seen.size <= limits.scenarioKeysMax) continue;
        const message =
          first !== undefined
            ? `this is not valid YAML: the key "${name}" appears twice, first in line ${lineOf(first)}: keep one of them`
            : `has more than ${limits.scenarioKeysMax} keys in one place`;
        faulty = { message, offset: key.range?.[0] ?? 0 };
        return visit.BREAK;
      }
      return undefined;
    },
  });
  return faulty;
}

/** Letters of a value that is kept as it was written. */
const writtenMax = 200;

interface Converting {
  readonly position: (offset: number) => Position;
  readonly source: string;
}

function convert(node: ParsedNode, converting: Converting): SourceNode {
  const { position, source } = converting;
  const at = position(node.range[0]);
  const short = node.range[1] - node.range[0] <= writtenMax ? source.slice(node.range[0], node.range[1]) : '';
  const written = short === '' || short.includes('\n') ? {} : { written: short };
  if (isMap(node)) {
    const entries = new Map<string, SourceEntry>();
    for (const pair of node.items) {
      const key = pair.key as ParsedNode & { value: unknown; range: [number, number, number] };
      const keyAt = position(key.range[0]);
      const value = pair.value as ParsedNode | null;
      const child: SourceNode =
        value === null ? { kind: 'scalar', at: keyAt, value: null } : convert(value, converting);
      entries.set(String(key.value), { keyAt, node: child });
    }
    return { kind: 'map', at, entries, ...written };
  }
  if (isSeq(node)) {
    return { kind: 'list', at, items: node.items.map((item) => convert(item as ParsedNode, converting)), ...written };
  }
  const value: unknown = isScalar(node) ? node.value : null;
  if (typeof value === 'string') return { kind: 'scalar', at, value };
  if (value === null && node.comment) return { kind: 'scalar', at, value, written: `#${node.comment}` };
  return { kind: 'scalar', at, value: typeof value === 'bigint' ? Number(value) : (value as SourceScalar), ...written };
}

/** The plain value of a tree. Keys become own properties, also `__proto__`. */
export function plainValue(node: SourceNode): SourceValue {
  if (node.kind === 'scalar') return node.value;
  if (node.kind === 'list') return node.items.map(plainValue);
  return Object.fromEntries([...node.entries].map(([key, entry]) => [key, plainValue(entry.node)]));
}

/** The node under a path; undefined where the file has none. */
export function nodeAt(root: SourceNode, path: KeyPath): SourceNode | undefined {
  let node: SourceNode | undefined = root;
  for (const step of path) {
    if (node?.kind === 'map') node = node.entries.get(String(step))?.node;
    else if (node?.kind === 'list') node = node.items[Number(step)];
    else return undefined;
  }
  return node;
}

/** The place of the last key of a path that is in the file; the value's place for list items. */
export function positionOf(root: SourceNode, path: KeyPath): Position {
  let node: SourceNode = root;
  let at = root.at;
  for (const step of path) {
    const entry: SourceEntry | undefined = node.kind === 'map' ? node.entries.get(String(step)) : undefined;
    const next: SourceNode | undefined = node.kind === 'list' ? node.items[Number(step)] : entry?.node;
    if (next === undefined) return at;
    at = entry?.keyAt ?? next.at;
    node = next;
  }
  return at;
}

/** A path as people write it: list items by their id where they have one. */
export function pathText(root: SourceNode, path: KeyPath): string {
  let node: SourceNode | undefined = root;
  const words: string[] = [];
  for (const step of path) {
    const next: SourceNode | undefined = node === undefined ? undefined : nodeAt(node, [step]);
    const id = typeof step === 'number' && next?.kind === 'map' ? idOf(next) : undefined;
    words.push(id ?? String(step));
    node = next;
  }
  return words.join('.');
}

/** Where a key path stands, and its text: what a problem says of its place. */
export function placeOf(root: SourceNode, path: KeyPath): Pick<Problem, 'at' | 'path'> {
  return { at: positionOf(root, path), path: pathText(root, path) };
}

/** The `id` of a list item. */
export function idOf(node: SourceNode): string | undefined {
  const entry = node.kind === 'map' ? node.entries.get('id') : undefined;
  return entry?.node.kind === 'scalar' && entry.node.value !== null ? String(entry.node.value) : undefined;
}

/** A map without one of its keys. Any other node stays as it is. */
export function withoutKey(node: SourceNode, unwanted: string): SourceNode {
  if (node.kind !== 'map') return node;
  return { ...node, entries: new Map([...node.entries].filter(([key]) => key !== unwanted)) };
}
