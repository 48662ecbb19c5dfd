/**
 * Shows nodes under their own names, such as a hospital's in the place of `worker-00`.
 *
 * A table cell or a label that is just an id becomes the name. Within a sentence the id follows in brackets, because
 * scenarios and commands know only the id. The replay command, the scenario and the files of `--csv` keep the ids.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, resolve, sep } from 'node:path';
import type { NamingSource } from '../authoring/actors/system.ts';
import type { NodeId } from '../kernel/ids.ts';
import { limits } from '../kernel/limits.ts';
import { abridged, printable } from '../kernel/text/plain-words.ts';
import { siteNamesIn } from '../platform/site-folders.ts';
import { dataFolder } from '../run/folder/place.ts';
import type { Registry } from '../scenario/registry.ts';
import { nodeAt, parseSource, plainValue } from '../scenario/text/source.ts';
import type { RunTables } from './run-tables/run-tables.ts';
import type { StoredScenario } from './run-tables/stored-scenario.ts';

/** The names of the nodes that have one, by their ids. */
export type NodeNames = ReadonlyMap<NodeId, string>;

/** What `readNodeNames` needs to know of a run. */
export interface NamedRun {
  readonly folder: string;
  readonly scenario: StoredScenario;
  readonly scenarioText: string;
  readonly tables: Pick<RunTables, 'firstObservers'>;
  /** Whether this process has just made the run. Only then are the folders beside it still those that it has read. */
  readonly isFresh: boolean;
}

const nameLengthMax = 60;

/** Asks the systems for the names of a run's nodes. Missing or damaged files only leave nodes without a name. */
export function readNodeNames(run: NamedRun, { systems }: Registry): NodeNames {
  const source: NamingSource = {
    sections: run.scenario.sections,
    nodes: run.scenario.nodes,
    firstObservers: run.tables.firstObservers,
    readData: (isWanted) => readData(join(run.folder, dataFolder), isWanted),
    listProgramSites: (sites) => (run.isFresh ? listProgramSites(run, sites) : undefined),
  };
  const found = systems.flatMap(({ report }) => [...(report?.nameNodes?.(source) ?? [])]);
  const shown = found.map(([node, name]) => [node, abridged(printable(name), nameLengthMax)] as const);

  // Charts group by name, so two nodes must not share one.
  const uses = Map.groupBy(shown, ([, name]) => name);
  return new Map(shown.filter(([node, name]) => name !== node && uses.get(name)!.length === 1));
}

function readData(folder: string, isWanted: (name: string) => boolean): Uint8Array | undefined {
  try {
    const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
    const name = names.sort().find((path) => isWanted(path.replaceAll(sep, '/')));
    if (name === undefined) return undefined;

    const found = statSync(join(folder, name));
    return found.isFile() && found.size <= limits.storedDataBytesMax ? readFileSync(join(folder, name)) : undefined;
  } catch {
    return undefined;
  }
}

function listProgramSites({ folder, scenarioText }: NamedRun, sites: string): string[] | undefined {
  const parsed = parseSource(scenarioText, 'scenario');
  const written = parsed.kind === 'parsed' ? nodeAt(parsed.root, ['programFolder']) : undefined;
  if (written === undefined) return undefined;
  try {
    return siteNamesIn(resolve(folder, String(plainValue(written)), sites));
  } catch {
    return undefined;
  }
}

/** A word with the form of an id, and its quotes. A part of a path, such as `models/worker-00` or `worker-00.csv`, does not match. */
const idPattern = /("?)(?<![\w/-])([a-z][a-z\d-]*-\d+)(?![\w/-]|\.\w)\1/gu;

/** A copy of plain data, with names for the ids in all of its texts. */
export function insertNames<Data>(data: Data, names: NodeNames): Data {
  const nameInSentence = (word: string, quote: string, id: string): string =>
    names.has(id) ? `${quote}${names.get(id)}${quote} (${id})` : word;
  const visit = (value: unknown): unknown => {
    if (typeof value === 'string') return names.get(value) ?? value.replaceAll(idPattern, nameInSentence);
    if (Array.isArray(value)) return value.map(visit);
    if (typeof value !== 'object' || value === null) return value;
    return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, visit(part)]));
  };
  return names.size === 0 ? data : (visit(data) as Data);
}
