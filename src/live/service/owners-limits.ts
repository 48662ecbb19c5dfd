/** The limits that a node's owner sets on the use of its data. The node's role applies them. */
import type { NodeSpecification } from '../../host/node.ts';
import { NodeFolderRefused } from '../node/storage/refused.ts';
import { peekVaultFile } from '../node/storage/vault-file.ts';
import type { NodeConfiguration } from './node-configuration.ts';

const limitsOf = ({ epsilonMax, masks }: NodeConfiguration): NodeSpecification['config'] => ({
  ...(epsilonMax !== undefined && { epsilonMax }),
  ...(masks !== undefined && { masks }),
});

export function withOwnersLimits(node: NodeSpecification, configuration: NodeConfiguration): NodeSpecification {
  return { ...node, config: { ...node.config, ...limitsOf(configuration) } };
}

/** Why the node must not run its scenario; null if it may. */
export function whyUnwilling({ id, role, config }: NodeSpecification, configuration: NodeConfiguration): string | null {
  if (role.whyUnwilling === undefined) {
    const [key] = Object.keys(limitsOf(configuration));
    return key === undefined ? null : `${key} limits a site, and ${id} is none: leave it out`;
  }
  try {
    const entries = peekVaultFile(configuration.data);
    return role.whyUnwilling(config, new Map(entries.map(({ handle, value }) => [handle, value])));
  } catch (error) {
    if (error instanceof NodeFolderRefused) return error.message;
    throw error;
  }
}
