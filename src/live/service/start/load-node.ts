/**
 * Loads everything that the lives of a node need, from its configuration: scenario, roster, data and keys are
 * read and checked against each other. Errors are returned as problems, before the node listens.
 */
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { SystemDefinition } from '../../../authoring/actors/system.ts';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import type { NodeSpecification } from '../../../host/node.ts';
import { decode, encode, type Value, type ValueMap } from '../../../kernel/codec.ts';
import { concatBytes, equalBytes, toHex } from '../../../kernel/encoding/bytes.ts';
import { isStrangerId, parseNodeId } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import { BlobStore, largestBlobBytesIn } from '../../../kernel/storage/blobs.ts';
import { keepFolderOutOfGit } from '../../../platform/git-ignore.ts';
import { gunzipData } from '../../../platform/gunzip.ts';
import { readMachine } from '../../../platform/machine-device.ts';
import { sha256Node } from '../../../platform/sha256.ts';
import { replaceThrough, writing } from '../../../platform/whole-file.ts';
import { codeId, networkId, scenarioId } from '../../../scenario/identity.ts';
import { deploymentProblems } from '../../../scenario/live-refusals.ts';
import { loadScenario, type Loaded, type LoadRequest } from '../../../scenario/load.ts';
import { fixedRosterProblems, openingOf } from '../../../scenario/machines/joining-refusals.ts';
import { listMisbehaviourWarnings } from '../../../scenario/misbehaviours.ts';
import { prepareSections } from '../../../scenario/prepare.ts';
import type { Problem } from '../../../scenario/problems.ts';
import type { Registry } from '../../../scenario/registry.ts';
import { ownRolesOf, roleFilesOf, type OwnRole } from '../../../scenario/roles/role-files.ts';
import type { Program } from '../../../scenario/subprocesses/programs.ts';
import { wordsWithoutPaths } from '../../../scenario/top-level-keys.ts';
import { strangeAddresses } from '../../node/strange-addresses.ts';
import type { TransportOptions } from '../../node/transport/options.ts';
import type { Peer } from '../../node/transport/transport.ts';
import { noScenario, type NodeConfiguration } from '../configuration/node-configuration.ts';
import { readProxyFile } from '../configuration/proxy-settings.ts';
import { readNetworkKey } from '../configuration/secret-file.ts';
import { unappliedKeyNotes } from '../configuration/unapplied-keys.ts';
import { workOf } from '../control/work.ts';
import { needsOf, type LoadedScenario } from '../data/node-needs.ts';
import { readSupplies } from '../data/node-supplies.ts';
import { allFileNames } from '../data/system-files.ts';
import { liveServices } from '../live-services.ts';
import { openMembership, type Membership } from '../membership/membership.ts';
import { refusalAt } from '../membership/roster-store.ts';
import { attachedFor, specificationOf, wallClock, type LiveNetwork } from '../network/live-network.ts';
import { readRoster, type RosterRead } from '../network/roster.ts';
import { requireApproval } from './approve-code.ts';
import { readUnderWay } from './last-defaults.ts';
import { strangerIn, strangerRoleOf } from './open-node.ts';

export interface LoadedNode {
  readonly network: LiveNetwork;
  readonly specification: NodeSpecification;
  /** This node in the roster. */
  readonly self: Peer;
  /** The seed of its key, where its folder need not have one yet. */
  readonly secret?: Uint8Array;
  /** Options of its transport besides names and keys. */
  readonly transportOptions: Pick<TransportOptions, 'listen'> & Partial<TransportOptions>;
  /** The scenario's own roles, for the threads that compute. */
  readonly ownRoles: readonly OwnRole[];
  readonly program: Program | undefined;
  /** Whether the scenario has data that the node's role does not use. */
  readonly isWithoutData: boolean;
  /** Set if it has a share: the name of the data from which that was cut. */
  readonly cut?: string | undefined;
  /** The id of the network, which is the same for all of its nodes, also where they run different code. */
  readonly run: string;
  /** The id of the code, including the scenario's own roles. */
  readonly code: string;
  /** Information for the user that is not an error, one sentence each. */
  readonly notes: readonly string[];
}

export type NodeLoaded =
  | { readonly kind: 'loaded'; readonly node: LoadedNode }
  | { readonly kind: 'refused'; readonly problems: readonly Problem[] };

export interface LoadNodeOptions extends Pick<LoadRequest, 'variables' | 'givenRoles'> {
  readonly systems: readonly SystemDefinition[];
  /** The search path for data files, separated as in PATH. */
  readonly dataFolders: string | undefined;
  /** The membership of the process, if the process has opened one already. */
  readonly membership?: Membership | undefined;
  /** The path of the summary of a scenario that came over the network; null if it has no summary. */
  readonly summaryPath?: string | null;
  /** Is added to the actor's configuration. */
  readonly config?: ValueMap;
}

const refused = (...problems: readonly Problem[]): NodeLoaded => ({ kind: 'refused', problems });

export async function loadOwnScenario(
  configuration: NodeConfiguration,
  { systems, variables, givenRoles = [] }: LoadNodeOptions,
): Promise<Loaded> {
  const { id, scenario: file, set: overrides, seed } = configuration;
  if (file === '') return { kind: 'refused', problems: [noScenario] };
  const request = { file, overrides, systems, variables, givenRoles, strangerRole: strangerRoleOf(id) };
  return loadScenario({
    ...request,
    ...requireApproval(configuration, { startsTrainer: true }),
    isDeployed: true,
    underWay: readUnderWay(configuration),
    ...(seed === undefined ? {} : { seed }),
  });
}

/** Prepares the node for a scenario, which need not be that of its configuration. */
export async function loadNodeOf(
  loaded: LoadedScenario,
  given: NodeConfiguration,
  options: Omit<LoadNodeOptions, 'systems'>,
): Promise<NodeLoaded> {
  const { scenario, registry, place } = loaded;
  const { dataFolders, summaryPath } = options;
  const configuration = { ...given, scenario: place([]).at.file };
  const { scenario: file, id } = configuration;
  const problems = deploymentProblems(loaded);
  const read = await peersOf(configuration, scenario.nodes, options.membership);
  if (read.kind === 'refused') problems.push(...read.problems);
  else problems.push(...fixedRosterProblems(loaded, { isRosterSigned: read.membership !== undefined }));
  const { site, shares } = configuration;
  const data = await readSupplies(loaded, id, { file, dataFolders, summaryPath, site, shares });
  if (data.kind === 'refused') problems.push(...data.problems);
  problems.push(...startProblems(configuration, loaded));
  const opening = openingOf(loaded);
  const open = opening && { ...opening, dialsAnywhere: configuration.dialStrangers === 'anywhere' };
  const transportOptions = { ...transportOptionsOf(configuration, problems), ...(open && { open }) };
  if (read.kind === 'refused' || data.kind === 'refused' || problems.length > 0) return refused(...problems);
  const self = selfAmong(read, configuration, loaded);
  if ('message' in self) return refused(self);
  try {
    if (data.cut !== undefined) removeCache(configuration.data);
    // The cache would be a second copy of a share, or of the summary of a scenario that came over the network.
    const isCached = summaryPath === undefined && data.cut === undefined;
    const prepared = sectionsOf({ ...loaded, registry: data.registry }, configuration, data.files, isCached);
    const casting = {
      ...prepared,
      scenario,
      registry: data.registry,
      peers: read.peers,
      membership: read.membership,
    };
    const attached = attachedFor(casting, [id], data.files);
    const sharedFolder = dirname(file);
    const network: LiveNetwork = {
      ...casting,
      attached,
      sharedFolder,
      medium: 'tcp',
      now: wallClock(),
      code: codeId(),
    };
    const cast = specificationOf(network, id);
    const specification = { ...cast, config: { ...cast.config, ...options.config } };
    const notes = [
      ...loaded.notes,
      ...data.notes,
      ...unappliedKeyNotes(loaded, 'deployment'),
      ...listMisbehaviourWarnings(loaded, id),
    ];
    const run = networkId(
      wordsWithoutPaths(loaded.words, registry),
      scenario.seed,
      read.membership?.founders ?? read.peers,
    );
    const code = codeId(roleFilesOf(scenario, file)).slice(0, 12);
    const ownRoles = ownRolesOf(scenario, file);
    const program = data.program;
    const node = { network, specification, self, transportOptions, ownRoles, program, run, code, notes };
    const isWithoutData = needsOf(loaded, id).some(({ isUsed }) => !isUsed);
    return await completeBySystems({ ...node, isWithoutData, cut: data.cut }, configuration, loaded);
  } catch (error) {
    if (error instanceof SectionRefused) return refused({ ...place(error.path), message: error.message });
    throw error;
  }
}

async function completeBySystems(
  first: LoadedNode,
  configuration: NodeConfiguration,
  scenario: LoadedScenario,
): Promise<NodeLoaded> {
  let node = first;
  for (const { completeNode } of liveServices) {
    const completed = await completeNode?.(node, configuration, scenario);
    if (completed?.kind === 'refused') return completed;
    node = completed?.node ?? node;
  }

  const message = await whyUnfit(scenario, node.specification);
  if (message === null) return { kind: 'loaded', node };
  return refused({ at: { file: configuration.scenario }, path: '', message });
}

/** This node with its key, or why it has no place in the network. */
function selfAmong(
  { peers, membership }: { readonly peers: readonly Peer[]; readonly membership?: Membership },
  configuration: NodeConfiguration,
  loaded: LoadedScenario,
): Peer | Problem {
  const { id, roster, bootstrap } = configuration;
  const isOpen = openingOf(loaded) !== undefined;
  if (isOpen && membership !== undefined) {
    const message = 'admits nodes by invitation, but the scenario is open to strangers: choose one of the two';
    return { at: { file: roster }, path: '', message };
  }
  if (isStrangerId(id)) return strangerIn(configuration, loaded);
  const [stranger] = isOpen ? [] : strangeAddresses(bootstrap, [...peers, ...(membership?.founders ?? [])]);
  if (stranger !== undefined) {
    const message = `the peer id at the end of ${stranger} belongs to no node of ${roster}: correct it, or leave it out`;
    return { at: { file: 'bootstrap' }, path: '', message };
  }
  const message = `has no ${id}, the id of this node`;
  return peers.find((peer) => peer.id === id) ?? { at: { file: roster }, path: 'nodes', message };
}

function startProblems({ id, start }: NodeConfiguration, { registry }: LoadedScenario): Problem[] {
  const { role: asker } = workOf(registry.systems).asker;
  if (start !== 'demand' || (parseNodeId(id)?.role === asker && !registry.own.has(asker))) return [];
  const who =
    asker === ''
      ? 'no node of this network can be asked to begin'
      : `only a ${asker} can be asked to begin, and ${id} is not one`;
  return [{ at: { file: 'start' }, path: '', message: `${who}: leave it out` }];
}

async function peersOf(
  configuration: NodeConfiguration,
  nodes: LoadedScenario['scenario']['nodes'],
  given: Membership | undefined,
): Promise<RosterRead & { readonly membership?: Membership }> {
  const opened =
    given === undefined ? await openMembership(configuration) : ({ kind: 'read', membership: given } as const);
  if (opened.kind === 'refused') return opened;
  const { membership } = opened;
  if (membership === undefined) return readRoster(configuration.roster, nodes);
  const { role } = parseNodeId(configuration.id)!;
  if (nodes[role] === undefined) return refusalAt(configuration.scenario, `has no ${role}, the role of this node`);
  return { kind: 'read', peers: membership.peers, membership };
}

async function whyUnfit({ scenario }: LoadedScenario, { id, role, config }: NodeSpecification): Promise<string | null> {
  if (role.whyUnfit === undefined) return null;
  const stated = scenario.weather.devices?.find(({ nodes }) => nodes.includes(id))?.model.memoryBytes ?? Infinity;
  const memoryBytes = Math.min(stated, (await readMachine()).memoryBytes ?? Infinity);
  return role.whyUnfit(config, id, memoryBytes === Infinity ? null : memoryBytes);
}

/**
 * Options of the transport. Every node can dial others through a relay, because it is not known which nodes
 * need one.
 */
export function transportOptionsOf(
  configuration: NodeConfiguration,
  problems: Problem[],
): LoadedNode['transportOptions'] {
  const { listen, announce, bootstrap, networkKey, relay, proxyFile } = configuration;
  const proxy = proxyFile === undefined ? configuration.proxy : readProxyFile(proxyFile, problems);
  const relaying = { serves: relay === 'serve', isServed: relay === 'use' };
  const transportOptions = { listen, announce, bootstrap, relaying, ...(proxy === undefined ? {} : { proxy }) };
  if (networkKey === undefined) return transportOptions;
  const read = readNetworkKey(networkKey);
  if (read.kind === 'read') return { ...transportOptions, networkKey: read.key };
  problems.push(read.problem);
  return transportOptions;
}

const digestsOf = (files: ReadonlyMap<string, Uint8Array>): Record<string, string> =>
  Object.fromEntries([...files].map(([name, bytes]) => [name, toHex(sha256Node(bytes))]));

function sectionsOf(
  { scenario, registry }: LoadedScenario,
  { scenario: file, data: folder }: NodeConfiguration,
  files: ReadonlyMap<string, Uint8Array>,
  isCached: boolean,
): PreparedSections {
  const prepare = (blobs: BlobStore): PreparedSections['sections'] =>
    prepareSections(scenario, registry, { files, gunzip: gunzipData }, blobs);
  if (!isCached) {
    const shared = new BlobStore(sha256Node);
    return { sections: prepare(shared), shared };
  }
  const key = `${codeId()} ${scenarioId(scenario, roleFilesOf(scenario, file), digestsOf(files))}`;
  const latest = preparedInProcess.get(scenario);
  const isSame = [...registry.sections].every(([name, section]) => latest?.registry.sections.get(name) === section);
  if (isSame && latest?.key === key) return latest.prepared;
  const prepared = preparedSections(folder, key, prepare);
  if (scenario.machines !== undefined) preparedInProcess.set(scenario, { key, registry, prepared });
  return prepared;
}

/** The members of a machine are loaded one after the other, and need their data set only once. */
const preparedInProcess = new WeakMap<object, { key: string; registry: Registry; prepared: PreparedSections }>();

// Caches a scenario's prepared sections in a node's folder: generating a data set takes longer than everything
// else that a node does before it listens.
//
// The file is only a cache. One from other code or another scenario, or a damaged one, is made again, and a
// folder that cannot be written only costs time.

export interface PreparedSections {
  readonly sections: Readonly<Record<string, ValueMap>>;
  /** The blobs that the sections name. */
  readonly shared: BlobStore;
}

interface Content {
  readonly key: string;
  readonly sections: PreparedSections['sections'];
  readonly blobs: readonly Uint8Array[];
}

export const preparedFileName = 'prepared.cbor';

const digestBytes = 32;

/**
 * The sections from the cache, where they were made under the same key; otherwise `prepare` makes them, and
 * they are cached.
 */
export function preparedSections(
  folder: string,
  key: string,
  prepare: (blobs: BlobStore) => PreparedSections['sections'],
): PreparedSections {
  const file = join(folder, preparedFileName);
  const shared = new BlobStore(sha256Node);
  const kept = readKept(file, key);
  if (kept !== undefined) {
    for (const bytes of kept.blobs) shared.put(new Uint8Array(bytes));
    return { sections: kept.sections, shared };
  }
  const sections = prepare(shared);
  // A large model is not worth the copies that its cache would take.
  if (largestBlobBytesIn(sections) > limits.blobBytesMax) return { sections, shared };
  keep(file, folder, { key, sections, blobs: shared.save() as readonly Uint8Array[] });
  return { sections, shared };
}

/** A node that has run without a share has cached the rows of all nodes. */
function removeCache(folder: string): void {
  try {
    rmSync(join(folder, preparedFileName), { force: true });
  } catch {
    // Opening the node's folder reports the cause later.
  }
}

function readKept(file: string, key: string): Content | undefined {
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(file);
  } catch {
    return undefined; // With an unreadable cache the sections are made again.
  }
  const content = bytes.subarray(digestBytes);
  if (!equalBytes(sha256Node(content), bytes.subarray(0, digestBytes))) return undefined;
  const kept = decode(content) as unknown as Content | undefined;
  return kept?.key === key ? kept : undefined;
}

/** The folder is not locked yet. If two processes write at once, the digest detects an incomplete file. */
function keep(file: string, folder: string, content: Content): void {
  const bytes = encode(content as unknown as Value);
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    keepFolderOutOfGit(folder, allFileNames);
    replaceThrough(`${file}.unfinished`, file, writing(concatBytes(sha256Node(bytes), bytes), { mode: 0o600 }));
  } catch {
    // Opening the node's folder reports the cause later.
  }
}
