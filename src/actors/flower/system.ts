/** Flower: a project's ServerApp and ClientApp run in Python, and these roles carry their messages. */
import { projectChaos, projectDefaults } from '../../protocols/flower/defaults.ts';
import { assumeNodeCount, readProjectFile } from '../../protocols/flower/project-file.ts';
import type { ProjectDefaults, SystemDefinition } from '../system.ts';
import { narrate } from './narration.ts';
import { flowerOutline } from './outline.ts';
import { superlink } from './superlink.ts';
import { supernode } from './supernode.ts';

const readProject: ProjectDefaults['read'] = async (project, readFile) => {
  const { nodes } = projectDefaults;
  const { name, supernodes, serverFile } = readProjectFile(project);
  if (supernodes !== undefined) return { name, nodes: { ...nodes, supernode: supernodes } };

  // Current projects leave the number to the configuration of whoever runs them.
  const readme = await readFile('README.md');
  const server = serverFile === undefined ? '' : await readFile(serverFile);
  const count = assumeNodeCount({ project, readme, server }, nodes.supernode);
  return { name, nodes: { ...nodes, supernode: count }, assumedRole: supernode.name };
};

export const flower: SystemDefinition = {
  ...flowerOutline,
  roles: [superlink, supernode],
  projectDefaults: { words: projectDefaults, chaos: projectChaos, read: readProject },
  narrate,
};
