/** How Node's loaders read the disk: in no virtual time, and with JavaScript in the place of TypeScript. */
import { posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { attempt, FileError } from '../../machine/files/paths.ts';
import { kinds } from '../../machine/files/tree.ts';
import type { Image } from '../../program.ts';
import { ignore } from '../../runtime/binding.ts';
import type { Runtime } from '../../runtime/runtime.ts';
import { callsOf } from '../files/bindings.ts';

/** The image of a process that is known to run one. */
export const imageOf = ({ program }: Runtime): Image => program.bundle as Image;

/** The path on the simulated machine that a path or a file URL names. */
export function pathOf(place: string | URL): string {
  const text = String(place);
  return text.startsWith('file:') ? fileURLToPath(text, { windows: false }) : text;
}

function callOrThrow<Result>(runtime: Runtime, path: string, work: () => Result): Result {
  const result = attempt(work);
  if (result instanceof FileError) throw callsOf(runtime).errorOf(result, { syscall: 'open', path });
  return result;
}

function readBytes(runtime: Runtime, path: string): Uint8Array {
  const { drive, names } = runtime.machine;
  return callOrThrow(runtime, path, () => drive.volume.read(names.find(path), 0, Infinity));
}

/** A file that the program has changed has no `target`, so it is read from the disk. */
export function readText(runtime: Runtime, path: string): string {
  const { compiled, failures, packages } = imageOf(runtime);
  const target = runtime.machine.names.lookUp(path)?.target ?? '';
  runtime.machine.drive.onBundleRead(target);
  if (target in failures) runtime.refuse(`the uncompiled file ${target}`, failures[target]);
  return compiled[target] ?? packages[target]?.text ?? Buffer.from(readBytes(runtime, path)).toString();
}

/** Whether a path of the simulated machine leads to a file. */
export const isFile = ({ machine }: Runtime, path: string): boolean => machine.names.lookUp(path)?.kind === kinds.file;

function makeError({ library }: Runtime, code: string, ...given: unknown[]): Error {
  type Errors = { codes: Record<string, new (...given: unknown[]) => Error> };
  return new (library.require<Errors>('internal/errors').codes[code]!)(...given);
}

/** What the loaders use of `node:fs`. */
export function loaderFileModule(runtime: Runtime): object {
  return {
    realpathSync: (path: string) => callOrThrow(runtime, path, () => runtime.machine.names.realPath(path)),
    readFileSync(place: string | URL): string | Uint8Array {
      const path = pathOf(place);
      return path.endsWith('.wasm') ? runtime.realm.bytesOf(readBytes(runtime, path)) : readText(runtime, path);
    },
  };
}

const indexFiles = ['/index.js', '/index.json', '/index.node'];
/** Node's library knows each by its position. The index files of the package's own folder follow them. */
const mainEndings = ['', '.js', '.json', '.node', ...indexFiles];

/** What the loaders use of the binding `fs`. */
export function loaderFileBinding(runtime: Runtime): object {
  return {
    getFormatOfExtensionlessFile: ignore,
    internalModuleStat(path: string): number {
      const inode = runtime.machine.names.lookUp(path);
      return inode === undefined ? -2 : Number(inode.kind === kinds.folder);
    },
    legacyMainResolve(folder: string, main: string | undefined, importer = ''): number {
      const mainCandidates = mainEndings.map((ending) =>
        main === undefined ? '' : posix.resolve(folder, main) + ending,
      );
      const paths = [...mainCandidates, ...indexFiles.map((name) => folder + name)];
      const index = paths.findIndex((path) => isFile(runtime, path));
      if (index >= 0) return index;
      throw makeError(runtime, 'ERR_MODULE_NOT_FOUND', posix.join(folder, main ?? 'index.js'), pathOf(importer), null);
    },
  };
}

type Field = string | undefined;
/** A package.json as Node's native code gives it. */
type Manifest = readonly [
  name: Field,
  main: Field,
  type: string,
  imports: Field,
  exports: Field,
  path: string,
  isPrivate: boolean | undefined,
];

function parseManifest(runtime: Runtime, path: string): Manifest {
  const text = readText(runtime, path).trim();
  const asText = (value: unknown): Field => (typeof value === 'string' ? value : undefined);
  const asJson = (value: unknown): Field => (value instanceof Object ? JSON.stringify(value) : asText(value));
  try {
    const { name, main, type, imports, exports, private: isPrivate } = JSON.parse(text) as Record<string, unknown>;
    // Without a type, Node goes by the syntax of each file, as a script does.
    const isCommonJs = type === 'commonjs' && imageOf(runtime).lenient === undefined;
    const knownType = type === 'module' || isCommonJs ? type : 'none';
    return [
      asText(name),
      asText(main),
      knownType,
      asJson(imports),
      asJson(exports),
      path,
      typeof isPrivate === 'boolean' ? isPrivate : undefined,
    ];
  } catch {
    throw makeError(runtime, 'ERR_INVALID_PACKAGE_CONFIG', path, undefined, undefined);
  }
}

/** The position of `DISABLED` in `module.constants.compileCacheStatus`. */
const cacheDisabled = 3;

/** The binding `modules`, which reads package.json files. */
export function manifestBinding(runtime: Runtime): object {
  const manifests = new Map<string, Manifest | undefined>();
  const read = (path: string): Manifest | undefined => {
    if (!manifests.has(path)) manifests.set(path, isFile(runtime, path) ? parseManifest(runtime, path) : undefined);
    return manifests.get(path);
  };
  const findNearest = (path: string): Manifest | undefined => {
    const folder = path.slice(0, Math.max(0, path.lastIndexOf('/')));
    if (path === '' || folder.endsWith('/node_modules')) return undefined;
    return read(`${folder}/package.json`) ?? findNearest(folder);
  };
  /** The innermost package around a file, if it and all packages around it are private. Node strips their types. */
  const findPrivateRoot = (path: string): Manifest | undefined => {
    const roots = [...path.matchAll(/\/node_modules\/(?:@[^/]+\/)?[^/]+(?=\/)/gu)]
      .map((match) => read(`${path.slice(0, match.index)}${match[0]}/package.json`))
      .filter((root) => root !== undefined);
    return roots.every((root) => root[6] === true) ? roots.at(-1) : undefined;
  };
  const findType = (place: string): Field => findNearest(pathOf(place))?.[2];

  return {
    readPackageJSON: read,
    getNearestParentPackageJSON: findNearest,
    getNearestParentPackageJSONType: findType,
    getRootPackageJSON: findPrivateRoot,
    getPackageScopeConfig: (url: string) => findNearest(pathOf(url)) ?? '/package.json',
    getPackageType: findType,
    enableCompileCache: () => [cacheDisabled],
    getCompileCacheDir: ignore,
    flushCompileCache: runtime.realm.own(ignore),
  };
}
