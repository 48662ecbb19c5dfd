/**
 * The run that is to be shrunk: a run folder, the newest run, or a scenario file with its seed and overrides.
 *
 * A folder has its scenario with every draw made, and a verdict that says what failed, which is used to check whether
 * the failure reproduces. A scenario file is resolved as for `run`; whether it fails is known only once it runs.
 * Nothing is executed here.
 */
import { stat } from 'node:fs/promises';
import { isAbsolute, join, relative } from 'node:path';
import type { SystemDefinition } from '../../authoring/actors/system.ts';
import { FolderRefused } from '../../platform/refused.ts';
import { sha256Node } from '../../platform/sha256.ts';
import { shellWord } from '../../platform/user-shell.ts';
import { namedRun } from '../../run/folder/named-run.ts';
import { openRunFolder } from '../../run/folder/open.ts';
import { defaultRunPath, runFiles } from '../../run/folder/place.ts';
import type { VerdictFile } from '../../run/folder/verdict-file.ts';
import { readDataFiles } from '../../scenario/data/data-files.ts';
import { loadScenario } from '../../scenario/load.ts';
import { problemText } from '../../scenario/problems.ts';
import { namesSources } from '../../scenario/project-name.ts';
import type { Registry } from '../../scenario/registry.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { refuseForeignCode } from '../../scenario/roles/foreign-code.ts';
import { refusalOfVariants } from '../../scenario/subprocesses/programs.ts';

export interface FailingRunRequest {
  /** A folder, a scenario file, or `latest`. */
  readonly run: string;
  readonly seed: number | undefined;
  readonly overrides: readonly string[];
  readonly systems: readonly SystemDefinition[];
  readonly dataFolder: string | undefined;
}

/** A run that can be executed. */
export interface OpenedRun {
  readonly kind: 'opened';
  /** Warnings about the scenario, one sentence each. */
  readonly notes?: readonly string[];
  readonly scenario: ResolvedScenario;
  readonly registry: Registry;
  readonly files: ReadonlyMap<string, Uint8Array>;
  /** The file that the scenario is in, which its role files are relative to. */
  readonly file: string;
  /** The folder of the run itself, never `latest`, as seen from the working folder; null for a scenario file. */
  readonly folder: string | null;
  /** The run's stored verdict; null for a scenario file. */
  readonly recorded: VerdictFile | null;
  /** The default path of the shrunk scenario. */
  readonly shrunkFile: string;
}

export type RunToShrink = OpenedRun | { readonly kind: 'refused'; readonly messages: readonly string[] };

const refuse = (...messages: readonly string[]): RunToShrink => ({ kind: 'refused', messages });

/** Opens a run. Problems with the user's arguments are returned as messages. */
export async function openFailingRun(request: FailingRunRequest): Promise<RunToShrink> {
  const path = namedRun(request.run);
  if (namesSources(path)) return openFile(path, request, null);
  const found = await stat(path).catch(() => undefined);
  if (found === undefined) {
    return refuse(
      `orrery: ${request.run === 'latest' ? 'there is no run yet: runs/latest does not exist' : `${path} does not exist`}`,
    );
  }
  if (found.isFile()) return openFile(path, request, null);
  if (request.seed !== undefined || request.overrides.length > 0) {
    return refuse('orrery: --seed and --set go with a scenario file; a run folder has its own');
  }
  try {
    const run = openRunFolder(path, { sha256: sha256Node });
    run.close();
    if (run.verdict.verdict === 'pass') return refuse(`orrery: ${path} passed: there is no failure to shrink`);
    return await openFile(join(run.path, runFiles.scenario), request, {
      path: fromHere(run.path),
      verdict: run.verdict,
    });
  } catch (error) {
    if (error instanceof FolderRefused) return refuse(`orrery: ${error.message}`);
    throw error;
  }
}

/** A path as a user would type it: relative to the working folder, if it is inside it. */
function fromHere(path: string): string {
  const steps = relative('.', path);
  return steps === '' || steps.startsWith('..') || isAbsolute(steps) ? path : steps;
}

async function openFile(
  file: string,
  { seed, overrides, systems, dataFolder }: FailingRunRequest,
  folder: { path: string; verdict: VerdictFile } | null,
): Promise<RunToShrink> {
  const loaded = await loadScenario({
    file,
    overrides,
    systems,
    ...(seed !== undefined && { seed }),
    ...refuseForeignCode(file),
  });
  if (loaded.kind === 'refused') return refuse(...loaded.problems.map(problemText));
  const { scenario, registry, place } = loaded;
  if (scenario.world !== 'sim') {
    const advice =
      scenario.world === 'direct'
        ? `. Shrink it there: npx orrery shrink ${shellWord(fromHere(file))} --set world=sim`
        : '';
    return refuse(`orrery: only runs of the simulator can be shrunk, and this one ran in ${scenario.world}${advice}`);
  }
  const data = await readDataFiles(scenario, registry, place, dataFolder, { isHunt: true });
  if (data.kind === 'refused') return refuse(...data.problems.map(problemText));
  const refusal = refusalOfVariants(data.files);
  if (refusal !== undefined) return refuse(`orrery: ${refusal}`);
  return {
    kind: 'opened',
    scenario,
    registry,
    files: data.files,
    file,
    notes: loaded.notes,
    folder: folder?.path ?? null,
    recorded: folder?.verdict ?? null,
    shrunkFile: `${folder?.path ?? defaultRunPath('.', scenario.name, scenario.seed)}.shrunk.yaml`,
  };
}
