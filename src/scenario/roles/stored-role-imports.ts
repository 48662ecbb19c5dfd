/**
 * Imports copies of role files (stored-roles.ts) in a place where their project is not.
 *
 * What a copy imports by path is another copy, a module of Orrery, or still stands where it stood. Packages come from
 * the folders around the copy, from where the original stood, or from beside Orrery; those that Orrery shares with its
 * roles are always its own, since what two copies of a library make does not fit together.
 */
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { concatBytes, toHex } from '../../kernel/encoding/bytes.ts';
import { registerHooks } from '../../platform/newer-node.ts';
import { sha256Node } from '../../platform/sha256.ts';
import { exportOfOrrery, orreryModule, resolveOwn, type ResolveHook } from './moved-modules.ts';
import { isInside, type StoredRoles } from './stored-roles.ts';

/** Copies whose modules were asked for, by the text behind their addresses. */
const known = new Map<string, StoredRoles>();

const parameter = 'run';

/** The address of a copy. Another run may take the place of this one, and its modules are others then. */
export function addressOfStored(path: string, stored: StoredRoles): string {
  const tag = digestOf(stored.folder);
  if (known.size === 0) registerHooks({ resolve: resolveHook });
  known.set(tag, stored);
  return `${pathToFileURL(path).href}?${parameter}=${tag}`;
}

function digestOf(folder: string): string {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const digests = files.map((entry) => sha256Node(readFileSync(join(entry.parentPath, entry.name))));
  return toHex(sha256Node(concatBytes(new TextEncoder().encode(folder), ...digests))).slice(0, 16);
}

const resolveHook: ResolveHook = (specifier, context, next) => {
  const parent = context.parentURL?.startsWith('file:') === true ? new URL(context.parentURL) : undefined;
  const tag = parent?.searchParams.get(parameter) ?? '';
  const stored = known.get(tag);
  if (parent === undefined || stored === undefined || specifier.startsWith('node:')) return next(specifier, context);
  const inside = (file: string): ReturnType<ResolveHook> =>
    next(`${pathToFileURL(file).href}?${parameter}=${tag}`, context);
  if (!/^(?:\.{0,2}\/|file:)/u.test(specifier)) {
    return resolvePackage(specifier, context, next, originalUrl(fileURLToPath(parent), stored));
  }
  const path = fileURLToPath(new URL(specifier, parent));
  if (isInside(stored.folder, path) && existsSync(path)) return inside(path);
  const own = isInside(stored.source, path) ? orreryModule(relative(stored.source, path)) : undefined;
  if (own !== undefined) return resolveOwn(own, context, next);
  const original = join(stored.from, relative(stored.folder, path));
  return next(existsSync(original) ? pathToFileURL(original).href : specifier, context);
};

const originalUrl = (copy: string, { folder, from }: StoredRoles): string =>
  pathToFileURL(join(from, relative(folder, copy))).href;

/** Packages whose values roles hand to Orrery. */
const shared = /^(?:effect|xstate|fast-check)(?:\/|$)/u;

function resolvePackage(
  ...[specifier, context, next, original]: [...Parameters<ResolveHook>, string]
): ReturnType<ResolveHook> {
  const own = exportOfOrrery(specifier);
  if (own !== undefined) return resolveOwn(own, context, next);
  const here = import.meta.url;
  const parents = shared.test(specifier) ? [here, context.parentURL, original] : [context.parentURL, original, here];
  let refusal: unknown;
  for (const parentURL of parents) {
    try {
      return next(specifier, { ...context, parentURL });
    } catch (error) {
      refusal ??= error;
    }
  }
  throw refusal;
}
