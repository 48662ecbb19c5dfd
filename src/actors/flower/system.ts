/** Flower: a project's ServerApp and ClientApp run in Python, and these roles carry their messages. */
import { projectChaos, projectDefaults } from '../../protocols/flower/defaults.ts';
import { readProjectFile } from '../../protocols/flower/project-file.ts';
import type { ProjectDefaults, SystemDefinition } from '../system.ts';
import { narrate } from './narration.ts';
import { flowerOutline } from './outline.ts';
import { superlink } from './superlink.ts';
import { supernode } from './supernode.ts';

function readProject(text: string): ReturnType<ProjectDefaults['read']> {
  const { name, supernodes = projectDefaults.nodes.supernode } = readProjectFile(text);
  return { name, nodes: { ...projectDefaults.nodes, supernode: supernodes } };
}

export const flower: SystemDefinition = {
  ...flowerOutline,
  roles: [superlink, supernode],
  projectDefaults: { words: projectDefaults, chaos: projectChaos, read: readProject },
  narrate,
};
