/** A release of three small files, signed by real OpenSSH as `npm run release` does it, and an installation of it. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { signRelease } from '../../../tools/release/sign.ts';
import { temporaryFolder } from '../temporary-folder.ts';

/** Tests that sign are skipped without it. */
export const hasSshKeygen = spawnSync('ssh-keygen', ['-?']).error === undefined;

/** Makes a secret key at the path, and gives the path of the public one. */
export function makeSshKey(path: string, type = 'ed25519'): string {
  execFileSync('ssh-keygen', ['-q', '-t', type, '-N', '', '-C', 'a publisher', '-f', path]);
  return `${path}.pub`;
}

export function writeFiles(folder: string, files: Readonly<Record<string, string>>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
}

export function signedRelease() {
  const folder = temporaryFolder();
  const [release, installed, secretFile] = [
    join(folder, 'release'),
    join(folder, 'node_modules', 'orrery'),
    join(folder, 'key'),
  ];
  writeFiles(folder, {
    'release/orrery-1.0.0.tgz': 'packed',
    'release/sbom.cdx.json': '{}',
    'node_modules/orrery/package.json': JSON.stringify({
      name: 'orrery',
      version: '1.0.0',
      dependencies: { direct: '1.0.0' },
    }),
    'node_modules/orrery/bin/orrery.mjs': 'launcher',
    'node_modules/orrery/dist/index.js': 'code',
    'node_modules/direct/package.json': JSON.stringify({
      name: 'direct',
      version: '1.0.0',
      dependencies: { deep: '^2.0.0' },
    }),
    'node_modules/deep/package.json': JSON.stringify({ name: 'deep', version: '2.0.0' }),
  });
  const keyFile = makeSshKey(secretFile);
  const facts = {
    version: '1.0.0',
    commit: 'c'.repeat(40),
    tar: { sha256: '0'.repeat(64) },
    dependencies: ['deep@2.0.0', 'direct@1.0.0'],
  };
  signRelease(release, installed, facts, secretFile);
  return { folder, release, installed, keyFile, secretFile };
}
