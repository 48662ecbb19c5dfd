/**
 * Keeps a run from someone else from executing the code that it carries or names: role files, modules and programs.
 *
 * The sender chooses all of a run's folder, so nothing in it shows whose code that is. Code is the user's own if the
 * user has made the run on this machine, or if the file that would be executed lies in the working folder or in Orrery.
 */
import { existsSync, realpathSync } from 'node:fs';
import { dirname, relative } from 'node:path';
import { printable } from '../../kernel/text/plain-words.ts';
import { isEmptyPostgres } from '../../kernel/user-code/program-placeholders.ts';
import type { LoadRequest } from '../load.ts';
import { fileOfRole, isProgramPath } from '../programs/program-roles.ts';
import { currentProgram } from '../programs/stored-programs.ts';
import { isOwnRun } from '../subprocesses/own-runs.ts';
import { isStoredScenario, trustVariable } from '../subprocesses/programs.ts';
import { moduleAt } from './role-files.ts';
import { isInside, sourceRoot } from './stored-roles.ts';

/** The file that is executed for a path. Unchanged originals are preferred to copies. Undefined if there is no code. */
function findExecutedFile(path: string): string | undefined {
  if (isProgramPath(path)) {
    if (isEmptyPostgres(fileOfRole(path))) return undefined;
    // The command of a package need not be a file.
    const program = fileOfRole(currentProgram(path));
    return existsSync(program) ? realpathSync(program) : program;
  }
  if (!existsSync(path)) return undefined;
  try {
    return realpathSync(moduleAt(path)?.file ?? path);
  } catch {
    return realpathSync(path); // The import says why the file cannot be read.
  }
}

/** The part of a request to load `scenarioFile` that refuses foreign code, if that is the scenario of a run. */
export function refuseForeignCode(scenarioFile: string): Pick<LoadRequest, 'refuseCode'> {
  if (!isStoredScenario(scenarioFile) || process.env[trustVariable] === '1') return {};

  const refuseCode = (path: string): string | undefined => {
    const file = findExecutedFile(path);
    if (file === undefined) return undefined;

    const runFolder = realpathSync(dirname(scenarioFile));
    const ownFolders = [realpathSync('.'), dirname(sourceRoot)];
    const isOfProject = !isInside(runFolder, file) && ownFolders.some((folder) => isInside(folder, file));
    if (isOfProject || isOwnRun(scenarioFile)) return undefined;

    const reason = 'is code of a run that was not made here, and is not executed without permission';
    return printable(`${reason}: ${trustVariable}=1 allows ${relative('.', file)}`);
  };
  return { refuseCode };
}
