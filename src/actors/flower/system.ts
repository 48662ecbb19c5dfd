/** Flower: a project's ServerApp and ClientApp run in Python, and these roles carry their messages. */
import { projectChaos, projectDefaults } from '../../protocols/flower/defaults.ts';
import { countAwaitedNodes, readProjectFile } from '../../protocols/flower/project-file.ts';
import type { ProjectDefaults, SystemDefinition } from '../system.ts';
import { narrate } from './narration.ts';
import { flowerOutline } from './outline.ts';
import { superlink } from './superlink.ts';
import { supernode } from './supernode.ts';

/** Current projects leave the number of nodes to their users, and then get enough for their strategy to begin. */
const readProject: ProjectDefaults['read'] = async (text, readFile) => {
  const { name, supernodes, serverFile } = readProjectFile(text);
  const awaited = countAwaitedNodes(text, serverFile === undefined ? '' : await readFile(serverFile));
  const count = supernodes ?? Math.max(awaited, projectDefaults.nodes.supernode);
  return { name, nodes: { ...projectDefaults.nodes, supernode: count } };
};

export const flower: SystemDefinition = {
  ...flowerOutline,
  roles: [superlink, supernode],
  projectDefaults: { words: projectDefaults, chaos: projectChaos, read: readProject },
  narrate,
};
