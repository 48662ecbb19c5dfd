/**
 * A repeated `orrery deploy` keeps the settings that an operator has added to a node.yaml, and names those that it
 * replaces. A site that joins again keeps them too.
 */
import { isMap, parseDocument, stringify } from 'yaml';
import { counted, printable } from '../kernel/text/plain-words.ts';
import { yamlText } from '../scenario/text/yaml-text.ts';
import type { DeploymentFiles } from './kubernetes-target.ts';

function settingsIn(text: string): Record<string, unknown> | undefined {
  const document = parseDocument(text);
  return document.errors.length === 0 && isMap(document.contents)
    ? (document.toJS() as Record<string, unknown>)
    : undefined;
}

/** The text of a valid node.yaml with these values. Its other settings and its comments stay. */
export function withSettings(text: string, settings: Readonly<Record<string, unknown>>): string {
  const before = settingsIn(text)!;
  const changes = Object.entries(settings).filter(([key, value]) => stringify(value) !== stringify(before[key]));
  if (changes.length === 0) return text;

  const document = parseDocument(text);
  for (const [key, value] of changes) document.set(key, document.createNode(value));
  return yamlText(document);
}

/**
 * `files` with the added settings of their namesakes in `folder`, and lines that say what happens to the old settings.
 */
export function withKeptSettings(
  files: DeploymentFiles,
  folder: string,
  textOf: (file: string) => string | undefined,
): { files: DeploymentFiles; words: string[] } {
  const merged = new Map(files);
  const notes = [] as { what: string; file: string }[];
  for (const [name, text] of files) {
    const file = `${folder.replace(/\/$/u, '')}/${name}`;
    const old = name.split('/').at(-1) === 'node.yaml' ? textOf(file) : undefined;
    if (old === undefined) continue;
    const before = settingsIn(old);
    const written = settingsIn(text)!;
    if (before === undefined) notes.push({ what: 'Replaced invalid YAML', file });
    const differing = Object.entries(before ?? {}).filter(
      ([key, value]) => stringify(value) !== stringify(written[key]),
    );
    // `set` must be the same for all nodes, so it follows the flags even if they are empty.
    const kept = differing.filter(([key]) => key !== 'set' && !Object.hasOwn(written, key));
    if (kept.length > 0) merged.set(name, text + yamlText(Object.fromEntries(kept)));
    for (const [verb, entries] of [
      ['Kept', kept],
      ['Replaced', differing.filter((entry) => !kept.includes(entry))],
    ] as const) {
      if (entries.length > 0) {
        notes.push({ what: `${verb} ${printable(entries.map(([key]) => key).join(', '))}`, file });
      }
    }
  }
  const words = [...Map.groupBy(notes, ({ what }) => what)].map(
    ([what, all]) =>
      `${what} in ${all[0]!.file}${all.length === 1 ? '' : ` and ${counted(all.length - 1, 'other file')}`}.`,
  );
  return { files: merged, words };
}
