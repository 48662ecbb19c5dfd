/** The scenario of a project without a project file is `FOLDER/SECTION.project`. No such file exists. */
import { existsSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import type { ProjectKind } from '../authoring/actors/system.ts';
import { systemsOnDemand } from './systems-on-demand.ts';

/** That name for one kind of project. */
export const nameOfSources = ({ section }: ProjectKind): string => `${section}.project`;

/** Whether a path is such a name, and so counts as a scenario file. */
export function namesSources(path: string): boolean {
  const isKnown = systemsOnDemand.some(
    ({ projectKind }) => projectKind && nameOfSources(projectKind) === basename(path),
  );
  return isKnown && !existsSync(path) && existsSync(dirname(path));
}

/** A scenario as printed commands name it: such a project by its folder. The slash tells that from a scenario's name. */
export function scenarioArgument(file: string): string {
  if (!namesSources(file)) return file;
  return dirname(file) === '.' ? '.' : `${dirname(file)}/`;
}
