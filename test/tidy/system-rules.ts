/**
 * Rules on the systems as wholes. A system is protocols/X, actors/X and apps/X, for each X with actors/X/system.ts.
 * Imports of types count. import-rules.ts lets the framework reach a system only through the registry.
 */
import type { Finding } from './finding.ts';
import { isFramework } from './folders.ts';
import { resolveImport, type Sources } from './import-graph.ts';

/** Folders that several systems use. They import no system. */
const sharedFolders: ReadonlySet<string> = new Set(['data-sets', 'device-policy', 'personal-data', 'raft']);
/** Folders of src/apps that may import any system. No system imports them, or a loose file of src or src/apps. */
const foldersAboveSystems: ReadonlySet<string> = new Set(['launch']);
/**
 * Lists that `npm run reference` writes, each with the system that reads it. As the framework works with an empty
 * registry, that system works with an empty list: test/new-system shows it.
 */
const readerOfList: ReadonlyMap<string, string> = new Map([['ledger-modules', 'chain']]);

const registryFile = 'src/actors/systems.ts';

/** An import that leaves the folders of one name. */
interface Edge {
  readonly file: string;
  readonly line: number;
  readonly target: string;
  readonly from: string;
  /** Empty for a target outside of such folders. */
  readonly to: string;
}

function folderNameOf(path: string): string | undefined {
  return isFramework(path) ? undefined : /^src\/(?:protocols|actors|apps)\/([^/]+)\//u.exec(path)?.[1];
}

export function systemsIn(sources: Sources): Set<string> {
  return new Set([...sources.keys()].flatMap((path) => /^src\/actors\/([^/]+)\/system\.ts$/u.exec(path)?.[1] ?? []));
}

function edgesIn(sources: Sources): Edge[] {
  const edges: Edge[] = [];
  for (const { path: file, imports } of sources.values()) {
    const from = folderNameOf(file);
    if (from === undefined || readerOfList.has(from) || foldersAboveSystems.has(from)) continue;
    for (const { specifier, line } of imports) {
      const target = resolveImport(file, specifier);
      if (target === undefined) continue;
      const to = folderNameOf(target) ?? '';
      if (to !== from) edges.push({ file, line, target, from, to });
    }
  }
  return edges;
}

export function checkSystems(sources: Sources): Finding[] {
  const systems = systemsIn(sources);
  const edges = edgesIn(sources);
  return [
    ...findLooseFiles(sources),
    ...findStrayFolders(sources, systems),
    ...findUnregistered(sources, systems),
    ...edges.flatMap((edge) => checkLevel(edge, systems)),
    ...findCycles(edges),
  ];
}

function findLooseFiles(sources: Sources): Finding[] {
  const isLoose = (file: string): boolean => /^src\/(?:protocols|actors)\/[^/]+$/u.test(file);
  const instead = 'move it to its system, or to src/authoring if it belongs to the framework';
  return [...sources.keys()]
    .filter((file) => isLoose(file) && file !== registryFile && file !== 'src/actors/registry.ts')
    .map((file) => ({ file, line: 1, what: 'this folder lists only systems', instead }));
}

function findStrayFolders(sources: Sources, systems: ReadonlySet<string>): Finding[] {
  const known = new Set([...systems, ...sharedFolders, ...foldersAboveSystems, ...readerOfList.keys()]);
  const findings: Finding[] = [];
  for (const file of sources.keys()) {
    const name = folderNameOf(file);
    if (name === undefined || known.has(name)) continue;
    known.add(name);
    const instead = `move it below its system, add src/actors/${name}/system.ts, or list it in test/tidy/system-rules.ts`;
    findings.push({ file, line: 1, what: `the folder ${name} is neither a system nor shared`, instead });
  }
  return findings;
}

function findUnregistered(sources: Sources, systems: ReadonlySet<string>): Finding[] {
  const imported = new Set(sources.get(registryFile)?.imports.map(({ specifier }) => specifier));
  return [...systems]
    .filter((name) => !imported.has(`./${name}/system.ts`))
    .map((name) => ({
      file: registryFile,
      line: 1,
      what: `the system ${name} is not in the registry`,
      instead: 'add it, and run `npm run reference`',
    }));
}

function checkLevel({ file, line, target, from, to }: Edge, systems: ReadonlySet<string>): Finding[] {
  const found = (what: string, instead: string): Finding[] => [{ file, line, what, instead }];
  if (sharedFolders.has(from) && systems.has(to)) {
    return found(`the shared folder ${from} imports the system ${to}`, `move this code to ${to}`);
  }
  if (foldersAboveSystems.has(to) || target === registryFile || /^src\/(?:apps\/)?[^/]+$/u.test(target)) {
    return found(`${from} imports ${target}, which is above the systems`, 'let that file import this one');
  }
  const reader = readerOfList.get(to);
  if (reader === undefined || reader === from) return [];
  return found(`${from} imports a list that is written for ${reader}`, `import from ${reader}`);
}

/** The shortest way along imports, with both its ends. */
function wayBetween(edges: readonly Edge[], start: string, goal: string): readonly string[] | undefined {
  const ways = new Map([[start, [start]]]);
  for (const [name, way] of ways) {
    for (const { from, to } of edges) if (from === name && !ways.has(to)) ways.set(to, [...way, to]);
  }
  return ways.get(goal);
}

/** Admits the directions with the most imports first, so that it reports the few imports that run against them. */
function findCycles(edges: readonly Edge[]): Finding[] {
  const directions = [...Map.groupBy(edges, ({ from, to }) => `${from} ${to}`).values()];
  const admitted: Edge[] = [];
  const findings: Finding[] = [];
  for (const direction of directions.toSorted((a, b) => b.length - a.length)) {
    const edge = direction[0]!;
    const wayBack = wayBetween(admitted, edge.to, edge.from);
    if (wayBack === undefined) {
      admitted.push(edge);
      continue;
    }
    const what = `a cycle between systems: ${[edge.from, ...wayBack].join(' → ')}`;
    const instead = `move this code to ${edge.to}, or declare an interface that ${edge.to} implements`;
    findings.push(...direction.map(({ file, line }) => ({ file, line, what, instead })));
  }
  return findings;
}
