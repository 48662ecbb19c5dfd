/** The commands of each system, as test/apps/SYSTEM/accidents.ts exports them under the name `commands`. */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { repositoryRoot } from '../../tidy/sources.ts';
import type { Writer } from './project.ts';

export interface Commands {
  /** They write no file themselves. Some ask a running node or peer to store something. */
  readonly readers?: readonly string[];
  /** They write only through the code of another command, which is tried. */
  readonly delegates?: Readonly<Record<string, string>>;
  /** They write files, and need no other process. */
  readonly writers?: readonly Writer[];
}

async function commandsIn(file: string): Promise<Commands> {
  const { commands }: { commands: Commands } = await import(pathToFileURL(join(repositoryRoot, file)).href);
  return commands;
}

const files = globSync('test/apps/*/accidents.ts', { cwd: repositoryRoot }).toSorted();
export const commandsOfSystems: readonly Commands[] = await Promise.all(files.map(commandsIn));
