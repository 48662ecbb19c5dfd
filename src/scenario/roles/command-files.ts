/**
 * Finds the code files that a command can run, in any language, without running it.
 *
 * The search begins with the files that the command names. A further file counts if its name, without the ending, is a
 * word in a file that counts. One rule thereby covers an import, a module that is loaded by a text, a script that starts
 * another, and a file that takes the place of a library. It may also take a file that is never run, which does no harm.
 */
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, extname, isAbsolute, join, resolve } from 'node:path';
import { orRefuse } from '../../platform/refused.ts';
import { isFolder } from '../../platform/site-folders.ts';
import { commandWords } from '../../platform/subprocesses/site-command.ts';

const codeEnding = /\.(?:py[cdwz]?|ipynb|so|dll|dylib|[cm]?[jt]s|wasm|(?:ba|z)?sh|bat|cmd|ps1|r|jl|rb|pl|lua|jar)$/iu;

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

/** Whether a word of a command is a file of code. Files of data are left out, because they change with every export. */
function namesCode(word: string, folder: string): boolean {
  const path = resolve(folder, word);
  if (!orRefuse('read', path, () => isFile(path))) return false;
  if (codeEnding.test(word) || basename(word) === 'pyproject.toml') return true;
  const isInterpreter = isAbsolute(word) || existsSync(join(dirname(path), '..', 'pyvenv.cfg'));
  return extname(word) === '' && !isInterpreter;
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
      if (!isSearched && !(codeEnding.test(entry.name) && isFile(path))) continue;

      const stem = stemOf(path);
      if (isPackage || this.#words.has(stem)) this.#unread.push(path);
      else this.#unnamed.set(stem, [...(this.#unnamed.get(stem) ?? []), path]);
    }
  }
}

/** The real paths of the code files of a command that runs in `folder`. Throws `FolderRefused`. */
export function listCommandFiles(command: string, folder: string): string[] {
  const search = new CommandFiles();
  search.addText(command, folder);
  if (existsSync(folder)) search.add(folder);
  const words = Array.from(command.matchAll(commandWords), (match) => match[1] ?? match[2] ?? match[3]!);
  for (const word of words.filter((one) => namesCode(one, folder))) search.add(resolve(folder, word));
  return [...search.files];
}
