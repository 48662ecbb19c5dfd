/**
 * Runs a scenario on this machine: threads, folder, second run. The Node side of run/execute.
 *
 * The folder is claimed first, so that one that cannot be written is reported before the run is computed; after that,
 * the folder is either finished or removed.
 */
import { availableParallelism, totalmem } from 'node:os';
import { ProgramRunner } from '../compute/program-runner.ts';
import { borrowThreads, cachedRunners } from '../compute/task-runners.ts';
import { useStepper } from '../host/step.ts';
import { RunAborted } from '../kernel/verdicts/aborts.ts';
import { ed25519Node } from '../platform/ed25519.ts';
import { gunzipData } from '../platform/gunzip.ts';
import { requireHeapRoom } from '../platform/memory.ts';
import { primitivesNode } from '../platform/primitives.ts';
import { sha256Node } from '../platform/sha256.ts';
import { AnswersInFolder, AnswersInMemory, type Answers } from '../platform/subprocesses/kept-answers.ts';
import { installNodeTripwires } from '../platform/tripwires.ts';
import { watched } from '../platform/watchdog.ts';
import { collectProgramReads } from '../scenario/programs/program-imports.ts';
import type { Registry } from '../scenario/registry.ts';
import type { ResolvedScenario } from '../scenario/resolved.ts';
import { ownRolesOf } from '../scenario/roles/role-files.ts';
import { programOf } from '../scenario/subprocesses/programs.ts';
import { startAttackWatch } from './attack-watch.ts';
import { learnBaseline } from './baseline.ts';
import { breakingRecorder } from './break-point.ts';
import { concludeRun, takeFolder } from './conclude.ts';
import { execute, type ExecutePorts, type Execution } from './execute.ts';
import type { RunFolder } from './folder.ts';
import { keepInputs } from './keep-inputs.ts';
import type { RunRecorder } from './recorder.ts';
import type { RunOptions, RunResult } from './result.ts';

/** Executes a resolved scenario. Throws `FolderRefused` or `SectionRefused`, after which nothing is left. */
export async function simulateScenario(
  written: ResolvedScenario,
  registry: Registry,
  options: RunOptions,
): Promise<RunResult> {
  const scenario = await simulateBaseline(written, registry, options);
  installNodeTripwires();
  useStepper(options.stepper ?? 'compiled');
  const folder = options.folder === undefined ? undefined : takeFolder(options.folder, registry, options);
  const threads = options.threads ?? availableParallelism();
  const { pool, giveBack } = borrowThreads(
    threads,
    ownRolesOf(scenario, options.scenarioFile),
    Object.keys(scenario.nodes),
  );
  const keeps = programOf(options.files)?.definition.keeps;
  const answers = folder === undefined ? new AnswersInMemory() : new AnswersInFolder(folder.writtenPath, keeps);
  const program = new ProgramRunner(programOf(options.files), answers);
  const collector = collectProgramReads();
  try {
    const finishInputs = folder && keepInputs(folder, scenario, registry, options);
    const direct =
      scenario.world === 'direct'
        ? await (
            await import('./direct.ts')
          ).prepareDirectRun(scenario, registry, { threads: threads > 1 ? pool : undefined, sparesMemory: true })
        : undefined;
    const run = direct?.execute ?? ((ports: ExecutePorts) => execute(scenario, registry, ports));
    const execution = await executeWithAnswers(scenario, run, options.twice ? undefined : answers, {
      files: options.files,
      memoryBytes: Math.min(totalmem(), process.constrainedMemory() || Infinity),
      gunzip: gunzipData,
      onCarrierNote: options.onCarrierNote,
      sha256: sha256Node,
      signatures: ed25519Node,
      primitives: primitivesNode,
      runnerFor: program.beside(direct?.runnerFor ?? cachedRunners(pool, options.taskMemory)),
      taskTrouble: () => program.trouble,
      wallSeconds: () => performance.now() / 1_000,
      yieldTurn: () => new Promise((done) => setImmediate(done)),
      signal: options.signal,
      onProgress: (progress) => {
        folder?.show(progress);
        options.onProgress(progress);
      },
      ...(options.onObservation === undefined ? {} : { watch: { observe: options.onObservation } }),
      ...(folder === undefined ? {} : { recorder: recorderOf(folder, options) }),
      mergeWatch: folder && (await startAttackWatch(scenario, registry)),
      // A step that is stopped in the debugger may take any time.
      ...(options.breakPoint === undefined ? { watched: watchedWithHeap } : {}),
      pure: options.pure ?? false,
      wire: options.wire,
    });
    await program.close();
    const { notes = [], ignored = [] } = finishInputs?.(collector.reads) ?? {};
    const inputs = { notes: [...notes, ...program.notes], ignored };
    const result = await concludeRun(scenario, registry, execution, options, folder, inputs);
    return { ...result, ...(execution.abort && { abort: execution.abort }) };
  } catch (error) {
    await program.close();
    folder?.abandon();
    throw error;
  } finally {
    collector.stop();
    await giveBack();
  }
}

function watchedWithHeap<T>(slice: () => T): T {
  requireHeapRoom();
  return watched(slice);
}

/** Executes a run, which may read or write the results of its tasks in place of a program's `answers`. */
async function executeWithAnswers(
  scenario: ResolvedScenario,
  run: (ports: ExecutePorts) => Promise<Execution>,
  answers: Answers | undefined,
  ports: ExecutePorts,
): Promise<Execution> {
  const program = ports.files && programOf(ports.files);
  if (program === undefined) return run(ports);

  const { executeKeepingResults, findReplayRunner, keepsResults } = await import('./kept-results.ts');
  if (answers instanceof AnswersInFolder && keepsResults(program)) return executeKeepingResults(run, ports, answers);
  return run({ ...ports, runnerFor: findReplayRunner(program, scenario) ?? ports.runnerFor });
}

/** The scenario with the values of its baseline run, if it needs one. That run shows no progress and leaves no folder. */
export function simulateBaseline(
  scenario: ResolvedScenario,
  registry: Registry,
  { scenarioFile, files, signal, threads }: RunOptions,
): Promise<ResolvedScenario> {
  const quiet = { onProgress: () => {}, twice: false, replayLine: '' };
  const options = { ...quiet, scenarioFile, files, signal, ...(threads !== undefined && { threads }) };
  return learnBaseline(scenario, async (baseline) => {
    const { verdict, measures = {}, abort } = await simulateScenario(baseline, registry, options);
    if (abort !== undefined) throw new RunAborted(abort);
    return { findings: verdict.findings, measures };
  });
}

function recorderOf(folder: RunFolder, { breakPoint }: RunOptions): RunRecorder {
  return breakPoint === undefined ? folder : breakingRecorder(folder, breakPoint);
}
