/**
 * The software bill of materials, in CycloneDX 1.6 (ECMA-424). It has no time, tool version or platform, so its bytes
 * are stable.
 */
import { hash } from 'node:crypto';
import type { Bundled } from './bundled.ts';
import { dependenciesAt, idAt, installedIn, nameAt, type Lock } from './lock.ts';

const purlAt = (lock: Lock, folder: string): string =>
  `pkg:npm/${nameAt(lock, folder).replace('@', '%40')}@${encodeURIComponent(lock[folder]!.version)}`;

function componentAt(lock: Lock, folder: string): object {
  const { version, license, integrity } = lock[folder]!;
  const [name, group] = nameAt(lock, folder).split('/').toReversed();
  const purl = purlAt(lock, folder);
  const digest = /sha512-(\S+)/u.exec(integrity ?? '')?.[1];
  const hashes =
    digest === undefined ? undefined : [{ alg: 'SHA-512', content: Buffer.from(digest, 'base64').toString('hex') }];
  return { 'bom-ref': purl, type: 'library', group, name, version, purl, hashes, licenses: [{ expression: license }] };
}

/** A UUID of version 8 from SHA-256 (RFC 9562 §5.8), so that equal contents have the same serial number. */
export function uuidOf(text: string): string {
  const bytes = hash('sha256', text, 'buffer');
  bytes[6] = (bytes[6]! & 0x0f) | 0x80;
  bytes[8] = (bytes[8]! & 0x3f) | 0x80;
  return bytes.toString('hex', 0, 16).replace(/^(.{8})(.{4})(.{4})(.{4})/u, '$1-$2-$3-$4-');
}

const distinct = (values: readonly string[]): string[] => [...new Set(values)].sort();

export function sbomOf(lock: Lock, bundled: Bundled): string {
  const installed = installedIn(lock);
  const purlsAt = (folders: readonly string[]): string[] => distinct(folders.map((folder) => purlAt(lock, folder)));
  const all = distinct([...installed.keys(), ...bundled.keys()]);
  // npm may put one version into several folders.
  const copies = [...Map.groupBy(all, (folder) => idAt(lock, folder))]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, folders]) => folders);

  const components = copies.map((folders) => {
    const { os = [], cpu = [], libc = [], hasInstallScript } = lock[folders[0]!]!;
    const isInstalled = folders.some((folder) => installed.has(folder));
    const places = distinct(folders.flatMap((folder) => bundled.get(folder) ?? []));
    const isRequired = places.length > 0 || folders.some((folder) => installed.get(folder)?.isOptional === false);
    const script = hasInstallScript ? ['true'] : [];
    const facts = { installed: [String(isInstalled)], 'bundled-in': places, os, cpu, libc, 'install-script': script };
    const properties = Object.entries(facts).flatMap(([name, values]) =>
      [values].flat().map((value) => ({ name: `orrery:${name}`, value })),
    );
    return { ...componentAt(lock, folders[0]!), scope: isRequired ? 'required' : 'optional', properties };
  });
  const dependencies = [
    { ref: purlAt(lock, ''), dependsOn: purlsAt([...dependenciesAt(lock, ''), ...bundled.keys()]) },
    ...copies.map((folders) => ({
      ref: purlAt(lock, folders[0]!),
      dependsOn: purlsAt(folders.flatMap((folder) => (installed.has(folder) ? dependenciesAt(lock, folder) : []))),
    })),
  ];
  const contents = {
    metadata: { component: { ...componentAt(lock, ''), type: 'application' } },
    components,
    dependencies,
  };
  const serialNumber = `urn:uuid:${uuidOf(JSON.stringify(contents))}`;
  return `${JSON.stringify({ bomFormat: 'CycloneDX', specVersion: '1.6', serialNumber, version: 1, ...contents }, undefined, 2)}\n`;
}
