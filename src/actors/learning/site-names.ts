/**
 * Finds the names of a stored run's sites, for its report.
 *
 * A trace knows only ids such as `worker-00`. The names are those of the sites' folders or files, of which a run's
 * folder has a copy. The node with index i has the site at place i.
 */
import type { NamingSource } from '../../authoring/actors/system.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { makeNodeId, parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { DatasetRefused } from '../../ml/data/dataset.ts';
import { folderRequestOf } from '../../ml/data/folder-names.ts';
import { fileEndings } from '../../ml/data/own-options.ts';
import { unpackFolder } from '../../ml/data/packed-folder.ts';
import { folderOfPolicies } from '../../ml/data/sites/site-policy.ts';
import { trainingWays } from '../../protocols/learning/training/site-options.ts';

/** The name of each node that is a site. The map is empty if the run has no sites, or has not kept their names. */
export function nameSites(run: NamingSource): Map<NodeId, string> {
  const entries = trainingWays.flatMap(({ key, role: builtInRole }) => {
    const section = run.sections[key];
    if (section?.['dataset'] !== 'sites') return [];

    const role = run.nodes[builtInRole] === undefined ? findOwnSiteRole(run) : builtInRole;
    if (role === undefined) return [];

    const names = stripEndings(listSiteNames((section['sites'] ?? {}) as ValueMap, run));
    const named = (run.nodes[role] ?? []).filter((index) => index < names.length);
    return named.map((index) => [makeNodeId(role, index), names[index]!] as const);
  });
  return new Map(entries);
}

/** A report does not execute a user's role file, so only the observations tell which of its roles has the rows. */
function findOwnSiteRole({ firstObservers }: NamingSource): string | undefined {
  const site = firstObservers.get('rows-opened') ?? firstObservers.get('site-evaluated');
  return site === undefined ? undefined : parseNodeId(site)?.role;
}

/** The names in the order of the nodes, from the first source that has them. */
function listSiteNames(
  { folder: written, asFeature, columns, format }: ValueMap,
  run: NamingSource,
): readonly string[] {
  const folder = typeof written === 'string' ? written.replace(/\/$/u, '') : 'sites';
  const isReadByTrainer = written !== undefined && columns === undefined && format === undefined;
  return (
    readPackedNames(folder, run) ??
    readPolicyNames(folder, run) ??
    (isReadByTrainer ? run.listProgramSites(folder) : undefined) ??
    (Array.isArray(asFeature) ? asFeature.map(String) : [])
  );
}

function readPackedNames(folder: string, run: NamingSource): string[] | undefined {
  const bytes = run.readData((name) => {
    const request = folderRequestOf(name);
    return request?.holds === 'sites' && request.path === folder;
  });
  try {
    return bytes && unpackFolder({ name: folder, bytes }).map(({ name }) => name);
  } catch (error) {
    if (error instanceof DatasetRefused) return undefined;
    throw error;
  }
}

function readPolicyNames(folder: string, run: NamingSource): string[] | undefined {
  const bytes = run.readData((name) => folderOfPolicies(name) === folder);
  if (bytes === undefined) return undefined;
  try {
    const names = (JSON.parse(new TextDecoder().decode(bytes)) as { name: unknown }[]).map(({ name }) => name);
    return names.every((name) => typeof name === 'string') ? names : undefined;
  } catch {
    // A damaged copy does not prevent the report.
    return undefined;
  }
}

/** Turns `north.csv` into `north`, unless two sites would then have the same name. */
function stripEndings(names: readonly string[]): readonly string[] {
  const endings = Object.values(fileEndings);
  const stripped = names.map((name) => endings.reduce((rest, ending) => rest.replace(ending, ''), name) || name);
  return new Set(stripped).size === names.length ? stripped : names;
}
