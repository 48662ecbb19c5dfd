/**
 * Takes out of a bundle the files that git ignores and a run has not read.
 *
 * Their names and sizes stay, because a program may have listed them. So the rest repeats that run exactly.
 */
import { basename, posix, resolve } from 'node:path';
import { IgnoreRules } from '../../platform/ignored-files.ts';
import { listAskedKindsIn } from '../kinds.ts';
import { isImage, programFolder, type Bundle, type Image } from '../program.ts';
import { rootOfBundle } from './cache.ts';
import type { ProgramCode } from './find.ts';
import { emptyModules, hasModule } from './script-modules.ts';

/** What a run folder may hold of a program. */
export interface StorableCode {
  readonly code: ProgramCode;
  /** The ignored files that the run has read, by absolute path. */
  readonly ignored: readonly string[];
}

/** Gives the names in the project of the files from which a file of the simulated disk was made. */
function makeSourceFinder({ bundle, texts }: ProgramCode): (path: string) => readonly string[] {
  const names = Object.keys(texts);
  const inputs = new Map(names.map((name) => [posix.join(programFolder, name), name]));
  return (path) => {
    const name = inputs.get(path) ?? posix.relative(programFolder, path);
    if (inputs.has(path) || !isImage(bundle)) return [name];

    // The project's build compiles modules, and copies JSON.
    const map = bundle.maps[path];
    if (map !== undefined) return (JSON.parse(map) as { sources: string[] }).sources;
    return [name, ...(path.endsWith('.json') ? names.filter((other) => basename(other) === basename(path)) : [])];
  };
}

type Table<Value> = Readonly<Record<string, Value>>;

const omitKeys = <Value>(table: Table<Value>, omits: (key: string) => boolean): Table<Value> =>
  Object.fromEntries(Object.entries(table).filter(([key]) => !omits(key)));

function emptyFiles(bundle: Bundle, paths: ReadonlySet<string>): Bundle | Image {
  const replace = (table: Table<string>, empty: (text: string) => string): Table<string> =>
    Object.fromEntries(Object.entries(table).map(([path, text]) => [path, paths.has(path) ? empty(text) : text]));
  // In base64, the letter A stands for zeros.
  const files = replace(bundle.files ?? {}, (base64) => base64.replaceAll(/[^=]/gu, 'A'));
  if (!isImage(bundle)) return { ...bundle, files };

  const omit = <Value>(table: Table<Value>): Table<Value> => omitKeys(table, (path) => paths.has(path));
  const compiled = replace(bundle.compiled, () => '');
  const { failures, maps, aliases } = bundle;
  return { ...bundle, files, compiled, failures: omit(failures), maps: omit(maps), aliases: omit(aliases) };
}

/** `reads` has what `Program.onRead` was given during the run. */
export function withholdUnread(whole: ProgramCode, reads: ReadonlySet<string>): StorableCode {
  const { bundle, texts, source, isCurrent } = whole;
  const rules = new IgnoreRules();
  // A stored bundle whose project has changed or gone is copied as it is.
  if (!isCurrent) return { code: whole, ignored: [] };
  if (bundle.postgres !== undefined) return { code: whole, ignored: [source].filter((path) => rules.ignores(path)) };

  const root = rootOfBundle(source, bundle);
  const isIgnored = (name: string): boolean => rules.ignores(resolve(root, name));
  const findSources = makeSourceFinder(whole);
  const files = Object.keys(bundle.files ?? {}).filter((path) => !path.endsWith('/'));
  const unreadFiles = files.filter((path) => !reads.has(path) && findSources(path).some(isIgnored));

  // A module of a script that has no wrapper runs at every start.
  const modules = Object.keys(texts).filter((name) => isIgnored(name) && hasModule(bundle.code, name));
  const { code, emptied } = emptyModules(bundle.code, new Set(modules.filter((name) => !reads.has(name))));
  const readNames = new Set([
    ...modules.filter((name) => !emptied.includes(name)),
    ...files.filter((path) => reads.has(path)).flatMap(findSources),
  ]);

  const ignored = [...readNames].filter(isIgnored).map((name) => resolve(root, name));
  const keptTexts = omitKeys(texts, (name) => !readNames.has(name) && isIgnored(name));
  const lostTexts = Object.values(omitKeys(texts, (name) => name in keptTexts));
  if (unreadFiles.length + emptied.length + lostTexts.length === 0) return { code: whole, ignored };

  const kinds = listAskedKindsIn(lostTexts.join('\n'));
  const withheld = { files: [...unreadFiles, ...emptied], kinds, wholeDigest: whole.digest };
  const rest = { ...emptyFiles(bundle, new Set(unreadFiles)), code, withheld };
  return { code: { ...whole, bundle: rest, texts: keptTexts }, ignored };
}
