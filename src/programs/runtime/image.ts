/** Starts an image as Node starts a program, and answers what V8 asks about its modules. */
import { posix } from 'node:path';
import { pathOf } from '../bindings/modules/files.ts';
import { Packages } from '../machine/files/packages.ts';
import { programFolder, type Image } from '../program.ts';
import { realBinding } from './internals.ts';
import type { ModuleFacts } from './isolate.ts';
import type { Runtime } from './runtime.ts';
import { loadEnvironmentFiles, runFileActions } from './start-actions.ts';

interface ModuleLoader {
  import(name: string, importerUrl: string, attributes: unknown, phase: unknown): Promise<unknown>;
  resolveSync(importerUrl: string, request: { specifier: string }): { url: string };
}

type Functions = Record<string, (...given: unknown[]) => unknown>;

const moduleLoaderOf = ({ library }: Runtime): ModuleLoader =>
  library.require<Functions>('internal/modules/esm/loader')['getOrInitializeCascadedLoader']!() as ModuleLoader;

function refuseLeftOut(runtime: Runtime, path: string): void {
  const name = posix.relative(programFolder, path).replace(/\/package\.json$/u, '');
  const entry = name.slice(name.indexOf('node_modules/'));
  try {
    runtime.refuse(name, `no module spells out its name, so add ${entry} to \`files\` of the role`);
  } catch {
    // The run has ended, and the file call fails with an error of its own.
  }
}

/** Runs the first file. `loaded` is called when it has been evaluated, or has failed. */
export function startImage(runtime: Runtime, image: Image, loaded: () => void): void {
  const { library, machine, realm, step } = runtime;
  const { packages, notes } = image;
  const start = step ?? image.start;
  if (start.folder !== undefined || image.steps !== undefined) machine.names.chdir(start.folder ?? programFolder);
  machine.drive.volume.mount(new Packages(packages, (path) => refuseLeftOut(runtime, path)));
  for (const note of notes) machine.note(note);
  if (start.actions !== undefined) runFileActions(runtime, start.actions);
  loadEnvironmentFiles(runtime, start);

  type Loader = { Module: Functions; initializeCJS(): void };
  const { Module, initializeCJS } = library.require<Loader>('internal/modules/cjs/loader');
  initializeCJS();
  library.require<Functions>('internal/modules/esm/utils')['initializeESM']!();
  library.require<Functions>('internal/modules/esm/get_format')['initializeExtensionFormatMap']?.();

  try {
    Module['_preloadModules']!(start.requires);
    Module['runMain']!((step ?? image).main);
  } finally {
    // Node leaves the promise of an ES module on the global object.
    const { privateSymbols } = realBinding<{ privateSymbols: Record<string, symbol> }>('util');
    const promises = realm.global as Record<symbol, Promise<void> | undefined>;
    const evaluated = promises[privateSymbols['entry_point_promise_private_symbol']!];
    if (evaluated === undefined) loaded();
    else void evaluated.then(loaded);
  }
}

/** The promise of an `import()`. `details` are V8's further arguments. */
export function importFromImage(runtime: Runtime, name: string, details: readonly unknown[]): Promise<unknown> {
  const [phase, attributes, importer] = details;
  const helpers = runtime.library.require<Functions>('internal/modules/helpers');
  const importerUrl = helpers['normalizeReferrerURL']!(importer) as string | undefined;
  return moduleLoaderOf(runtime).import(name, importerUrl ?? `file://${programFolder}/`, attributes, phase);
}

/** The members of `import.meta`. */
export function describeModule(runtime: Runtime, { url, isMain = false }: ModuleFacts): object {
  const resolve = (specifier: string): string => {
    try {
      return moduleLoaderOf(runtime).resolveSync(url, { specifier }).url;
    } catch (error) {
      // A file need not exist to have a URL.
      const missing = (error as { url?: string }).url;
      if (missing === undefined) throw error;
      return missing;
    }
  };
  const paths = url.startsWith('file:') && { dirname: posix.dirname(pathOf(url)), filename: pathOf(url) };
  return { ...paths, main: isMain, resolve: runtime.realm.own(resolve, 'resolve'), url };
}
