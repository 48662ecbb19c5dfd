/**
 * Decides whether a program can be bundled into one script, or needs an *image*: its modules as separate files, which
 * Node's own loaders load.
 */
import { readFileSync } from 'node:fs';
import { basename, sep } from 'node:path';
import type { Bundle } from '../../program.ts';
import { requireCalleesIn } from '../prelude.ts';
import { isOfPackage } from '../stamps.ts';
import { findPackageFolder, listPackageFiles } from './collect.ts';
import { hasMetadataCompiler, needsMetadata } from './compile.ts';
import { computedArgument, namesOwnPlace, withoutComments } from './names.ts';
import { isFile } from './project-files.ts';

/** These compute names only for addons, threads, views and the titles of plugins. */
const harmlessPattern = /node_modules\/(?:express|fastify|pino|thread-stream|better-sqlite3[^/]*)\/(?!node_modules)/u;

/** In the bundler's output, where `import()` has become `require` and local functions of that name were renamed. */
const computedPattern = new RegExp(
  String.raw`(?<![\w$.#]|function )(?:__)?require(?:${computedArgument}(?![\w, ]*\) \{)|\.(?:cache|extensions)\b)` +
    String.raw`|return import\(|__orrery_file\d*\.(?:meta\.)?resolve${computedArgument}|__orrery\.main\.require\b`,
  'u',
);
const namesLoaderPattern = /(?:from|require\(|import\(|Module\()\s*['"](?:node:)?module['"]|\bmodule\.constructor\b/u;
const loaderMemberPattern = new RegExp(
  String.raw`\b_(?:load|resolveFilename|findPath|extensions|cache|compile|nodeModulePaths|initPaths)\b` +
    String.raw`|prototype(?:\.|, *['"]|\[['"])(?:require|load)\b|\b(?:registerHooks|findPackageJSON)\b` +
    String.raw`|[rR]equire\.(?:cache|extensions)\b`,
  'u',
);
/** Views of Express, `require` as a value, and the members of `module` that a script leaves empty. */
const ownNeedPattern = /['"]view engine['"]|(?:\.\w+\(|= *)require *[),;\n]|\bmodule\.(?:children|paths)\b/u;
/** TypeScript that computes names with `.js`, of files that end in `.ts`. The bundler finds none of them. */
const emptyGlobPattern = /^.*js"\) in .*tsx?\n[^]*__glob\(\{\}\)/u;
const listingPattern = /\b(?:readdir|opendir|glob)(?:Sync)?\b/u;

const readingPattern = /\b(?:readFile|createReadStream|open|load)(?:Sync)?\b/u;
const quotedDataPattern = /[\w.-]+\.(?![cm]?[jt]s\b|node\b)\w+(?=['"`])/gu;

/** Whether a module of a package reads or lists files of that package, such as its WebAssembly. A script lacks them. */
function readsOwnFiles(path: string, text: string): boolean {
  const folder = findPackageFolder(path);
  if (folder === undefined || !namesOwnPlace(text)) return false;
  if (/\breaddir(?:Sync)?\([^)]*(?:__dirname|import\.meta)/u.test(text)) return true;
  if (!readingPattern.test(text)) return false;
  const quoted = new Set(text.replaceAll(/\brequire\([^()]*\)/gu, '').match(quotedDataPattern));
  return listPackageFiles(folder).some((file) => quoted.has(basename(file)));
}

function usesLoader(path: string): boolean {
  if (harmlessPattern.test(path.replaceAll(sep, '/')) || path.endsWith('.json') || !isFile(path)) return false;
  const text = withoutComments(readFileSync(path, 'utf8'));
  if (namesLoaderPattern.test(text) && loaderMemberPattern.test(text)) return true;
  if (readsOwnFiles(path, text)) return true;
  if (!isOfPackage(path) && ownNeedPattern.test(text)) return true;
  if (!isOfPackage(path) && needsMetadata(path, text) && hasMetadataCompiler(path)) return true;
  if (!/createRequire|module\.require/u.test(text)) return false;
  return new RegExp(String.raw`${requireCalleesIn(text)}(?:\.resolve)?${computedArgument}`, 'u').test(text);
}

/** `section` is the part of a script that one file has become. Its first line names the file. */
function computesNames(section: string): boolean {
  if (harmlessPattern.test(section.slice(0, section.indexOf('\n')))) return false;
  if (emptyGlobPattern.test(section)) return true;
  const code = withoutComments(section);
  // The bundler follows a name that begins with a folder, but the disk would not list that folder's modules.
  return computedPattern.test(code) || (/\bglob(?:Require|Import)/u.test(code) && listingPattern.test(code));
}

/** Whether the program that has become `script` needs an image. `inputs` are its files. */
export function needsImage({ code }: Bundle, inputs: ReadonlySet<string>): boolean {
  const [, ...sections] = code.split(/^(?=\/\/ )/mu);
  return sections.some(computesNames) || [...inputs].some(usesLoader);
}
