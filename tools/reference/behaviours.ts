/** The rows of all tables of behaviours: the framework's, and those of the systems. */
import { globSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { EditionBehaviour, BehaviourTable } from '../../src/kernel/editions.ts';

/** A behaviour, with its name and the system that declares it. */
export interface NamedBehaviour {
  readonly name: string;
  /** Undefined for the framework. */
  readonly system: string | undefined;
  readonly behaviour: EditionBehaviour;
}

const sourceFolder = join(import.meta.dirname, '../../src');

async function readTable(file: string): Promise<NamedBehaviour[]> {
  const { behaviours }: BehaviourTable<string> = await import(pathToFileURL(join(sourceFolder, file)).href);
  const folder = basename(dirname(file));
  const system = folder === 'kernel' ? undefined : folder;
  return Object.entries(behaviours).map(([name, behaviour]) => ({ name, system, behaviour }));
}

/** The files of the tables, by their paths below `src`. */
export const tableFiles: readonly string[] = [
  'kernel/editions.ts',
  ...globSync('protocols/*/editions.ts', { cwd: sourceFolder }).toSorted(),
];

/** The framework's rows come first. */
export const allBehaviours: readonly NamedBehaviour[] = (await Promise.all(tableFiles.map(readTable))).flat();
