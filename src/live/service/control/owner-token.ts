/** The token that a site's node makes for its own owner, because `deploy` keeps the network's token from it. */
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { keepFolderOutOfGit } from '../../../platform/git-ignore.ts';
import { FolderRefused, orRefuse } from '../../../platform/refused.ts';
import { createFile } from '../../../platform/whole-file.ts';
import { ownerTokenName } from '../../node/storage/node-folder.ts';
import type { NodeConfiguration } from '../configuration/node-configuration.ts';
import { allFileNames } from '../data/system-files.ts';
import { newToken } from '../network/key-files.ts';
import { NodeRefused } from '../node-refused.ts';
import type { LoadedMachine, LoadedMember } from '../supervisor/member.ts';

/** A member whose steward chooses its scenarios may get such a role later. */
const needsOwnToken = ({ loaded, openService }: LoadedMember): boolean =>
  openService !== undefined || loaded.specification.role.hasOwnToken === true;

/** Gives the token's file, which it makes at the first start; undefined if no member needs one. Throws `NodeRefused`. */
export function ensureOwnerToken(machine: LoadedMachine, { control, data }: NodeConfiguration): string | undefined {
  if (control === undefined || !machine.members.some(needsOwnToken)) return undefined;
  const folder = machine.folder ?? data;
  const file = join(folder, ownerTokenName);
  if (existsSync(file)) return file;

  try {
    orRefuse('make', folder, () => mkdirSync(folder, { recursive: true, mode: 0o700 }));
    orRefuse('write to', folder, () => keepFolderOutOfGit(folder, allFileNames));
    createFile(file, newToken(), { mode: 0o600, flush: true });
  } catch (error) {
    throw error instanceof FolderRefused ? new NodeRefused(error.message, { cause: error }) : error;
  }
  return file;
}
