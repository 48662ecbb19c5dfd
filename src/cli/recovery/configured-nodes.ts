/** The nodes that a command means, each with its folder, its key in the roster, and the rule of its role. */
import { existsSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { compareText, isStrangerId, parseNodeId, type NodeId, type KeyedNode } from '../../kernel/ids.ts';
import type { MachineNodes } from '../../kernel/network/machines.ts';
import type { RecoveryRule } from '../../kernel/storage/recovery.ts';
import { identityFileName, openIdentity } from '../../live/node/storage/identity.ts';
import { NodeFolderRefused } from '../../live/node/storage/refused.ts';
import {
  noScenario,
  readNodeConfiguration,
  type NodeConfiguration,
} from '../../live/service/configuration/node-configuration.ts';
import type { Environment } from '../../live/service/configuration/node-layers.ts';
import { configurationsIn } from '../../live/service/control/control-addresses.ts';
import { machineFolderOf, sharedMachineOf } from '../../live/service/machine/member-places.ts';
import { readRoster } from '../../live/service/network/roster.ts';
import { requireApproval } from '../../live/service/start/approve-code.ts';
import { readUnderWay } from '../../live/service/start/last-defaults.ts';
import { strangerRoleOf } from '../../live/service/start/open-node.ts';
import { ed25519Node } from '../../platform/ed25519.ts';
import { loadScenario } from '../../scenario/load.ts';
import { loadSystems } from '../../scenario/needed-systems.ts';
import { problemText, type Problem } from '../../scenario/problems.ts';
import type { Registry } from '../../scenario/registry.ts';
import { systemsOnDemand as systems } from '../../scenario/systems-on-demand.ts';
import { CommandRefused } from '../../terminal/command-refused.ts';

export interface ConfiguredNode {
  readonly node: NodeId;
  readonly role: string;
  readonly data: string;
  /** The name of the scenario, and the node's key as hexadecimal digits. */
  readonly scenario: string;
  readonly publicKey: string;
  readonly rule: RecoveryRule | undefined;
  /** All nodes of its role in the roster. */
  readonly nodesOfRole: number;
  /** Whether its configuration names data of its own. */
  readonly hasSite: boolean;
}

const refusalOf = ({ problems }: { readonly problems: readonly Problem[] }): Error =>
  new CommandRefused(problems.map(problemText).join('\n'));

type ListedNode = Omit<ConfiguredNode, 'data' | 'hasSite'>;

type ListedNetwork = { readonly nodes: readonly ListedNode[]; readonly machines?: readonly MachineNodes[] | undefined };

async function networkOf(configuration: NodeConfiguration, variables: Environment): Promise<ListedNetwork> {
  const { id, data, scenario: file, set, seed, roster } = configuration;
  if (file === '') return { nodes: await joinedNetwork(roster) };
  const loaded = await loadScenario({
    file,
    overrides: set,
    systems,
    variables,
    ...requireApproval(configuration, { startsTrainer: false }),
    isDeployed: true,
    underWay: readUnderWay(configuration),
    strangerRole: strangerRoleOf(id),
    ...(seed === undefined ? {} : { seed }),
  });
  if (loaded.kind === 'refused') throw refusalOf(loaded);
  const read = await readRoster(roster, loaded.scenario.nodes);
  if (read.kind === 'refused') throw refusalOf(read);
  const peers = isStrangerId(id) ? [{ id, publicKey: await refusingFiles(() => strangersKey(data)) }] : read.peers;
  return {
    nodes: toListedNodes(peers, loaded.scenario.name, loaded.available.roles),
    machines: loaded.scenario.machines,
  };
}

/** No roster lists a stranger. Its key is empty if its folder is lost. */
function strangersKey(data: string): Uint8Array {
  if (!existsSync(join(data, identityFileName))) return new Uint8Array();
  return ed25519Node.signerOf(openIdentity(data, {}, { hasLived: true })).publicKey;
}

/** A site that has joined has no scenario of its own, and plays a built-in role. */
async function joinedNetwork(roster: string): Promise<ListedNode[]> {
  const read = await readRoster(roster, {});
  if (read.kind === 'refused') throw refusalOf({ problems: [noScenario, ...read.problems] });
  const builtIn = (await loadSystems(systems)).flatMap(({ roles }) => roles);
  return toListedNodes(read.peers, 'submitted', new Map(builtIn.map((role) => [role.name, role])));
}

function toListedNodes(peers: readonly KeyedNode[], name: string, definitions: Registry['roles']): ListedNode[] {
  const roles = peers.map(({ id }) => parseNodeId(id)!.role);
  const counts = Map.groupBy(roles, (role) => role);
  return peers.map(({ id, publicKey }, index) => {
    const role = roles[index]!;
    const rule = definitions.get(role)?.recovery;
    return { node: id, role, scenario: name, publicKey: toHex(publicKey), rule, nodesOfRole: counts.get(role)!.length };
  });
}

function filesOf(place: string): readonly string[] {
  if (statSync(place, { throwIfNoEntry: false })?.isDirectory() !== true) return [place];
  const files = configurationsIn(place);
  if (files.length > 0) return files;
  throw new CommandRefused(
    `${place} has no configuration of a node; for a node in a container, run the command there with its node.yaml`,
  );
}

/**
 * Lists the configured nodes in id order: all of them, or exactly `wantedNodes`. `supplyRoster` is called for a joined
 * site whose roster file is missing. Throws `CommandRefused`.
 */
export async function configuredNodes(
  places: readonly string[],
  wantedNodes: readonly string[] | undefined,
  environment: Environment,
  supplyRoster?: (node: NodeId, file: string) => void,
): Promise<readonly ConfiguredNode[]> {
  const networks = new Map<string, ListedNetwork>();
  const found = new Map<NodeId, ConfiguredNode>();
  for (const file of places.length === 0 ? [undefined] : places.flatMap(filesOf)) {
    const read = await readNodeConfiguration({ file, flags: {}, environment, hostname: hostname() });
    if (read.kind === 'refused') throw refusalOf(read);
    const { id, data, scenario, set, roster, site } = read.configuration;
    // Only the scenario shows which other nodes a file configures.
    if (wantedNodes?.every((wanted) => found.has(wanted)) === true && !wantedNodes.includes(id)) continue;
    if (scenario === '' && !existsSync(roster)) supplyRoster?.(id, roster);
    const key = JSON.stringify([scenario, set, roster, isStrangerId(id) && id]);
    if (!networks.has(key)) networks.set(key, await networkOf(read.configuration, environment));
    const { nodes, machines } = networks.get(key)!;
    const machine = sharedMachineOf(machines, id);
    for (const member of (machine ?? [id]).filter((one) => wantedNodes?.includes(one) !== false)) {
      if (found.has(member)) {
        throw new CommandRefused(`${file} configures ${member} a second time: name one deployment, and each node once`);
      }
      const node = nodes.find((one) => one.node === member);
      if (node === undefined) throw new CommandRefused(`${roster} has no ${member}`);
      const folder = machine === undefined ? data : join(machineFolderOf(read.configuration, machine), member);
      found.set(member, { ...node, data: folder, hasSite: site !== undefined });
    }
  }
  const missing = wantedNodes?.find((id) => !found.has(id));
  if (missing !== undefined) {
    const advice =
      'correct --node; if its folder is lost, repeat `orrery deploy` with the same flags and `keys`, which writes it again';
    throw new CommandRefused(`no configuration there is that of ${missing}: ${advice}`);
  }
  return [...found.values()].sort((a, b) => compareText(a.node, b.node));
}

export const withoutRule = (role: string): string =>
  `its role ${role} has no rule of recovery, and an old copy could sign or spend twice`;

/** Problems with the files of a node or a backup are the user's to mend. */
export async function refusingFiles<Result>(work: () => Result | Promise<Result>): Promise<Result> {
  try {
    return await work();
  } catch (error) {
    throw error instanceof NodeFolderRefused ? new CommandRefused(error.message, { cause: error }) : error;
  }
}
