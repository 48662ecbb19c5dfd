/** Keeps the bundles of a run's programs in its folder, so that the run can be replayed without its project. */
import { existsSync } from 'node:fs';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { emptyPostgres, isEmptyPostgres } from '../../kernel/user-code/program-placeholders.ts';
import { shellWord } from '../../platform/user-shell.ts';
import { isSecret, type CopiedFile, type RoleCopies } from '../roles/stored-roles.ts';
import { importedProgram, type ProgramReads } from './program-imports.ts';
import { isProgramPath, withProgramFile } from './program-roles.ts';

/** The subfolder of a run that holds the bundles. */
export const programsFolder = 'programs';

const relativeWebPath = (folder: string, path: string): string => relative(folder, path).split(sep).join('/');

/**
 * Whether a path suggests a secret. The folders of an image's modules get the narrower test for modules, since a module
 * may well be about tokens.
 */
function isSecretPath(path: string, isInImage: boolean): boolean {
  const isModule = isInImage && /\.[cm]?[jt]s$/u.test(path);
  const folders = path.split('/').slice(1, -1);
  return isSecret(basename(path)) || folders.some((name) => isSecret(isModule ? `${name}.js` : name));
}

const quotedPattern = /(['"`])((?:\\.|(?!\1)[^\\])*)\1/gsu;
const importPattern = /(?:\bfrom|\brequire\(|\bimport\(?)\s*(['"])[^'"\n]*\1/gu;
const assignedSecretPattern = /(?:key|secret|token|default|exports)s?['"]?\s*[:=]?\s*\[?\s*['"`\d]/iu;
/** A word in one case or in camel case, such as the name of a column. */
const wordPattern = /^(?:[a-z]{1,12}(?:[A-Z_][a-z]{1,12}){0,2})?$/u;
/** Matches a long word with a digit, which may be a key, in code or in a comment. */
const keyLikePattern = /(?=[\w-]{12})[\w-]*\d/u;

/**
 * Whether a module is named after API keys but holds no key, as with the schema of a table of keys. Each text in it
 * must be a plain word, and no text may be assigned to a name that suggests a secret. There is no such exception for
 * passwords, because a password may be any word.
 */
function onlyDescribesKeys(path: string, text = ''): boolean {
  if (!/^api[-_]?keys?\.[cm]?[jt]s$/iu.test(basename(path)) || !/table|schema|model|entity/iu.test(text)) return false;
  if (keyLikePattern.test(text)) return false;
  if (assignedSecretPattern.test(text.replaceAll(/['"]api[-_]?keys?['"]/giu, ''))) return false;
  return [...text.replaceAll(importPattern, '').matchAll(quotedPattern)].every(([, , word]) => wordPattern.test(word!));
}

/**
 * The bundles to write into the run folder `runFolder`, for the programs among `roles`, whose paths are absolute.
 * Before the run there are no `reads`. A program whose copy depends on them is then listed as `waiting`.
 */
export function copiesOfPrograms(
  roles: readonly (readonly [name: string, path: string])[],
  runFolder: string,
  reads?: ProgramReads,
): RoleCopies & { readonly waiting: typeof roles } {
  const files = new Map<string, CopiedFile>();
  const paths: Record<string, string> = {};
  const notes = new Set<string>();
  const ignored: string[] = [];
  const waiting: (typeof roles)[number][] = [];
  for (const [role, path] of roles.filter(([, rolePath]) => isProgramPath(rolePath))) {
    const { code: whole, storable } = importedProgram(path);
    if (isEmptyPostgres(whole.source)) {
      paths[role] = withProgramFile(path, emptyPostgres);
      continue;
    }

    const { code, storedBytes, ignored: read } = storable(reads?.get(whole.digest) ?? new Set());
    if (reads === undefined && code !== whole) {
      waiting.push([role, path]);
      continue;
    }
    ignored.push(...read);

    const name = `${programsFolder}/${basename(code.source).replaceAll('*', 'all')}-${code.digest.slice(0, 8)}.bundle`;
    const otherModules = Object.keys(code.texts).filter((file) => basename(file) !== basename(code.source));
    const withheld = new Set(code.bundle.withheld?.files);
    const data = Object.keys(code.bundle.files ?? {}).filter((file) => !file.endsWith('/') && !withheld.has(file));
    const readText = (file: string): string => Buffer.from(code.bundle.files![file]!, 'base64').toString();
    const secret =
      otherModules.find((file) => isSecret(basename(file)) && !onlyDescribesKeys(file, code.texts[file])) ??
      data.find((file) => isSecretPath(file, 'packages' in code.bundle) && !onlyDescribesKeys(file, readText(file)));
    const bytes =
      secret === undefined ? storedBytes(relativeWebPath(join(runFolder, programsFolder), code.source)) : undefined;
    if (bytes === undefined) {
      const why = secret === undefined ? 'too large' : `it contains ${secret}, whose name suggests a secret`;
      const remedy = secret === undefined ? '' : ' If that file holds no secret, rename it.';
      const program = relative('.', code.source) || '.';
      notes.add(`Not copied into the run folder, which a replay elsewhere will lack: ${program} (${why}).${remedy}`);
      continue;
    }
    files.set(name, { name, bytes });
    paths[role] = withProgramFile(path, `./${name}`);
  }
  return { files: [...files.values()], paths, notes: [...notes], ignored, waiting };
}

/** For a stored program whose source is unchanged, the path of that source; otherwise `path` itself. */
export function currentProgram(path: string): string {
  const { source, isCurrent } = importedProgram(path).code;
  return isCurrent ? withProgramFile(path, source) : path;
}

/**
 * Notes for the user that name the programs for which a run's scenario uses the stored bundles, because the project has
 * changed.
 */
export function notesOnStoredPrograms(roles: Readonly<Record<string, string>>, scenarioFile: string): string[] {
  const folder = dirname(scenarioFile);
  const changedPrograms = Object.entries(roles).flatMap(([name, written]) => {
    const code = isProgramPath(written) ? importedProgram(resolve(folder, written)).code : undefined;
    return code === undefined || code.isCurrent ? [] : [{ name, source: code.source }];
  });
  if (changedPrograms.length === 0) return [];
  const names = changedPrograms.map(({ name }) => name).join(', ');
  const note = `These programs are the bundles that the run was made with, in ${relative('.', folder) || '.'}: ${names}.`;
  if (!changedPrograms.every(({ name, source }) => existsSync(source) && !name.includes('.'))) return [note];
  const settings = changedPrograms.map(({ name, source }) =>
    shellWord(`--set=roles.${name}.program=${relativeWebPath(folder, source)}`),
  );
  const command = `npx orrery run ${shellWord(relative('.', scenarioFile))} ${settings.join(' ')}`;
  return [note, `The project's files have changed since. To use them: ${command}`];
}
