/**
 * `orrery why [RUN]`: explains the causes of a failure, and with `--inevitable` from which event on it was
 * certain.
 *
 * The run is repeated in this process. The trace of a stored run must be the same again; otherwise the exit
 * code is 24, with the first record that differs. The explanation is the result and goes to standard output,
 * as text or as a graph in JSON; pictures and files are written where the flags name them.
 */
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { causalPath } from '../../../analysis/explain/causal-path.ts';
import { certaintyLines, eventName } from '../../../analysis/explain/certainty-words.ts';
import { chooseFinding, explain, type Explanation } from '../../../analysis/explain/explain.ts';
import { whyGraph } from '../../../analysis/explain/graph.ts';
import { inevitability, type Inevitability } from '../../../analysis/explain/inevitable.ts';
import { Redraws } from '../../../analysis/explain/redraws.ts';
import {
  expectsViolation,
  findSubject,
  withBreaksAsFailures,
  type Subject,
} from '../../../analysis/explain/subject.ts';
import { mergeLines, shownMoments, whyLines } from '../../../analysis/explain/words.ts';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { startBackends } from '../../../compute/backends.ts';
import { withTimerNames } from '../../../kernel/node/timer-names.ts';
import { counted, printableJson } from '../../../kernel/text/plain-words.ts';
import { maskKnown, maskText } from '../../../platform/masking.ts';
import { writeResults, type OnKept, type OwnFile } from '../../../platform/own-files.ts';
import { installNodeTripwires } from '../../../platform/tripwires.ts';
import { chartKind, jsonKind } from '../../../report/file-kinds.ts';
import { namedRun } from '../../../run/folder/named-run.ts';
import { againLine } from '../../../run/folder/open.ts';
import { TrialRunner } from '../../../run/trial.ts';
import { dataFoldersOf } from '../../../scenario/data/data-folders.ts';
import type { RunMerges } from '../../../scenario/merge-watch.ts';
import { refusalOfVariants } from '../../../scenario/subprocesses/programs.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { exitCodes } from '../../../terminal/exit-codes.ts';
import type { Surroundings, WhyFlags } from '../../../terminal/surroundings.ts';
import { storeStory } from '../../failure-stories.ts';
import { PacedLines } from '../../paced-lines.ts';
import { progressLine } from '../../progress.ts';

/** The values of the last line. */
interface WhyEnd {
  readonly why: 'told' | 'nothing' | 'invalid' | 'differs' | 'interrupted';
  readonly scenario?: string;
  readonly explanation?: Explanation;
  readonly certainty?: Inevitability;
}

/** Explains a failure and returns the exit code. Throws `FolderRefused` for files that cannot be written. */
export async function why(run: string, flags: WhyFlags, surroundings: Surroundings): Promise<number> {
  const { terminal, engine } = surroundings;
  const fromMs = terminal.nowMs();
  const finish = (end: WhyEnd, exitCode: number): number => {
    terminal.result(flags.json === true ? jsonLine(end, fromMs, surroundings) : lastLine(end, fromMs, surroundings));
    return exitCode;
  };
  const { systems, replayFolder } = await engine();
  const path = namedRun(run);
  const dataFolder = dataFoldersOf(terminal.environment);
  const seed = flags.seed === undefined ? {} : { seed: flags.seed };
  const found = await findSubject({
    path,
    overrides: flags.set,
    systems,
    dataFolder,
    opening: { isHunt: true },
    ...seed,
  });
  if (found.kind === 'refused') {
    for (const message of found.messages.slice(0, 20)) terminal.words(message);
    return finish({ why: 'invalid' }, exitCodes.invalid);
  }
  if (found.kind === 'passed') {
    terminal.words(`orrery: ${String(chooseFinding([], flags.property))}.`);
    const { readMerges } = await import('../../../report/merges-section.ts');
    tellMerges(readMerges(found.folder, found.trace), surroundings);
    return finish({ why: 'nothing', scenario: found.scenario }, exitCodes.invalid);
  }
  let { subject } = found;
  const scenario = subject.scenario.name;
  for (const note of subject.notes) terminal.words(note);
  let answer = await answerOf(subject, flags, surroundings);
  if (answer.kind === 'nothing' && answer.trace === (subject.trace ?? answer.trace) && expectsViolation(subject)) {
    terminal.words('The scenario expects violations under "breaks"; they count as failures here.');
    subject = withBreaksAsFailures(subject);
    answer = await answerOf(subject, { ...flags, quiet: true }, surroundings);
  }
  if (answer.kind === 'interrupted') return finish({ why: 'interrupted', scenario }, exitCodes.interrupted);
  if (answer.kind === 'refused') {
    terminal.words(`orrery: ${answer.message}`);
    return finish({ why: 'invalid', scenario }, exitCodes.invalid);
  }
  const trace = answer.kind === 'told' ? answer.explanation.trace : answer.trace;
  if (subject.trace !== null && trace !== subject.trace) {
    const options = { dataFolder, signal: terminal.interrupted, onProgress: () => {}, replayLine: '' };
    const { verdict } = await replayFolder(path, systems, options);
    terminal.words(
      'orrery: the run does not repeat: its trace differs from the stored one, so it cannot be explained.',
    );
    terminal.words(verdict.findings[0]?.message ?? `the trace was ${subject.trace} and is ${trace}`);
    if (verdict.verdict === 'invalid') {
      terminal.words(`to explain it as this version runs it:\n  ${againLine(path, 'why')}`);
    }
    return finish({ why: 'differs', scenario }, exitCodes.nondeterministic);
  }
  if (answer.kind === 'nothing') {
    terminal.words(`orrery: ${answer.message}.`);
    tellMerges(answer.merges, surroundings);
    return finish({ why: 'nothing', scenario }, exitCodes.invalid);
  }
  const { explanation } = answer;
  if (flags.json !== true) for (const line of explanationLines(explanation, subject)) terminal.result(line);
  const refuse = (error: Error): void => terminal.words(`Its pages will not show this: ${error.message}`);
  const pages = (await storeStory({ subject, explanation }).catch(refuse)) ?? [];
  if (flags.quiet !== true) for (const page of pages) terminal.words(`${page} now shows this story.`);
  const certainty =
    flags.inevitable === true ? await findCertainty(subject, explanation, flags, surroundings, dataFolder) : undefined;
  if (certainty === 'interrupted') return finish({ why: 'interrupted', scenario, explanation }, exitCodes.interrupted);
  if (certainty !== undefined && flags.json !== true) {
    for (const line of certaintyLines(certainty)) terminal.result(line);
  }
  const written = await writePictures(subject, explanation, certainty, flags, terminal.words);
  for (const file of written) terminal.words(`Written: ${file}`);
  return finish(
    { why: 'told', scenario, explanation, ...(certainty === undefined ? {} : { certainty }) },
    exitCodes.pass,
  );
}

/** A run under attack has no failure to explain if its rule has withstood, but what the rule was given is still told. */
function tellMerges(merges: RunMerges | string | undefined, { terminal }: Surroundings): void {
  if (merges === undefined) return;
  for (const line of typeof merges === 'string' ? [merges] : mergeLines(merges)) terminal.words(line);
}

type Answer = Awaited<ReturnType<typeof explain>> | { readonly kind: 'refused'; readonly message: string };

async function answerOf(
  { scenario, registry, files, stored }: Subject,
  flags: WhyFlags,
  { terminal }: Surroundings,
): Promise<Answer> {
  if (flags.quiet !== true) {
    terminal.words(`Running ${scenario.name} with seed ${scenario.seed} again to explain its failure.`);
  }
  const lines = new PacedLines(terminal, flags.quiet ?? false);
  const reruns = {
    begin: () => AbortSignal.timeout(1_000 * flags.seconds),
    onRun: (made: number) => lines.show(() => `testing which faults are needed · ${counted(made, 'run')}`, false),
  };
  installNodeTripwires();
  await startBackends();
  try {
    return await explain({
      scenario,
      registry,
      files,
      stored,
      trials: new TrialRunner(),
      depth: flags.depth,
      measuresMerges: true,
      reruns: flags.seconds === 0 ? undefined : reruns,
      signal: terminal.interrupted,
      onProgress: (run, progress) =>
        lines.show(() => `${run === 'second' ? 'second run · ' : ''}${progressLine(progress)}`, false),
      ...(flags.property === undefined ? {} : { property: flags.property }),
    });
  } catch (error) {
    if (!(error instanceof SectionRefused)) throw error;
    return { kind: 'refused', message: `${error.path.join('.')}: ${error.message}` };
  }
}

function explanationLines(explanation: Explanation, { scenario }: Subject): string[] {
  return whyLines(explanation, { scenario: scenario.name, seed: scenario.seed }).map(withTimerNames);
}

const secondsSince = (fromMs: number, { terminal }: Surroundings): string =>
  ((terminal.nowMs() - fromMs) / 1_000).toFixed(3);

/** `why=told scenario=… property="…" ancestors=… shown=… wall=… certain=…` */
function lastLine(
  { why: how, scenario = '-', explanation, certainty }: WhyEnd,
  fromMs: number,
  surroundings: Surroundings,
): string {
  const property = explanation?.finding.property ?? '';
  const { certainAfter = null, certainFrom = null } = certainty ?? {};
  return [
    `why=${how}`,
    `scenario=${scenario}`,
    `property=${property === '' ? '-' : JSON.stringify(property)}`,
    `ancestors=${explanation?.ancestors ?? 0}`,
    `shown=${explanation === undefined ? 0 : shownMoments(explanation)}`,
    `wall=${secondsSince(fromMs, surroundings)}`,
    `certain=${certainAfter !== null ? eventName(certainAfter) : certainFrom === null ? '-' : 'start'}`,
  ].join(' ');
}

function jsonLine(
  { why: how, scenario = '-', explanation, certainty }: WhyEnd,
  fromMs: number,
  surroundings: Surroundings,
): string {
  const wallSeconds = Number(secondsSince(fromMs, surroundings));
  if (explanation === undefined) return printableJson({ why: how, scenario, wallSeconds });
  const graph = whyGraph(explanation, { scenario });
  return printableJson({
    why: how,
    ...graph,
    shown: explanation.cut.steps.length,
    certainty: certainty ?? null,
    wallSeconds,
  });
}

// The part of `why --inevitable` that makes runs: the causal path of an explanation, and the redraws along it.

const intervalMs = 1_000;

/** Estimates from which event on the failure was certain. */
export async function findCertainty(
  { scenario, file, files, roleFiles }: Subject,
  explanation: Explanation,
  { moments, redraws, jobs = availableParallelism(), quiet }: WhyFlags,
  { terminal }: Surroundings,
  dataFolder: string | undefined,
): Promise<Inevitability | 'interrupted'> {
  if (scenario.recording !== undefined) {
    throw new CommandRefused(
      '--inevitable reseeds the run, but a run that follows a recording must use its random numbers',
    );
  }
  const refusal = refusalOfVariants(files);
  if (refusal !== undefined) throw new CommandRefused(`--inevitable: ${refusal}`);
  const { finding, shape } = explanation;
  if (quiet !== true) {
    terminal.words(`Reseeding ${counted(redraws, 'time')} at ${counted(moments, 'point')}, and then between points.`);
  }
  let shownAtMs = terminal.nowMs();
  const runs = new Redraws({
    scenario,
    file,
    roleFiles,
    dataFolder,
    finding,
    shape,
    redraws,
    jobs,
    signal: terminal.interrupted,
    onProgress: (made) => {
      if (quiet === true || terminal.nowMs() - shownAtMs < intervalMs) return;
      shownAtMs = terminal.nowMs();
      terminal.words(`${counted(made, 'run')} finished`);
    },
  });
  try {
    const path = causalPath(explanation);
    const found = await inevitability({ path, failedAt: finding.at, moments, probe: (at) => runs.at(at) });
    if (runs.lost.length > 0) {
      terminal.words(`Ignoring ${counted(runs.lost.length, 'lost run')}: one process ${runs.lost[0]}.`);
    }
    return found ?? 'interrupted';
  } finally {
    await runs.close();
  }
}

// The part of `why` that writes files: pictures, and the graph of causes.

/** Writes the files of `--svg` and `--out` and returns their paths. Throws `FolderRefused`. */
export async function writePictures(
  { scenario }: Subject,
  explanation: Explanation,
  certainty: Inevitability | undefined,
  { svg, out }: Pick<WhyFlags, 'svg' | 'out'>,
  onKept: OnKept,
): Promise<string[]> {
  if (svg === undefined && out === undefined) return [];
  const { drawInevitable, drawWhy } = await import('../../../report/why-charts.ts');
  const chartFile = (path: string, text: string): OwnFile => ({
    path,
    kind: chartKind,
    content: `${maskKnown(text)}\n`,
  });
  const picture = await drawWhy(explanation.cut, scenario.faults);
  const files = svg === undefined ? [] : [chartFile(svg, picture)];
  if (out === undefined) return writeResults(files, onKept);
  // A sentence may quote a password that is a plain word. Keys and names stay.
  const maskSentence = (_key: string, value: unknown): unknown =>
    typeof value === 'string' && /[ =:]/u.test(value) ? maskText(value) : value;
  const graph = { ...whyGraph(explanation, { scenario: scenario.name }), certainty: certainty ?? null };
  files.push(chartFile(join(out, 'why.svg'), picture), {
    path: join(out, 'why.json'),
    kind: jsonKind('explanation', 'scenario', 'verdict', 'ancestors'),
    content: `${maskKnown(JSON.stringify(graph, maskSentence, 2))}\n`,
  });
  if (certainty !== undefined) files.push(chartFile(join(out, 'inevitable.svg'), await drawInevitable(certainty)));
  return writeResults(files, onKept);
}
