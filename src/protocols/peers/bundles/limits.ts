/** The limits of bundles, and the error for a bundle that breaks a rule. */
import { ActRefused } from '../../../crypto/acts.ts';

export const bundleLimits = {
  /** In base64, a bundle still fits a WebSocket message of 1 MiB. */
  sealedBytesMax: 528 * 1024,
  archiveBytesMax: 512 * 1024,
  /** Files and folders. */
  entriesMax: 256,
  pathBytesMax: 255,
  headerBytesMax: 4_096,
} as const;

/** Why a bundle is refused. The reasons never quote its content. */
export const bundleRefusals = {
  climbingPath: 'a path is absolute or contains ".."; pack relative paths, as with tar -C FOLDER .',
  invalidPath: `a path is empty, longer than ${bundleLimits.pathBytesMax} bytes, not UTF-8, or has a control character, ":" or "\\"`,
  duplicatePath: 'two entries have the same path, or a file is used as a folder',
  linkEntry: 'it contains a link; pack the file itself, as with tar --dereference --hard-dereference',
  specialEntry: 'it contains a device, pipe or sparse file; only files and folders are allowed',
  setuidEntry: 'a file is setuid, setgid or sticky; clear these bits with chmod',
  oversizeBundle: `the archive is larger than ${bundleLimits.archiveBytesMax} bytes; send it in parts`,
  tooManyEntries: `it has more than ${bundleLimits.entriesMax} entries`,
  damagedArchive: 'it is not a complete, uncompressed tar archive',
  damagedContainer: 'it is not a STIM container of version 2 with a valid manifest',
  forgedBundle: 'it was altered, or sealed with another key',
  wrongRoot: 'its files do not have the announced Merkle root',
} as const;

export function refuseBundle(reason: keyof typeof bundleRefusals): never {
  throw new ActRefused(reason);
}

/** A reason of the vault as a sentence, if it is about a bundle. */
export function refusalWords(reason: string): string {
  return Object.hasOwn(bundleRefusals, reason)
    ? `the bundle is refused: ${bundleRefusals[reason as keyof typeof bundleRefusals]}`
    : reason;
}
