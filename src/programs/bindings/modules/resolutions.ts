/** Packages cannot change, so all processes of an image share which file a name in a package means. */
import { programFolder, type Bundle } from '../../program.ts';
import type { Runtime } from '../../runtime/runtime.ts';

/** What Node's resolver of ES modules gives. */
export interface Resolution {
  readonly url: string;
  readonly format?: string | null;
}

/** Node's resolver of ES modules. */
export type Resolve = (
  name: string,
  context: { parentURL?: string; conditions?: readonly string[]; importAttributes?: { type?: string } },
) => Resolution;

/** `Module._findPath`, which searches folders for CommonJS. */
export type FindPath = (
  name: string,
  folders: string[] | null,
  isMain: boolean,
  conditions?: Set<string>,
) => string | false;

const packagesPath = `${programFolder}/node_modules/`;
const packagesUrl = `file://${packagesPath}`;
const resultsByBundle = new WeakMap<Bundle, Map<string, unknown>>();

/** Only the first process searches, so it must not warn of an outdated package.json either. */
function searchQuietly<Found>(runtime: Runtime, search: () => Found): Found {
  const process = runtime.process as { noDeprecation?: boolean };
  const wasSet = Object.hasOwn(process, 'noDeprecation');
  const { noDeprecation } = process;
  process.noDeprecation = true;
  try {
    return search();
  } finally {
    if (wasSet) Object.assign(process, { noDeprecation });
    else delete process.noDeprecation;
  }
}

function searchOnce<Found>(
  runtime: Runtime,
  key: string,
  search: () => Found,
  lasts: (found: Found) => boolean,
): Found {
  const { bundle } = runtime.program;
  if (!resultsByBundle.has(bundle)) resultsByBundle.set(bundle, new Map());
  const results = resultsByBundle.get(bundle)!;
  if (results.has(key)) return results.get(key) as Found;

  const found = searchQuietly(runtime, search);
  if (lasts(found)) results.set(key, found);
  return found;
}

/** Shares the results of imports. Each process gets a copy, because Node's loader adds to it. */
export function shareImports(runtime: Runtime, resolve: Resolve): Resolve {
  return (name, context) => {
    if (!context.parentURL?.startsWith(packagesUrl)) return resolve(name, context);
    const key = [context.parentURL, name, context.conditions].join('\0');
    const search = (): Resolution => ({ ...resolve(name, context) });
    return { ...searchOnce(runtime, key, search, ({ url }) => url.startsWith(packagesUrl)) };
  };
}

/** Shares the results of `require`. `extensions` is `require.extensions`, which a program may change. */
export function shareRequires(runtime: Runtime, findPath: FindPath, extensions: object): FindPath {
  return (name, folders, isMain, conditions) => {
    const search = (): string | false => findPath(name, folders, isMain, conditions);
    if (!String(folders?.[0]).startsWith(packagesPath)) return search();
    const key = [folders, name, Object.keys(extensions), ...(conditions ?? [])].join('\0');
    return searchOnce(runtime, key, search, (path) => path !== false && path.startsWith(packagesPath));
  };
}
