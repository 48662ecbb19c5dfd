/** The user's own files in a scenario of peers: the table that the first peer distributes, and the bundle that it sends. */

import { SectionRefused, type PrepareInput, type ProgramDefinition } from '../../../authoring/protocols/define.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { consentDateIn } from '../../../kernel/consent-date.ts';
import { makeNodeId, type NodeId } from '../../../kernel/ids.ts';
import { TaskRefused } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { installingHooks } from '../../learning/learner/installed-models.ts';
import { keepInMemory } from '../../learning/learner/training.ts';
import { defined } from '../../learning/round-commit/carried.ts';
import { inspectBundle, modelNameOf, readEntry, type BundleEntry } from '../bundles/code.ts';
import type { Workload } from './options.ts';
import { trainingLimits } from './rules.ts';
import { splitTask, tableOptions } from './tasks.ts';

/** A scenario's bundle as its peers get it. */
export type PreparedBundle = {
  readonly digest: string;
  readonly entry: BundleEntry;
  /** The peers whose owners are to install the bundle. */
  readonly installedBy: readonly NodeId[];
};

/** `peerWork` as the peers get it. Only the first peer has the `table`, its `consentDate`, and the `archive` of the bundle. */
export type PreparedWorkload = Omit<Workload, 'bundle'> & {
  readonly bundle?: PreparedBundle;
  readonly table?: BlobRef;
  readonly consentDate?: string;
  readonly archive?: BlobRef;
};

type Peers = Pick<PrepareInput, 'indices'> & Partial<Pick<PrepareInput, 'counts'>>;

function listPeers({ indices, counts }: Peers): NodeId[] {
  const numbers = indices?.['peer'] ?? Array.from({ length: counts?.['peer'] ?? 0 }, (_, index) => index);
  return numbers.map((index) => makeNodeId('peer', index));
}

/** The files that a peer reads; without `node`, those of all peers. Every owner needs the digest of the bundle. */
export function listOwnFiles({ csv, bundle }: Workload, node?: NodeId, indices?: PrepareInput['indices']): string[] {
  const readsTable = node === undefined || node === listPeers({ ...(indices && { indices }) })[0];
  return [...(csv !== undefined && readsTable ? [csv] : []), ...(bundle === undefined ? [] : [bundle.tar])];
}

/** The keys of the section that `dataset.distribute` takes beside a table. */
export const pickTableOptions = (workload: Pick<Workload, (typeof tableOptions)[number]>): ValueMap =>
  Object.fromEntries(tableOptions.flatMap((key) => (workload[key] === undefined ? [] : [[key, workload[key]]])));

/**
 * Rewords a message of the table reader for `peerWork`. The reader says `training.KEY` for its options and `csv` for
 * its file, and it advises `missing: fill`, which peers do not offer.
 */
const inScenarioWords = (text: string, csv: string): string =>
  text
    .replace(', training.missing: fill fills the gaps', '')
    .replaceAll(' (--person)', '')
    .replaceAll(new RegExp(`\\btraining\\.(?=(?:${tableOptions.join('|')})\\b)`, 'gu'), 'peerWork.')
    .replace(/^csv(?=[:,])/u, () => csv);

/** Divides the table as the first peer will, and gives the notes on how it was read. Throws `SectionRefused`. */
function tryTable(workload: Workload, files: PrepareInput['files'], peers: number): readonly string[] {
  const { csv: name = '', workers, authorizing, seed = 1 } = workload;
  const bytes = files.get(name)!;
  const { fileBytesMax } = trainingLimits;
  if (bytes.length > fileBytesMax) {
    throw new SectionRefused(`${name} has ${bytes.length} bytes, and the limit is ${fileBytesMax}`, ['csv']);
  }
  const context = keepInMemory({ read: () => bytes, write: () => ({ blob: '', bytes: 0 }) });
  const keys = Array.from({ length: 1 + Math.min(peers - 1, workers, authorizing) }, () => '');
  const date = defined({ consentDate: consentDateIn(files) });
  const source = { ...pickTableOptions(workload), ...date, csv: context.write(bytes), samples: 0, seed, keys };
  try {
    return splitTask.apply(source, context).notes.map((note) => inScenarioWords(note, name));
  } catch (error) {
    throw error instanceof TaskRefused ? new SectionRefused(inScenarioWords(error.message, name), ['csv']) : error;
  }
}

/** How the table is read. `prepareOwnFiles` reports what is wrong with it. */
export function listTableNotes(workload: Workload, input: Peers & Pick<PrepareInput, 'files'>): readonly string[] {
  const bytes = workload.csv === undefined ? undefined : input.files.get(workload.csv);
  try {
    return bytes === undefined ? [] : tryTable(workload, input.files, Math.max(1, listPeers(input).length));
  } catch (error) {
    if (error instanceof SectionRefused) return [];
    throw error;
  }
}

/**
 * The program of a section with a bundle. Its description has the file and what runs of it, because the user permits
 * the program of a stored run by that text.
 */
export function programOfBundle({ tar, trainer, model }: NonNullable<Workload['bundle']>): ProgramDefinition {
  const program = installingHooks.program({ trainer: `${trainer ?? model} in ${tar}` })!;
  return { ...program, key: 'bundle', isPacked: true };
}

function prepareBundle(workload: Workload, input: PrepareInput): { bundle: PreparedBundle; archive: BlobRef } {
  const { tar, installedBy: owners, ...choice } = workload.bundle!;
  const entry = readEntry(choice);
  if (typeof entry === 'string') throw new SectionRefused(entry, ['bundle']);
  if (workload.trainer !== undefined) {
    throw new SectionRefused('a scenario starts one program: leave out either trainer or bundle', ['trainer']);
  }
  const name = modelNameOf(entry);
  if (Object.hasOwn(workload.models ?? {}, name)) {
    throw new SectionRefused('the model of the bundle has this name: rename one of them', ['models', name]);
  }

  const peers = listPeers(input);
  const installedBy = owners === 'all' ? peers : owners;
  const stranger = installedBy.find((peer) => !peers.includes(peer));
  if (stranger !== undefined) {
    throw new SectionRefused(`the scenario has no ${stranger}: name peers such as ${peers[0]}`, [
      'bundle',
      'installedBy',
    ]);
  }
  if (workload.model === name && !installedBy.includes(peers[0]!)) {
    throw new SectionRefused(`${peers[0]} coordinates, and trains too: add it`, ['bundle', 'installedBy']);
  }

  try {
    const { digest, archive } = inspectBundle(input.files.get(tar)!, entry);
    return { bundle: { digest, entry, installedBy }, archive: input.write(archive) };
  } catch (error) {
    throw error instanceof TaskRefused ? new SectionRefused(`${tar}: ${error.message}`, ['bundle']) : error;
  }
}

/** The keys that the prepared section has for the table and the bundle. Throws `SectionRefused`. */
export function prepareOwnFiles(workload: Workload, input: PrepareInput): ValueMap {
  const peers = listPeers(input);
  const { bundle, archive } = workload.bundle === undefined ? {} : prepareBundle(workload, input);
  // A deployed worker does not read the table.
  const rows = workload.csv === undefined ? undefined : input.files.get(workload.csv);
  if (rows !== undefined) tryTable(workload, input.files, peers.length);

  const table = rows && { table: input.write(rows), ...defined({ consentDate: consentDateIn(input.files) }) };
  const firstPeerOptions = { ...table, ...(archive && { archive }) };
  return { ...(bundle && { bundle }), ...((rows ?? archive) && { ofNodes: { [peers[0]!]: firstPeerOptions } }) };
}
