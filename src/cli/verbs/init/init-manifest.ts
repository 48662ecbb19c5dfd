/** The package.json of a project that `orrery init` writes, and how that project depends on Orrery. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { readTextFile } from '../../../platform/text-file.ts';
import { shellWord } from '../../../platform/user-shell.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';

/** The folder of the running Orrery, built or not. */
export const packageRoot: string = resolve(fileURLToPath(new URL('../../../..', import.meta.url)));

const dependencyKeys = ['dependencies', 'devDependencies', 'optionalDependencies'] as const;
const tableKeys = [...dependencyKeys, 'scripts'] as const;

type Table = Readonly<Record<string, unknown>>;
type Manifest = Table & { readonly [Key in (typeof tableKeys)[number]]?: Table };

export interface Installation {
  /** The value of `orrery` among the project's dependencies. */
  readonly specifier: string;
  /** Whether no project has installed Orrery, and it runs from its sources. */
  readonly isCheckout: boolean;
  readonly notes: readonly string[];
}

/**
 * Orrery is on no registry under its name, so a version number would install another package or none. The specifier
 * comes from the project itself, or from the nearest project around the running Orrery or the working folder.
 */
export function chooseInstallation(folder: string, root: string = packageRoot): Installation {
  for (const project of [folder, ...foldersUpFrom(dirname(root)), ...foldersUpFrom(process.cwd())]) {
    const specifier = specifierIn(readManifest(project)?.manifest ?? {}, 'orrery');
    if (specifier === undefined) continue;
    const path = /^(?:file:(?!~)|(?=\.{0,2}\/))(.+)$/u.exec(specifier)?.[1];
    return path === undefined
      ? { specifier, isCheckout: false, notes: [] }
      : fromPath(folder, resolve(project, path), { isCheckout: false });
  }
  if (existsSync(join(root, 'build.mjs'))) return fromPath(folder, root, { isCheckout: true });
  throw new CommandRefused(
    'No package.json says where this Orrery was installed from, so a project cannot depend on it. ' +
      'Run "npm install" with its tarball or git URL in the folder of the project, and then "npx orrery init".',
  );
}

function fromPath(folder: string, absolute: string, { isCheckout }: { readonly isCheckout: boolean }): Installation {
  const path = relative(folder, absolute).replaceAll(sep, '/');
  const note = `Orrery comes from ${path}, outside of the project. For CI, install it from a git URL or a tarball that you commit.`;
  return { specifier: `file:${path}`, isCheckout, notes: path.split('/')[0] === '..' ? [note] : [] };
}

const foldersUpFrom = (folder: string): string[] =>
  dirname(folder) === folder ? [folder] : [folder, ...foldersUpFrom(dirname(folder))];

const specifierIn = (manifest: Manifest, name: string): string | undefined =>
  dependencyKeys.map((key) => manifest[key]?.[name]).find((value) => typeof value === 'string');

const isTable = (value: unknown): value is Table =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** The package.json of a folder, if it has one. Throws `CommandRefused`. */
export function readManifest(folder: string): { readonly manifest: Manifest; readonly indent: string } | undefined {
  const path = join(folder, 'package.json');
  if (!existsSync(path)) return undefined;
  try {
    const text = readTextFile(path);
    const manifest: unknown = JSON.parse(text);
    if (!isTable(manifest)) throw new TypeError('it is not an object');
    const wrong = tableKeys.find((key) => key in manifest && !isTable(manifest[key]));
    if (wrong !== undefined) throw new TypeError(`"${wrong}" is not an object`);
    return { manifest, indent: /^[ \t]+/mu.exec(text)?.[0] ?? '  ' };
  } catch (error) {
    throw new CommandRefused(
      `${path} cannot be read: ${(error as Error).message}. Correct it, and run this command again.`,
    );
  }
}

/** The folder's package.json with the keys that it lacks; `text` is undefined if it lacks none. No value is changed. */
export function planManifest(
  folder: string,
  orrery: string,
  scenario: string,
): { readonly text: string | undefined; readonly notes: readonly string[] } {
  const { manifest: before, indent } = readManifest(folder) ?? { manifest: {} as Manifest, indent: '  ' };
  if (folder === packageRoot) {
    throw new CommandRefused(
      'This is the folder of Orrery itself. Name a new one for the project: "npx orrery init ../simulation".',
    );
  }
  // A new "type" would change the meaning of the .js files of an existing project.
  if (
    before['type'] !== 'module' &&
    (['type', 'main', 'bin', 'exports', 'scripts'].some((key) => key in before) || hasScripts(folder))
  ) {
    throw new CommandRefused(
      `${folder} holds a CommonJS project, and roles are ES modules. ` +
        'Run "npm pkg set type=module" there first, or use a new folder: "npx orrery init simulation".',
    );
  }
  const own = readManifest(packageRoot)!.manifest;
  const tools = ['@types/node', 'fast-check', 'typescript'].map((name) => [name, specifierIn(own, name)] as const);
  const missing = [...tools, ['orrery', orrery] as const].filter(([name]) => specifierIn(before, name) === undefined);
  const scripts = {
    start: `orrery run ${scenario}`,
    test: 'orrery-node --test "test/**/*.test.ts"',
    check: 'tsc',
    hunt: `orrery hunt ${scenario} --search guided`,
  };
  const name = basename(folder)
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/gu, '-')
    .replaceAll(/^-|-$/gu, '');
  const after = {
    ...('name' in before
      ? {}
      : { name: name === '' || name === 'orrery' ? 'simulation' : name, private: true, type: 'module' }),
    ...before,
    type: 'module',
    scripts: withMissing(before.scripts, scripts),
    devDependencies: withMissing(before.devDependencies, Object.fromEntries(missing)),
  };
  const notes = Object.entries(scripts)
    .filter(([key, command]) => after.scripts[key] !== command)
    .map(
      ([key, command]) =>
        `Your script "${key}" is kept. To replace it: npm pkg set ${shellWord(`scripts.${key}=${command}`)}`,
    );
  return {
    text: JSON.stringify(after) === JSON.stringify(before) ? undefined : `${JSON.stringify(after, null, indent)}\n`,
    notes,
  };
}

const hasScripts = (folder: string): boolean =>
  existsSync(folder) && statSync(folder).isDirectory() && readdirSync(folder).some((name) => name.endsWith('.js'));

/** The keys of `table` keep their order and their values. */
const withMissing = (table: Table | undefined, defaults: Table): Table => ({ ...table, ...defaults, ...table });
