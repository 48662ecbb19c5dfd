/** The limits that a node's owner sets on the use of its data. The node's role applies them. */
import type { NodeSpecification } from '../../host/node.ts';
import { NodeFolderRefused } from '../node/storage/refused.ts';
import { peekVaultFile } from '../node/storage/vault-file.ts';
import type { NodeConfiguration } from './node-configuration.ts';

export const withOwnersLimits = (node: NodeSpecification, { epsilonMax }: NodeConfiguration): NodeSpecification =>
  epsilonMax === undefined ? node : { ...node, config: { ...node.config, epsilonMax } };

/** Why the node must not run its scenario; null if it may. */
export function whyUnwilling(
  { id, role, config }: NodeSpecification,
  { data, epsilonMax }: NodeConfiguration,
): string | null {
  if (role.whyUnwilling === undefined) {
    return epsilonMax === undefined ? null : `epsilonMax limits a site, and ${id} is none: leave it out`;
  }
  try {
    const entries = peekVaultFile(data);
    return role.whyUnwilling(config, new Map(entries.map(({ handle, value }) => [handle, value])));
  } catch (error) {
    if (error instanceof NodeFolderRefused) return error.message;
    throw error;
  }
}
