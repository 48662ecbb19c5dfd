/**
 * The folder in which build-image.ts hands an image to sign-image.ts. The signer imports this file, so it imports only
 * Node's own modules.
 */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The image, as an OCI image layout. */
export const layoutFolder = 'oci';
/** The SBOM of the image, in CycloneDX. */
export const sbomFile = 'sbom.cdx.json';
/** An in-toto Statement whose predicate is SLSA provenance 1. */
export const provenanceFile = 'provenance.json';

/** Names a blob of a layout (OCI Image Format 1.0, "Content Descriptors"). */
export interface Descriptor {
  readonly mediaType: string;
  readonly digest: string;
  readonly size: number;
}

/** The manifest of an image. */
export interface ImageManifest {
  readonly config: Descriptor;
  readonly layers: readonly Descriptor[];
}

/** Reads a file of JSON, and leaves the check of its form to the caller. */
export function readJson<Content>(path: string): Content {
  try {
    return JSON.parse(readFileSync(path, 'utf8')) as Content;
  } catch (error) {
    throw new Error(`${path} cannot be read: ${(error as Error).message}`, { cause: error });
  }
}

/** Checks a blob against its digest, and returns its path. */
function checkBlob(layout: string, descriptor: Descriptor | undefined): string {
  const hex = /^sha256:([0-9a-f]{64})$/u.exec(String(descriptor?.digest))?.[1];
  if (hex === undefined) {
    throw new Error(`${layout} names a part of its image without a SHA-256: build the image again.`);
  }
  const path = join(layout, 'blobs', 'sha256', hex);
  if (hash('sha256', readFileSync(path)) !== hex) throw new Error(`${path} was changed: build the image again.`);
  return path;
}

/** Checks all parts of the folder's one image, and returns the descriptor of its manifest. */
export function checkImage(folder: string): Descriptor {
  const layout = join(folder, layoutFolder);
  const manifests = readJson<{ manifests?: Descriptor[] } | null>(join(layout, 'index.json'))?.manifests;
  if (!Array.isArray(manifests) || manifests.length !== 1) {
    throw new Error(`${layout} must hold exactly one image: build the image again.`);
  }
  const { config, layers = [] } = readJson<Partial<ImageManifest>>(checkBlob(layout, manifests[0]));
  for (const part of [config, ...layers]) checkBlob(layout, part);
  const { mediaType, digest, size } = manifests[0]!;
  return { mediaType, digest, size };
}
