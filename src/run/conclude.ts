/** Concludes a run in any world: writes its verdict and moves its folder into place. */
import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { RunArtifact } from '../authoring/protocols/define.ts';
import { failureReport } from '../judge/failure-report.ts';
import { toHex } from '../kernel/encoding/bytes.ts';
import { abridged, counted, printable } from '../kernel/text/plain-words.ts';
import { collectCredentials, maskFinding, maskText } from '../platform/masking.ts';
import { addVersion, addVersionInPieces } from '../platform/model-version.ts';
import { sha256Node } from '../platform/sha256.ts';
import { answersFolder } from '../platform/subprocesses/kept-answers.ts';
import { shellWord } from '../platform/user-shell.ts';
import { version } from '../platform/version.ts';
import { runId } from '../scenario/identity.ts';
import type { Registry } from '../scenario/registry.ts';
import { isLiveWorld, type ResolvedScenario } from '../scenario/resolved.ts';
import { roleFilesOf } from '../scenario/roles/role-files.ts';
import { rememberOwnRun } from '../scenario/subprocesses/own-runs.ts';
import { programOf, repeatablePoolOf } from '../scenario/subprocesses/programs.ts';
import { expectationResults } from './expectation-results.ts';
import { RunFolder } from './folder.ts';
import { listLargeFiles, modelsFolder, outputFolder, runFiles, type Settled } from './folder/place.ts';
import { replaceVerdict } from './folder/replace-verdict.ts';
import { explainKept } from './folder/succession.ts';
import type { VerdictFile } from './folder/verdict-file.ts';
import type { FinishedRun } from './judged-run.ts';
import type { KeptInputs } from './keep-inputs.ts';
import { withoutFinal, type Outcome } from './outcome.ts';
import type { RunOptions, RunResult } from './result.ts';
import { findingOfSecondRun } from './second-run.ts';
import { collectFailure, isCutShort, verdictFileOf, type Naming } from './verdict-of.ts';

const bestModelNote = `${runFiles.bestModel} has the model of the best round, and ${runFiles.model} that of the last.`;

/** Claims the folder of a run, so that an unwritable one is reported before the run starts. Throws `FolderRefused`. */
export function takeFolder(
  path: string,
  registry: Registry,
  { latest, newest }: Pick<RunOptions, 'latest' | 'newest'>,
): RunFolder {
  const links = { ...(latest === undefined ? {} : { latest }), ...(newest === undefined ? {} : { newest }) };
  const measures = [...registry.measures.values()].filter(
    ({ ofAdversary, needsFault }) => ofAdversary === undefined && needsFault === undefined,
  );
  return new RunFolder({ path, measures, ...links });
}

/** Writes verdict, model and report into the run's folder, and repeats the run if `twice` is set. */
export async function concludeRun(
  scenario: ResolvedScenario,
  registry: Registry,
  finished: FinishedRun,
  options: RunOptions,
  folder: RunFolder | undefined,
  inputs: KeptInputs,
): Promise<RunResult> {
  const execution = maskExecution(finished);
  const naming: Naming = {
    id: runId(scenario, roleFilesOf(scenario, options.scenarioFile), execution.data),
    orrery: version(),
    replayLine: options.replayLine,
  };
  let shown = options.shownFolder ?? options.folder ?? null;
  let notes: readonly string[] = [];
  const expectations = expectationResults(scenario, registry, execution);
  let verdict: VerdictFile = { ...verdictFileOf(scenario, execution, naming), expectations };
  const artifact = artifactOf(scenario, execution, verdict.virtualSeconds);
  const { modelFile, measures, result, statistics, rowList, jobs = [] } = execution.outcome;
  let outputNotes: readonly string[] = [];
  let reportLines: readonly string[] = [];
  let disclosures: readonly string[] = [];
  if (folder !== undefined) {
    if (modelFile !== null) folder.writeModel(...addVersionInPieces(modelFile));
    if (artifact !== undefined) folder.writeArtifact(artifact.document);
    if (result !== undefined) folder.writeMetrics(result.document);
    if (statistics !== undefined) folder.writeStatistics(statistics);
    if (execution.merges !== undefined) folder.writeMerges(verdict.trace, execution.merges);
    folder.writeTable('dealtRows', rowList);
    folder.writeTable('attendance', execution.outcome.makeAttendanceFile?.());
    writeJobs(folder, scenario, jobs, verdict.virtualSeconds);
    outputNotes = [
      ...writeNamedModels(folder, execution.outcome),
      ...writeFilesOfNodes(folder, modelsFolder, execution.outcome),
      ...writeOutput(folder, execution.outcome),
    ];
    folder.close(verdict, execution.hashes);
    reportLines = await reportWhatCanBe(options, folder.writtenPath, registry);
    outputNotes = [...outputNotes, ...(await compressIfDue(folder, verdict))];
    const settled = folder.settle();
    rememberIfOwn(settled.path, options);
    if (options.shownFolder === undefined) {
      const showPath = (path: string): string =>
        path === folder.path ? options.folder! : join(dirname(options.folder!), basename(path));
      shown = showPath(settled.path);
      notes = notesOf(settled, showPath);
      disclosures = await listDisclosures(shown, inputs);
    }
    if (existsSync(join(settled.path, runFiles.bestModel))) notes = [...notes, bestModelNote];
    if (options.twice && verdict.partial !== true) {
      const finding = await findingOfSecondRun(settled.path, options);
      if (finding !== undefined) {
        verdict = { ...verdictFileOf(scenario, execution, naming, [maskFinding(finding)]), expectations };
        // The first run is complete however the second ended, so its folder is unchanged if nothing was compared.
        if (!isCutShort(finding)) {
          replaceVerdict(settled.path, verdict);
          await reportWhatCanBe(options, settled.path, registry);
        }
      }
    }
  }
  const resultLines = describeResults(execution);
  const failure = collectFailure(scenario, execution, verdict, shown);
  return {
    verdict,
    report: failure === undefined ? null : failureReport(failure),
    ...(failure && { failure }),
    folder: shown,
    notes: [...inputs.notes, ...(execution.outcome.warnings ?? []), ...outputNotes, ...notes],
    disclosures,
    ...(execution.calls && { calls: execution.calls, refusals: execution.evidence.refusals }),
    stopReason: execution.stopReason,
    measures: reportLines.length === 0 ? measures : withoutFinal(measures, registry.measures),
    ...(reportLines.length > 0 && { reportLines }),
    ...(jobs.length > 0 && { jobLines: jobs.map((job) => describeJob(job, folder !== undefined)) }),
    ...(resultLines.length > 0 && { resultLines }),
    ...(artifact && { artifactLines: artifact.lines }),
    ...(statistics && { statisticsLines: statistics.lines }),
  };
}

/** Compresses the large files of a run, unless it was cut short: the user then waits for the command to end. */
async function compressIfDue(folder: RunFolder, { partial }: VerdictFile): Promise<string[]> {
  if (partial === true || listLargeFiles(folder.writtenPath).length === 0) return [];

  const { compressLargeFiles } = await import('./folder/compress.ts');
  return compressLargeFiles(folder.writtenPath);
}

/** What a user should know before passing a run folder on. Most runs have nothing to say, and load neither module. */
async function listDisclosures(folder: string, { ignored }: KeptInputs): Promise<string[]> {
  const ignoredNotes = ignored.length === 0 ? [] : [(await import('./ignored-note.ts')).describeIgnored(ignored)];
  if (collectCredentials() === undefined) return ignoredNotes;

  const { describeCredentialFiles } = await import('../platform/credential-files.ts');
  return [...ignoredNotes, ...(await describeCredentialFiles([folder]))];
}

/** A run without credentials in the texts that its verdict and its summary quote. */
function maskExecution(execution: FinishedRun): FinishedRun {
  const { findings, summary, evidence } = execution;
  const exits = evidence.exits?.map((exit) => ({ ...exit, lastError: maskText(exit.lastError) }));
  const weakened = evidence.weakened?.map((one) => ({ ...one, example: maskText(one.example) }));
  return {
    ...execution,
    findings: findings.map(maskFinding),
    summary: { ...summary, findings: summary.findings.map(maskFinding) },
    evidence: { ...evidence, ...(exits && { exits }), ...(weakened && { weakened }) },
  };
}

/** A run that took answers from another folder is no more the user's own than that folder. */
function rememberIfOwn(folder: string, { files }: RunOptions): void {
  const pool = repeatablePoolOf(files);
  if (pool === undefined || programOf(files)?.isForeign === true) return;

  rememberOwnRun(join(folder, runFiles.scenario), pool.folder);
}

/** Writes the further models of a run, and returns a note on where they are. */
function writeNamedModels(folder: RunFolder, { namedModelFiles, modelFile }: Outcome): string[] {
  if (namedModelFiles === undefined) return [];

  // A role may observe any name, which must not lead out of the folder.
  for (const [name, file] of namedModelFiles) {
    folder.writeInput(join(modelsFolder, join('/', `${name}.safetensors`)), addVersion(file));
  }
  const models = counted(namedModelFiles.size, modelFile === null ? 'model' : 'further model');
  return [`The run's folder ${modelsFolder} has ${models}.`];
}

/** Writes the files that belong to single nodes below `parent`, and returns a note on where they are. */
function writeFilesOfNodes(folder: RunFolder, parent: string, { filesOfNodes }: Outcome): string[] {
  if (filesOfNodes === undefined) return [];

  for (const [path, file] of filesOfNodes) {
    folder.writeInput(`${parent}/${path}`, path.endsWith('.safetensors') ? addVersion(file) : file);
  }
  const names = new Set(Array.from(filesOfNodes.keys(), (path) => basename(path)));
  if (filesOfNodes.has([...names][0]!)) {
    return [`The run's folder ${parent} has the personal model of each worker that a round has counted.`];
  }
  return [`The run's folder ${parent} has each site's ${[...names].join(' and ')}.`];
}

/** Writes the files of a project, and returns notes on where its results are. */
function writeOutput(folder: RunFolder, { files }: Outcome): string[] {
  if (files === undefined) return [];

  // In a replay the paths come from stored answers, and must not lead out of the folder.
  for (const { path, bytes } of files) folder.writeInput(join(outputFolder, join('/', path)), bytes);

  const names = abridged(printable(files.map(({ path }) => path).join(', ')), 200);
  const log = `${answersFolder}/output.log`;
  return [
    ...(files.length > 0 ? [`The run's folder ${outputFolder} has ${names}.`] : []),
    ...(existsSync(join(folder.writtenPath, log)) ? [`What the project printed is in the run's ${log}.`] : []),
  ];
}

type Job = NonNullable<Outcome['jobs']>[number];

/** Writes the results of each job into a folder of its name. */
function writeJobs(folder: RunFolder, scenario: ResolvedScenario, jobs: readonly Job[], virtualSeconds: number): void {
  for (const { name, outcome } of jobs) {
    if (outcome === undefined) continue;

    const model = outcome.modelFile && addVersion(outcome.modelFile);
    if (model !== null) folder.writeInput(`${modelsFolder}/${name}/${runFiles.model}`, model);
    writeFilesOfNodes(folder, `${modelsFolder}/${name}`, outcome);

    const artifact = artifactOf({ ...scenario, name }, { outcome }, virtualSeconds);
    const documents = {
      [runFiles.artifact]: artifact?.document,
      [runFiles.metrics]: outcome.result?.document,
      [runFiles.statistics]: outcome.statistics?.document,
    };
    for (const [file, document] of Object.entries(documents)) {
      if (document === undefined) continue;
      folder.writeInput(`${modelsFolder}/${name}/${file}`, Buffer.from(`${JSON.stringify(document, null, 2)}\n`));
    }
  }
}

/** The result of the run, or that of each of its jobs. */
function describeResults({ outcome, complete, stopReason, findings }: FinishedRun): readonly string[] {
  // A run has such a finding if nodes that it waits for have not finished.
  const hasStalled = findings.some((finding) => finding.class === 'stalled');
  const isFinished = complete && !hasStalled && stopReason === undefined;
  const linesUnderTitle = (title: string, { result, exposure = [] }: Partial<Outcome> = {}): readonly string[] =>
    result === undefined ? exposure : [`${title}:`, ...[...result.lines, ...exposure].map((line) => `  ${line}`)];
  return (
    outcome.jobs?.flatMap((job) => linesUnderTitle(`The model of ${job.name}`, job.outcome)) ??
    linesUnderTitle(isFinished ? 'The delivered model' : 'The latest model of the unfinished training', outcome)
  );
}

function describeJob({ name, words, outcome }: Job, isStored: boolean): string {
  if (outcome === undefined) return words;

  const hasFiles = isStored && (outcome.modelFile !== null || outcome.statistics !== undefined);
  return `${words}; ${counted(outcome.rounds ?? 0, 'round')}${hasFiles ? `, in ${modelsFolder}/${name}` : ''}`;
}

/** A simulated run reads no clock, so that its folder repeats. */
function artifactOf(
  { name, seed, world }: ResolvedScenario,
  { outcome }: Pick<FinishedRun, 'outcome'>,
  virtualSeconds: number,
): RunArtifact | undefined {
  if (outcome.modelFile === null) return undefined;
  const isSimulated = !isLiveWorld(world);
  return outcome.artifact?.({
    job: `${name}/${seed}`,
    modelDigest: toHex(sha256Node(addVersion(outcome.modelFile))),
    orrery: version(),
    isSimulated,
    atUs: isSimulated ? virtualSeconds * 1_000_000 : Date.now() * 1_000,
  });
}

/** Notes on what happened to an earlier run at this path. */
function notesOf({ path, fate, earlier }: Settled, named: (path: string) => string): string[] {
  if (earlier === undefined) return [];
  const here = named(path);
  const there = named(earlier);
  switch (fate) {
    case 'stays':
      return [`This run was cut short, so the whole one before it stays: ${there}.`];
    case 'before':
      return [
        `The run that was there before, of other settings, code or data, is in ${there}, until the next one takes that place.`,
      ];
    case 'kept':
      return [
        `The run that was there before ${explainKept(earlier, path)}, and is kept in ${there}.`,
        `To compare them: npx orrery report ${shellWord(there)} ${shellWord(here)} --compare`,
      ];
    case 'moved':
      return [`The earlier content of ${here} is in ${there}.`];
    case 'foreign':
      return [`${there} now holds something that is not a run, so this run is in ${here}.`];
    case 'replaced':
      return [];
  }
}

/**
 * Writes the report. A run keeps its verdict even when its report fails; the failure is reported, and `orrery report`
 * can try again.
 */
async function reportWhatCanBe(options: RunOptions, folder: string, registry: Registry): Promise<readonly string[]> {
  const { writeReport, onReportFailed } = options;
  try {
    return (await writeReport?.(folder, registry)) ?? [];
  } catch (error) {
    onReportFailed?.(error instanceof Error ? error.message : String(error));
    return [];
  }
}
