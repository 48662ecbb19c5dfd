/**
 * `node tools/release/build-image.ts RELEASE OUT`: builds the container image of a release folder with buildah, and
 * writes it into the new folder OUT with its SBOM and its provenance. It needs no secret, and publishes nothing.
 *
 * The Dockerfile is the one that `orrery deploy` writes for a project with nothing but Orrery.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import * as Schema from 'effect/Schema';
import { baseImage, imageFiles, onlyOrrery } from '../../src/deploy/image.ts';
import { sha256OfFile } from '../../src/platform/release/folder-files.ts';
import { manifestFile, ManifestSchema, type Manifest } from '../../src/platform/release/manifest.ts';
import { exitCodes } from '../../src/terminal/exit-codes.ts';
import { checkImage, layoutFolder, provenanceFile, readJson, sbomFile } from './image-folder.ts';
import { describeBuild, describeContents, type ReleaseSbom, type SystemSoftware } from './image-statements.ts';
import { writeJson } from './sign.ts';

const buildah = (...words: readonly string[]): string =>
  execFileSync('buildah', words, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] }).trim();

/** Reads the manifest of a release, and compares the release's files with it. */
function readRelease(folder: string): Manifest {
  const manifest = readJson(join(folder, manifestFile));
  if (!Schema.is(ManifestSchema)(manifest)) throw new Error(`${join(folder, manifestFile)} is no release's manifest.`);
  const changed = manifest.subject.find(({ name, digest }) => sha256OfFile(join(folder, name)) !== digest.sha256);
  if (changed !== undefined) throw new Error(`${changed.name} differs from the manifest: make the release again.`);
  return manifest;
}

/** Starts the image's own Orrery, which must have the release's version, and lists the other software. */
function inspectImage(image: string, version: string): SystemSoftware {
  const container = buildah('from', '--pull-never', image);
  const run = (...words: readonly string[]): string => buildah('run', '--network=none', container, '--', ...words);
  try {
    const stated = run('node', 'node_modules/orrery/bin/orrery.mjs', '--version');
    if (!stated.includes(version)) throw new Error(`The image has Orrery ${stated}, and the release is ${version}.`);
    const lines = run('dpkg-query', '--show', '--showformat=${Package} ${Version} ${Architecture}\\n').split('\n');
    const debian = lines.map((line) => {
      const [name = '', packageVersion = '', architecture = ''] = line.split(' ');
      return { name, version: packageVersion, architecture };
    });
    const npm = run('node', '-p', 'require("/usr/local/lib/node_modules/npm/package.json").version');
    return { debian, node: run('node', '-p', 'process.versions.node'), npm };
  } finally {
    buildah('rm', container);
  }
}

/** Fills the folder `draft`, and returns the digest of the image. */
function build(folder: string, draft: string): string {
  const release = readRelease(folder);
  const { version, commit } = release.predicate;
  const { dockerfile } = imageFiles(false, { ...onlyOrrery, packages: [`orrery-${version}.tgz`] });
  const [recipe, idFile] = [join(draft, 'Dockerfile'), join(draft, 'id')];
  writeFileSync(recipe, dockerfile);
  const labels = [`version=${version}`, `revision=${commit}`].map((pair) => `--label=org.opencontainers.image.${pair}`);
  const flags = ['--pull=missing', '--network=host', '--file', recipe, '--iidfile', idFile, ...labels];
  execFileSync('buildah', ['build', ...flags, folder], { stdio: ['ignore', 2, 2] });
  const image = readFileSync(idFile, 'utf8').replace('sha256:', '');
  for (const file of [recipe, idFile]) rmSync(file);

  const software = inspectImage(image, version);
  buildah('push', '--quiet', image, `oci:${join(draft, layoutFolder)}`);
  const imageDigest = checkImage(draft).digest.replace('sha256:', '');
  writeJson(
    join(draft, sbomFile),
    describeContents(readJson<ReleaseSbom>(join(folder, sbomFile)), software, imageDigest),
  );
  const baseDigest = buildah('inspect', '--type=image', '--format={{.FromImageDigest}}', baseImage);
  const provenance = describeBuild({
    release,
    imageDigest,
    sbomDigest: sha256OfFile(join(draft, sbomFile)),
    base: { name: baseImage, digest: baseDigest.replace('sha256:', '') },
    dockerfile,
    buildahVersion: (JSON.parse(buildah('version', '--json')) as { version: string }).version,
    environment: process.env,
  });
  writeJson(join(draft, provenanceFile), provenance);
  return imageDigest;
}

function buildImage([folder, out, ...others]: readonly string[]): void {
  if (folder === undefined || out === undefined || others.length > 0) {
    throw new Error('Name the release and a new folder: node tools/release/build-image.ts RELEASE OUT');
  }
  if (existsSync(out)) throw new Error(`${out} exists: remove it, or name another folder.`);
  if (resolve(out).includes(':')) {
    throw new Error(`buildah cannot write to ${resolve(out)}: name a path without a colon.`);
  }
  mkdirSync(dirname(out), { recursive: true });
  const draft = mkdtempSync(`${resolve(out)}.draft-`);
  try {
    const digest = build(folder, draft);
    renameSync(draft, out);
    process.stdout.write(`image=${out} digest=sha256:${digest}\n`);
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}

try {
  buildImage(process.argv.slice(2));
} catch (error) {
  const { message, syscall } = error as NodeJS.ErrnoException;
  process.stderr.write(`${syscall === 'spawnSync buildah' ? 'buildah cannot be started: install it.' : message}\n`);
  process.exitCode = exitCodes.invalid;
}
