/** Loads a node for a test in one call. */
import type { NodeConfiguration } from '../../../../src/live/service/configuration/node-configuration.ts';
import {
  loadNodeOf,
  loadOwnScenario,
  type LoadNodeOptions,
  type NodeLoaded,
} from '../../../../src/live/service/start/load-node.ts';

/** Reads the files that the configuration names, and prepares the node. */
export async function loadNode(configuration: NodeConfiguration, options: LoadNodeOptions): Promise<NodeLoaded> {
  const loaded = await loadOwnScenario(configuration, options);
  return loaded.kind === 'refused' ? loaded : loadNodeOf(loaded, configuration, options);
}
