/** Writes the manifest of a release folder, and has OpenSSH sign it. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { entriesIn, sha256OfFile } from '../../src/platform/release/folder-files.ts';
import {
  manifestFile,
  predicateType,
  signatureNamespace,
  statementType,
  type ListedFile,
  type Manifest,
} from '../../src/platform/release/manifest.ts';

const filesIn = (folder: string): ListedFile[] =>
  [...entriesIn(folder).keys()].map((name) => ({ name, digest: { sha256: sha256OfFile(join(folder, name)) } }));

export const writeJson = (path: string, value: object): void =>
  writeFileSync(path, `${JSON.stringify(value, undefined, 2)}\n`);

/** `unpacked` is a folder with the files of the tarball. */
export function signRelease(
  release: string,
  unpacked: string,
  facts: Omit<Manifest['predicate'], 'files'>,
  keyFile: string,
): void {
  const predicate = { ...facts, files: filesIn(unpacked) };
  const path = join(release, manifestFile);
  writeJson(path, { _type: statementType, subject: filesIn(release), predicateType, predicate } satisfies Manifest);
  execFileSync('ssh-keygen', ['-q', '-Y', 'sign', '-n', signatureNamespace, '-f', keyFile, path], {
    stdio: ['inherit', 'pipe', 'pipe'],
  });
}
