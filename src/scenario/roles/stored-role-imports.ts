/**
 * Imports the copies of role files that a run folder keeps (stored-roles.ts), outside their original project.
 *
 * A resolve hook looks for a file that a copy imports by path in this order:
 *
 * 1. among the other copies;
 * 2. among Orrery's modules;
 * 3. in the original project.
 *
 * It looks for a package around the copy, then around the original file, and then around Orrery. For the libraries that
 * Orrery shares with roles it looks around Orrery first, because objects from two instances of a library are
 * incompatible.
 */
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { concatBytes, toHex } from '../../kernel/encoding/bytes.ts';
import { registerHooks } from '../../platform/newer-node.ts';
import { sha256Node } from '../../platform/sha256.ts';
import { exportOfOrrery, orreryModule, resolveOwn, type ResolveHook } from './orrery-imports.ts';
import { isInside, type StoredRoles } from './stored-roles.ts';

/** The folders of copies that are in use, by the `?run=` tag in the URLs of their modules. */
const storedRolesByTag = new Map<string, StoredRoles>();

const tagParameter = 'run';

/**
 * The URL from which to import a copy. Node caches modules by URL, and another run may overwrite the folder, so the URL
 * carries a digest of the folder.
 */
export function urlOfStored(path: string, stored: StoredRoles): string {
  const tag = digestOf(stored.folder);
  if (storedRolesByTag.size === 0) registerHooks({ resolve: resolveHook });
  storedRolesByTag.set(tag, stored);
  return `${pathToFileURL(path).href}?${tagParameter}=${tag}`;
}

function digestOf(folder: string): string {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const digests = files.map((entry) => sha256Node(readFileSync(join(entry.parentPath, entry.name))));
  return toHex(sha256Node(concatBytes(new TextEncoder().encode(folder), ...digests))).slice(0, 16);
}

const resolveHook: ResolveHook = (specifier, context, next) => {
  const parent = context.parentURL?.startsWith('file:') === true ? new URL(context.parentURL) : undefined;
  const tag = parent?.searchParams.get(tagParameter) ?? '';
  const stored = storedRolesByTag.get(tag);
  if (parent === undefined || stored === undefined || specifier.startsWith('node:')) return next(specifier, context);
  const resolveCopy = (file: string): ReturnType<ResolveHook> =>
    next(`${pathToFileURL(file).href}?${tagParameter}=${tag}`, context);
  const isPackage = !/^(?:\.{0,2}\/|file:)/u.test(specifier);
  if (isPackage) {
    return resolvePackage(specifier, context, next, originalUrl(fileURLToPath(parent), stored));
  }
  const path = fileURLToPath(new URL(specifier, parent));
  if (isInside(stored.folder, path) && existsSync(path)) return resolveCopy(path);
  const moduleOfOrrery = isInside(stored.source, path) ? orreryModule(relative(stored.source, path)) : undefined;
  if (moduleOfOrrery !== undefined) return resolveOwn(moduleOfOrrery, context, next);
  const originalPath = join(stored.from, relative(stored.folder, path));
  return next(existsSync(originalPath) ? pathToFileURL(originalPath).href : specifier, context);
};

const originalUrl = (copy: string, { folder, from }: StoredRoles): string =>
  pathToFileURL(join(from, relative(folder, copy))).href;

/** Packages whose values roles hand to Orrery. */
const sharedPackages = /^(?:effect|xstate|fast-check)(?:\/|$)/u;

function resolvePackage(
  specifier: string,
  context: Parameters<ResolveHook>[1],
  next: Parameters<ResolveHook>[2],
  originalFileUrl: string,
): ReturnType<ResolveHook> {
  const moduleOfOrrery = exportOfOrrery(specifier, context.parentURL);
  if (moduleOfOrrery !== undefined) return resolveOwn(moduleOfOrrery, context, next);
  const orreryUrl = import.meta.url;
  const parents = sharedPackages.test(specifier)
    ? [orreryUrl, context.parentURL, originalFileUrl]
    : [context.parentURL, originalFileUrl, orreryUrl];
  let firstError: unknown;
  for (const parentURL of parents) {
    try {
      return next(specifier, { ...context, parentURL });
    } catch (error) {
      firstError ??= error;
    }
  }
  throw firstError;
}
