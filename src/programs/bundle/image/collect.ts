/** Collects the files that a program may load, by following the names in each module. */
import { readFileSync, realpathSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { basename, dirname, extname, join, relative, resolve, sep } from 'node:path';
import { isOfPackage } from '../stamps.ts';
import { adaptPackageFile } from './adapted.ts';
import type { Compiler, Output } from './compile.ts';
import { Contents } from './contents.ts';
import {
  computesNames,
  computesOwnPaths,
  findNames,
  packageOfName,
  withoutComments,
  type ModuleName,
} from './names.ts';
import {
  findPackage,
  isFile,
  isModuleName,
  listFolder,
  listPackages,
  needsCompiler,
  readJson,
  readManifest,
} from './project-files.ts';
import { resolveAsNode, resolveAsTypeScript } from './resolve.ts';

/** What no program reads of a package: types, documents, and the sources and by-products of builds. */
const unreadPattern = /\.(?:[cm]?ts|[jt]sx|map|md|flow|tsbuildinfo|c|cc|cpp|h|hpp|gypi?|[oad]|mk)$|^licen[cs]e/iu;
/** Folders at the top of a package that are taken only as far as a module names their files. */
const sideFolderPattern = /^(?:tests?|examples?|bench(?:marks?)?|docs?|browser|coverage|deps)[\\/]/u;
/** Large tools that packages mention, and Orrery, which a project's properties import. */
const tools = new Set(['typescript', 'ts-node', 'orrery']);

/** Modules that are loaded by computed paths, and may need devDependencies as a seed needs its faker. */
const listedModulePattern =
  /^(?!.*(?:\.spec|\.test|__tests__))(?=.*(?:seed|migrat|knexfile|ormconfig|data-?source|(?:config|plugins|routes)[\\/]))/iu;

/** What `require` may add to the name of a built file. */
const builtEndings = ['', '.js', `${sep}index.js`];

/** The folder of the installed package that a file belongs to. */
export const findPackageFolder = (path: string): string | undefined =>
  /^.*[\\/]node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+(?=[\\/])/u.exec(path)?.[0];

/** The files below a folder of a package that a program may read. */
export function listPackageFiles(folder: string): string[] {
  return listFolder(folder).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return entry.name === 'node_modules' ? [] : listPackageFiles(path);
    return entry.isFile() && !unreadPattern.test(entry.name) ? path : [];
  });
}

/** What a collector works with. Paths are those of the real disk. */
export interface Sources {
  readonly root: string;
  /** The folders of the workspaces that run, or `root` alone. */
  readonly projects: readonly string[];
  /** What the project's build would write, by path. */
  readonly outputs: ReadonlyMap<string, Output>;
  readonly compiler: Compiler;
  /** Gets the files that the image depends on. */
  readonly inputs: Set<string>;
}

interface Package {
  /** The packages that it or the project depends on. */
  readonly dependencies: ReadonlySet<string>;
  /** Its files, until they are all taken. */
  readonly untaken: string[];
  /** The other names that its modules quote. They are followed once one of them `computesNames`. */
  readonly mentions: [importer: string, name: ModuleName][];
  computesNames: boolean;
}

/** Fills the `contents` of one image. */
export class Collector {
  readonly contents: Contents;
  /** Whether the files that are now collected may never be loaded. A mistake in one counts only when it is loaded. */
  isOptional = false;
  /** The packages that some module has named without a subpath. */
  readonly namedPackages = new Set<string>();
  readonly #sources: Sources;
  readonly #outputPaths: ReadonlyMap<string, string>;
  readonly #dependencies: readonly string[];
  readonly #developmentOnly: ReadonlySet<string>;
  readonly #packages = new Map<string, Package>();
  /** The names in the node_modules of each folder that was taken. */
  readonly #installed = new Map<string, ReadonlySet<string>>();
  /** Files, folders and names that need no second look. */
  readonly #seen = new Set<string>();
  readonly #waiting: string[] = [];

  constructor(sources: Sources) {
    const manifests = [sources.root, ...sources.projects].map(readManifest);
    const forDevelopment = manifests.flatMap(({ devDependencies = {} }) => Object.keys(devDependencies));
    const compiled = [...sources.outputs].filter(([, { isCopy }]) => !isCopy);
    this.contents = new Contents(sources.root);
    this.#sources = sources;
    this.#outputPaths = new Map(compiled.map(([path, { source }]) => [source, path]));
    this.#dependencies = manifests.flatMap(({ dependencies = {} }) => Object.keys(dependencies));
    this.#developmentOnly = new Set(forDevelopment.filter((name) => !this.#dependencies.includes(name)));
  }

  /** Marks a key as seen, and returns whether it was new. */
  #markSeen(key: string): boolean {
    if (this.#seen.has(key)) return false;
    this.#seen.add(key);
    return true;
  }

  /** The file that is loaded for a source: its output, if the build has one. */
  findBuilt(path: string): string {
    return this.#outputPaths.get(path) ?? path;
  }

  /** Takes files, and all that they name. */
  async collect(paths: readonly string[]): Promise<void> {
    this.#waiting.push(...paths);
    for (let path = this.#waiting.pop(); path !== undefined; path = this.#waiting.pop()) {
      if (this.#markSeen(path)) await this.#take(path);
    }
  }

  /** Takes the modules that a folder finds under these names. */
  async collectNames(names: readonly string[], folder = this.#sources.root): Promise<void> {
    const importer = join(folder, 'package.json');
    for (const name of names) await this.#follow(importer, { name, use: 'quoted' });
    await this.collect([]);
  }

  async #take(path: string): Promise<void> {
    this.#takeFolder(dirname(path));
    const owner = this.#openPackage(path);
    // An addon never runs, so only its name is needed. The names of a package's files are there already.
    if (path.endsWith('.node')) return owner ? undefined : this.contents.addFile(path, Buffer.alloc(0));

    const bytes = this.#read(path);
    this.contents.addFile(path, bytes);
    if ((!isModuleName(path) && extname(path) !== '') || basename(path) === '.env') return;

    const text = bytes.toString();
    const { outputs, compiler } = this.#sources;
    const isCompiled = needsCompiler(path) || (!outputs.has(path) && compiler.takesJavaScript(path, text));
    const code = withoutComments(isCompiled ? await this.#compile(path, text) : text);
    for (const found of findNames(code)) {
      if (!this.#isWorthFollowing(path, found, owner)) continue;
      const named = found.use === 'quoted' ? packageOfName(found.name) : undefined;
      if (named !== undefined && owner?.dependencies.has(named) === false) owner.mentions.push([path, found]);
      else await this.#follow(path, found);
    }

    if (owner === undefined) return;
    if (computesOwnPaths(code)) this.#waiting.push(...owner.untaken.splice(0));
    owner.computesNames ||= computesNames(code);
    if (owner.computesNames) for (const mention of owner.mentions.splice(0)) await this.#follow(...mention);
  }

  #read(path: string): Buffer {
    const { outputs, inputs } = this.#sources;
    const output = outputs.get(path);
    if (output !== undefined) {
      if (output.source !== '') {
        inputs.add(output.source);
        this.contents.addMap(path, [output.source], output.mappings);
      }
      return output.isCopy ? readFileSync(output.source) : Buffer.from(output.code);
    }

    inputs.add(path);
    if (!isOfPackage(path)) this.#takeSourceMap(path);
    return adaptPackageFile(path, readFileSync(path));
  }

  /** Takes the source map beside a module. Like Node, this ignores an invalid one. */
  #takeSourceMap(path: string): void {
    try {
      const { sources, mappings } = readJson<{ sources: string[]; mappings: string }>(`${path}.map`);
      if (sources !== undefined && mappings !== undefined) this.contents.addMap(path, sources, mappings);
    } catch {
      // Stacks then show the lines of the module itself.
    }
  }

  async #compile(path: string, text: string): Promise<string> {
    let code: string;
    try {
      const output = await this.#sources.compiler.compile(path, withoutComments(text));
      this.contents.addMap(path, [path], output.mappings);
      code = output.code;
    } catch (error) {
      if (!this.isOptional) throw error;
      this.contents.addFailure(path, (error as Error).message);
      return '';
    }
    this.contents.addCompiled(path, code);
    return code;
  }

  /** Takes what decides how the files of a folder are loaded: the manifests and the names of the packages above it. */
  #takeFolder(folder: string): void {
    if (!this.#markSeen(folder + sep)) return;
    const isAboveProject = this.#sources.root.startsWith(join(folder, sep));
    const manifest = join(folder, 'package.json');
    if (!isAboveProject && isFile(manifest)) this.#waiting.push(manifest);

    const packages = join(folder, 'node_modules');
    const names = listPackages(packages);
    this.#installed.set(folder, new Set(names));
    const manifests = names.map((name) => join(packages, name, 'package.json'));
    for (const path of manifests.filter(isFile)) this.contents.addName(path);
    this.#takeFolder(dirname(folder));
  }

  #openPackage(path: string): Package | undefined {
    const folder = findPackageFolder(path);
    if (folder === undefined) return undefined;
    if (!this.#packages.has(folder)) {
      const { dependencies, peerDependencies, optionalDependencies } = readManifest(folder);
      const names = Object.keys({ ...dependencies, ...peerDependencies, ...optionalDependencies });
      const files = listPackageFiles(folder);
      for (const file of files) this.contents.addName(file);

      const untaken = files.filter((file) => !sideFolderPattern.test(file.slice(folder.length + 1)));
      this.#waiting.push(...untaken.filter((file) => file.endsWith(`${sep}package.json`)));
      this.#packages.set(folder, {
        dependencies: new Set([...names, ...this.#dependencies]),
        untaken,
        mentions: [],
        computesNames: false,
      });
    }
    return this.#packages.get(folder);
  }

  /** `owner` is the package of `importer`, or undefined for a module of the project. */
  #isWorthFollowing(importer: string, { name, use }: ModuleName, owner: Package | undefined): boolean {
    const named = packageOfName(name);
    // A path that the project only quotes may lead to its data or secrets.
    if (named === undefined) return use !== 'quoted' || (owner !== undefined && /^\.\.?\/\w/u.test(name));
    if (tools.has(named) && (use === 'quoted' || this.isOptional)) return false;
    if (owner !== undefined || !this.isOptional || !this.#developmentOnly.has(named)) return true;
    return use !== 'quoted' && listedModulePattern.test(relative(this.#sources.root, importer));
  }

  /** Most quoted words name no package, so the disk is asked only for those in a list. */
  #findInstalled(folder: string, name: string): string | undefined {
    if (this.#installed.get(folder)?.has(name) !== false) return findPackage(folder, name);
    return folder === dirname(folder) ? undefined : this.#findInstalled(dirname(folder), name);
  }

  /** Takes the manifest of a package and the link to it. Returns false if it is not installed. */
  #takeInstalled(importer: string, name: string): boolean {
    const folder = this.#findInstalled(dirname(importer), name);
    if (folder === undefined) return false;
    if (this.#markSeen(`installed ${folder}`)) {
      this.contents.addLink(folder);
      this.#takeFolder(realpathSync(folder));
    }
    return true;
  }

  async #follow(importer: string, { name, use }: ModuleName): Promise<void> {
    const isOwn = !isOfPackage(importer);
    if (isBuiltin(name) || !this.#markSeen(`${isOwn ? importer : dirname(importer)} ${use} ${name}`)) return;
    const named = packageOfName(name);
    const isMissing = named !== undefined && !this.#takeInstalled(importer, named);
    if (isMissing && use === 'quoted') return;
    if (name === named) this.namedPackages.add(name);

    const { outputs, inputs } = this.#sources;
    const source = outputs.get(importer)?.source ?? importer;
    const candidates = builtEndings.map((ending) => resolve(dirname(importer), name) + ending);
    const built = name.startsWith('.') ? candidates.find((path) => outputs.has(path)) : undefined;
    if (built !== undefined) {
      // The build has copied this file, so an edit of its original must be noticed.
      if (name.endsWith('.json')) inputs.add(resolve(dirname(source), name));
      return void this.#waiting.push(built);
    }

    const uses = use === 'quoted' ? (['import', 'require'] as const) : [use];
    const found = uses.flatMap((one) => resolveAsNode(importer, name, one) ?? []).filter(isFile);
    this.#waiting.push(...found);
    if (use === 'quoted' || (!isOwn && (isMissing || (use === 'require' && !needsCompiler(importer))))) return;
    if (found.length > 0 && !needsCompiler(importer)) return;

    const aliased = await resolveAsTypeScript(source, name);
    // The project's TypeScript prevails over a JSON file, a folder or a package of the same name.
    const prevails = aliased !== undefined && needsCompiler(aliased) && !isOfPackage(aliased) && aliased !== found[0];
    if (found.length > 0 && !prevails) return;
    if (aliased === undefined) {
      // No stamp follows a folder of data, where the file may yet appear. An image with a missing input is not cached.
      const mayBeData = name.endsWith('.json') || !this.isOptional;
      if (isOwn && name.startsWith('.') && mayBeData) inputs.add(resolve(dirname(source), name));
      return;
    }
    // A step that runs the sources must not mix them with their build.
    const target = needsCompiler(importer) ? aliased : this.findBuilt(aliased);
    this.contents.addAlias(importer, name, target);
    this.#waiting.push(target);
  }
}
