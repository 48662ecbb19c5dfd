/** `orrery run SCENARIO`: loads and executes a scenario, and prints its verdict. */
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { whyNotCompiled } from '../../../host/step.ts';
import { BackendUnavailable } from '../../../kernel/node/tasks.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { findAbort } from '../../../kernel/verdicts/aborts.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { showingProgramLogs } from '../../../platform/user-logs.ts';
import { findLearner, isDecided, LearnerWatch, listOverrides } from '../../../run/baseline.ts';
import { defaultPlace } from '../../../run/folder/place.ts';
import type { RunResult } from '../../../run/result.ts';
import { listDateOverrides } from '../../../scenario/consent-date.ts';
import { readDataFiles, type DataFiles } from '../../../scenario/data/data-files.ts';
import { dataFoldersOf } from '../../../scenario/data/data-folders.ts';
import { countLadderSeeds, describeAttack } from '../../../scenario/faults/attack-ladder.ts';
import { loadScenario } from '../../../scenario/load.ts';
import { loadSystems } from '../../../scenario/needed-systems.ts';
import { problemText, type Problem } from '../../../scenario/problems.ts';
import { isLiveWorld, type ResolvedScenario } from '../../../scenario/resolved.ts';
import { refuseForeignCode } from '../../../scenario/roles/foreign-code.ts';
import { overridesOf } from '../../../scenario/switches.ts';
import { carrierNoteText } from '../../../scenario/warnings.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import type { Engine } from '../../../terminal/engine.ts';
import type { LoadedScenario, RunFlags, Surroundings } from '../../../terminal/surroundings.ts';
import { pasteLine } from '../../paste-line.ts';
import { ProgressWriter } from '../../progress.ts';
import { endInvalid, endRun, type RunRequest } from './end-run.ts';
import type { LiveRun } from './from-journal.ts';
import { earlierRun, requireResumable, resumedEnding } from './resume.ts';

/** Runs a scenario file and returns the exit code of its verdict. */
export async function runScenario(file: string, flags: RunFlags, surroundings: Surroundings): Promise<number> {
  const { terminal, engine, observer } = surroundings;
  if (flags.steps !== undefined) {
    throw new CommandRefused('--steps applies only to models (.ts), and to a scenario with --budget');
  }
  const { systems, ...rest } = await engine();
  const usesWebGpu = flags.webgpu !== undefined;
  const earlier =
    flags.resume === undefined ? undefined : earlierRun(flags.resume, await loadSystems(systems), usesWebGpu);
  const request: RunRequest = {
    file,
    flags: earlier === undefined ? flags : { ...flags, resume: earlier.folder },
    terminal,
  };
  const live = await liveRunOf(request, systems);
  if (typeof live === 'string') return endInvalid(request, undefined, [live]);
  const seed = flags.seed ?? live?.source.scenario.seed;
  const world = live === undefined ? flags.world : 'sim';
  const load = (overrides: readonly string[]) =>
    loadScenario({
      file,
      overrides,
      variables: terminal.environment,
      systems,
      recreates: live !== undefined,
      resumedFolder: earlier?.folder,
      ...refuseForeignCode(file),
      ...(seed === undefined ? {} : { seed }),
      ...(world === undefined ? {} : { world }),
    });
  const loaded = await load(earlier === undefined ? flags.set : [...flags.set, earlier.override]);
  if (loaded.kind === 'refused' && earlier !== undefined) {
    // The user did not write the override, so it must not be what a message blames.
    const written = await load(flags.set);
    if (written.kind === 'refused') return endInvalid(request, undefined, written.problems.map(problemText));
    requireResumable(written, earlier);
  }
  if (loaded.kind === 'refused') return endInvalid(request, undefined, loaded.problems.map(problemText));
  for (const note of loaded.notes) terminal.words(note);
  refuseInapplicableFlags(loaded.scenario.world, flags);
  if (isLiveWorld(loaded.scenario.world)) await tellUnappliedKeys(loaded, request);
  observer?.loaded(loaded);
  const folders = dataFoldersOf(terminal.environment);
  const reading = {
    mounted: earlier,
    fresh: flags.keptAnswers !== true,
    signal: terminal.interrupted,
    tell: terminal.words,
  };
  const data = await readDataFiles(loaded.scenario, loaded.registry, loaded.place, folders, reading);
  observer?.read(loaded, data.kind === 'read' ? data.files : undefined);
  if (data.kind === 'refused') return endInvalid(request, loaded.scenario, data.problems.map(problemText));
  try {
    const ready = live?.into(loaded, data) ?? { loaded, data };
    const implied = [
      ...overridesOf(loaded.switched),
      ...listDateOverrides(loaded.scenario, loaded.registry, data.files),
    ];
    const switched = { ...request, flags: { ...request.flags, set: [...flags.set, ...implied] } };
    const { result, adjusted } = await showingProgramLogs(() => execute(ready.loaded, ready.data, switched, rest));
    if (adjusted.length > 0) return runScenario(file, { ...flags, set: [...flags.set, ...adjusted] }, surroundings);
    observer?.ended(result);
    return endRun(switched, result);
  } catch (error) {
    const message = refusalText(error, loaded);
    if (message === undefined || findAbort(error) !== undefined) throw error;
    return endInvalid(request, loaded.scenario, [message]);
  }
}

async function tellUnappliedKeys(loaded: LoadedScenario, { terminal }: RunRequest): Promise<void> {
  const { unappliedKeyNotes } = await import('../../../live/service/configuration/unapplied-keys.ts');
  for (const note of unappliedKeyNotes(loaded, 'run')) terminal.words(note);
}

/** The live run that `--from-journal` names, or the reason why it cannot be reproduced; undefined without that flag. */
async function liveRunOf(
  { flags, terminal }: RunRequest,
  systems: Engine['systems'],
): Promise<LiveRun | string | undefined> {
  if (flags.fromJournal === undefined) return undefined;
  const { openLive } = await import('./from-journal.ts');
  try {
    return await openLive(flags.fromJournal, flags, systems, terminal);
  } catch (error) {
    if (error instanceof FolderRefused) return `orrery: ${error.message}`;
    throw error;
  }
}

/** Flags that have no effect in the world of the run must not be ignored silently. */
function refuseInapplicableFlags(world: ResolvedScenario['world'], { twice, pure, wire, pack }: RunFlags): void {
  if (pack !== undefined && world !== 'tcp') {
    throw new CommandRefused(
      `--pack requires --world tcp, whose nodes are processes; this run uses the world ${world}`,
    );
  }
  if (!isLiveWorld(world)) return;
  if (wire !== undefined) throw new CommandRefused('--wire requires --world sim: live nodes always exchange bytes');
  const flag = twice === true ? 'twice' : pure === true ? 'pure' : undefined;
  if (flag === undefined) return;
  throw new CommandRefused(
    `--${flag} requires --world sim: live runs are not deterministic. orrery replay checks what its nodes did`,
  );
}

/** `adjusted` has overrides if a default did not fit, so that the run has to be made again with them. */
async function execute(
  { scenario, registry, place, root }: LoadedScenario,
  { files, notes }: Extract<DataFiles, { kind: 'read' }>,
  { file, flags, terminal }: RunRequest,
  { executeScenario, writeReport, readSummaryTables }: Omit<Engine, 'systems'>,
): Promise<{ result: RunResult; adjusted: readonly string[] }> {
  const webGpu =
    flags.webgpu === undefined ? [] : (await import('./webgpu-nodes.ts')).webGpuNodes(flags.webgpu, scenario);
  const byzantine = scenario.wrap.reduce((sum, { nodes }) => sum + nodes.length, 0);
  const size = [
    describeNodes(scenario, registry),
    ...(byzantine === 0 ? [] : [`${byzantine} of them Byzantine`]),
    scenario.world === 'direct' ? 'in the world direct' : describeFaults(scenario),
    ...(scenario.warm === undefined ? [] : [`the warm start of seed ${scenario.warm.seed}`]),
  ].join(', ');
  // Notes appear together with the title, once the data are known to be usable, so that an error appears
  // alone.
  const uncompiled = flags.stepper === 'reference' ? [] : notesOfCharts(scenario, registry);
  const attacks = countLadderSeeds(root, registry) > 0 ? scenario.wrap.filter(({ nodes }) => nodes.length > 0) : [];
  const chosen = attacks.map((attack) => `The attack of this seed is ${describeAttack(attack, registry)}.`);
  const title = [
    `Running ${scenario.name} with seed ${scenario.seed}: ${size}.`,
    ...chosen,
    ...notes,
    ...uncompiled,
  ].join('\n');
  const progress = new ProgressWriter(terminal, flags.quiet ?? false, title);
  const journal = flags.fromJournal === undefined ? {} : { fromJournal: flags.fromJournal };
  const learner = findLearner(scenario, registry);
  const watch = learner?.adjust && new LearnerWatch(learner);
  const running = executeScenario(scenario, registry, {
    ...(watch && { onObservation: watch.observe }),
    files,
    webGpu,
    signal: terminal.interrupted,
    onProgress: progress.show,
    onCarrierNote: (note) => terminal.words(carrierNoteText(note, place)),
    scenarioFile: file,
    twice: flags.twice ?? false,
    pure: flags.pure ?? false,
    wire: flags.wire,
    ...(flags.stepper === undefined ? {} : { stepper: flags.stepper }),
    ...(flags.threads === undefined ? {} : { threads: flags.threads }),
    ...(flags.pack === undefined ? {} : { pack: flags.pack }),
    // Only the default folder has a link to its newest run, not a folder that the user names. The folder of a
    // reproduced or continued run is not replaced.
    ...(flags.out === undefined
      ? defaultPlace('.', scenario, flags.fromJournal !== undefined ? '-recreated' : resumedEnding(flags.resume))
      : { folder: flags.out }),
    ...(writeReport === undefined || flags.report === false ? {} : { writeReport }),
    onReportFailed: (words) => progress.words(`The report could not be written: ${words}`),
    replayLine: pasteLine({
      verb: 'run',
      scenario: file,
      seed: scenario.seed,
      overrides: flags.set,
      world: scenario.world,
      ...journal,
      resume: flags.resume,
      webgpu: flags.webgpu,
    }),
  });
  const result = { ...(await running.finally(() => progress.end())) };
  // The writer of the report reads these tables in passing, so a run without a report has to read them itself.
  if (flags.report === false && flags.quiet !== true && result.folder !== null) {
    result.reportLines = (await readSummaryTables?.(result.folder, scenario, registry, terminal.words)) ?? [];
  }

  const isWritten = (path: string): boolean => isDecided(root, path);
  const run = { observations: watch?.observations ?? [], sections: scenario.sections, isWritten };
  const adjustment = learner?.adjust?.(run);
  for (const note of adjustment?.notes ?? []) terminal.words(note);
  return { result, adjusted: listOverrides(adjustment?.settings ?? {}, isWritten) };
}

/** A project's nodes are counted by role, since its user does not call the server a node. */
function describeNodes({ nodes, sections }: ResolvedScenario, { systems }: LoadedScenario['registry']): string {
  const isProject = systems.some(({ projectKind }) => projectKind && projectKind.section in sections);
  if (!isProject) return counted(Object.values(nodes).flat().length, 'node');
  const roles = Object.entries(nodes).map(([role, indices]) => counted(indices.length, role));
  return roles.join(', ');
}

/** Each attack under `wrap` counts as a fault, as it does at the end of the run and in `why`. */
function describeFaults({ faults, wrap }: ResolvedScenario): string {
  const attacks = wrap.filter(({ nodes }) => nodes.length > 0).length;
  const all = counted(faults.length + attacks, 'fault');
  return attacks === 0 ? all : `${all} counting the ${attacks === 1 ? 'attack' : 'attacks'}`;
}

/** Reports the roles whose charts run more slowly than others, with the reason. */
function notesOfCharts({ nodes }: LoadedScenario['scenario'], { roles }: LoadedScenario['registry']): string[] {
  return Object.keys(nodes).flatMap((name) => {
    const reason = whyNotCompiled(roles.get(name)!);
    return reason === undefined ? [] : [`The chart of ${name} is interpreted, which is slower, because ${reason}.`];
  });
}

/** The message of an operating error of a run that could not begin; undefined for a bug. */
function refusalText(error: unknown, { place }: LoadedScenario): string | undefined {
  if (error instanceof FolderRefused || error instanceof BackendUnavailable) return `orrery: ${error.message}`;
  if (!(error instanceof SectionRefused)) return undefined;
  const problem: Problem = { ...place(error.path), message: error.message };
  return problemText(problem);
}
