/**
 * `node tools/release/sign-image.ts FOLDER --to REPOSITORY:TAG --key KEY --commit COMMIT`: pushes the image that
 * build-image.ts has written, signs it with cosign 3, and attaches its SBOM and its provenance as signed attestations.
 *
 * The key is within reach here, so this script imports no dependency and runs nothing from the image. cosign contacts
 * only the registry: it uses no transparency log.
 */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { checkImage, layoutFolder, provenanceFile, readJson, sbomFile, type Descriptor } from './image-folder.ts';

type Resources = readonly { readonly digest?: Readonly<Record<string, string>> }[];

interface Provenance {
  readonly subject?: Resources;
  readonly predicate?: {
    readonly buildDefinition?: { readonly resolvedDependencies?: Resources };
    readonly runDetails?: { readonly byproducts?: Resources };
  };
}

const usage = 'node tools/release/sign-image.ts FOLDER --to REGISTRY/NAME:TAG --key KEY --commit COMMIT';

/** The host is required, because cosign would otherwise push to Docker Hub. */
const taggedName = /^(?<repository>(?:localhost|[\w-]+(?:\.[\w-]+)+)(?::\d+)?\/[a-z0-9._/-]+):\w[\w.-]*$/u;

const cosign = (...words: readonly string[]): void => void execFileSync('cosign', words, { stdio: ['inherit', 2, 2] });

/** Returns the predicate of the provenance, which must be about this image, this SBOM and this commit. */
function checkProvenance(folder: string, image: Descriptor, commit: string): object {
  const { subject, predicate } = readJson<Provenance | null>(join(folder, provenanceFile)) ?? {};
  const claims = [
    ['image', subject?.[0]?.digest?.['sha256'], image.digest.replace('sha256:', '')],
    [
      'SBOM',
      predicate?.runDetails?.byproducts?.[0]?.digest?.['sha256'],
      hash('sha256', readFileSync(join(folder, sbomFile))),
    ],
    ['commit', predicate?.buildDefinition?.resolvedDependencies?.[0]?.digest?.['gitCommit'], commit],
  ];
  for (const [what, stated, actual] of claims) {
    if (stated === actual) continue;
    throw new Error(
      `${provenanceFile} names the ${what} ${JSON.stringify(stated)}, and not ${actual}. Nothing was pushed.`,
    );
  }
  return predicate!;
}

/** Writes a layout that lists only the image, in the form that `cosign load` reads. */
function writeLayout(scratch: string, folder: string, image: Descriptor): void {
  const manifests = [{ ...image, annotations: { kind: 'dev.cosignproject.cosign/image' } }];
  writeFileSync(join(scratch, 'index.json'), JSON.stringify({ schemaVersion: 2, manifests }));
  symlinkSync(resolve(folder, layoutFolder, 'blobs'), join(scratch, 'blobs'));
}

function signImage(scratch: string): void {
  const text = { type: 'string' } as const;
  const { values, positionals } = parseArgs({ allowPositionals: true, options: { to: text, key: text, commit: text } });
  const [{ to, key, commit }, [folder, ...others]] = [values, positionals];
  if (!to || !key || !commit || !folder || others.length > 0) throw new Error(`Usage: ${usage}`);
  const repository = taggedName.exec(to)?.groups?.['repository'];
  if (repository === undefined) {
    throw new Error(
      `--to ${to} must have a registry's host, a name in lower case and a tag, as registry.example/orrery:1.0.0.`,
    );
  }
  const image = checkImage(folder);
  const predicateFile = join(scratch, 'predicate.json');
  writeFileSync(predicateFile, JSON.stringify(checkProvenance(folder, image, commit)));
  writeLayout(scratch, folder, image);

  const pinned = `${repository}@${image.digest}`;
  const signing = ['--key', key, '--yes', '--use-signing-config=false', '--tlog-upload=false'];
  cosign('load', '--dir', scratch, pinned);
  cosign('attest', ...signing, '--type', 'cyclonedx', '--predicate', resolve(folder, sbomFile), pinned);
  cosign('attest', ...signing, '--type', 'slsaprovenance1', '--predicate', predicateFile, pinned);
  cosign('sign', ...signing, pinned);
  // The tag comes last, so that it never names an image without a signature.
  cosign('load', '--dir', scratch, to);
  process.stdout.write(`signed=${pinned} tag=${to}\n`);
}

const scratch = mkdtempSync(join(tmpdir(), 'orrery-sign-'));
try {
  signImage(scratch);
} catch (error) {
  const { message, syscall } = error as NodeJS.ErrnoException;
  process.stderr.write(`${syscall === 'spawnSync cosign' ? 'cosign cannot be started: install cosign 3.' : message}\n`);
  process.exitCode = 2;
} finally {
  rmSync(scratch, { recursive: true, force: true });
}
