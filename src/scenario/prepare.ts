/**
 * Turns a resolved scenario into nodes that can start: it prepares the sections, and builds each node's configuration.
 *
 * A node is configured with the sections of its protocols and of its role, with the addresses and public keys of the
 * roles that it knows, and with the number of nodes of each role. All functions here are pure.
 */
import { delayAdversary, type AdversaryWrapping } from '../authoring/actors/adversaries/define.ts';
import type { RoleDefinition } from '../authoring/actors/define.ts';
import { SectionRefused, withoutModules } from '../authoring/protocols/define.ts';
import { allNewcomersOf } from '../faults/members.ts';
import type { NodeSpecification } from '../host/node.ts';
import { present } from '../kernel/assert.ts';
import type { Value, ValueMap } from '../kernel/codec.ts';
import { ConsentDateMissing } from '../kernel/consent-date.ts';
import { toHex } from '../kernel/encoding/bytes.ts';
import { makeNodeId, type NodeId } from '../kernel/ids.ts';
import { blobsAttachedTo } from '../kernel/storage/attached-blobs.ts';
import type { BlobStore, Sha256 } from '../kernel/storage/blobs.ts';
import type { OwnModule } from '../kernel/user-code/modules.ts';
import { makeLateTexts } from '../kernel/values/late-fields.ts';
import type { SimWorldOptions } from '../simulator/world-options.ts';
import { listFirstAttackRounds } from './faults/attack-plans.ts';
import type { JobWatch } from './invitations/stewardship.ts';
import { fitTimeouts, type CarrierNote } from './machines/carrier-timeouts.ts';
import { amongRoles, findAdversaryOfWrap, type Registry } from './registry.ts';
import { listRowClaimers, listWithoutData, type ResolvedScenario } from './resolved.ts';
import { versionsOf } from './roles/role-versions.ts';

/** What a scenario needs from outside before it can start. */
export interface Supplies {
  /** The bytes of the data files that the scenario's sections ask for, by name. */
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly gunzip: (bytes: Uint8Array) => Uint8Array;
  readonly sha256: Sha256;
  /** The Ed25519 public key of a node, 32 bytes; asked only for nodes whose keys some role knows. */
  readonly publicKeyOf: (node: NodeId) => Uint8Array;
  /** Replaces the role that honest nodes run, such as by a version of it that is instrumented for coverage. */
  readonly honestRole?: (role: RoleDefinition) => RoleDefinition;
  /**
   * Called with notes on the time-outs that were raised for a carrier, and on stated time-outs that are too short for
   * it.
   */
  readonly onCarrierNote?: ((note: CarrierNote) => void) | undefined;
  /** A cache that prepares the sections, if several runs share them (section-cache.ts). */
  readonly sectionCache?: {
    prepare(scenario: ResolvedScenario, registry: Registry, supplies: Supplies, blobs: BlobStore): Prepared['sections'];
  };
}

export interface Prepared {
  readonly specifications: readonly NodeSpecification[];
  /** Sections as actors see them, blobs by reference. */
  readonly sections: Readonly<Record<string, ValueMap>>;
  /** Digests of the data files, for the trace header. */
  readonly data: ValueMap;
  /** Values whose blobs must be kept, even when no actor refers to them any more. */
  readonly pinned: readonly Value[];
  readonly invited?: SimWorldOptions['invited'];
  /** Set if the network runs one job after another. */
  readonly watchJobs?: () => JobWatch;
}

/**
 * Prepares every section and node. Throws `SectionRefused`, with a key path of the scenario, for a setting that cannot
 * be served.
 */
export function prepare(
  scenario: ResolvedScenario,
  registry: Registry,
  supplies: Supplies,
  blobs: BlobStore,
): Prepared {
  const sections =
    supplies.sectionCache?.prepare(scenario, registry, supplies, blobs) ??
    prepareSections(scenario, registry, supplies, blobs);
  const specifications = specificationsOf(scenario, registry, sections, supplies);
  const data: Record<string, string> = {};
  for (const [name, bytes] of supplies.files) data[name] = digestOfFile(bytes, supplies.sha256);
  const attached = blobsAttachedTo(supplies.files);
  for (const [ref, bytes] of attached) blobs.putHashed(ref, bytes);
  const pinned = [...Object.values(sections), ...attached.map(([ref]) => ref)];
  const prepared = { specifications, sections, data, pinned };
  if (scenario.invite === undefined) return prepared;
  return registry.stewardship?.simulation?.addStewards({ scenario, registry, supplies, prepared }) ?? prepared;
}

/**
 * A cache of digests, because every run of a hunt or study is given the same bytes, which may be hundreds of megabytes.
 */
const fileDigests = new WeakMap<Uint8Array, string>();

/** The SHA-256 of a data file in hexadecimal. Its bytes must not change afterwards. */
export function digestOfFile(bytes: Uint8Array, sha256: Sha256): string {
  let digest = fileDigests.get(bytes);
  if (digest === undefined) fileDigests.set(bytes, (digest = toHex(sha256(bytes))));
  return digest;
}

type IdsByRole = Record<string, readonly NodeId[]>;

/**
 * The node ids of each role. `all` includes the nodes that join later, while `ids` and `counts` cover only the first
 * roster.
 */
export function membersOf(scenario: ResolvedScenario): {
  counts: Record<string, number>;
  ids: IdsByRole;
  all: IdsByRole;
} {
  const newcomers = allNewcomersOf(scenario);
  const counts: Record<string, number> = {};
  const ids: IdsByRole = {};
  const all: IdsByRole = {};
  for (const [role, indices] of Object.entries(scenario.nodes)) {
    all[role] = indices.map((index) => makeNodeId(role, index));
    ids[role] = all[role].filter((id) => !newcomers.has(id));
    counts[role] = ids[role].length;
  }
  return { counts, ids, all };
}

/**
 * Prepares the sections as actors see them, and puts their blobs into `blobs`. This is the slow part, since it draws
 * data sets.
 */
export function prepareSections(
  scenario: ResolvedScenario,
  registry: Registry,
  { files, gunzip, onCarrierNote }: Pick<Supplies, 'files' | 'gunzip' | 'onCarrierNote'>,
  blobs: Pick<BlobStore, 'put'>,
): Record<string, ValueMap> {
  const { counts } = membersOf(scenario);
  const { taskTimeoutUs } = scenario;
  const forAll = { withoutData: listWithoutData(scenario), rowClaimers: listRowClaimers(scenario), taskTimeoutUs };
  const sections: Record<string, ValueMap> = {};
  const module = (path: string): OwnModule => registry.modules.get(path) ?? withoutModules(path);
  for (const [key, section] of Object.entries(scenario.sections)) {
    const definition = present(registry.sections.get(key), `the section "${key}"`);
    const write = (bytes: Uint8Array) => blobs.put(bytes);
    const input = { files, counts, indices: scenario.nodes, beside: scenario.sections, gunzip, write, module };
    sections[key] = underKeys([key], () => definition.prepare?.(section, { ...input, ...forAll }) ?? section);
  }

  const fitted = fitTimeouts(scenario, registry, sections);
  for (const note of fitted.notes) onCarrierNote?.(note);
  return fitted.sections;
}

/** For a deployed network that sites join. */
interface OpenRoster {
  /** The nodes to specify in place of the scenario's nodes. The scenario need not list them. */
  readonly only?: IdsByRole;
  /** The nodes whose keys were known when the network began. */
  readonly withKeys?: IdsByRole;
}

/** The specification of every node, given sections that were prepared here or elsewhere. */
export function specificationsOf(
  scenario: ResolvedScenario,
  registry: Registry,
  sections: Readonly<Record<string, ValueMap>>,
  supplies: Pick<Supplies, 'publicKeyOf' | 'honestRole'> & OpenRoster,
): NodeSpecification[] {
  const { counts, ids, all } = membersOf(scenario);
  const nodeSpecificSections = Object.entries(sections)
    .filter(([, section]) => section?.['ofNodes'] !== undefined)
    .map(([key, section]) => [registry.sections.get(key)?.configures ?? key, section] as const);
  const specifyNodes = (role: RoleDefinition, nodes: readonly NodeId[]): NodeSpecification[] => {
    const common = configurationOf(role, sections, counts, ids);
    refuseUnfitRole(role, sections);
    if (scenario.carry?.some(({ over }) => over === role.carrier?.name) === true) common['carrying'] = true;
    if (role.knowsKeysOf !== undefined) {
      common['publicKeys'] = keysOf(role.knowsKeysOf, supplies.withKeys ?? ids, supplies.publicKeyOf);
    }
    const honest = supplies.honestRole?.(role) ?? role;
    const ownRoleFields = registry.own.has(role.name) || role.versionFile !== undefined ? { isOwn: true } : {};
    if (role.followsRoster === true) Object.assign(ownRoleFields, { publicKeyOf: supplies.publicKeyOf });
    const wrappings = wrappingsOf(role.name, scenario, nodes, registry, sections);
    return nodes.map((id) => {
      const config = withOwnOptions(common, nodeSpecificSections, id);
      const wrapping = wrappings.get(id);
      if (wrapping === undefined) return { id, role: honest, config, ...ownRoleFields };
      return { id, role: withActsOf(wrapping, role), config, wrapping, ...ownRoleFields };
    });
  };
  return Object.entries(supplies.only ?? all).flatMap(([name, nodes]) => {
    // The sections of a role without nodes are not prepared.
    if (nodes.length === 0) return [];
    const [first, ...later] = versionsOf(registry, name).map((role) => specifyNodes(role, nodes));
    const specifications = present(first, `the role "${name}"`);
    if (later.length === 0) return specifications;
    return specifications.map((specification, index) => ({
      ...specification,
      versions: later.map((version) => version[index]!),
    }));
  });
}

function refuseUnfitRole(role: RoleDefinition, sections: Readonly<Record<string, ValueMap>>): void {
  for (const { section } of [...role.protocols, role]) {
    const prepared = section && sections[section.key];
    const why = prepared && section.whyRoleIsUnfit?.(role, prepared);
    if (why !== undefined) throw new SectionRefused(why, ['roles', role.name]);
  }
}

/** Every world makes a vault from a node's role, so only wrapped nodes get the acts of their adversary. */
function withActsOf({ definition: { acts } }: AdversaryWrapping, role: RoleDefinition): RoleDefinition {
  return acts === undefined ? role : { ...role, acts: [...(role.acts ?? []), ...acts] };
}

/** The nodes of a role that are adversaries, each with its wrapping. */
function wrappingsOf(
  role: string,
  scenario: ResolvedScenario,
  nodes: readonly NodeId[],
  registry: Registry,
  sections: Readonly<Record<string, ValueMap>>,
): ReadonlyMap<NodeId, NodeSpecification['wrapping']> {
  const roleWraps = scenario.wrap.filter((roleWrap) => roleWrap.role === role);
  const wrapped = new Set(roleWraps.flatMap((roleWrap) => roleWrap.nodes));
  const honest = nodes.filter((node) => !wrapped.has(node));
  return new Map(
    roleWraps.flatMap((wrap, index) => {
      const { id, as, options, nodes: liars } = wrap;
      const adversary = present(findAdversaryOfWrap(registry, scenario, wrap), `the adversary "${as}"`);
      const path = roleWraps.length === 1 ? ['wrap', role] : ['wrap', role, String(index)];
      const definition = underKeys(path, () => adversary.fit?.(options, sections) ?? adversary);
      return listFirstAttackRounds(wrap).map((fromRound, rank) => {
        const delayed = fromRound === undefined ? definition : delayAdversary(definition, fromRound);
        return [liars[rank]!, { id, definition: delayed, options, liars, honest }] as const;
      });
    }),
  );
}

/**
 * Calls `preparePart`, and prefixes the path of its refusal with `keys`, where the section or adversary is in the
 * scenario.
 */
function underKeys<T>(keys: readonly string[], preparePart: () => T): T {
  try {
    return preparePart();
  } catch (error) {
    if (error instanceof SectionRefused) throw new SectionRefused(error.message, [...keys, ...error.path]);
    if (error instanceof ConsentDateMissing) throw new SectionRefused(error.message, keys);
    throw error;
  }
}

/**
 * A prepared section as one node's actor gets it. It lacks `modelProvenance`, which would otherwise be in every
 * snapshot. Of the per-node options under `ofNodes`, it has only this node's.
 */
export function forActors(section: ValueMap, node: NodeId = ''): ValueMap {
  if (section?.['modelProvenance'] === undefined && section?.['ofNodes'] === undefined) return section;
  const { modelProvenance: _, ofNodes = {}, ...rest } = section;
  return { ...rest, ...(ofNodes as Readonly<Record<NodeId, ValueMap>>)[node] };
}

function withOwnOptions(config: ValueMap, sections: readonly (readonly [string, ValueMap])[], node: NodeId): ValueMap {
  const nodeSections = sections
    .filter(([key]) => key in config)
    .map(([key, section]) => [key, forActors(section, node)]);
  return nodeSections.length === 0 ? config : { ...config, ...Object.fromEntries(nodeSections) };
}

/** The configuration of a role's nodes, without the public keys. */
export function configurationOf(
  role: RoleDefinition,
  sections: Readonly<Record<string, ValueMap>>,
  counts: Readonly<Record<string, number>>,
  ids: Readonly<Record<string, readonly NodeId[]>>,
): Record<string, Value> {
  const config: Record<string, Value> = { counts };
  const known: Record<string, readonly NodeId[]> = {};
  for (const name of role.isProgram === true ? Object.keys(ids) : role.knows) known[name] = ids[name] ?? [];
  config['known'] = known;
  for (const owner of [...amongRoles(role, new Set(Object.keys(counts))).protocols, role]) {
    if (owner.section === undefined) continue;
    const { key, configures = key } = owner.section;
    config[configures] = forActors(present(sections[key], `the section "${key}"`));
  }
  return config;
}

/**
 * Public keys in hexadecimal, by node. They are computed lazily, because simulated keys take long to derive, and most
 * are never read.
 */
export function keysOf(
  roles: readonly string[],
  ids: Readonly<Record<string, readonly NodeId[]>>,
  publicKeyOf: Supplies['publicKeyOf'],
): ValueMap {
  return makeLateTexts(
    roles.flatMap((role) => ids[role] ?? []),
    (node) => toHex(publicKeyOf(node)),
  );
}
