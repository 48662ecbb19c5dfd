/**
 * `npm run release -- --key FILE [--out FOLDER]`: makes the signed release folder of the current commit, and publishes
 * nothing.
 *
 * It builds in a fresh clone with a fresh node_modules, so that no untracked, ignored or edited file gets in.
 *
 * The tarball is reproducible: the lock file pins the tools and their Node, the build fixes file modes and ignores the
 * environment's settings, .gitattributes turns off the conversion of line endings, and npm writes fixed times and
 * owners.
 */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  realpathSync,
  rmSync,
  statSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, sep } from 'node:path';
import { parseArgs } from 'node:util';
import { gunzipSync } from 'node:zlib';
import { publicKeyIn, fingerprintOf } from '../../src/platform/release/ssh-signature.ts';
import { exitCodes } from '../../src/terminal/exit-codes.ts';
import { idAt, installedIn, pinnedProject, readLock } from './lock.ts';
import { signRelease, writeJson } from './sign.ts';

const execute = (cwd: string, command: string, ...words: string[]): string =>
  execFileSync(command, words, { cwd, encoding: 'utf8', stdio: ['inherit', 'pipe', 'pipe'] }).trim();
const say = (line: string): void => void process.stderr.write(`${line}\n`);

/** Gives the key's fingerprint. */
function checkKey(file: string): string {
  if (!existsSync(file)) throw new Error(`There is no key ${file}: make one with "ssh-keygen -t ed25519 -f ${file}".`);
  if (realpathSync(file).startsWith(realpathSync('.') + sep)) {
    throw new Error(`${file} could be committed: move it out of the checkout.`);
  }
  if ((statSync(file).mode & 0o077) !== 0) throw new Error(`Others have access to ${file}: run "chmod 600 ${file}".`);
  const key = publicKeyIn(execute('.', 'ssh-keygen', '-y', '-f', file));
  if (key === undefined) throw new Error(`${file} is not an Ed25519 key: make one with "ssh-keygen -t ed25519".`);
  return fingerprintOf(key);
}

/** Gives the SHA-256 of the tarball. */
function build(commit: string, scratch: string, keyFile: string, out: string): string {
  const [clone, release, unpacked] = [join(scratch, 'clone'), join(scratch, 'release'), join(scratch, 'package')];
  say(`Installing the dependencies of ${commit} in a fresh clone.`);
  execute('.', 'git', 'clone', '--quiet', '--no-checkout', '--shared', '.', clone);
  execute(clone, 'git', 'checkout', '--quiet', commit);
  execute(
    clone,
    'npm',
    'ci',
    '--include=dev',
    '--include=optional',
    '--workspace=tools/bundled',
    '--include-workspace-root',
  );
  say('Building and packing.');
  mkdirSync(release);
  execute(clone, 'npm', 'pack', '--silent', '--ignore-scripts=false', '--pack-destination', release);
  const tarball = readdirSync(release)[0]!;
  execute(scratch, 'tar', '-xzf', join(release, tarball));

  const bytes = readFileSync(join(release, tarball));
  const lock = readLock(clone);
  cpSync(join(unpacked, 'dist', 'sbom.cdx.json'), join(release, 'sbom.cdx.json'));
  const project = pinnedProject(lock, tarball, `sha512-${hash('sha512', bytes, 'base64')}`);
  for (const [name, value] of Object.entries(project)) writeJson(join(release, name), value);
  const dependencies = [...new Set([...installedIn(lock).keys()].map((folder) => idAt(lock, folder)))].sort();
  const facts = {
    version: lock['']!.version,
    commit,
    tar: { sha256: hash('sha256', gunzipSync(bytes)) },
    dependencies,
  };
  signRelease(release, unpacked, facts, keyFile);
  cpSync(release, out, { recursive: true });
  return hash('sha256', bytes);
}

function makeRelease(): void {
  const { values } = parseArgs({ options: { key: { type: 'string' }, out: { type: 'string' } } });
  if (values.key === undefined) throw new Error('Name the signing key: npm run release -- --key FILE [--out FOLDER]');
  const key = checkKey(values.key);
  const edited = execute('.', 'git', 'status', '--porcelain', '--untracked-files=no');
  if (edited !== '') throw new Error(`A release is made of a commit, so commit these changes first:\n${edited}`);
  const out = values.out ?? join('releases', `orrery-${readLock('.')['']!.version}`);
  if (existsSync(out)) throw new Error(`${out} exists: remove it, or name another folder with --out.`);
  const commit = execute('.', 'git', 'rev-parse', 'HEAD');
  const scratch = mkdtempSync(join(tmpdir(), 'orrery-release-'));
  try {
    process.stdout.write(
      `release=${out} commit=${commit} sha256=${build(commit, scratch, values.key, out)} key=${key}\n`,
    );
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

try {
  makeRelease();
} catch (error) {
  // The compiler writes its errors to standard output.
  const { message, stdout } = error as Error & { readonly stdout?: string };
  say(`${message}\n${stdout ?? ''}`.trim());
  process.exitCode = exitCodes.invalid;
}
