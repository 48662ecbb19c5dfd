/**
 * The run's id: twelve hexadecimal digits of a digest over code, lock file, scenario and data.
 *
 * Two runs of one id are runs of the same thing. The trace hash is not part of it, so an id can be
 * known before a run.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { encode, type Value, type ValueMap } from '../kernel/codec.ts';
import { concatBytes, toHex } from '../kernel/encoding/bytes.ts';
import type { KeyedNode } from '../kernel/ids.ts';
import { remembered, fileStampOf } from '../platform/code-cache/store.ts';
import { sha256Node } from '../platform/sha256.ts';
import { version } from '../platform/version.ts';
import type { ResolvedScenario } from './resolved.ts';
import { roleFileDigest } from './roles/role-files.ts';

const sourceRoot = fileURLToPath(new URL('..', import.meta.url));
const packageRoot = fileURLToPath(new URL('../..', import.meta.url));

let codeDigest: Uint8Array | undefined;

/** Digest of every source file of Orrery and of the lock file, for which a package has its SBOM. */
function digestOfCode(): Uint8Array {
  if (codeDigest !== undefined) return codeDigest;
  const files = codeFilesIn(sourceRoot).sort();
  const lock = ['package-lock.json', 'dist/sbom.cdx.json', 'package.json']
    .map((file) => join(packageRoot, file))
    .find(existsSync);
  if (lock !== undefined) files.push(lock);
  const digest = (): Uint8Array => sha256Node(concatBytes(...files.map((file) => sha256Node(readFileSync(file)))));
  codeDigest = new Uint8Array(remembered('digest of the code', files.map(fileStampOf).join(), digest));
  return codeDigest;
}

/** `folder` ends with a separator. */
function codeFilesIn(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    if (entry.isDirectory()) return codeFilesIn(folder + entry.name + sep);
    return /\.[jt]s$/u.test(entry.name) ? [folder + entry.name] : [];
  });
}

/** `roleFiles` are the scenario's own roles, by absolute path. */
export function runId(scenario: ResolvedScenario, roleFiles: readonly string[], data: ValueMap): string {
  return runIdOf(scenario, roleFiles.map(roleFileDigest), data);
}

/** Like `runId`, given the digests of the role files instead of their paths. */
export function runIdOf(scenario: ResolvedScenario, own: readonly Uint8Array[], data: ValueMap): string {
  const whole = encode([digestOfCode(), withoutPlaces(scenario), Object.keys(scenario.roles), own, data]);
  return toHex(sha256Node(whole)).slice(0, 12);
}

/**
 * Names the code that a run is made with: 64 hexadecimal digits. `roleFiles` are as in `runId`, where they are to
 * count.
 */
export function codeId(roleFiles: readonly string[] = []): string {
  const own = roleFiles.map(roleFileDigest);
  return toHex(own.length === 0 ? digestOfCode() : sha256Node(concatBytes(digestOfCode(), ...own)));
}

/** Names this copy of Orrery for people. A checkout and its package are two builds. */
export const buildName = (): string => `Orrery ${version()} (build ${codeId().slice(0, 12)})`;

/** Names one role file with the modules that it imports: 64 hexadecimal digits. */
export const ownCodeId = (roleFile: string): string => toHex(roleFileDigest(roleFile));

/** Names everything about a run but its code: 64 hexadecimal digits. `roleFiles` are as in `runId`. */
export function scenarioId(scenario: ResolvedScenario, roleFiles: readonly string[], data: ValueMap): string {
  const own = roleFiles.map(roleFileDigest);
  return toHex(sha256Node(encode([withoutPlaces(scenario), Object.keys(scenario.roles), own, data])));
}

/**
 * A scenario without its paths, and without its world unless that is `direct`. A ledger must never take a direct run
 * for a simulated one, which judges more.
 */
function withoutPlaces(scenario: ResolvedScenario): Value {
  const { world, recording: _, dataFolder: __, programFolder: ___, roles: ____, ...whole } = scenario;
  // Where the date matters, it is among the data.
  const { consentDate: _date, ...rest } = whole;
  return { ...rest, ...(world === 'direct' && { world }) } as unknown as Value;
}

/**
 * Names a live network by twelve hexadecimal digits, which all of its nodes have in common. They follow from the
 * keys of the roster and from what a person wrote into the scenario, its paths left out (`wordsWithoutPaths`), and so
 * outlast an upgrade from node to node: code is not part of them, nor are defaults, which code may change.
 */
export function networkId(words: ValueMap, seed: number, peers: readonly KeyedNode[]): string {
  return toHex(sha256Node(encode([words, seed, peers.map(({ id, publicKey }) => [id, publicKey])]))).slice(0, 12);
}
