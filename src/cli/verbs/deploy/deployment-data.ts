/** Finds which nodes of a deployment need which data files and models, and makes the summary or the shares that spare the others. */
import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { sharesFolder } from '../../../deploy/network-plan.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { BlobStore } from '../../../kernel/storage/blobs.ts';
import { summaryBytes } from '../../../live/service/data/data-summary.ts';
import { needsOf, type LoadedScenario, type SectionNeed } from '../../../live/service/data/node-needs.ts';
import { cutShares, type CutShares } from '../../../live/service/data/node-shares.ts';
import { shareFileOf } from '../../../live/service/data/share-files.ts';
import { nodeIdsOf } from '../../../live/service/network/roster.ts';
import { gunzipData } from '../../../platform/gunzip.ts';
import { sha256Node } from '../../../platform/sha256.ts';
import { stopIdlePrograms } from '../../../platform/subprocesses/program-pool.ts';
import { readDataFiles } from '../../../scenario/data/data-files.ts';
import { dataFoldersOf, lastFoldersOf, splitFolders } from '../../../scenario/data/data-folders.ts';
import { dataSourceOf, isShipped } from '../../../scenario/data/data-sources.ts';
import { prepareSections } from '../../../scenario/prepare.ts';
import { problemText } from '../../../scenario/problems.ts';
import { namedProgram, warningsOfProgram } from '../../../scenario/subprocesses/programs.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import type { DeployFlags } from '../../../terminal/surroundings.ts';
import type { Terminal } from '../../../terminal/terminal.ts';

export interface DataItem {
  /** A file, folder or model, as the scenario names it. */
  readonly name: string;
  readonly kind: 'own' | 'published' | 'model';
  /** Where it is on this machine. A model without a path comes from the hub. */
  readonly path: string | undefined;
  readonly nodes: readonly NodeId[];
}

export interface DeploymentData {
  readonly items: readonly DataItem[];
  readonly summary?: Uint8Array;
  readonly shares?: CutShares;
  /** The data files and the program's first reply, if they were read. */
  readonly files?: ReadonlyMap<string, Uint8Array>;
  /** Why there is no summary, although some nodes could use one. */
  readonly whyNoSummary?: string;
}

export const isFromHub = ({ kind, path }: DataItem): boolean => kind === 'model' && path === undefined;

export async function findData(
  loaded: LoadedScenario,
  file: string,
  { target }: DeployFlags,
  terminal: Terminal,
): Promise<DeploymentData> {
  const dataFolders = dataFoldersOf(terminal.environment);
  const allNeeds = nodeIdsOf(loaded.scenario.nodes).flatMap((node) =>
    needsOf(loaded, node)
      .filter(({ isUsed }) => isUsed)
      .map((need) => ({ ...need, node })),
  );
  // The workers of a hunt simulate all nodes, so they need the whole data.
  const isDealt = ({ share }: SectionNeed): boolean => share !== undefined && target !== 'kubernetes-job';
  const needs = allNeeds.filter((need) => !isDealt(need));
  const sharing = [...new Set(allNeeds.filter(isDealt).map(({ node }) => node))];
  const shareData =
    sharing.length === 0 ? {} : await readShares(loaded, file, sharing, dataFolders, terminal.interrupted);
  const sparable = needs.filter(({ summary }) => summary !== undefined);
  const spared = target === 'kubernetes-job' ? [] : sparable.map(({ node }) => node);
  // An image needs the files that the program reports.
  const isRead = spared.length > 0 || (target !== 'systemd' && needs.some(({ hasProgram }) => hasProgram));
  const summaryData = isRead ? await readData(loaded, file, spared, dataFolders, terminal.interrupted) : {};
  const read: Omit<DeploymentData, 'items'> = { ...shareData, ...summaryData };
  if (terminal.interrupted.aborted) throw new CommandRefused('interrupted, and nothing was written');
  for (const warning of warningsOfProgram(read.files ?? new Map())) terminal.words(warning);

  const uses = needs
    .filter(({ summary }) => summary === undefined || read.summary === undefined)
    .flatMap(({ files, node }) => files.map((name) => ({ name, node })))
    .filter(({ name }) => !isShipped(name) && read.files?.has(name) !== false);
  const items = [...Map.groupBy(uses, ({ name }) => name)].map(([name, all]) => ({
    ...locate(name, loaded, file, dataFolders),
    nodes: [...new Set(all.map(({ node }) => node))],
  }));
  return { ...read, items };
}

/** Only this command cuts shares, so it needs the data. Nothing is downloaded. Throws `CommandRefused`. */
async function readShares(
  loaded: LoadedScenario,
  file: string,
  nodes: readonly NodeId[],
  dataFolders: string | undefined,
  signal: AbortSignal,
): Promise<Pick<DeploymentData, 'files' | 'shares'>> {
  const { scenario, registry, place } = loaded;
  const options = { fresh: true, isOffline: true, signal, node: nodes[0]! };
  const data = await readDataFiles(scenario, registry, place, dataFolders, options).finally(stopIdlePrograms);
  if (data.kind === 'refused') {
    const why = "orrery deploy cuts each node's share of the rows, so it must run where the scenario runs";
    throw new CommandRefused(`${why}.\n${problemText(data.problems[0]!)}`);
  }
  try {
    return { files: data.files, shares: cutShares(loaded, file, data.files, nodes) };
  } catch (error) {
    if (!(error instanceof SectionRefused)) throw error;
    throw new CommandRefused(problemText({ ...place(error.path), message: error.message }));
  }
}

/** The data need not be on this machine, so a failure only costs the summary. Nothing is downloaded. */
async function readData(
  loaded: LoadedScenario,
  file: string,
  spared: readonly NodeId[],
  dataFolders: string | undefined,
  signal: AbortSignal,
): Promise<Omit<DeploymentData, 'items'>> {
  const { scenario, registry, place } = loaded;
  const [node] = spared;
  const options = { fresh: true, isOffline: true, signal, ...(node === undefined ? {} : { node }) };
  const data = await readDataFiles(scenario, registry, place, dataFolders, options).finally(stopIdlePrograms);
  if (data.kind === 'refused') return node === undefined ? {} : { whyNoSummary: data.problems[0]!.message };
  const { files } = data;
  try {
    return node === undefined ? { files } : { files, summary: summaryBytes(loaded, file, files, spared) };
  } catch (error) {
    if (error instanceof SectionRefused) return { files, whyNoSummary: error.message };
    throw error;
  }
}

/** The prepared sections; undefined if this machine lacks the data, or cannot prepare them. Nothing is downloaded. */
export async function prepareIfPossible(
  loaded: LoadedScenario,
  file: string,
  data: DeploymentData,
  { environment, interrupted }: Terminal,
): Promise<Record<string, ValueMap> | undefined> {
  const { files } = data.files ? data : await readData(loaded, file, [], dataFoldersOf(environment), interrupted);
  if (interrupted.aborted) throw new CommandRefused('interrupted, and nothing was written');
  if (files === undefined) return undefined;
  try {
    return prepareSections(loaded.scenario, loaded.registry, { files, gunzip: gunzipData }, new BlobStore(sha256Node));
  } catch (error) {
    if (error instanceof SectionRefused) return undefined;
    throw error;
  }
}

function locate(
  request: string,
  { scenario }: LoadedScenario,
  file: string,
  dataFolders: string | undefined,
): Omit<DataItem, 'nodes'> {
  const { kind, name } = dataSourceOf(request);
  const firstIn = (...folders: readonly string[]): string | undefined =>
    folders.map((folder) => resolve(folder, name)).find(existsSync);
  const named = scenario.dataFolder === undefined ? [] : [resolve(dirname(file), scenario.dataFolder)];
  if (kind === 'model') return { name, kind, path: firstIn(...named, dirname(file), '.') };
  if (kind === 'published') return { name, kind, path: firstIn(...splitFolders(dataFolders)) };
  return { name, kind: 'own', path: firstIn(...named, ...splitFolders(dataFolders), ...lastFoldersOf(dirname(file))) };
}

/** `every aggregator, layer-server-00`. */
function whoOf(nodes: readonly NodeId[], { scenario }: LoadedScenario): string {
  return [...Map.groupBy(nodes, (node) => parseNodeId(node)?.role ?? node)]
    .flatMap(([role, some]) => (some.length === scenario.nodes[role]?.length ? [`every ${role}`] : some))
    .join(', ');
}

function howToBring(item: DataItem, { target, out }: DeployFlags): readonly [before: string, after: string] {
  if (isFromHub(item)) return ['the model', 'is downloaded at the first start'];
  if (target === 'compose' && item.path !== undefined) return ['compose.yaml mounts', 'from this machine'];
  if (target !== 'systemd') return ['put', 'into the folder of the image that --include adds'];
  if (item.kind === 'published') return ['get', "with orrery data fetch on each host, as the nodes' user"];
  return ['copy', `beside scenario.yaml in each ${join(out, 'HOST')}, keeping relative paths`];
}

function listSiteNodes({ scenario, registry }: LoadedScenario): NodeId[] {
  const hasSite = (node: NodeId): boolean =>
    Object.entries(scenario.sections).some(([key, words]) => registry.sections.get(key)?.siteOf?.(words, node));
  return nodeIdsOf(scenario.nodes).filter(hasSite);
}

/** In a training at sites, the user's own roles that have no data. Their nodes load the code without an approval. */
export function listRolesWithoutSite(loaded: LoadedScenario): string[] {
  const { scenario, registry } = loaded;
  const siteRoles = new Set(listSiteNodes(loaded).map((node) => parseNodeId(node)?.role));
  if (siteRoles.size === 0) return [];
  return Object.keys(scenario.nodes).filter((role) => registry.own.has(role) && !siteRoles.has(role));
}

function siteWordsOf(loaded: LoadedScenario, { target }: DeployFlags, ownNodes: ReadonlySet<NodeId>): string[] {
  const nodes = listSiteNodes(loaded);
  const isInContainer = target !== 'systemd' && nodes.some((node) => ownNodes.has(node));
  const how = isInContainer ? 'mount them, and name them in ORRERY_NODE_SITE' : 'name them with site or --site';
  return nodes.length === 0 ? [] : [`The data of ${whoOf(nodes, loaded)} stay at its site: ${how}.`];
}

/** The paragraph of README.txt on the approval that a site needs before it runs code of the scenario. */
export function describeApproval(loaded: LoadedScenario): string[] {
  const { scenario, registry } = loaded;
  const hasCode = Object.keys(scenario.roles).length > 0 || namedProgram(scenario, registry) !== undefined;
  if (!hasCode || listSiteNodes(loaded).length === 0) return [];
  return [
    '',
    "A site runs your code only with its owner's approval, so send each owner the scenario and its code. The owner runs",
    '`orrery privacy review SCENARIO`, reads the code, copies the line `roles` into policy.yaml in the folder of its data,',
    'and names that folder with `site` in node.yaml. For a trainer alone, the owner can name its command with --trainer.',
    'The guide is node_modules/orrery/docs/learning/sites.md.',
  ];
}

function describeShares(
  shares: CutShares | undefined,
  { target, out }: DeployFlags,
  ownNodes: ReadonlySet<NodeId>,
): string[] {
  if (shares === undefined) return [];
  const places: Partial<Record<DeployFlags['target'], string>> = {
    systemd: 'beside its node.yaml. No node needs the data files: leave them out of the project on other machines',
    compose: `in ${join(out, sharesFolder)}. Only its own container mounts that file`,
    kubernetes: `in ${join(out, sharesFolder)}. That file becomes a Secret which only its own pod mounts`,
  };
  const lines = [...shares.words, `A node's rows are in its file ID.share ${places[target]}.`];
  const invited = [...shares.files.keys()].find((node) => !ownNodes.has(node));
  if (invited === undefined) return lines;
  const example = join(out, sharesFolder, shareFileOf(invited));
  return [
    ...lines,
    `Send each invited site its own file, such as ${example}. The site names its folder with --shares.`,
  ];
}

/** Which data files the user must bring where. They are not copied, because they may be private or large. */
export function dataWordsOf(
  { items, shares, whyNoSummary }: DeploymentData,
  loaded: LoadedScenario,
  flags: DeployFlags,
  ownNodes: ReadonlySet<NodeId>,
): string[] {
  const ownItems = items
    .map((item) => ({ ...item, nodes: item.nodes.filter((node) => ownNodes.has(node)) }))
    .filter(({ nodes }) => nodes.length > 0);
  const lines = [...Map.groupBy(ownItems, ({ nodes }) => whoOf(nodes, loaded))].flatMap(([who, theirs]) => [
    `orrery deploy copies no data. Only for ${who}:`,
    ...[...Map.groupBy(theirs, (item) => howToBring(item, flags).join()).values()].map((alike) => {
      const [before, after] = howToBring(alike[0]!, flags);
      return `  ${before} ${alike.map(({ name }) => name).join(', ')} ${after}`;
    }),
  ]);

  const namesForInvited = items
    .filter(({ nodes }) => nodes.some((node) => !ownNodes.has(node)))
    .map(({ name }) => name);
  if (namesForInvited.length > 0) lines.push(`Invited sites need their own copy of ${namesForInvited.join(', ')}.`);
  lines.push(...siteWordsOf(loaded, flags, ownNodes), ...describeShares(shares, flags, ownNodes));

  if (whyNoSummary === undefined) return lines;
  const model = items.find(isFromHub)?.name;
  if (model !== undefined) {
    return [...lines, `To spare most nodes that download, run orrery manifest ${model} here, and deploy again.`];
  }
  return [...lines, `Fewer nodes need data and trainer if you deploy where the scenario runs. Here: ${whyNoSummary}`];
}
