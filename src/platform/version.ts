/** The version of this copy of Orrery. package.json is its only source. */
import { readFileSync } from 'node:fs';

let manifest: { readonly version: string } | undefined;

/** Reads the version once, so that a running node does not report an upgrade that it has not loaded. */
export function version(): string {
  manifest ??= JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8')) as { version: string };
  return manifest.version;
}
