/**
 * Puts into the folder of a run what its replay needs: the scenario, its own roles, the user's data, and a recording.
 */
import { existsSync } from 'node:fs';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { consentDateFileName } from '../kernel/consent-date.ts';
import { limits } from '../kernel/limits.ts';
import { isProgramFile } from '../kernel/user-code/programs.ts';
import { IgnoreRules } from '../platform/ignored-files.ts';
import { AnswersInFolder } from '../platform/subprocesses/kept-answers.ts';
import { findOrigin } from '../scenario/data/data-files.ts';
import { dataSourceOf, isModel, isPublishedFile } from '../scenario/data/data-sources.ts';
import { withRolesSeenFrom } from '../scenario/load-roles.ts';
import type { ProgramReads } from '../scenario/programs/program-imports.ts';
import { isProgramPath } from '../scenario/programs/program-roles.ts';
import { copiesOfPrograms } from '../scenario/programs/stored-programs.ts';
import type { Registry } from '../scenario/registry.ts';
import type { ResolvedScenario } from '../scenario/resolved.ts';
import { copiesOfRoles } from '../scenario/roles/stored-roles.ts';
import { rememberOwnRun } from '../scenario/subprocesses/own-runs.ts';
import { openingKeyOf, programOf } from '../scenario/subprocesses/programs.ts';
import { toYaml } from '../scenario/write.ts';
import { recordingName } from '../simulator/playback/recording.ts';
import type { RunFolder } from './folder.ts';
import { dataFolder, runFiles } from './folder/place.ts';
import type { RunOptions } from './result.ts';

/** A model in the scenario's data folder is found again only if that stays the data folder. */
function hasModelBeside(
  { dataFolder: named = '.' }: ResolvedScenario,
  scenarioFile: string,
  files: RunOptions['files'],
): boolean {
  const models = [...files.keys()].filter(isModel).map((name) => dataSourceOf(name).name);
  return models.some((model) => !isAbsolute(model) && existsSync(resolve(dirname(scenarioFile), named, model)));
}

/** What the user should know about the inputs in a run folder. */
export interface KeptInputs {
  /** What a replay on another machine would lack, a sentence each. */
  readonly notes: readonly string[];
  /** The files that the run has read although git ignores them, by absolute path. */
  readonly ignored: readonly string[];
}

function listIgnoredData(files: readonly (readonly [name: string, bytes: Uint8Array])[]): string[] {
  const rules = new IgnoreRules();
  return files.flatMap(([name, bytes]) => {
    const path = findOrigin(bytes);
    return path !== undefined && rules.ignores(path, dataSourceOf(name).kind === 'folder') ? path : [];
  });
}

/** Writes these inputs before a run. Call the result after it, to add the programs that have ignored files. */
export function keepInputs(
  folder: Pick<RunFolder, 'path' | 'writtenPath' | 'writeInput' | 'writeRecording' | 'writeScenario'>,
  scenario: ResolvedScenario,
  registry: Registry,
  { scenarioFile, files }: Pick<RunOptions, 'scenarioFile' | 'files'>,
): (reads?: ProgramReads) => KeptInputs {
  const roleFiles = Object.entries(scenario.roles).map(
    ([name, path]) => [name, resolve(dirname(scenarioFile), path)] as const,
  );
  const roles = copiesOfRoles(
    Object.fromEntries(roleFiles.filter(([, path]) => !isProgramPath(path))),
    folder.path,
    scenarioFile,
  );
  const programs = copiesOfPrograms(roleFiles, folder.path);
  for (const { name, bytes } of [...roles.files, ...programs.files]) folder.writeInput(name, bytes);
  const first = programOf(files);
  for (const { opening, name } of first === undefined ? [] : [first, ...(first.further ?? [])]) {
    if (opening === undefined) continue;
    const answers = new AnswersInFolder(folder.writtenPath);
    answers.set(openingKeyOf(name), opening.reply);
    answers.log(opening.output);
  }
  // Published data files are not copied, since they can be downloaded again. Nor are language models, which the trace
  // names by digest.
  const own = [...files]
    .filter(([name]) => name !== recordingName && !isProgramFile(name) && name !== consentDateFileName)
    .filter(([name]) => !isPublishedFile(name) && !isModel(name));
  const isSmall = own.reduce((sum, [, bytes]) => sum + bytes.length, 0) <= limits.storedDataBytesMax;
  // The originals may be personal data that git ignores.
  if (isSmall && own.length > 0) folder.writeInput(`${dataFolder}/.gitignore`, Buffer.from('*\n'));
  if (isSmall) for (const [name, bytes] of own) folder.writeInput(`${dataFolder}/${name}`, bytes);
  const names = own.map(([name]) => name).join(', ');
  const tooLarge = `Not copied into the run folder, which a replay elsewhere will lack: ${names} (too large).`;
  const seen = withRolesSeenFrom(scenario, scenarioFile, folder.path, files);
  const recording = scenario.recording === undefined ? undefined : files.get(recordingName);
  if (recording !== undefined) folder.writeRecording(recording);
  const writeScenario = (laterPaths: Readonly<Record<string, string>>): void => {
    folder.writeScenario(
      toYaml(
        {
          ...seen,
          roles: { ...seen.roles, ...roles.paths, ...programs.paths, ...laterPaths },
          ...(recording === undefined ? {} : { recording: `./${runFiles.recording}` }),
          ...(own.length === 0 || !isSmall || hasModelBeside(scenario, scenarioFile, files)
            ? {}
            : { dataFolder: `./${dataFolder}` }),
        },
        registry,
      ),
    );
    if (roleFiles.length > 0) rememberOwnRun(join(folder.writtenPath, runFiles.scenario));
  };
  writeScenario({});

  return (reads) => {
    const later = copiesOfPrograms(programs.waiting, folder.path, reads);
    for (const { name, bytes } of later.files) folder.writeInput(name, bytes);
    if (later.files.length > 0) writeScenario(later.paths);

    const copies = [roles, programs, later];
    return {
      notes: [...copies.flatMap(({ notes }) => notes), ...(isSmall ? [] : [tooLarge])],
      ignored: [...copies.flatMap(({ ignored = [] }) => ignored), ...listIgnoredData(own)],
    };
  };
}
