/**
 * Holds a process to the code that a site's owner has approved.
 *
 * A node imports role files again on each compute thread, perhaps hours after it has checked their digest. So every
 * thread checks each approved file when it imports it, and lets such a file import nothing that was not approved.
 */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { registerHooks } from '../../platform/newer-node.ts';
import { sha256Node } from '../../platform/sha256.ts';
import type { CodeListing } from './code-listing.ts';
import type { ResolveHook } from './orrery-imports.ts';
import { isInside, sourceRoot } from './stored-roles.ts';

interface ApprovedCode {
  /** The SHA-256 of each file, by its real path. */
  readonly files: ReadonlyMap<string, string>;
  readonly foldersOfOrrery: readonly string[];
}

/** A new thread inherits the data under this key. */
const dataKey = 'orrery.approvedCode';

const readApproved = (): ApprovedCode | undefined => getEnvironmentData(dataKey) as ApprovedCode | undefined;

/** From now on, this thread and those that it starts load these files only as they are listed. */
export function holdToListing({ files, foldersOfOrrery }: CodeListing): void {
  const earlier = readApproved();
  const approved: ApprovedCode = {
    files: new Map([...(earlier?.files ?? []), ...files.map(({ path, sha256 }) => [path, sha256] as const)]),
    foldersOfOrrery: [...(earlier?.foldersOfOrrery ?? []), ...foldersOfOrrery],
  };
  setEnvironmentData(dataKey, approved as object);
}

const toPath = (url: string = ''): string | undefined => (url.startsWith('file:') ? fileURLToPath(url) : undefined);

/** Why a module may not be loaded; undefined if it may. */
function whyNotLoaded(url: string, importerUrl: string | undefined): string | undefined {
  const { files, foldersOfOrrery } = readApproved()!;
  const path = toPath(url) ?? '';
  const sha256 = files.get(path);
  if (sha256 !== undefined) {
    return toHex(sha256Node(readFileSync(path))) === sha256 ? undefined : `${path} has changed since it was approved`;
  }

  const importer = toPath(importerUrl) ?? '';
  const isOfOrrery = [sourceRoot, ...foldersOfOrrery].some((folder) => isInside(folder, path));
  if (!files.has(importer) || isOfOrrery || url.startsWith('node:')) return undefined;
  return `${importer} imports ${path || url.slice(0, 60)}, which the approved digest does not cover`;
}

const resolveHook: ResolveHook = (specifier, context, next) => {
  const resolved = next(specifier, context);
  const why = whyNotLoaded(resolved.url, context.parentURL);
  if (why !== undefined) throw new Error(`${why}, so it is not loaded`);
  return resolved;
};

let isRegistered = false;

/** Call it before each import of a user's file. It does nothing in a process without approved code. */
export function checkImports(): void {
  if (isRegistered || readApproved() === undefined) return;
  registerHooks({ resolve: resolveHook });
  isRegistered = true;
}
