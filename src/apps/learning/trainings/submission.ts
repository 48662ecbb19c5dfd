/**
 * Turns a scenario file into the files that the nodes of a training receive: the scenario as JSON, and a summary with
 * the initial weights.
 */
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { allNewcomersOf } from '../../../faults/members.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { omitKeys } from '../../../kernel/collections/maps.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { sectionsOfSummary, summaryBytes } from '../../../live/service/data/data-summary.ts';
import { needsOf, type LoadedScenario } from '../../../live/service/data/node-needs.ts';
import { nodeIdsOf } from '../../../live/service/network/roster.ts';
import { stopIdlePrograms } from '../../../platform/subprocesses/program-pool.ts';
import { readDataFiles } from '../../../scenario/data/data-files.ts';
import { problemText, type Problem } from '../../../scenario/problems.ts';
import { openScenario } from '../../../scenario/resolve.ts';
import { warningsOfProgram } from '../../../scenario/subprocesses/programs.ts';
import { plainValue } from '../../../scenario/text/source.ts';
import { youngerKey } from '../../../scenario/top-level-keys.ts';
import { refuseWithheldScore } from '../node/withheld-score.ts';

/** A training cannot be submitted, or a node cannot take part in it. */
export class TrainingRefused extends Error {
  static override readonly name = 'TrainingRefused';
  override readonly name = 'TrainingRefused';
  readonly problems: readonly Problem[];

  constructor(problems: readonly Problem[]) {
    super(problems.map(problemText).join('\n'));
    this.problems = problems;
  }

  /** For other nodes: without the places in this node's files, and without what its trainer has printed. */
  get reason(): string {
    return this.problems.map(({ path, message }) => (path === '' ? message : `${path}: ${message}`)).join('; ');
  }
}

/** The keys that only a run applies. They may name nodes that the network no longer has. */
const runKeys = ['invite', 'faults', 'chaos', 'operate', 'workload', 'finally', 'linearizable', 'expect'];
/** The keys that name folders of the machine where the scenario was written. */
export const folderKeys: readonly string[] = ['programFolder', 'dataFolder'];

/** Whether a problem lies under a key that a submitted training leaves out. */
export const concernsOnlyRuns = ({ path }: Problem): boolean => runKeys.includes(path.split('.')[0]!);

export const withoutRunKeys = (words: ValueMap): ValueMap => omitKeys(words, runKeys);

/** Parses a scenario, and imports nothing. Throws `TrainingRefused`. */
export function wordsOf(text: string, file: string, set: readonly string[] = []): ValueMap {
  const opened = openScenario(text, file, set);
  if (opened.kind === 'refused') throw new TrainingRefused(opened.problems);
  return plainValue(opened.root) as ValueMap;
}

/** The value of a scenario's `nodes` for these nodes. */
export function indicesByRole(ids: readonly NodeId[]): ValueMap {
  const parsed = ids.flatMap((id) => parseNodeId(id) ?? []);
  const byRole = [...Map.groupBy(parsed, ({ role }) => role)];
  return Object.fromEntries(byRole.map(([role, all]) => [role, all.map(({ index }) => index)]));
}

/** The keys that the deployment has decided for all trainings. */
export const placingKeys: readonly string[] = ['machines', 'carry', 'tunnels'];

/**
 * The scenario for the nodes that the network has now. Its aggregators are the first committee. `placing` is that of a
 * network with `carry` (network-placing.ts). Throws `TrainingRefused`.
 */
export function forNodes(words: ValueMap, ids: readonly NodeId[], placing?: ValueMap): ValueMap {
  if (placing === undefined && words['carry'] !== undefined) {
    const message = 'no node of this network has a carrier, and a training cannot add one: leave it out';
    throw new TrainingRefused([{ at: { file: 'the scenario' }, path: 'carry', message }]);
  }
  const nodes = { ...indicesByRole(ids), ...(placing?.['nodes'] as ValueMap | undefined) };
  return { ...omitKeys(words, [...runKeys, ...placingKeys]), ...placing, nodes };
}

/** The nodes with which a training begins. In a run, a fault or a call admits the others later. */
export function foundersOf(scenario: LoadedScenario['scenario']): NodeId[] {
  const newcomers = allNewcomersOf(scenario);
  return nodeIdsOf(scenario.nodes).filter((node) => !newcomers.has(node));
}

/** Adds the defaults of `loaded`, so that all nodes train with the same values, also after an upgrade. */
export const withResolvedDefaults = (words: ValueMap, loaded: LoadedScenario): ValueMap => ({
  ...words,
  [youngerKey('resolved', loaded.available)]: loaded.recordDefaults(),
});

export const travellingText = (words: ValueMap): string => JSON.stringify(omitKeys(words, folderKeys), null, 1);

/** Reads the data, and asks the trainer for its model. Undefined if no node takes a summary. Throws `TrainingRefused`. */
export async function makeSummary(
  loaded: LoadedScenario,
  dataFolders: string | undefined,
  signal: AbortSignal,
  warn?: (warning: string) => void,
): Promise<Uint8Array | undefined> {
  const { scenario, registry, place } = loaded;
  const spared = nodeIdsOf(scenario.nodes).filter((id) => needsOf(loaded, id).some(({ summary }) => summary));
  const [node] = spared;
  if (node === undefined) return undefined;
  const options = { fresh: true, isOffline: true, signal, node };
  const data = await readDataFiles(scenario, registry, place, dataFolders, options).finally(stopIdlePrograms);
  if (data.kind === 'refused') throw new TrainingRefused(data.problems);
  for (const warning of warningsOfProgram(data.files)) warn?.(warning);

  try {
    const summary = summaryBytes(loaded, place([]).at.file, data.files, spared);
    refuseWithheldScore(sectionsOfSummary(summary));
    return summary;
  } catch (error) {
    if (error instanceof SectionRefused) throw new TrainingRefused([{ ...place(error.path), message: error.message }]);
    throw error;
  }
}
