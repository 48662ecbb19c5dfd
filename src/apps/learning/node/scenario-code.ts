/** The code that a scenario would run at a site. It is found in the scenario's text, because loading a scenario runs code. */
import { dirname, resolve } from 'node:path';
import { namesFlowerCode } from '../../../protocols/learning/training/flower.ts';
import { listCode, listEntryFiles, type CodeListing } from '../../../scenario/roles/code-listing.ts';
import { nodeAt, plainValue, type SourceNode } from '../../../scenario/text/source.ts';

export interface ScenarioCode {
  /** The real paths of role files and modules. */
  readonly modules: readonly string[];
  /** The trainer as the scenario writes it, and then a Flower strategy that the trainer loads. */
  readonly commands: readonly string[];
  /** The folder in which those commands find their files. */
  readonly folder: string;
  /**
   * Set for a command that the owner has installed by its name. Its folder is then the owner's own, so the owner's other
   * Python scripts there need no approval.
   */
  readonly isInstalled?: boolean;
}

function textAt(root: SourceNode, ...path: string[]): string | undefined {
  const node = nodeAt(root, path);
  return node?.kind === 'scalar' ? String(plainValue(node)) : undefined;
}

/** Throws `FolderRefused` for a role that has no file. */
export function findScenarioCode(root: SourceNode, scenarioFile: string): ScenarioCode {
  // Any section counts, because the scenario can put a node of another system into the site's process.
  const sectionKeys = root.kind === 'map' ? [...root.entries.keys()] : [];
  const commands = sectionKeys.flatMap((key) => {
    const trainer = textAt(root, key, 'trainer');
    const strategy = textAt(root, key, 'strategy') ?? textAt(root, key, 'strategy', 'name') ?? '';
    return trainer === undefined ? [] : [trainer, ...[strategy].filter(namesFlowerCode)];
  });
  const folder = resolve(dirname(scenarioFile), textAt(root, 'programFolder') ?? '.');
  return { modules: listEntryFiles(root, scenarioFile), commands, folder };
}

/** Lists all files of the code, with their digest. Throws `FolderRefused`. */
export function listScenarioCode({ modules, commands, folder, isInstalled = false }: ScenarioCode): CodeListing {
  const listed = commands.map((command) => ({ command, folder, takesNeighbours: !isInstalled }));
  return listCode(modules, listed);
}
