/**
 * Finds the code files that a command can run, in any language, without running it.
 *
 * The search begins with the files that the command names. A further file counts if its name, without the ending, is a
 * word in a file that counts. One rule thereby covers an import, a module that is loaded by a text, and a script that
 * starts another. It may also take a file that is never run, which does no harm.
 */
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, extname, isAbsolute, join, resolve } from 'node:path';
import { orRefuse } from '../../platform/refused.ts';
import { isFolder } from '../../platform/site-folders.ts';
import { commandWords } from '../../platform/subprocesses/site-command.ts';

const codeEnding =
  /\.(?:py[cdwz]?|ipynb|so|dll|dylib|[cm]?[jt]s|wasm|(?:ba|z)?sh|bat|cmd|ps1|r|jl|m|rb|pl|php|lua|go|rs|java|jar|scala|[ch](?:pp|u)?|mk)$/iu;
const pythonEnding = /\.(?:py[cd]?|so)$/u;
/** Data and results change with every export or training, so a command may name them without a new approval. */
const dataEnding = /\.(?:[ct]sv|parquet|jsonl?|xlsx?|np[yz]|safetensors|pth?|h5|db|sqlite|txt|log|out|gz|zip|tar)$/iu;

/** The files that a tool reads from its folder without being told. */
const implicitFiles: readonly (readonly [tool: RegExp, name: string])[] = [
  [/\bmake\b/u, 'Makefile'],
  [/\b(?:npm|pnpm|yarn)\b/u, 'package.json'],
  [/\bR(?:script)?\b/u, '.Rprofile'],
  // Flower loads the server app that the project's file names.
  [/\bflower:|\b(?:uv|poetry)\b/u, 'pyproject.toml'],
];

/** A path that leads out of its folder, as in `sys.path.append("..")` or `source ../shared/setup.sh`. */
const upwardPath = /(?<=["'])\.\.(?=["'])|(?<![\w./])\.\.\/[\w./-]*/gu;

/** A name such as `my-model` is a word, and so is each of its parts. */
const wordsOf = (text: string): string[] =>
  Array.from(text.matchAll(/[\p{L}\p{N}_-]+/gu), ([word]) => [word, ...word.split('-')]).flat();

/** The name by which code refers to a file or folder: `fast` for `fast.cpython-312.so`. */
const stemOf = (path: string): string => wordsOf(basename(path))[0] ?? '';

/** Installed libraries are the owner's own, and hidden folders hold tools. */
const isInstallation = (folder: string): boolean =>
  /^(?:\..|node_modules$|__pycache__$)/u.test(basename(folder)) || existsSync(join(folder, 'pyvenv.cfg'));

const isFile = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isFile() === true;

/** A program without an ending is known by its permission to run. */
const isCode = (path: string): boolean =>
  (codeEnding.test(path) || extname(path) === '') && isFile(path) && (extname(path) !== '' || isExecutable(path));

const isExecutable = (path: string): boolean => (statSync(path).mode & 0o111) !== 0;

/** Whether a word of a command is a file of the program, and neither data nor an installed interpreter. */
function namesCode(word: string, folder: string): boolean {
  const path = resolve(folder, word);
  if (dataEnding.test(word) || !orRefuse('read', path, () => isFile(path))) return false;
  return codeEnding.test(word) || !(isAbsolute(word) || existsSync(join(dirname(path), '..', 'pyvenv.cfg')));
}

class CommandFiles {
  readonly files = new Set<string>();
  readonly #folders = new Set<string>();
  readonly #words = new Set<string>(['__init__', '__main__', 'sitecustomize', 'usercustomize']);
  /** The files and folders that no word has named yet, by their stems. */
  readonly #unnamed = new Map<string, string[]>();
  /** The files and folders that count, and have not been read. */
  readonly #unread: string[] = [];

  /** `folder` is where the paths in the text begin. */
  addText(text: string, folder: string): void {
    for (const [path] of text.matchAll(upwardPath)) {
      const target = resolve(folder, path);
      if (existsSync(target) && (isFolder(target) || codeEnding.test(target))) this.#unread.push(target);
    }
    for (const word of wordsOf(text)) {
      this.#words.add(word);
      for (const path of this.#unnamed.get(word) ?? []) this.#unread.push(path);
      this.#unnamed.delete(word);
    }
  }

  /** Adds a file, or a folder in which code is looked for, with all that it names. */
  add(first: string): void {
    this.#unread.push(first);
    for (let path = this.#unread.pop(); path !== undefined; path = this.#unread.pop()) {
      orRefuse('read', path, () => this.#read(realpathSync(path)));
    }
  }

  #read(path: string): void {
    if (isFolder(path)) return this.#readFolder(path);
    if (this.files.has(path)) return;
    this.files.add(path);
    this.addText(readFileSync(path, 'utf8'), dirname(path));
    this.#readFolder(dirname(path));
  }

  #readFolder(folder: string): void {
    if (this.#folders.has(folder)) return;
    this.#folders.add(folder);
    // A Python package can find its modules by listing its folder, so all of them count.
    const isPackage = existsSync(join(folder, '__init__.py'));
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      const path = join(folder, entry.name);
      const isSearched = !entry.isFile() && isFolder(path) && !isInstallation(path);
      if (!isSearched && !isCode(path)) continue;

      const stem = stemOf(path);
      if (isPackage || this.#words.has(stem)) this.#unread.push(path);
      else this.#unnamed.set(stem, [...(this.#unnamed.get(stem) ?? []), path]);
    }
  }
}

/** Python prefers a module in these folders to a library of the same name, also where only another library imports it. */
function listPythonNeighbours(folder: string): string[] {
  const isModule = (path: string): boolean =>
    pythonEnding.test(path) ? isFile(path) : existsSync(join(path, '__init__.py'));
  return orRefuse('read', folder, () => readdirSync(folder).map((name) => join(folder, name))).filter(isModule);
}

/** A shell command, and the folder in which it finds its files. */
export interface ListedCommand {
  readonly command: string;
  readonly folder: string;
  /** Whether every Python module beside the command's own counts, although nothing names it. */
  readonly takesNeighbours: boolean;
}

/** The real paths of the code files of a command. Throws `FolderRefused`. */
export function listCommandFiles({ command, folder, takesNeighbours }: ListedCommand): string[] {
  if (!existsSync(folder)) return [];
  const search = new CommandFiles();
  search.addText(command, folder);
  search.add(folder);
  const words = Array.from(command.matchAll(commandWords), (match) => match[1] ?? match[2] ?? match[3]!);
  const implicit = implicitFiles.flatMap(([tool, name]) => (tool.test(command) ? join(folder, name) : []));
  const named = words.filter((word) => namesCode(word, folder)).map((word) => resolve(folder, word));
  for (const path of [...named, ...implicit.filter(isFile)]) search.add(path);

  const pythonFiles = takesNeighbours ? [...search.files].filter((path) => pythonEnding.test(path)) : [];
  const searched = pythonFiles.length === 0 ? [] : [folder, ...pythonFiles.map((path) => dirname(path))];
  for (const path of [...new Set(searched)].flatMap(listPythonNeighbours)) search.add(path);
  return [...search.files];
}
