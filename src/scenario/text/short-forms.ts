/** Expands the short forms of maps, such as `secureAggregation: true`. A schema allows them with `switchable`. */
import * as AST from 'effect/SchemaAST';
import type { ShortForm } from '../../authoring/protocols/schemas/quantities.ts';
import type { SourceEntry, SourceNode } from './source.ts';

const membersOf = (ast: AST.AST): readonly AST.AST[] => (AST.isUnion(ast) ? ast.types : [ast]);
const isShortForm = (annotation: unknown): annotation is ShortForm => typeof annotation === 'object';

/** The short forms that the schema of a key allows, if any. */
export const shortFormOf = (ast: AST.AST): ShortForm | undefined =>
  membersOf(ast)
    .map(({ annotations }) => annotations?.['shortForm'])
    .find(isShortForm);

/** The tree with each short form written out, and without the keys that are switched off. */
export function expandShortForms(ast: AST.AST, node: SourceNode): SourceNode {
  if (node.kind !== 'map' || !AST.isObjects(ast)) return node;
  const entries = new Map<string, SourceEntry>();
  for (const [key, entry] of node.entries) {
    const type = ast.propertySignatures.find(({ name }) => name === key)?.type;
    const long = type === undefined ? entry.node : longForm(type, entry.node);
    if (long === undefined) continue;
    entries.set(key, { ...entry, node: type === undefined ? long : expandShortForms(type, long) });
  }
  return { ...node, entries };
}

/** The map that a value stands for; undefined where it switches its key off. */
function longForm(ast: AST.AST, node: SourceNode): SourceNode | undefined {
  const form = shortFormOf(ast);
  if (form === undefined || node.kind === 'list') return node;
  if (node.kind === 'map') return withImpliedKeys(ast, node);
  const { at, value } = node;
  const word = String(value).toLowerCase();
  if (['true', 'on', 'yes'].includes(word)) return { kind: 'map', at, entries: new Map() };
  // A union has its own value for off, because leaving the key out means on.
  if (['false', 'off', 'no', 'none'].includes(word)) return AST.isUnion(ast) ? { ...node, value: 'off' } : undefined;
  const keyOfText = word.endsWith('%') ? form.share : form.word;
  const key = typeof value === 'number' ? form.number : keyOfText;
  if (key === undefined || value === null) return node;
  return { kind: 'map', at, entries: new Map([[key, { keyAt: at, node }]]) };
}

/** `--set` of a key below a short form has kept that form as an implied name (overrides.ts). */
function withImpliedKeys(ast: AST.AST, node: Extract<SourceNode, { kind: 'map' }>): SourceNode {
  const implied = node.entries.get('name');
  const long = implied?.isImplied === true ? longForm(ast, implied.node) : undefined;
  return long?.kind === 'map' ? { ...node, entries: new Map([...long.entries, ...node.entries]) } : node;
}
