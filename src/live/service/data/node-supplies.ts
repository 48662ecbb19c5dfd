/** Reads the data files and opens the program that one deployed node needs, and no others. */
import { dirname, resolve } from 'node:path';
import type { SectionDefinition } from '../../../authoring/protocols/define.ts';
import { present } from '../../../kernel/assert.ts';
import { encode } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { readDataFiles, readNamedFiles, type DataFiles } from '../../../scenario/data/data-files.ts';
import { isModel } from '../../../scenario/data/data-sources.ts';
import { membersOf } from '../../../scenario/prepare.ts';
import type { Problem } from '../../../scenario/problems.ts';
import type { Registry } from '../../../scenario/registry.ts';
import { hasProgramChanged, programOf, programOfNodes, type Program } from '../../../scenario/subprocesses/programs.ts';
import { changedSince, readSummary, readSummaryAt, summaryFile, type DataSummary } from './data-summary.ts';
import { listUsedSections, needsOf, type LoadedScenario, type SectionNeed } from './node-needs.ts';
import { listStaleWarnings, readShare } from './node-shares.ts';
import { shareFileOf } from './share-files.ts';

export interface NodeSupplies extends Extract<DataFiles, { kind: 'read' }> {
  /**
   * The registry's sections can be prepared from `files`. Sections that the node does not use stay as they were
   * decoded.
   */
  readonly registry: Registry;
  readonly program: Program | undefined;
  /** Set if the node has a share: the name of the data from which it was cut. */
  readonly cut?: string;
}

type SuppliesRead = NodeSupplies | Extract<DataFiles, { kind: 'refused' }>;

interface Places {
  /** The scenario's file. */
  readonly file: string;
  readonly dataFolders: string | undefined;
  /** The summary of a submitted scenario, or null if it has none. No file of the node takes precedence over it. */
  readonly summaryPath?: string | null | undefined;
  readonly site?: string | undefined;
  /** The folder with the node's share. */
  readonly shares?: string | undefined;
}

/** A node that is configured with a folder of shares never reads the data files in place of its share. */
export async function readSupplies(loaded: LoadedScenario, node: NodeId, places: Places): Promise<SuppliesRead> {
  const { file, shares: folder, site } = places;
  const needs = needsOf(loaded, node).filter(({ share }) => share !== undefined);
  if (needs.length === 0 || folder === undefined) {
    return addAdviceOnShares(await readFiles(loaded, node, places), loaded, node, places);
  }
  const share = readShare(folder, node, loaded, file);
  if (typeof share === 'string') {
    const message = `${node} needs its share of the data, but ${share}: repeat orrery deploy where the data are`;
    return { kind: 'refused', problems: [{ at: { file }, path: '', message }] };
  }

  const sections = new Map(loaded.registry.sections);
  for (const { key } of needs) {
    const shares = sections.get(key)!.shares!(loaded.scenario.sections[key]!, loaded.scenario.nodes)!;
    const whyUnusable = shares.whyUnusable(share.sections[key] ?? {});
    if (whyUnusable !== undefined) {
      const message = `${node} does not start, because its share ${whyUnusable}`;
      return { kind: 'refused', problems: [{ at: { file }, path: '', message }] };
    }
    sections.set(key, { ...fromSummary(sections.get(key)!, share), shares: () => undefined });
  }
  const others = await readFiles({ ...loaded, registry: { ...loaded.registry, sections } }, node, places);
  if (others.kind === 'refused') return others;
  const callsProgram = needs.some((need) => need.hasProgram && need.share?.callsProgram === true);
  return {
    ...others,
    cut: share.cut,
    notes: [...others.notes, ...(await listStaleWarnings(share, loaded, file))],
    program: callsProgram ? programOfNodes(loaded.scenario, loaded.registry, file, { node, site }) : others.program,
  };
}

/** Tells a node that takes no share if it lacks the key `shares`, or has that key in vain. */
function addAdviceOnShares(read: SuppliesRead, loaded: LoadedScenario, node: NodeId, places: Places): SuppliesRead {
  const { scenario, registry } = loaded;
  const lacksKey = needsOf(loaded, node).some(({ share }) => share !== undefined);
  const remedy = `name the folder that has ${shareFileOf(node)} of orrery deploy, with shares or --shares`;
  if (read.kind === 'refused') {
    const advice = { at: { file: places.file }, path: '', message: `${node} needs only its share: ${remedy}` };
    return lacksKey ? { ...read, problems: [...read.problems, advice] } : read;
  }
  if (lacksKey) {
    return {
      ...read,
      notes: [...read.notes, `warning: ${node} holds the rows of all nodes. To avoid that, ${remedy}.`],
    };
  }
  const hasShares = Object.entries(scenario.sections).some(
    ([key, section]) => registry.sections.get(key)?.shares?.(section, scenario.nodes) !== undefined,
  );
  if (places.shares === undefined || hasShares) return read;
  return { ...read, notes: [...read.notes, 'warning: shares has no effect, because this scenario has no shares.'] };
}

async function readFiles(loaded: LoadedScenario, node: NodeId, places: Places): Promise<SuppliesRead> {
  const { scenario, place } = loaded;
  const { file, dataFolders, site } = places;
  const needs = needsOf(loaded, node);
  const found = needs.some(({ isUsed }) => isUsed) ? findSummary(loaded, places) : undefined;
  if (typeof places.summaryPath === 'string' && typeof found === 'string') {
    const advice = `${node} needs the build of Orrery, and of each module, that the coordinator has`;
    const message = `${found.replace(places.summaryPath, 'the summary')}: ${advice}`;
    return { kind: 'refused', problems: [{ at: { file }, path: '', message }] };
  }
  const summary = typeof found === 'object' ? found : undefined;
  const sections = new Map(loaded.registry.sections);
  const summarized: SectionNeed[] = [];
  for (const need of needs) {
    const definition = present(sections.get(need.key), `the section "${need.key}"`);
    if (!need.isUsed) {
      sections.set(need.key, { key: need.key, about: definition.about, schema: definition.schema });
    } else if (summary !== undefined && (await takesSummary(need, summary, loaded, places))) {
      sections.set(need.key, fromSummary(definition, summary));
      summarized.push(need);
    }
  }
  if (needs.some(({ isUsed }) => !isUsed)) {
    // A time-out may follow from another section, such as the size of its model, which this node does not prepare.
    const used = listUsedSections(loaded, node);
    for (const [key, definition] of sections) {
      if (!used.includes(key)) sections.set(key, { ...definition, timeouts: [] });
    }
  }
  const contradicted = summary && places.summaryPath !== undefined ? contradictions(summary, summarized, loaded) : [];
  if (contradicted.length > 0) return { kind: 'refused', problems: contradicted };
  const registry = { ...loaded.registry, sections };
  const data = await readDataFiles(scenario, registry, place, dataFolders, { fresh: true, node, site });
  if (data.kind === 'refused') {
    if (typeof found !== 'string' || needs.every((need) => need.summary === undefined)) return data;
    const message = `${node} can do without the data, but ${found}: repeat orrery deploy where the data are`;
    return { kind: 'refused', problems: [...data.problems, { at: { file }, path: '', message }] };
  }
  if (summary === undefined) return { ...data, registry, program: programOf(data.files) };
  const callsProgram = summarized.some((need) => need.summary?.callsProgram);
  const stale = changedSince(summary, data.files).map(
    (name) =>
      `warning: ${name} has changed since orrery deploy. Repeat it: nodes without this file rely on ${summaryFile}.`,
  );
  return {
    kind: 'read',
    registry,
    // The cache of prepared sections is keyed by the files.
    files: summarized.length === 0 ? data.files : new Map([...data.files, [summaryFile, encode(summary.sections)]]),
    notes: [...data.notes, ...stale],
    program: callsProgram ? programOfNodes(scenario, loaded.registry, file, { node, site }) : programOf(data.files),
  };
}

function contradictions(
  { sections }: DataSummary,
  needs: readonly SectionNeed[],
  { scenario, place }: LoadedScenario,
): Problem[] {
  const message = 'the summary contradicts the scenario: submit it again';
  return needs.flatMap(({ key, summary }) => {
    const option = summary?.contradictedKey?.(sections[key] ?? {}, membersOf(scenario).counts);
    return option === undefined ? [] : [{ ...place([key, option]), message }];
  });
}

function findSummary(
  loaded: LoadedScenario,
  { file, dataFolders, summaryPath }: Places,
): DataSummary | string | undefined {
  if (summaryPath === undefined) return readSummary(loaded, file, dataFolders);
  return summaryPath === null ? undefined : readSummaryAt(summaryPath, loaded, file, { isSigned: true });
}

/** Files that a node does have take precedence, because they may be newer than the summary. */
async function takesSummary(
  need: SectionNeed,
  summary: DataSummary,
  { scenario }: LoadedScenario,
  { file, dataFolders, summaryPath }: Places,
): Promise<boolean> {
  if (summaryPath !== undefined) return need.summary !== undefined;
  if (need.summary === undefined || summary.sections[need.key] === undefined) return false;
  if (need.summary.isBinding === true) return true;
  // Looking for a language model would download it.
  if (need.files.some(isModel)) return true;
  const beside = dirname(file);
  const named = scenario.dataFolder === undefined ? undefined : resolve(beside, scenario.dataFolder);
  const expected = need.files.filter((name) => Object.hasOwn(summary.dataDigests, name));
  const { files, problems } = await readNamedFiles(expected, { named, folders: dataFolders, beside });
  if (problems.length > 0) return true;
  // Opening the program reports a broken one at once.
  if (need.hasProgram && need.summary.callsProgram) return false;
  return changedSince(summary, files).length === 0 && !hasProgramChanged(scenario, file, summary.programDigests);
}

function fromSummary(definition: SectionDefinition, { sections, blobs }: DataSummary): SectionDefinition {
  return {
    ...definition,
    filesOfNode: () => [],
    notesOnFiles: () => [],
    program: () => undefined,
    prepare(_, { write }) {
      for (const bytes of blobs) write(new Uint8Array(bytes));
      return present(sections[definition.key], `the summary of "${definition.key}"`);
    },
  };
}
