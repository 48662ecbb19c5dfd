/**
 * Projects of other frameworks as scenarios.
 *
 * The file that marks a project stands for a scenario beside it, which names that project and nothing else. Any scenario
 * that names a project gets the keys that it lacks: here those that the project states, and in resolve.ts the defaults of
 * its system.
 */
import { existsSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, parse } from 'node:path';
import type { SystemDefinition } from '../../actors/system.ts';
import { present } from '../../kernel/assert.ts';
import { readText } from '../load.ts';
import { isUnloaded } from '../needed-systems.ts';
import { systemsOnDemand } from '../systems-on-demand.ts';
import { withDefaults } from '../text/overrides.ts';
import { nodeAt, parseSource, type SourceNode } from '../text/source.ts';
import { isStoredScenario } from './programs.ts';

const nameLengthMax = 60;
const kinds = systemsOnDemand.flatMap(({ projectKind }) => projectKind ?? []);

/** The file that makes a folder a project; undefined for any other folder. */
export async function findProjectFile(folder: string): Promise<string | undefined> {
  for (const { file, mark } of kinds) {
    const read = await readText(join(folder, file), 'project file');
    if (read.kind === 'read' && read.text.includes(mark)) return join(folder, file);
  }
  return undefined;
}

/** The scenario that the file of a project stands for; undefined for any other file. */
export function scenarioTextOf(file: string): string | undefined {
  const kind = kinds.find((one) => one.file === basename(file));
  return kind && existsSync(file) ? `${kind.section}: { project: . }\n` : undefined;
}

/** Whether a text of YAML names the folder of a project. */
export function namesProject(text: string, file: string): boolean {
  const parsed = parseSource(text, file);
  return parsed.kind === 'parsed' && kinds.some(({ section }) => nodeAt(parsed.root, [section, 'project']));
}

/** Adds to a scenario what its project states, such as the number of nodes. The notes say what is assumed. */
export async function addProjectWords(
  root: SourceNode,
  file: string,
  system: SystemDefinition,
): Promise<{ root: SourceNode; notes: string[] }> {
  // A stored run is complete, and replays where its project is missing.
  if (isStoredScenario(file)) return { root, notes: [] };

  const kind = present(system.projectKind, `the kind of project of ${system.name}`);
  const folders = [textAt(root, ['programFolder']), textAt(root, [kind.section, 'project'])];
  const folder = folders.reduce((base, path) => (isAbsolute(path) ? path : join(base, path)), dirname(file));
  const readFile = async (path: string): Promise<string> => {
    const read = await readText(join(folder, path), 'project file');
    return read.kind === 'read' ? read.text : '';
  };

  const { projectDefaults } = isUnloaded(system) ? await system.load() : system;
  const defaults = present(projectDefaults, `the defaults of ${system.name}`);
  const text = await readFile(kind.file);
  const stated = defaults.read(text, await Promise.all(defaults.listFiles(text).map(readFile)));

  // Several scenarios may name one project, and each needs its own folders of results.
  const isProjectFile = basename(file) === kind.file;
  const name = toScenarioName(isProjectFile ? (stated.name ?? '') : parse(file).name) || system.name;
  const { nodes, assumedRole: role } = stated;
  const completed = withDefaults(isProjectFile ? withoutLines(root) : root, { name, nodes });
  if (role === undefined || nodeAt(root, ['nodes', role]) !== undefined) return { root: completed, notes: [] };

  const remedy = `If the app needs another number, add --set nodes.${role}=N.`;
  return { root: completed, notes: [`${nodes[role]} ${role}s are assumed. ${remedy}`] };
}

function toScenarioName(text: string): string {
  const words = text
    .toLowerCase()
    .slice(0, nameLengthMax)
    .match(/[a-z0-9]+/gu);
  return words?.join('-') ?? '';
}

function textAt(root: SourceNode, path: readonly string[]): string {
  const node = nodeAt(root, path);
  return node?.kind === 'scalar' && typeof node.value === 'string' ? node.value : '.';
}

/** The lines of `scenarioTextOf` are not those of the project's file, so messages must not name them. */
function withoutLines(node: SourceNode): SourceNode {
  const at = { file: node.at.file };
  if (node.kind !== 'map') return { ...node, at };

  const entries = new Map(node.entries);
  for (const [key, entry] of node.entries) {
    entries.set(key, { ...entry, keyAt: { file: entry.keyAt.file }, node: withoutLines(entry.node) });
  }
  return { ...node, at, entries };
}
