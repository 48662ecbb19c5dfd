/** Maps positions in the code that V8 runs back to a bundle's source files. */
import { SourceMap, type SourceMapPayload } from 'node:module';
import { posix } from 'node:path';
import { pathToFileURL } from 'node:url';
import vm from 'node:vm';
import { isImage, programFolder, type Bundle } from '../program.ts';
import { withoutOutside } from './project.ts';
import { addWatcherCalls } from './script-modules.ts';

/** Lines and columns count from 1. */
export interface Place {
  readonly file: string;
  readonly line: number;
  readonly column: number;
}

const filenameOf = ({ main }: Bundle): string => `${main}.bundle.js`;

export class CompiledBundle {
  /** The paths of the files with code, by the names that V8 may have for them. */
  readonly #paths = new Map<string, string>();
  readonly #mapTexts: Readonly<Record<string, string>>;
  readonly #maps = new Map<string, SourceMap>();

  constructor(bundle: Bundle) {
    this.#mapTexts = isImage(bundle) ? bundle.maps : { [filenameOf(bundle)]: bundle.map };
    const files = isImage(bundle) ? { ...bundle.files, ...bundle.packages } : this.#mapTexts;
    for (const [path, contents] of Object.entries(files)) {
      if (contents !== null) this.#paths.set(path, path).set(pathToFileURL(path, { windows: false }).href, path);
    }
  }

  /** A module may be imported with a query. */
  #findPath(filename: string | null | undefined): string | undefined {
    return filename ? (this.#paths.get(filename) ?? this.#paths.get(filename.replace(/[?#].*/u, ''))) : undefined;
  }

  /** Whether code with this file name is the program's or that of a package. */
  has(filename: string | null | undefined): boolean {
    return this.#findPath(filename) !== undefined;
  }

  /** The place in the sources; undefined outside of the bundle, and for code that a compiler has added. */
  placeOf(filename: string | null | undefined, line: number, column: number): Place | undefined {
    const path = this.#findPath(filename);
    if (path === undefined) return undefined;
    const mapText = this.#mapTexts[path];
    if (mapText === undefined) return { file: withoutOutside(posix.relative(programFolder, path)), line, column };

    if (!this.#maps.has(path)) this.#maps.set(path, new SourceMap(JSON.parse(mapText) as SourceMapPayload));
    const entry = this.#maps.get(path)!.findEntry(line - 1, column - 1);
    if (!('originalSource' in entry) || entry.generatedLine !== line - 1) return undefined;
    if (/^(?:orrery:|<stdin>)|\.node$/u.test(entry.originalSource)) return undefined;
    return { file: entry.originalSource, line: entry.originalLine + 1, column: entry.originalColumn + 1 };
  }
}

const made = new WeakMap<Bundle, CompiledBundle>();

/** The compiled form of a bundle, which is made only once. */
export function compiled(bundle: Bundle): CompiledBundle {
  if (!made.has(bundle)) made.set(bundle, new CompiledBundle(bundle));
  return made.get(bundle)!;
}

const scripts = new WeakMap<Bundle, vm.Script>();

/** Compiles a script once, for all processes. */
export function compileScript(script: Bundle): vm.Script {
  if (!scripts.has(script)) {
    scripts.set(script, new vm.Script(addWatcherCalls(script.code), { filename: filenameOf(script) }));
  }
  return scripts.get(script)!;
}
