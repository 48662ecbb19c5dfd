/**
 * Loads a node whose network is only a list of addresses. The list and the options become a scenario in memory, so the
 * role is configured exactly as in a run. The keys of all nodes follow from one secret.
 */
import { hkdfSync } from 'node:crypto';
import type { RoleDefinition } from '../../../authoring/actors/define.ts';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { secretBytes } from '../../../crypto/identity.ts';
import { present } from '../../../kernel/assert.ts';
import { pickKeys } from '../../../kernel/collections/maps.ts';
import { compareNodeIds, parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { BlobStore } from '../../../kernel/storage/blobs.ts';
import { ed25519Node } from '../../../platform/ed25519.ts';
import { gunzipData } from '../../../platform/gunzip.ts';
import { sha256Node } from '../../../platform/sha256.ts';
import { dataFoldersOf } from '../../../scenario/data/data-folders.ts';
import { codeId, networkId } from '../../../scenario/identity.ts';
import { deploymentProblems } from '../../../scenario/live-refusals.ts';
import { loadScenario } from '../../../scenario/load.ts';
import { listMisbehaviourWarnings } from '../../../scenario/misbehaviours.ts';
import { prepareSections } from '../../../scenario/prepare.ts';
import type { Problem } from '../../../scenario/problems.ts';
import type { Peer } from '../../node/transport/transport.ts';
import type { LoadedScenario } from '../data/node-needs.ts';
import { readSupplies } from '../data/node-supplies.ts';
import { attachedFor, castOf, wallClock, type LiveNetwork } from '../network/live-network.ts';
import type { LoadedNode } from '../start/load-node.ts';
import { optionsRefused, refuseOption, type ReadOptions, type StartNodeOptions } from './start-options.ts';

type Sections = NonNullable<StartNodeOptions['options']>;

/** The name of the scenario in memory. Paths in options are relative to its folder, which is the working folder. */
const file = 'startNode';

/** The seed of a node's key. Without a secret any program can derive it, which is accepted on loopback only. */
const seedOf = (node: NodeId, secret = ''): Uint8Array =>
  new Uint8Array(hkdfSync('sha256', secret, 'orrery node key v1', node, secretBytes));

/** Throws `NodeRefused`. */
export async function loadListedNode(
  role: RoleDefinition,
  { configuration: { id, listen, announce }, addresses }: ReadOptions,
  { options = {}, secret }: StartNodeOptions,
): Promise<LoadedNode> {
  const loaded = await scenarioOf(role, [...addresses.keys()], options);
  const data = await readSupplies(loaded, id, { file, dataFolders: dataFoldersOf(process.env) });
  if (data.kind === 'refused') refuse(data.problems);
  const peers = Array.from(addresses, ([peer, address]): Peer => {
    const { publicKey } = ed25519Node.signerOf(seedOf(peer, secret));
    return { id: peer, publicKey, addresses: [address] };
  }).sort((a, b) => compareNodeIds(a.id, b.id));
  const { scenario } = loaded;
  const { registry, files, program } = data;
  const shared = new BlobStore(sha256Node);
  try {
    const sections = prepareSections(scenario, registry, { files, gunzip: gunzipData }, shared);
    const casting = { scenario, registry, sections, peers };
    const attached = attachedFor(casting, [id], files);
    const network: LiveNetwork = { ...casting, shared, attached, medium: 'tcp', now: wallClock(), code: codeId() };
    return {
      network,
      program,
      specification: present(castOf(network).get(id), `the node ${id}`),
      self: present(
        peers.find((peer) => peer.id === id),
        `the address of ${id}`,
      ),
      secret: seedOf(id, secret),
      transportOptions: { listen, announce },
      ownRoles: [],
      isWithoutData: false,
      run: networkId({}, scenario.seed, peers),
      code: network.code.slice(0, 12),
      notes: [...loaded.notes, ...data.notes, ...listMisbehaviourWarnings(loaded, id)],
    };
  } catch (error) {
    if (error instanceof SectionRefused) refuse([{ path: error.path.join('.'), message: error.message }]);
    throw error;
  }
}

async function scenarioOf(role: RoleDefinition, ids: readonly NodeId[], options: Sections): Promise<LoadedScenario> {
  const byRole = Map.groupBy(
    ids.flatMap((id) => parseNodeId(id) ?? []),
    (node) => node.role,
  );
  const nodes = Object.fromEntries([...byRole].map(([name, all]) => [name, all.map(({ index }) => index)]));
  const others = [...byRole.keys()].filter((name) => name !== role.name);
  const loaded = await loadScenario({
    file,
    text: JSON.stringify({ name: 'embedded', nodes, ...sectionsOf(role, others, options) }),
    givenRoles: [role, ...others.map((name) => namesake(name, role))],
    overrides: [],
    systems: [],
    isUnjudged: true,
    isDeployed: true,
  });
  if (loaded.kind === 'refused') refuse(loaded.problems);
  const problems = deploymentProblems(loaded);
  return problems.length > 0 ? refuse(problems) : loaded;
}

/** Stands for a role of the peers, of which this node needs only the name. Its chart never runs. */
function namesake(name: string, { machine }: RoleDefinition): RoleDefinition {
  return { name, about: 'A role of other nodes.', machine, protocols: [], knows: [], tasks: [] };
}

/**
 * The sections that the role reads. The sections of the peers' roles are left out, so that all nodes can get one
 * object.
 */
function sectionsOf(role: RoleDefinition, otherRoles: readonly string[], options: Sections): Sections {
  const keys = [role, ...role.protocols].flatMap(({ section }) => section?.key ?? []);
  const unknown = Object.keys(options).find((key) => !keys.includes(key) && !otherRoles.includes(key));
  if (unknown !== undefined) {
    const advice =
      keys.length === 0
        ? `the role ${role.name} has no options`
        : `write each option under its role or protocol, as { ${keys.map((key) => `${key}: { … }`).join(', ')} }`;
    refuseOption(`options.${unknown}`, `is unknown: ${advice}`);
  }
  return pickKeys(options, keys);
}

/** Reports problems of the scenario under the options that it was made from. */
function refuse(problems: readonly Omit<Problem, 'at'>[]): never {
  throw optionsRefused(problems.map((problem) => ({ ...problem, path: optionAt(problem.path) })));
}

function optionAt(path: string): string {
  const [key] = path.split('.');
  if (key === '' || key === 'roles') return '';
  return key === 'nodes' ? 'peers' : `options.${path}`;
}
