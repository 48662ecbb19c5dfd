/** The doc comments and examples of what the entry points export. Patterns suffice, because all code is formatted. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { entrySources } from './entry-sources.ts';

export interface PublicName {
  readonly entry: string;
  readonly name: string;
  /** The doc comment before its first tag; empty if there is none. */
  readonly summary: string;
  /** The code of its `@example`. */
  readonly example: string | undefined;
}

const declaration = /^(?:\/\*\*((?:[^*]|\*(?!\/))*)\*\/\n)?export (?:(?:async |abstract )?\w+|\{(?= \w+ \};)) (\w+)/gmu;
const reExport = /^export (?:type )?\{([^}]*)\} from '([^']+)'/gmu;

/** By exported name: the doc comment of its first declaration. */
function commentsOf(file: URL): Map<string, string> {
  const text = readFileSync(file, 'utf8');
  const comments = new Map<string, string>();
  for (const [, comment = '', name] of text.matchAll(declaration)) {
    if (!comments.has(name!)) comments.set(name!, comment.replaceAll(/^ \* ?/gmu, ''));
  }
  for (const [, list, path] of text.matchAll(reExport)) {
    const there = commentsOf(new URL(path!, file));
    for (const [, name, alias = name] of list!.matchAll(/(?:type )?(\w+)(?: as (\w+))?/gu)) {
      comments.set(alias!, there.get(name!) ?? '');
    }
  }
  return comments;
}

/** The entry points that have a page in docs/reference/api. The pages of the systems describe the others. */
const documented = [...entrySources].filter(([, source]) => readFileSync(new URL(source), 'utf8').includes('@module'));

export const publicNames: readonly PublicName[] = documented.flatMap(([entry, source]) =>
  Array.from(commentsOf(new URL(source)), ([name, comment]) => ({
    entry,
    name,
    summary: comment.split(/^@/mu)[0]!.trim(),
    example: /^@example\n```ts\n(.*?)^```/msu.exec(comment)?.[1],
  })),
);

/** A line `expression; // => value` becomes an assertion. */
function withAssertions(example: string): string {
  const checked = example.replaceAll(/^(.+); \/\/ => (.+)$/gmu, 'deepStrictEqual($1, $2);');
  return checked === example ? example : `import { deepStrictEqual } from 'node:assert';\n${checked}`;
}

/**
 * Writes each example as a module, beside the files of examples/ping. Returns the files that can run: an example that
 * begins with `// Needs` cannot.
 */
export function writeExamples(folder: string): string[] {
  cpSync(new URL('../../../examples/ping', import.meta.url), folder, { recursive: true });
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }\n');
  const runnable = new Set<string>();
  for (const { name, example } of publicNames) {
    if (example === undefined) continue;
    // Some file systems do not tell `ActorHarness` from `actorHarness`.
    const file = `${/^[A-Z]/u.test(name) ? 'class-' : ''}${name}.ts`;
    writeFileSync(join(folder, file), withAssertions(example));
    if (!example.startsWith('// Needs')) runnable.add(file);
  }
  return [...runnable];
}
