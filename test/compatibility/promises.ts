/** Reads and writes promised.json: by commit, the lists of what became public with it. */
import { readFileSync, writeFileSync } from 'node:fs';

export type Lists = Readonly<Record<string, readonly string[]>>;
export type Promises = Readonly<Record<'imports' | 'names' | 'answers', Lists>>;

/** A name, or every beginning joined with every ending: thousands of scenario keys differ only in the role. */
type Entry = string | readonly [beginnings: readonly string[], endings: readonly string[]];

const file = new URL('promised.json', import.meta.url);

function namesOf(entry: Entry): string[] {
  if (typeof entry === 'string') return [entry];
  const [beginnings, endings] = entry;
  return beginnings.flatMap((beginning) => endings.map((ending) => beginning + ending));
}

function entriesOf(names: readonly string[]): Entry[] {
  const groups = Map.groupBy(names, (name) => /^.*? = |^.*\./u.exec(name)?.[0] ?? '');
  const endingsOf = (beginning: string): string[] => groups.get(beginning)!.map((name) => name.slice(beginning.length));
  const alike = Map.groupBy(groups.keys(), (beginning) => endingsOf(beginning).join('\n'));
  return [...alike.values()].flatMap((beginnings): Entry[] => {
    const entry = [beginnings, endingsOf(beginnings[0]!)] as const;
    return entry.every((side) => side.length > 1) ? [entry] : namesOf(entry);
  });
}

export function readPromises(): Readonly<Record<string, Promises>> {
  const expand = (key: string, value: unknown): unknown => {
    const isList = Array.isArray(value) && !/^\d+$/u.test(key);
    return isList ? value.flatMap(namesOf).sort() : value;
  };
  return JSON.parse(readFileSync(file, 'utf8'), expand) as Record<string, Promises>;
}

/** JSON with a list a line. */
function textOf(value: object, indent: string): string {
  if (Array.isArray(value)) return JSON.stringify(entriesOf(value));
  const inner = `${indent} `;
  const lines = Object.entries(value).map(([key, part]) => `${inner}${JSON.stringify(key)}: ${textOf(part, inner)}`);
  return `{\n${lines.join(',\n')}\n${indent}}`;
}

/** The lists and names that `others` lacks. */
export function without(lists: Lists, others: Lists): Lists {
  return Object.fromEntries(
    Object.entries(lists).flatMap(([what, names]) => {
      const known = new Set(others[what]);
      const left = names.filter((name) => !known.has(name));
      return what in others && left.length === 0 ? [] : [[what, left]];
    }),
  );
}

/** Records what a commit offers beyond the other commits. */
export function writePromises(commit: string, offered: Promises): void {
  const { [commit]: _, ...others } = readPromises();
  const added = (part: keyof Promises): Lists =>
    Object.values(others).reduce((left, promises) => without(left, promises[part]), offered[part]);
  const all = { ...others, [commit]: { imports: added('imports'), names: added('names'), answers: added('answers') } };
  writeFileSync(file, `${textOf(all, '')}\n`);
}
