/** Flower: a project's ServerApp and ClientApp run in Python, and these roles carry their messages. */
import type { ProjectDefaults, SystemDefinition } from '../../authoring/actors/system.ts';
import { projectChaos, projectDefaults } from '../../protocols/flower/defaults.ts';
import { planGuess } from '../../protocols/flower/guess.ts';
import { assumeNodeCount, readProjectFile, readUserNodeCount } from '../../protocols/flower/project-file.ts';
import { flowerLearner } from './baseline.ts';
import { narrate } from './narration.ts';
import { flowerOutline } from './outline.ts';
import { superlink } from './superlink.ts';
import { supernode } from './supernode.ts';

/** The files that may tell the number of nodes. The host imports apps from the project's folder, or else from src. */
function listFiles(project: string): string[] {
  const { serverFile } = readProjectFile(project);
  return serverFile === undefined ? [] : ['README.md', serverFile, `src/${serverFile}`];
}

function readProject(
  project: string,
  [readme = '', serverInRoot = '', serverInSrc = '']: readonly string[],
  userConfig = '',
): ReturnType<ProjectDefaults['read']> {
  const { nodes } = projectDefaults;
  const { name, supernodes } = readProjectFile(project);
  if (supernodes !== undefined) return { name, nodes: { ...nodes, supernode: supernodes } };

  // Current releases of Flower keep the number in the user's own configuration.
  const count =
    readUserNodeCount(project, userConfig) ??
    assumeNodeCount({ project, readme, server: serverInRoot || serverInSrc }, nodes.supernode);
  return { name, nodes: { ...nodes, supernode: count }, assumedRole: supernode.name };
}

export const flower: SystemDefinition = {
  ...flowerOutline,
  roles: [superlink, supernode],
  projectDefaults: {
    words: projectDefaults,
    chaos: projectChaos,
    listFiles,
    read: readProject,
    guess: planGuess,
    userFile: { variable: 'FLWR_HOME', folder: '.flwr', name: 'config.toml' },
  },
  baseline: flowerLearner,
  narrate,
};
