/** Finds the credentials of a stored run that are not in its scenario. It executes nothing of that run. */
import { existsSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { globSync } from '../../platform/newer-node.ts';
import { readOpeningHead } from '../../platform/subprocesses/kept-answers.ts';
import { dataFilesOf } from '../../programs/bundle/data-files.ts';
import { projectRootOf } from '../../programs/bundle/project.ts';
import { readStoredBundle } from '../../programs/bundle/stored.ts';
import { nodeAt, parseSource, plainValue, type SourceNode } from '../text/source.ts';
import { listSecretsOfBundle } from './learn-secrets.ts';
import { listSecrets } from './program-secrets.ts';

const envFilePattern = '{,*/,*/*/}{.env,.env.*,*.env}';

function listSecretsOfRole(folder: string, role: SourceNode): string[] {
  const { program, files: named } = (plainValue(role) ?? {}) as { program?: unknown; files?: unknown };
  const path = resolve(folder, String(program));
  if (program === undefined || !existsSync(path)) return [];

  const stored = readStoredBundle(path);
  if (typeof stored !== 'string') return listSecretsOfBundle(stored);

  // A program with a file such as `.env` is not stored, but its project may be here.
  const names = Array.isArray(named) ? named.map(String) : [];
  if (!statSync(path).isDirectory()) return listSecretsOfFiles(projectRootOf(path), names);

  // A start script may copy a file of variables that `files` does not name.
  const envFiles = globSync(envFilePattern, { cwd: path, exclude: ['**/node_modules'] });
  return [names, ...envFiles.sort().map((name) => [name])].flatMap((list) => listSecretsOfFiles(path, list));
}

function listSecretsOfFiles(root: string, names: readonly string[]): string[] {
  const files = dataFilesOf(root, names, new Set());
  if (typeof files === 'string') return [];
  return listSecretsOfBundle({ bundle: { main: '', code: '', map: '', files }, texts: {} });
}

/** The credentials in the programs of a run folder, and in the first reply of its trainer or project. */
export function listStoredSecrets(folder: string, scenarioText: string): string[] {
  const parsed = scenarioText.includes('program:') ? parseSource(scenarioText, 'scenario') : undefined;
  const roles = parsed?.kind === 'parsed' ? nodeAt(parsed.root, ['roles']) : undefined;
  const entries = roles?.kind === 'map' ? [...roles.entries.values()] : [];
  return [...entries.flatMap(({ node }) => listSecretsOfRole(folder, node)), ...listSecrets(readOpeningHead(folder))];
}
