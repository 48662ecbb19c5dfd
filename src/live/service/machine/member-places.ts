/** Where the nodes of a deployed machine keep their files and listen. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { inIdOrder, parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import type { MachineNodes } from '../../../kernel/network/machines.ts';
import type { NodeConfiguration } from '../configuration/node-configuration.ts';

/** The machine of a node; undefined if it has none with others. */
export const sharedMachineOf = (machines: readonly MachineNodes[] | undefined, id: NodeId): MachineNodes | undefined =>
  machines?.find((machine) => machine.includes(id));

/** Without the key `data`, each id of a machine leads to the same folder. */
export const machineFolderOf = ({ id, data }: Pick<NodeConfiguration, 'id' | 'data'>, machine: MachineNodes): string =>
  data === join('nodes', id) ? join('nodes', machine[0]!) : data;

/** The key of the node at a position, as a container gets it in the machine's folder. The node's own folder is made later. */
export const mountedKeyOf = (position: number): string => `identity.pem.${position}`;

/** The label of a Compose service that lists the nodes of its machine. */
export const membersLabel = 'orrery.members';

/** The nodes that have keys below the folder of a machine; none for any other folder. */
export function membersIn(folder: string): readonly NodeId[] {
  try {
    const names = readdirSync(folder).filter((name) => parseNodeId(name) !== undefined);
    return inIdOrder(names.filter((name) => existsSync(join(folder, name, 'identity.pem'))));
  } catch {
    return []; // It is on another machine, or not made yet.
  }
}

/** The folders of a machine's members, or of those with one of `roles`. None for a folder that is a node's own. */
export function memberFoldersIn(folder: string, roles?: readonly string[]): string[] {
  if (hasRunIn(folder)) return [];
  const members = membersIn(folder).filter((id) => roles?.includes(parseNodeId(id)!.role) ?? true);
  return members.map((id) => join(folder, id));
}

export const hasRunIn = (folder: string): boolean => existsSync(join(folder, 'records.sqlite'));

/** The nodes of a machine take consecutive ports, in id order. Port 0 stays any free port. */
export const movedPort = (address: string, portOffset: number): string =>
  address.replace(/\/tcp\/([1-9]\d*)/u, (_, port: string) => `/tcp/${Number(port) + portOffset}`);
