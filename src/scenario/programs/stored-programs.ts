/** The bundles of a run's programs, kept in its folder so that it can be replayed where the project is not. */
import { existsSync } from 'node:fs';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { emptyPostgres, isEmptyPostgres } from '../../kernel/user-code/program-placeholders.ts';
import { shellWord } from '../../platform/user-shell.ts';
import { isSecret, type CopiedFile, type RoleCopies } from '../roles/stored-roles.ts';
import { importedProgram, type ProgramReads } from './program-imports.ts';
import { isProgramPath, withProgramFile } from './program-roles.ts';

/** The folder of a run with the bundles. */
export const programsFolder = 'programs';

const seenFrom = (folder: string, path: string): string => relative(folder, path).split(sep).join('/');

/** The folders of an image's modules are judged as modules are, which may well be about tokens. */
function isSecretPath(path: string, isOfImage: boolean): boolean {
  const isModule = isOfImage && /\.[cm]?[jt]s$/u.test(path);
  const folders = path.split('/').slice(1, -1);
  return isSecret(basename(path)) || folders.some((name) => isSecret(isModule ? `${name}.js` : name));
}

const quotedPattern = /(['"`])((?:\\.|(?!\1)[^\\])*)\1/gsu;
const importPattern = /(?:\bfrom|\brequire\(|\bimport\(?)\s*(['"])[^'"\n]*\1/gu;
const assignedSecretPattern = /(?:key|secret|token|default|exports)s?['"]?\s*[:=]?\s*\[?\s*['"`\d]/iu;
/** A word in one case or in camel case, such as the name of a column. */
const wordPattern = /^(?:[a-z]{1,12}(?:[A-Z_][a-z]{1,12}){0,2})?$/u;
/** Letters and digits in one name, in code or in a comment. */
const keyLikePattern = /(?=[\w-]{12})[\w-]*\d/u;

/**
 * Whether a module is named after API keys but holds none, as the description of their table does: each text in it is
 * a plain word, and none is the value of a name like a secret's. A password may be any word, so it has no such rule.
 */
function onlyDescribesKeys(path: string, text = ''): boolean {
  if (!/^api[-_]?keys?\.[cm]?[jt]s$/iu.test(basename(path)) || !/table|schema|model|entity/iu.test(text)) return false;
  if (keyLikePattern.test(text)) return false;
  if (assignedSecretPattern.test(text.replaceAll(/['"]api[-_]?keys?['"]/giu, ''))) return false;
  return [...text.replaceAll(importPattern, '').matchAll(quotedPattern)].every(([, , word]) => wordPattern.test(word!));
}

/**
 * What the run folder at `place` gets of the programs among these roles, which are named by absolute paths. Before the
 * run there are no `reads`, and a program waits if its copy depends on them.
 */
export function copiesOfPrograms(
  roles: readonly (readonly [name: string, path: string])[],
  place: string,
  reads?: ProgramReads,
): RoleCopies & { readonly waiting: typeof roles } {
  const files = new Map<string, CopiedFile>();
  const paths: Record<string, string> = {};
  const notes = new Set<string>();
  const ignored: string[] = [];
  const waiting: (typeof roles)[number][] = [];
  for (const [role, path] of roles.filter(([, one]) => isProgramPath(one))) {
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
    const others = Object.keys(code.texts).filter((file) => basename(file) !== basename(code.source));
    const withheld = new Set(code.bundle.withheld?.files);
    const data = Object.keys(code.bundle.files ?? {}).filter((file) => !file.endsWith('/') && !withheld.has(file));
    const readText = (file: string): string => Buffer.from(code.bundle.files![file]!, 'base64').toString();
    const secret =
      others.find((file) => isSecret(basename(file)) && !onlyDescribesKeys(file, code.texts[file])) ??
      data.find((file) => isSecretPath(file, 'packages' in code.bundle) && !onlyDescribesKeys(file, readText(file)));
    const bytes = secret === undefined ? storedBytes(seenFrom(join(place, programsFolder), code.source)) : undefined;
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

/** The program at an absolute path; for a stored one its source, if that is unchanged. */
export function currentProgram(path: string): string {
  const { source, isCurrent } = importedProgram(path).code;
  return isCurrent ? withProgramFile(path, source) : path;
}

/** Says which programs a scenario in a run folder means, where they are no longer those of the project. */
export function notesOnStoredPrograms(roles: Readonly<Record<string, string>>, scenarioFile: string): string[] {
  const folder = dirname(scenarioFile);
  const others = Object.entries(roles).flatMap(([name, written]) => {
    const code = isProgramPath(written) ? importedProgram(resolve(folder, written)).code : undefined;
    return code === undefined || code.isCurrent ? [] : [{ name, source: code.source }];
  });
  if (others.length === 0) return [];
  const names = others.map(({ name }) => name).join(', ');
  const said = `These programs are the bundles that the run was made with, in ${relative('.', folder) || '.'}: ${names}.`;
  if (!others.every(({ name, source }) => existsSync(source) && !name.includes('.'))) return [said];
  const settings = others.map(({ name, source }) =>
    shellWord(`--set=roles.${name}.program=${seenFrom(folder, source)}`),
  );
  const command = `npx orrery run ${shellWord(relative('.', scenarioFile))} ${settings.join(' ')}`;
  return [said, `The project's files have changed since. To use them: ${command}`];
}
