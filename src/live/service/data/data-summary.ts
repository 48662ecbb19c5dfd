/**
 * The file summary.cbor, which `orrery deploy` writes for nodes that read no row of the data and no language model.
 *
 * It has prepared sections: shapes, columns, scaling, and the names of blobs. Those depend on the code and the
 * scenario, so a summary is valid only for the ones that made it. The file is a SHA-256, then canonical bytes.
 */
import { readFileSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { decode, encode, type ValueMap } from '../../../kernel/codec.ts';
import { consentDateFileName } from '../../../kernel/consent-date.ts';
import { concatBytes, equalBytes, toHex } from '../../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { BlobStore, forEachBlobRef } from '../../../kernel/storage/blobs.ts';
import { abridged, printable } from '../../../kernel/text/plain-words.ts';
import { isProgramFile } from '../../../kernel/user-code/programs.ts';
import { gunzipData } from '../../../platform/gunzip.ts';
import { sha256Node } from '../../../platform/sha256.ts';
import { version } from '../../../platform/version.ts';
import { splitFolders } from '../../../scenario/data/data-folders.ts';
import { buildName, codeId, ownCodeId } from '../../../scenario/identity.ts';
import { digestOfFile, prepareSections } from '../../../scenario/prepare.ts';
import { roleFilesOf } from '../../../scenario/roles/role-files.ts';
import { programFilesOf } from '../../../scenario/subprocesses/programs.ts';
import { wordsWithoutPaths } from '../../../scenario/top-level-keys.ts';
import { needsOf, type LoadedScenario } from './node-needs.ts';

export const summaryFile = 'summary.cbor';

export type DataSummary = {
  readonly madeFor: string;
  /** The build of Orrery. Earlier summaries lack it. */
  readonly madeBy?: string;
  readonly sections: Readonly<Record<string, ValueMap>>;
  /** The few blobs that such nodes do read, such as a tokenizer or the first weights. */
  readonly blobs: readonly Uint8Array[];
  /** The SHA-256 of each data file, and of each file of the program. */
  readonly dataDigests: Readonly<Record<string, string>>;
  readonly programDigests: Readonly<Record<string, string>>;
};

const digestBytes = 32;
const fileBytesMax = 2 * 1024 * 1024 * 1024 - 1;

function identityOf({ scenario, registry, words }: LoadedScenario, file: string): string {
  const { draws: _, ...settings } = wordsWithoutPaths(words, registry);
  return toHex(sha256Node(encode([codeId(roleFilesOf(scenario, file).sort()), settings])));
}

/** Names the user's scenario and role files, but not Orrery's own code, so that it outlasts an upgrade. */
export function identifyInputs({ scenario, registry, words }: LoadedScenario, file: string): string {
  return toHex(
    sha256Node(encode([roleFilesOf(scenario, file).sort().map(ownCodeId), wordsWithoutPaths(words, registry)])),
  );
}

/** The summary for these nodes, from the files that `readDataFiles` gave. Throws `SectionRefused`. */
export function summaryBytes(
  loaded: LoadedScenario,
  file: string,
  files: ReadonlyMap<string, Uint8Array>,
  nodes: readonly NodeId[],
): Uint8Array {
  const store = new BlobStore(sha256Node);
  const prepared = prepareSections(loaded.scenario, loaded.registry, { files, gunzip: gunzipData }, store);
  const sections: Record<string, ValueMap> = {};
  const blobs = new Map<string, Uint8Array>();
  for (const { key, summary } of nodes.flatMap((node) => needsOf(loaded, node))) {
    const section = prepared[key];
    if (summary === undefined || section === undefined) continue;
    sections[key] = section;
    const read = summary.blobsUnder.map((option) => section[option] ?? null);
    forEachBlobRef(read, (ref) => void blobs.set(ref.blob, store.get(ref)));
  }
  return encodeSummary({ ...describeSources(loaded, file, files), sections, blobs: [...blobs.values()] });
}

/** The part of a summary that says from which code, scenario and files it is made. */
export function describeSources(
  loaded: LoadedScenario,
  file: string,
  files: ReadonlyMap<string, Uint8Array>,
): Omit<DataSummary, 'sections' | 'blobs'> {
  const data = [...files].filter(([name]) => !isProgramFile(name) && name !== consentDateFileName);
  return {
    madeFor: identityOf(loaded, file),
    madeBy: buildName(),
    dataDigests: Object.fromEntries(data.map(([name, bytes]) => [name, digestOfFile(bytes, sha256Node)])),
    programDigests: programFilesOf(files),
  };
}

/** The content of a summary's file. */
export function encodeSummary(summary: DataSummary): Uint8Array {
  const bytes = encode(summary);
  return concatBytes(sha256Node(bytes), bytes);
}

function bytesIfReadable(path: string): Uint8Array | undefined {
  try {
    return readFileSync(path);
  } catch {
    return undefined; // A node that has its data starts without a summary.
  }
}

/** The summary beside the scenario or in a data folder, or why there is none to use. */
export function readSummary(
  loaded: LoadedScenario,
  file: string,
  dataFolders: string | undefined,
): DataSummary | string {
  for (const folder of [dirname(file), ...splitFolders(dataFolders)]) {
    const path = resolve(folder, summaryFile);
    if (statSync(path, { throwIfNoEntry: false })?.isFile() === true) return readSummaryAt(path, loaded, file);
  }
  return `there is no ${summaryFile} beside the scenario`;
}

/** Below 0 if an earlier version than `other` has made a summary, and above 0 for a later one. NaN if it names none. */
export function compareMaker({ madeBy = '' }: DataSummary, other: string): number {
  return /^Orrery ([\d.]+) /u.exec(madeBy)?.[1]!.localeCompare(other, 'en', { numeric: true }) ?? NaN;
}

/**
 * Every refusal begins with the path. `isSigned` says that the registrar has signed this summary together with the
 * scenario. It cannot be made again then, so one of an earlier version stays valid through an upgrade.
 */
export function readSummaryAt(
  path: string,
  loaded: LoadedScenario,
  file: string,
  { isSigned = false } = {},
): DataSummary | string {
  if (statSync(path).size > fileBytesMax) return `${path} is larger than 2 GiB`;
  const bytes = bytesIfReadable(path);
  const outlastsUpgrade = (summary: DataSummary): boolean => isSigned && compareMaker(summary, version()) < 0;
  return bytes === undefined ? `${path} cannot be read` : parseSummary(path, bytes, loaded, file, outlastsUpgrade);
}

/** As `readSummaryAt`, for the bytes that were read from `path`. `outlastsUpgrade` may accept another build's file. */
export function parseSummary(
  path: string,
  bytes: Uint8Array,
  loaded: LoadedScenario,
  file: string,
  outlastsUpgrade: (summary: DataSummary) => boolean,
): DataSummary | string {
  const content = bytes.subarray(digestBytes);
  if (!equalBytes(sha256Node(content), bytes.subarray(0, digestBytes))) return `${path} is damaged`;
  const summary = decode(content) as DataSummary | undefined;
  if (summary?.madeFor === identityOf(loaded, file)) return summary;
  if (summary !== undefined && outlastsUpgrade(summary)) return summary;

  const { madeBy = buildName() } = summary ?? {};
  if (madeBy === buildName()) return `${path} is of another scenario or other code`;
  return `${path} was made by ${printable(abridged(madeBy, 80))}, and this is ${buildName()}`;
}

/** The sections in the bytes of a summary, to show them before its scenario may be loaded. They are not checked. */
export function sectionsOfSummary(bytes: Uint8Array): DataSummary['sections'] {
  return (decode(bytes.subarray(digestBytes)) as DataSummary | undefined)?.sections ?? {};
}

/** The names of the files that are not as they were when the summary was made. */
export function changedSince({ dataDigests }: DataSummary, files: ReadonlyMap<string, Uint8Array>): string[] {
  return [...files]
    .filter(([name]) => Object.hasOwn(dataDigests, name))
    .filter(([name, bytes]) => dataDigests[name] !== digestOfFile(bytes, sha256Node))
    .map(([name]) => name);
}
