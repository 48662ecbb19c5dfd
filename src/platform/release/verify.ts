/**
 * Verifies a release folder, or an installed package, against the signed manifest and a public key that the user
 * trusts.
 */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import * as Option from 'effect/Option';
import * as Schema from 'effect/Schema';
import { FolderRefused } from '../refused.ts';
import { entriesIn, readSmallFile, sha256OfFile } from './folder-files.ts';
import { installedDependencies } from './installed-dependencies.ts';
import {
  ManifestSchema,
  manifestFile,
  predicateType,
  signatureFile,
  signatureNamespace,
  type ListedFile,
  type Manifest,
} from './manifest.ts';
import { fingerprintOf, isSignedBy, publicKeyIn } from './ssh-signature.ts';

/** The folder of the copy of Orrery that is running. */
export const ownPackageFolder = fileURLToPath(new URL('../../..', import.meta.url));

export interface Difference {
  readonly kind: 'changed' | 'missing' | 'added';
  readonly path: string;
}

/** `key` is the fingerprint of the user's key. Nothing of a manifest is read unless that key signed it. */
export type Verification =
  | { readonly verdict: 'not-signed'; readonly key: string }
  | {
      readonly verdict: 'intact' | 'altered';
      readonly key: string;
      readonly version: string;
      readonly commit: string;
      /** How many files the manifest lists. */
      readonly files: number;
      readonly differences: readonly Difference[];
      /**
       * Installed dependencies that the release does not list. They leave the verdict as it is; an altered package has
       * none.
       */
      readonly unlisted: readonly string[];
    };

export interface VerifyOptions {
  /** A folder with manifest.json and manifest.json.sig. */
  readonly release: string;
  /** An OpenSSH `.pub` file. */
  readonly keyFile: string;
  /** The folder of an installed package, which is verified instead of the release folder's files. */
  readonly installed?: string;
}

/** Throws `FolderRefused`, with a sentence for the user, if a file cannot be read or holds no key or manifest. */
export function verifyRelease({ release, keyFile, installed }: VerifyOptions): Verification {
  const publicKey = publicKeyIn(readSmallFile(keyFile).toString());
  if (publicKey === undefined) {
    throw new FolderRefused(
      `${keyFile} is not a public key: expected a .pub file with one line "ssh-ed25519 AAAA…".`,
      keyFile,
    );
  }
  const key = fingerprintOf(publicKey);
  const bytes = readSmallFile(join(release, manifestFile));
  const signature = readSmallFile(join(release, signatureFile)).toString();
  if (!isSignedBy(publicKey, signatureNamespace, bytes, signature)) return { verdict: 'not-signed', key };

  const { subject, predicate } = manifestIn(bytes, join(release, manifestFile));
  const listed = installed === undefined ? subject : predicate.files;
  const differences = compare(
    installed ?? release,
    listed,
    installed === undefined ? [manifestFile, signatureFile] : [],
  );
  const isIntact = differences.length === 0;
  const dependencies = installed !== undefined && isIntact ? installedDependencies(installed) : [];
  return {
    verdict: isIntact ? 'intact' : 'altered',
    key,
    version: predicate.version,
    commit: predicate.commit,
    files: listed.length,
    differences,
    unlisted: dependencies.filter((dependency) => !predicate.dependencies.includes(dependency)),
  };
}

function manifestIn(bytes: Buffer, path: string): Manifest {
  const manifest = Schema.decodeUnknownOption(Schema.fromJsonString(ManifestSchema))(bytes.toString());
  if (Option.isSome(manifest)) return manifest.value;
  throw new FolderRefused(
    `${path} is signed, but is not of the format ${predicateType}: verify it with a later Orrery.`,
    path,
  );
}

/** Opens only regular files that it has found in the folder, so a name in a manifest cannot lead out of it. */
function compare(folder: string, listed: readonly ListedFile[], ignored: readonly string[]): Difference[] {
  const entries = entriesIn(folder);
  for (const path of ignored) entries.delete(path);
  const differences: Difference[] = [];
  for (const { name: path, digest } of listed) {
    const isFile = entries.get(path);
    if (!entries.delete(path)) differences.push({ kind: 'missing', path });
    else if (!isFile || sha256OfFile(join(folder, path)) !== digest.sha256) differences.push({ kind: 'changed', path });
  }
  for (const path of entries.keys()) differences.push({ kind: 'added', path });
  return differences;
}
