/**
 * Imports a scenario's role files, checks the shape of their roles, and computes the digests that identify their code.
 *
 * A role file's digest covers the files that it imports by path: a run that was made with another `protocol.ts` is
 * another run. Imports from Orrery are covered by the digest of Orrery's code (see identity.ts), and packages are
 * identified by their installation.
 */
import { once } from 'node:events';
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { basename, dirname, relative, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import { concatBytes, toHex } from '../../kernel/encoding/bytes.ts';
import type { Property } from '../../kernel/properties.ts';
import {
  isModulePath,
  readTitle,
  registerModule,
  type ModuleExports,
  type OwnModule,
} from '../../kernel/user-code/modules.ts';
import { isEmptyPostgres } from '../../kernel/user-code/program-placeholders.ts';
import { sha256Node } from '../../platform/sha256.ts';
import { importedProgram, importProgram, isStartable } from '../programs/program-imports.ts';
import { fileOfRole, isProgramPath, programAt } from '../programs/program-roles.ts';
import type { ResolvedScenario } from '../resolved.ts';
import { checkImports } from './approved-code.ts';
import { fileNear, importWords } from './import-words.ts';
import { resolveOrreryImports } from './orrery-imports.ts';
import { urlOfStored } from './stored-role-imports.ts';
import {
  filesNamedBy,
  isInside,
  noteIgnoredReads,
  sourceRoot,
  storedRolesAt,
  unchangedOriginal,
} from './stored-roles.ts';

/** A role by its name in the scenario, and the absolute path of its file. */
export interface OwnRole {
  readonly name: string;
  readonly path: string;
}

/** Whether a key under `roles` is a role or a version of one, rather than a module. */
export const namesRole = (key: string): boolean => !isModulePath(key) || readTitle(key) !== undefined;

/** The scenario's own role files, by absolute path. */
export function roleFilesOf(scenario: ResolvedScenario, scenarioFile: string): string[] {
  return Object.values(scenario.roles).map((file) => resolve(dirname(scenarioFile), file));
}

/** The scenario's own role files with the names of their roles, for threads that load them. */
export const ownRolesOf = (scenario: ResolvedScenario, scenarioFile: string): OwnRole[] =>
  Object.entries(scenario.roles).map(([name, file]) => ({ name, path: resolve(dirname(scenarioFile), file) }));

/**
 * The values of `--set`, followed by overrides that locate the modules which they name and which exist only in the
 * working folder. So `--set training.aggregate=./mine.ts` works on a scenario of another folder, such as a shipped
 * scenario.
 */
export function locateSetModules(overrides: readonly string[], scenarioFile: string): string[] {
  const folder = dirname(scenarioFile);
  const places = overrides
    .filter((override) => !override.startsWith('roles'))
    .flatMap((override) => override.slice(override.indexOf('=') + 1).split(/[\s"',[\]{}]+/u))
    .filter((path) => isModulePath(path) && !existsSync(resolve(folder, path)) && existsSync(path))
    .filter((path) => !overrides.some((override) => override.startsWith(`roles.${path}=`)))
    .map((path) => `roles.${path}=${JSON.stringify(relative(folder, path))}`);
  return [...overrides, ...places];
}

/**
 * The digests of role files as they were when this process imported them. Node reads a module once, even if its file
 * changes.
 */
const importedDigests = new Map<string, string>();

/**
 * The stack frames that errors keep while a role file is imported. xstate alone uses ten frames when it refuses a
 * chart.
 */
const importFrames = 50;

async function missingWords(path: string): Promise<string | undefined> {
  if (isEmptyPostgres(path)) return undefined;
  const isFile = await stat(path).then(
    (found) => found.isFile(),
    () => false,
  );
  if (isFile) return undefined;
  const near = fileNear(path);
  return `does not exist${near === undefined ? '' : `; did you mean ${basename(near)}?`}`;
}

let idle: Promise<never> | undefined;

/** Rejects once nothing is left that could settle a promise. Node would exit then, without a word about the file. */
function rejectWhenIdle(): Promise<never> {
  return (idle ??= once(process, 'beforeExit').then(() => {
    idle = undefined;
    throw new Error('it awaits a promise that never settles');
  }));
}

/** What a file exports, or what is wrong with it, as the end of a sentence. */
async function importFile(path: string): Promise<ModuleExports | string> {
  const missing = await missingWords(path);
  if (missing !== undefined) return missing;
  const framesBefore = Error.stackTraceLimit;
  try {
    const found = moduleAt(path);
    if (found === undefined) return 'has changed since this Orrery read it: restart Orrery';
    Error.stackTraceLimit = importFrames;
    resolveOrreryImports();
    checkImports();
    const module = (await noteIgnoredReads(found.file, () =>
      Promise.race([import(found.url), rejectWhenIdle()]),
    )) as ModuleExports;
    if (found.digest !== undefined) importedDigests.set(found.file, found.digest);
    return module;
  } catch (error) {
    const files = Array.from(codeOf(path), ({ file }) => file);
    return `cannot be imported: ${importWords(error, files, (file) => files.includes(file) || !isForeign(file))}`;
  } finally {
    Error.stackTraceLimit = framesBefore;
  }
}

/**
 * Imports the modules among a scenario's files that `known` lacks, and adds them to it. Returns the first module that
 * fails, with the reason as the end of a sentence.
 */
export async function importModules(
  files: readonly OwnRole[],
  known: Map<string, OwnModule>,
): Promise<{ readonly name: string; readonly wrong: string } | undefined> {
  for (const { name, path } of files) {
    if (namesRole(name) || known.has(name)) continue;
    const exports = await importFile(path);
    if (typeof exports === 'string') return { name, wrong: exports };
    known.set(name, registerModule(name, toHex(roleFileDigest(path)).slice(0, 16), exports));
  }
  return undefined;
}

/**
 * Imports files that were imported before, when their scenario was loaded, and returns the roles. Throws if a file is
 * gone.
 */
export async function importKnownFiles(
  files: readonly OwnRole[],
  modules = new Map<string, OwnModule>(),
): Promise<RoleDefinition[]> {
  const failed = await importModules(files, modules);
  if (failed !== undefined) throw new Error(`${failed.name} ${failed.wrong}`);
  return Promise.all(
    files.filter(({ name }) => namesRole(name)).map(({ path, name }) => importKnownRole(path, name, modules)),
  );
}

type Modules = ReadonlyMap<string, OwnModule>;

/** The properties that a module exports, alone or in lists. */
export const propertiesIn = (module: OwnModule | undefined): Property[] =>
  [...new Set(Object.values(module?.exports ?? {}).flat())].filter(isProperty) as Property[];

/** The role of a name or title in a file, or what is wrong with the file, as the end of a sentence. */
export async function importRole(
  path: string,
  name: string,
  modules: Modules = new Map(),
): Promise<RoleDefinition | string> {
  const title = readTitle(name);
  if (title !== undefined) {
    const role = await importRole(path, title.name, modules);
    if (typeof role === 'string') return role;
    return role.name === title.name ? { ...role, ...title } : `defines the role "${role.name}", not "${title.name}"`;
  }
  if (isProgramPath(path)) {
    const { program, properties = '' } = programAt(path);
    const missing = (await isStartable(program)) ? undefined : await missingWords(program);
    return missing ?? importProgram(path, name, propertiesIn(modules.get(properties)));
  }
  const module = await importFile(path);
  if (typeof module === 'string') return module;
  // A file with a whole example (examples/paxos.ts) exports several roles.
  const exported = Object.values(module);
  const namedRole = exported.find(
    (value) => wrongWithRole(value) === undefined && (value as RoleDefinition).name === name,
  );
  if (namedRole !== undefined) return namedRole as RoleDefinition;
  const wrong = wrongWithRole(module['default']);
  return wrong === undefined ? (module['default'] as RoleDefinition) : wrongWithExports(module, name, wrong);
}

/** Whether a file belongs to Orrery or to a package, and so is not the user's. */
const isForeign = (file: string): boolean => isInside(sourceRoot, file) || /[\\/]node_modules[\\/]/u.test(file);

/** What `wrongWithRole` says of a value that is no role at all, unlike a role with one invalid part. */
const noRoleWords = 'has no role: its default export must come from defineRole';

/**
 * What is wrong with a module that exports neither a role of this name nor a default role, as the end of a sentence.
 */
function wrongWithExports(module: Readonly<Record<string, unknown>>, name: string, wrong: string): string {
  const exported = Object.entries(module).filter(([key]) => key !== 'module.exports');
  if (exported.length === 0) return 'exports nothing: write `export default defineRole({ … })`';
  const roles = exported.flatMap(([, value]) =>
    wrongWithRole(value) === undefined ? [(value as RoleDefinition).name] : [],
  );
  if (roles.length > 0) {
    return `exports no role "${name}", but ${[...new Set(roles)].map((role) => `"${role}"`).join(', ')}`;
  }
  if (exported.some(([, value]) => value instanceof Promise)) {
    return 'exports a promise instead of a role: leave out `async`';
  }
  // An export with only one invalid part is taken as the intended role, under any name.
  const parts = module['default'] === undefined ? exported.map(([, value]) => wrongWithRole(value)!) : [];
  return parts.find((words) => words !== noRoleWords) ?? wrong;
}

interface FoundModule {
  readonly file: string;
  readonly url: string;
  /**
   * The digest of a file that this process can import only once. It is undefined for a copy in a run folder, whose URL
   * changes with its content.
   */
  readonly digest?: string;
}

/**
 * Where to import a module's current content from; undefined if this process has cached an older version and cannot
 * reload it.
 */
export function moduleAt(path: string): FoundModule | undefined {
  const stored = storedRolesAt(path);
  const file = (stored === undefined ? undefined : unchangedOriginal(path, stored)) ?? path;
  const digest = toHex(roleFileDigest(file));
  const isAsImported = (importedDigests.get(file) ?? digest) === digest;
  if (stored !== undefined && (file === path || !isAsImported)) {
    return { file: path, url: urlOfStored(path, stored) };
  }
  return isAsImported ? { file, url: pathToFileURL(file).href, digest } : undefined;
}

/** A role that was imported before, when its scenario was loaded. Throws if the role no longer exists. */
export async function importKnownRole(path: string, name: string, modules?: Modules): Promise<RoleDefinition> {
  const role = await importRole(path, name, modules);
  if (typeof role === 'string') throw new Error(`${fileOfRole(path)} ${role}`);
  return role;
}

/** A role file and all files that it imports by path, each once. Throws if the role file cannot be read. */
export function* codeOf(
  path: string,
): Generator<{ readonly file: string; readonly bytes: Uint8Array; readonly text: string }> {
  if (isProgramPath(path)) return;
  const seen = new Set<string>();
  const stored = storedRolesAt(path);
  // Unchanged originals are preferred to copies, because some file that they import may not have been copied.
  const waiting = [realpathSync((stored === undefined ? undefined : unchangedOriginal(path, stored)) ?? path)];
  for (let file = waiting.pop(); file !== undefined; file = waiting.pop()) {
    if (seen.has(file)) continue;
    seen.add(file);
    const bytes = readFileSync(file);
    const text = new TextDecoder().decode(bytes);
    yield { file, bytes, text };
    waiting.push(...filesNamedBy(file, text, 'imports'));
  }
}

/** The digest of a role file and of all files that it imports by path. Throws if the role file cannot be read. */
export function roleFileDigest(path: string): Uint8Array {
  if (isProgramPath(path)) return importedProgram(path).digest;
  const [fileDigest, ...importDigests] = Array.from(codeOf(path), ({ bytes }) => sha256Node(bytes));
  return importDigests.length === 0 ? fileDigest! : sha256Node(concatBytes(fileDigest!, ...importDigests));
}

/** Matches an import from a package that may contain code of roles. */
const packagePattern = /\b(?:from|import)\s*\(?\s*['"](?!\.{0,2}\/|file:|node:|orrery['"/]|(?:xstate|effect)\b)/u;

/**
 * The texts of role files and of the files that they import by path; undefined if packages may hold some of the roles'
 * code.
 */
export function textsOfRoles(paths: readonly string[]): readonly string[] | undefined {
  if (paths.some(isProgramPath)) return undefined;
  const texts = paths.flatMap((path) => Array.from(codeOf(path), ({ text }) => text));
  return texts.some((text) => packagePattern.test(text)) ? undefined : texts;
}

/**
 * A user's value with unknown fields. The functions below check that it has the shape of a role, all the way down.
 *
 * The registry reads names out of protocols, tasks and properties, so a missing part would otherwise cause an exception
 * inside Orrery. Only shapes are checked here. `defineRole`, `defineProtocol` and the registry check the meaning.
 */
type Fields = Readonly<Record<string, unknown>>;

const isFields = (value: unknown): value is Fields => typeof value === 'object' && value !== null;
const isText = (value: unknown): boolean => typeof value === 'string';
const isFunction = (value: unknown): boolean => typeof value === 'function';
const isListOf = (value: unknown, isItem: (item: unknown) => boolean): boolean =>
  Array.isArray(value) && value.every(isItem);
const isAbsentOr = (value: unknown, isRight: (value: unknown) => boolean): boolean =>
  value === undefined || isRight(value);

/** What is wrong with a role file's default export, as the end of a sentence; undefined for a role. */
export function wrongWithRole(value: unknown): string | undefined {
  if (!isFields(value) || !isText(value['name']) || !isMachine(value['machine'])) {
    return noRoleWords;
  }
  const { protocols, knows, knowsKeysOf, tasks } = value;
  if (!isListOf(knows, isText)) return 'has a role whose "knows" is not a list of role names';
  if (!isAbsentOr(knowsKeysOf, isRoleNames)) return 'has a role whose "knowsKeysOf" is not a list of role names';
  if (!isListOf(tasks, isTask)) return 'has a role whose "tasks" is not a list of tasks';
  if (!isListOf(protocols, isProtocol)) {
    return 'has a role whose "protocols" is not a list of protocols from defineProtocol';
  }
  if (!isAbsentOr(value['adversaries'], areAdversaries)) {
    return 'has a role whose "adversaries" is not a list from defineAdversary';
  }
  const wrong = wrongPart(value);
  return wrong === undefined ? undefined : `has a role whose "${wrong}" has the wrong form`;
}

const areAdversaries = (value: unknown): boolean =>
  isListOf(
    value,
    (item) => isFields(item) && isText(item['name']) && isFields(item['reads']) && isFunction(item['start']),
  );

const isRoleNames = (value: unknown): boolean => isListOf(value, isText);

/** Whether a value is a chart as xstate makes it. Its root lists the states that selectors may name. */
function isMachine(value: unknown): boolean {
  return isFields(value) && isFields(value['root']) && isFunction(value['transition']);
}

function isTask(value: unknown): boolean {
  return isFields(value) && isText(value['name']) && [value['work'], value['small'], value['run']].every(isFunction);
}

function isProtocol(value: unknown): boolean {
  if (!isFields(value) || !isText(value['name']) || !['stream', 'datagram'].includes(String(value['transport']))) {
    return false;
  }
  return isListOf(value['messages'], isMessage) && wrongPart(value) === undefined;
}

function isMessage(value: unknown): boolean {
  return isFields(value) && isText(value['kind']) && isFunction(value['accepts']) && isListOf(value['key'], isText);
}

/** The name of the first malformed part, among the parts that roles and protocols have in common. */
function wrongPart(value: Fields): string | undefined {
  const { section, records, invariants, phrases, measures } = value;
  if (!isAbsentOr(section, isSection)) return 'section';
  if (!isAbsentOr(records, (kinds) => isFields(kinds) && Object.values(kinds).every(isText))) return 'records';
  if (!isAbsentOr(invariants, (list) => isListOf(list, isProperty))) return 'invariants';
  if (!isAbsentOr(phrases, (list) => isListOf(list, isProperty))) return 'phrases';
  return isAbsentOr(measures, (list) => isListOf(list, isMeasure)) ? undefined : 'measures';
}

function isSection(value: unknown): boolean {
  return isFields(value) && isText(value['key']) && isText(value['about']) && isSchema(value['schema']);
}

/** Whether a value is an Effect schema. Effect makes schemas as classes, so a schema may be a function. */
function isSchema(value: unknown): boolean {
  return (isFields(value) || isFunction(value)) && 'ast' in (value as Fields);
}

function isProperty(value: unknown): boolean {
  if (!isFields(value) || !isText(value['name']) || !isListOf(value['watches'], isText)) return false;
  return isText(value['kind']) && isFunction(value['start']) && isFunction(value['observe']);
}

function isMeasure(value: unknown): boolean {
  return isFields(value) && ['name', 'about', 'kind', 'field'].every((field) => isText(value[field]));
}
