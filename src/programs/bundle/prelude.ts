/** Prepares the text of a file that asks where it is, or that requires in ways which the bundler does not follow. */
import { createRequire } from 'node:module';
import { dirname, isAbsolute } from 'node:path';
import { build, type BuildFailure } from 'esbuild';
import { simulatedPath } from './project.ts';

export interface Project {
  readonly root: string;
  /** The real path of the first file. */
  readonly main: string;
}

const asksPattern =
  /__dirname|__filename|\bimport\s*\.\s*meta\b|\bcreateRequire\b|\brequire\s*\.\s*(?:main|resolve)\b|\bmodule\.(?:parent|filename|id|path|require)\b/u;
const literal = String.raw`\(\s*(['"\x60])([^'"\x60$\\\n]+)\1\s*\)`;
const resolvedPattern = new RegExp(String.raw`(?:[Rr]equire|\bmeta|\))\s*\.\s*resolve${literal}`, 'gu');
const strictPattern = /^(?:\s|\/\/.*\n|\/\*(?:[^*]|\*(?!\/))*\*\/)*['"]use strict['"]/u;
/** For `require('./' + name)` the bundler would take all files below the folder, also runs and secrets. */
const wholeFolderPattern = /\b(?:require|import)\(\s*(?=(['"])(?:\.\.?\/)+\1\s*\+|`(?:\.\.?\/)+\$\{)/gu;

/** The build of the whole program reports what is wrong with a file's text or type. Any other error is thrown here. */
function passOverFlawsOfFile(failure: Partial<BuildFailure>): undefined {
  if (!failure.errors?.some(({ location, text }) => location !== null || text.startsWith('No loader'))) throw failure;
}

/** Whether a file is an ES module, by its name, its package or its syntax. */
export async function isModule(path: string): Promise<boolean> {
  const options = { bundle: true, format: 'esm', write: false, metafile: true, logLevel: 'silent' } as const;
  // The bundler's default is the working directory at its start, which may be gone.
  const place = { entryPoints: [path], absWorkingDir: dirname(path) };
  const built = await build({ ...options, ...place, external: ['*'] }).catch(passOverFlawsOfFile);
  return Object.values(built?.metafile.inputs ?? {})[0]?.format === 'esm';
}

const namesIn = (text: string, pattern: RegExp): string[] => [
  ...new Set(Array.from(text.matchAll(pattern), (match) => match[2]!)),
];

/** A pattern for the functions of a file that come from `createRequire`, and for `module.require`. */
export function requireCalleesIn(text: string): string {
  const variables = Array.from(
    text.matchAll(/(?<![\w$])([\w$]+)(?:\s*:\s*[\w.]+)?\s*=\s*(?:[\w$]+\.)?createRequire\(/gu),
    ([, name]) => name!.replaceAll('$', String.raw`\$`),
  );
  const callees = [...variables, String.raw`createRequire\([^()]*\)`, String.raw`module\.require`];
  return String.raw`(?<![\w$])(?:${callees.join('|')})`;
}

/** What a file requires through those functions, as far as it writes the names out. */
export const requiredIn = (text: string): string[] => namesIn(text, new RegExp(requireCalleesIn(text) + literal, 'gu'));

/** Where the names lead that a file gives to `require.resolve` or `import.meta.resolve`. */
function resolvedIn(text: string, path: string, root: string): Record<string, string> {
  const entries = namesIn(text, resolvedPattern).flatMap((name) => {
    try {
      const found = createRequire(path).resolve(name);
      return isAbsolute(found) ? [[name, simulatedPath(root, found)] as const] : [];
    } catch {
      return []; // The program is told when it asks.
    }
  });
  return Object.fromEntries(entries);
}

/** Whether a file uses `__dirname` or `__filename`, and neither defines nor probes them. */
const usesCommonJsPaths = (text: string): boolean =>
  /__(?:dir|file)name/u.test(text) && !/(?:typeof|const|let|var) __(?:dir|file)name/u.test(text);

async function preludeOf(text: string, path: string, { root, main }: Project): Promise<string> {
  const isEs = await isModule(path);
  // TypeScript that is written for CommonJS has `import`, and also `__dirname` and `require.main === module`.
  const isCompiled =
    isEs && /\.(?:c?ts|tsx)$/u.test(path) && (!/\bimport\.meta\b/u.test(text) || usesCommonJsPaths(text));
  const needsModule = isCompiled && /\brequire\.main\s*[=!]==?\s*module\b/u.test(text);
  const facts = { isMain: path === main, hasPaths: !isEs || isCompiled, paths: resolvedIn(text, path, root) };
  const module = isEs ? (needsModule ? '{}' : 'undefined') : 'module';
  const name = JSON.stringify(simulatedPath(root, path));
  return [
    !isEs && strictPattern.test(text) ? "'use strict';" : '',
    requiredIn(text).length === 0 ? '' : isEs ? "import 'orrery:required';" : "require('orrery:required');",
    `var __orrery_file = __orrery.file(${name}, ${JSON.stringify(facts)}, ${module});`,
    needsModule ? 'var module = __orrery_file.module;' : '',
  ].join('');
}

/** The text that the bundler gets. No line moves. */
export async function preparedText(written: string, path: string, project: Project): Promise<string> {
  const text = written.replaceAll(wholeFolderPattern, '$&String() + ');
  if (!asksPattern.test(text)) return text;
  const code = text.replace(/^\uFEFF?(?:#!.*)?/u, '');
  return (await preludeOf(code, path, project)) + code;
}
