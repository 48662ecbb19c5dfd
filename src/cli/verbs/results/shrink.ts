/**
 * `orrery shrink [RUN]`: finds the smallest scenario that still fails in the same way, and writes it to a
 * file.
 *
 * Exit codes: 0 when it is 1-minimal; 25 when the time was up before that was certain; 2 when there is no
 * failing run; 24 when the recorded failure does not repeat; 26 when a run was aborted; 130 when it was
 * interrupted, with the smallest scenario so far.
 */
import { basename, resolve } from 'node:path';
import { openFailingRun, type OpenedRun } from '../../../analysis/shrink/failing-run.ts';
import { keepShrunk } from '../../../analysis/shrink/keep.ts';
import { removalWords } from '../../../analysis/shrink/removals.ts';
import { shrinkScenario, type ScenarioSize, type Shrunk } from '../../../analysis/shrink/shrink.ts';
import { sizeWords, type Origin } from '../../../analysis/shrink/story.ts';
import { ShrinkingCut } from '../../../analysis/shrink/trials.ts';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { startBackends } from '../../../compute/backends.ts';
import { shapeText } from '../../../judge/failure-shape.ts';
import { messageLine, withTimerNames } from '../../../kernel/node/timer-names.ts';
import { printableJson } from '../../../kernel/text/plain-words.ts';
import { findAbort } from '../../../kernel/verdicts/aborts.ts';
import { timelineLines } from '../../../kernel/verdicts/call-timeline.ts';
import { describeCredentialFiles } from '../../../platform/credential-files.ts';
import { maskFinding } from '../../../platform/masking.ts';
import { refuseFolder } from '../../../platform/own-files.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { installNodeTripwires } from '../../../platform/tripwires.ts';
import { shellWord } from '../../../platform/user-shell.ts';
import { listDateOverrides } from '../../../scenario/consent-date.ts';
import { dataFoldersOf } from '../../../scenario/data/data-folders.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import type { Engine } from '../../../terminal/engine.ts';
import { exitCodes } from '../../../terminal/exit-codes.ts';
import type { ShrinkFlags, Surroundings } from '../../../terminal/surroundings.ts';
import type { Terminal } from '../../../terminal/terminal.ts';
import { pasteLine } from '../../paste-line.ts';
import { ShrinkProgressWriter } from '../../shrink-progress.ts';

/** The result of shrinking in the last line. */
type End = 'minimal' | 'bounded' | 'unreproduced' | 'interrupted' | 'invalid';

const codeOf: Readonly<Record<End, number>> = {
  minimal: exitCodes.pass,
  bounded: exitCodes.bounded,
  unreproduced: exitCodes.nondeterministic,
  interrupted: exitCodes.interrupted,
  invalid: exitCodes.invalid,
};

interface ShrinkRequest {
  readonly name: string;
  readonly flags: ShrinkFlags;
  readonly terminal: Terminal;
  readonly fromMs: number;
}

const emptySize: ScenarioSize = { faults: 0, nodes: 0 };

/** Shrinks a failing run and returns the exit code. */
export async function shrink(run: string, flags: ShrinkFlags, { terminal, engine }: Surroundings): Promise<number> {
  if (flags.keep === true && flags.out !== undefined) {
    throw new CommandRefused('--keep and --out both choose the output file: use only one of them');
  }
  const fromMs = terminal.nowMs();
  const loaded = await engine();
  const opened = await openFailingRun({
    run,
    seed: flags.seed,
    overrides: flags.set,
    systems: loaded.systems,
    dataFolder: dataFoldersOf(terminal.environment),
  });
  if (opened.kind === 'refused') {
    const name =
      basename(run)
        .replace(/\.ya?ml$/u, '')
        .replaceAll(/[^\p{L}\p{M}\p{N}_.-]+/gu, '-') || '-';
    return endWithoutResult('invalid', opened.messages, { name, flags, terminal, fromMs });
  }
  for (const note of opened.notes ?? []) terminal.words(note);
  if (flags.out !== undefined && resolve(flags.out) === resolve(opened.file)) {
    throw new CommandRefused(
      `--out ${flags.out} is the scenario that is to be shrunk: give the smaller one another name`,
    );
  }
  if (flags.out !== undefined) refuseFolder(flags.out);
  const asked: ShrinkRequest = { name: opened.scenario.name, flags, terminal, fromMs };
  installNodeTripwires();
  await startBackends();
  try {
    return await shrinkOpened(opened, originOf(run, opened, flags), asked, loaded);
  } catch (error) {
    if (error instanceof ShrinkingCut) return endBeforeReproduction(error, asked);
    if (error instanceof FolderRefused && findAbort(error) === undefined) {
      return endWithoutResult('invalid', [`orrery: ${error.message}`], asked);
    }
    if (error instanceof SectionRefused) {
      return endWithoutResult('invalid', [`orrery: ${error.path.join('.')}: ${error.message}`], asked);
    }
    throw error;
  }
}

function originOf(run: string, { scenario, registry, files, folder }: OpenedRun, { set }: ShrinkFlags): Origin {
  const overrides = [...set, ...listDateOverrides(scenario, registry, files)];
  const { name, seed } = scenario;
  const line =
    folder === null
      ? pasteLine({ verb: 'run', scenario: run, seed, overrides, world: scenario.world })
      : `npx orrery replay ${shellWord(folder)}`;
  return { line, scenario: name, seed };
}

async function shrinkOpened(run: OpenedRun, origin: Origin, asked: ShrinkRequest, engine: Engine): Promise<number> {
  const { terminal, flags } = asked;
  const progress = new ShrinkProgressWriter(terminal, flags.quiet ?? false);
  const result = await shrinkScenario({
    ...run,
    recorded: run.recorded?.findings.map(maskFinding)[0] ?? null,
    interrupted: terminal.interrupted,
    timeOver: AbortSignal.timeout(Math.ceil(flags.minutes * 60_000)),
    onProgress: progress.show,
  }).finally(progress.end);
  if (result.kind === 'passed') {
    return endWithoutResult('invalid', [`orrery: ${origin.line} passes: there is no failure to shrink`], asked);
  }
  if (result.kind === 'unsteady') {
    const line = `npx orrery run ${shellWord(run.file)} --seed ${run.scenario.seed} --twice`;
    const message = `orrery: the scenario is nondeterministic and cannot be shrunk: ${line} names the first difference`;
    return endWithoutResult('unreproduced', [message], asked);
  }
  if (result.kind === 'another') return endUnreproduced(run, result.now, asked, engine);
  const file = await keepShrunk({
    shrunk: result,
    run,
    origin,
    file: flags.keep === true ? undefined : (flags.out ?? run.shrunkFile),
    systems: engine.systems,
    onKept: asked.terminal.words,
  });
  for (const note of await describeCredentialFiles([file])) terminal.words(note);
  return endShrunk(result, file, asked);
}

/** Prints the failure, the sizes before and after, and the path of the file. */
function endShrunk(shrunk: Shrunk, file: string, asked: ShrinkRequest): number {
  const { terminal, flags } = asked;
  const { before, after, removals, cut, tries, shape, finding } = shrunk;
  const end: End = cut === null ? 'minimal' : cut === 'time' ? 'bounded' : 'interrupted';
  const unrepeated = finding.message.startsWith(shape.words) ? { ...shape, words: '' } : shape;
  terminal.words(`It fails as ${withTimerNames(shapeText(unrepeated))}: ${messageLine(finding.message)}`);
  for (const line of timelineLines(finding.timeline)) terminal.words(line);
  terminal.words(
    removals === null
      ? 'Shrinking stopped early, so this is not known to be 1-minimal: shrink the new file to go on.'
      : `${removalWords(removals)}.`,
  );
  terminal.words(`${sizeWords(before)} became ${sizeWords(after)}.`);
  for (const over of shrunk.droppedCarriers) terminal.words(`It also fails when nothing is carried over ${over}.`);
  terminal.words(`The scenario is in ${file}: npx orrery run ${shellWord(file)}`);
  terminal.words(`To see what led to its failure: npx orrery why ${shellWord(file)}`);
  const json = { shape, message: finding.message, file, removals };
  return last(end, { before, after, tries }, asked, flags.json === true ? json : undefined);
}

/** The recorded failure did not repeat: prints the first difference of the runs, where there is one. */
async function endUnreproduced(
  { folder, recorded }: OpenedRun,
  now: string,
  asked: ShrinkRequest,
  engine: Engine,
): Promise<number> {
  const { terminal } = asked;
  const was = recorded!.findings[0]!;
  const messages = [
    `orrery: the recorded failure does not reproduce. It was ${was.class}${was.property === '' ? '' : ` "${was.property}"`}: ` +
      `${messageLine(was.message)}; now the run ${now}`,
  ];
  const replayed = await engine.replayFolder(folder!, engine.systems, {
    dataFolder: dataFoldersOf(terminal.environment),
    signal: terminal.interrupted,
    onProgress: () => {},
    replayLine: `npx orrery replay ${shellWord(folder!)}`,
  });
  // The verdict for a run of other code is `invalid`, but its findings still name the difference.
  const difference = replayed.verdict.findings.find(
    ({ class: kind }) => kind === 'nondeterministic' || kind === 'invalid',
  );
  messages.push(
    difference === undefined
      ? 'The traces do not differ: the verdict was changed.'
      : `The reason: ${difference.message}`,
  );
  return endWithoutResult('unreproduced', messages, asked);
}

function endBeforeReproduction({ why }: ShrinkingCut, asked: ShrinkRequest): number {
  const message =
    why === 'time'
      ? 'orrery: the time limit passed before the failure was reproduced: increase --minutes'
      : 'Interrupted.';
  return endWithoutResult(why === 'time' ? 'bounded' : 'interrupted', [message], asked);
}

function endWithoutResult(end: End, messages: readonly string[], asked: ShrinkRequest): number {
  for (const message of messages) asked.terminal.words(withTimerNames(message));
  return last(
    end,
    { before: emptySize, after: emptySize, tries: 0 },
    asked,
    asked.flags.json === true ? { messages } : undefined,
  );
}

/** `shrink=minimal scenario=NAME faults=40..4 nodes=21..5 tries=257 wall=4.412`, or the same as JSON. */
function last(
  end: End,
  { before, after, tries }: { before: ScenarioSize; after: ScenarioSize; tries: number },
  { name, terminal, fromMs }: ShrinkRequest,
  json: object | undefined,
): number {
  const wallSeconds = Math.round(terminal.nowMs() - fromMs) / 1_000;
  if (json === undefined) {
    const calls = before.calls === undefined ? '' : ` calls=${before.calls}..${after.calls ?? 0}`;
    const sizes = `faults=${before.faults}..${after.faults} nodes=${before.nodes}..${after.nodes}${calls}`;
    terminal.result(`shrink=${end} scenario=${name} ${sizes} tries=${tries} wall=${wallSeconds.toFixed(3)}`);
  } else {
    terminal.result(printableJson({ shrink: end, scenario: name, before, after, tries, wallSeconds, ...json }));
  }
  return codeOf[end];
}
