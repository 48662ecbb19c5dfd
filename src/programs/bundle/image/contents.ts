/** The files of an image while it is made, under their paths on the simulated machine. */
import { isUtf8 } from 'node:buffer';
import { existsSync, realpathSync } from 'node:fs';
import { dirname, join, posix, relative, resolve, sep } from 'node:path';
import { programLimits } from '../../limits.ts';
import { programFolder, type Image, type PackageFiles } from '../../program.ts';
import { nameIn } from '../project.ts';
import { ProgramRefused } from './project-files.ts';

const packagesMark = '/node_modules/';

const inOrder = <Value>(entries: ReadonlyMap<string, Value>): Record<string, Value> =>
  Object.fromEntries([...entries].sort(([a], [b]) => (a < b ? -1 : 1)));

/** What an image holds so far. Its methods take paths of the real disk. */
export class Contents {
  readonly #root: string;
  /** Where the project's node_modules really is, which may be a link. */
  readonly #packagesFolder: string;
  readonly #files = new Map<string, string>();
  readonly #packages = new Map<string, PackageFiles[string]>();
  readonly #compiled = new Map<string, string>();
  readonly #failures = new Map<string, string>();
  readonly #maps = new Map<string, string>();
  readonly #aliases = new Map<string, Record<string, string>>();
  /** The real path of each file. */
  readonly #origins = new Map<string, string>();
  #bytes = 0;

  constructor(root: string) {
    const packages = join(root, 'node_modules');
    this.#root = root;
    this.#packagesFolder = (existsSync(packages) ? realpathSync(packages) : packages) + sep;
  }

  /** The path on the simulated machine. What lies above the project is in its root folder. */
  locate(path: string): string {
    const isInstalled = path.startsWith(this.#packagesFolder);
    const name = isInstalled ? `node_modules/${path.slice(this.#packagesFolder.length)}` : relative(this.#root, path);
    return posix.join(programFolder, name.replaceAll(sep, '/'));
  }

  addFile(path: string, bytes: Buffer): void {
    const place = this.locate(path);
    const other = this.#origins.get(place) ?? path;
    if (other !== path) throw new ProgramRefused(`needs both ${path} and ${other}: install one of them in the project`);
    this.#origins.set(place, path);

    this.#bytes += bytes.length;
    if (this.#bytes > programLimits.imageBytesMax) {
      const size = `${programLimits.imageBytesMax / 2 ** 20} MiB`;
      throw new ProgramRefused(`has over ${size} of modules: move unused packages to devDependencies`);
    }

    if (!place.includes(packagesMark)) this.#files.set(place, bytes.toString('base64'));
    else this.#packages.set(place, isUtf8(bytes) ? { text: bytes.toString() } : { base64: bytes.toString('base64') });
  }

  /** The real paths of the files so far. */
  listOrigins(): string[] {
    return [...this.#origins.values()];
  }

  addFolder(path: string): void {
    if (path !== this.#root) this.#files.set(`${this.locate(path)}/`, '');
  }

  /** Adds only the name of a package's file, so that a program which reads it is not told that it is missing. */
  addName(path: string): void {
    const place = this.locate(path);
    if (place.includes(packagesMark) && !this.#packages.has(place)) this.#packages.set(place, null);
  }

  /** Adds the link by which a package is installed, if it is one. */
  addLink(path: string): void {
    const place = this.locate(path);
    const link = this.locate(realpathSync(path));
    if (place !== link) this.#packages.set(place, { link });
  }

  addCompiled(path: string, code: string): void {
    this.#compiled.set(this.locate(path), code);
  }

  addFailure(path: string, reason: string): void {
    this.#failures.set(this.locate(path), reason.replaceAll(this.#root, programFolder));
  }

  addMap(path: string, sources: readonly string[], mappings: string): void {
    const names = sources.map((source) => nameIn(this.#root, resolve(dirname(path), source)));
    this.#maps.set(this.locate(path), JSON.stringify({ version: 3, sources: names, names: [], mappings }));
  }

  addAlias(importer: string, name: string, path: string): void {
    const place = this.locate(importer);
    this.#aliases.set(place, { ...this.#aliases.get(place), [name]: this.locate(path) });
  }

  finish(): Pick<Image, 'files' | 'packages' | 'compiled' | 'failures' | 'maps' | 'aliases'> {
    for (const place of this.#packages.keys()) {
      this.#files.set(place.slice(0, place.indexOf(packagesMark) + packagesMark.length), '');
    }
    return {
      files: inOrder(this.#files),
      packages: inOrder(this.#packages),
      compiled: inOrder(this.#compiled),
      failures: inOrder(this.#failures),
      maps: inOrder(this.#maps),
      aliases: inOrder(this.#aliases),
    };
  }
}
