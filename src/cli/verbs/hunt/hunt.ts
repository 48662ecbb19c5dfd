/**
 * `orrery hunt SCENARIO…`: plans a hunt of either kind, connects its queue, conducts it, and reports its result.
 *
 * Standard output has the findings and, as its last line, the counts; with `--json` one line of JSON instead. Exit
 * codes: 0 when there was no failure; 20 when there was one; 24 when a run did not repeat; 23 when there was no failure,
 * but something required never happened; 26 when there was no failure, but a run was aborted; 2 when the command is not
 * valid; 130 when it was interrupted.
 */
import { availableParallelism } from 'node:os';
import { fitRunSeconds, planHunt } from '../../../analysis/hunt/plan.ts';
import { describeCredentialFiles } from '../../../platform/credential-files.ts';
import { stopIdlePrograms } from '../../../platform/subprocesses/program-pool.ts';
import { startSharingAnswers, stopSharingAnswers } from '../../../platform/subprocesses/shared-answers.ts';
import { inertJson, inertLine } from '../../../report/hunt/digest-text.ts';
import type { RunProgress } from '../../../run/result.ts';
import { dataFoldersOf } from '../../../scenario/data/data-folders.ts';
import { exitCodes } from '../../../terminal/exit-codes.ts';
import type { HuntFlags, Surroundings } from '../../../terminal/surroundings.ts';
import { refuseJunit, reportInvalidToCi, reportToCi } from '../../hunt-ci.ts';
import type { HuntKind, HuntReport, HuntSession } from '../../hunt-session.ts';
import { budgetTime } from '../../hunt-time.ts';
import { PacedLines } from '../../paced-lines.ts';
import { progressLine } from '../../progress.ts';
import { queueOfHunt } from '../../queue-address.ts';
import { allowStoryTime } from '../../story-time.ts';
import { invalidHuntLine } from '../../usage-end.ts';

const exitCodeOf: Readonly<Record<HuntReport['result'], number>> = {
  clean: exitCodes.pass,
  found: exitCodes.fail,
  vacuous: exitCodes.vacuous,
  nondeterministic: exitCodes.nondeterministic,
  aborted: exitCodes.aborted,
  interrupted: exitCodes.interrupted,
};

/** Runs a hunt in the given scenarios. */
export async function hunt(files: readonly string[], flags: HuntFlags, surroundings: Surroundings): Promise<number> {
  const { terminal } = surroundings;
  const { createHunt } = await (flags.search === 'guided' ? import('./hunt-guided.ts') : import('./hunt-seeds.ts'));
  refuseJunit(flags.junit);

  startSharingAnswers();
  try {
    const report = await planAndConduct(createHunt(flags, terminal), files, flags, surroundings);
    if (report === undefined) {
      reportInvalidToCi(files, flags.junit);
      terminal.result(flags.json === true ? inertJson({ hunt: 'invalid' }) : invalidHuntLine);
      return exitCodes.invalid;
    }

    const places = ['hunts', flags.out ?? [], flags.ledger].flat();
    for (const note of await describeCredentialFiles(places)) terminal.words(inertLine(note));
    reportToCi(report.digests, flags.junit, terminal);
    for (const line of flags.json === true ? [inertJson(report.json())] : report.lines()) terminal.result(line);
    const time = allowStoryTime(report.digests.reduce((sum, { wallSeconds }) => sum + wallSeconds, 0));
    if (time.limitMs > 0 && report.result === 'found' && report.digests.some(({ page }) => page !== undefined)) {
      await (await import('../../failure-stories.ts')).addHuntStories(report, time, terminal.interrupted);
    }
    return exitCodeOf[report.result];
  } catch (error) {
    reportInvalidToCi(files, flags.junit);
    throw error;
  } finally {
    stopSharingAnswers();
  }
}

/** Returns undefined, after saying why, if a scenario is not valid. */
async function planAndConduct(
  kind: HuntKind,
  files: readonly string[],
  flags: HuntFlags,
  { terminal, engine }: Surroundings,
): Promise<HuntReport | undefined> {
  const progressLines = new PacedLines(terminal, flags.quiet === true, flags.search === 'guided');
  const address = queueOfHunt(flags, terminal);
  const { systems } = await engine();
  const variables = terminal.environment;
  const dataFolder = dataFoldersOf(variables);
  const tell = (sentence: string): void => {
    if (flags.quiet !== true) terminal.words(inertLine(sentence));
  };
  const onProgress = (progress: RunProgress): void => progressLines.show(() => progressLine(progress), false);
  const baseline = { signal: terminal.interrupted, tell, onProgress };
  const limit = { runSeconds: flags.runSeconds, fitsRunSeconds: flags.defaulted?.includes('runSeconds') === true };
  const request = { files, overrides: flags.set, seeds: kind.seeds, systems, dataFolder, variables };
  const planned = await planHunt({ ...request, ...limit, baseline });
  await stopIdlePrograms(); // Those of baseline runs hold their data.
  if (planned.kind === 'refused') {
    for (const message of planned.messages) terminal.words(message);
    return undefined;
  }

  const { jobs = availableParallelism(), connectWithin } = flags;
  const names = planned.plan.scenarios.map(({ name }) => name).join(', ');
  tell(`${kind.describe(names)}, in ${jobs} ${jobs === 1 ? 'process' : 'processes'}.`);
  for (const note of planned.notes) tell(note);

  const { scenarios } = planned.plan;
  const slowestSeconds = Math.max(...scenarios.map((scenario) => scenario.baseline?.wallSeconds ?? 0));
  const runSeconds = fitRunSeconds(limit, slowestSeconds)!;
  const { timeMsBudget, estimate } = budgetTime(planned.plan, kind, flags, jobs);
  if (estimate !== undefined) tell(estimate);
  if (scenarios.some(({ isProject, failedBaseline }) => isProject && failedBaseline === undefined)) {
    tell(`A run may take ${runSeconds} s; --run-seconds changes that.`);
  }

  const settings = {
    jobs,
    dataFolder,
    timeMsMax: runSeconds * 1_000,
    timeMsBudget,
    stopsAtFailure: flags.first === true,
    again: flags.again === true,
    signal: terminal.interrupted,
  };
  const session: HuntSession = { ...planned, settings, systems, tell, progressLines };
  if (address === undefined) return kind.conduct(session);

  const { withQueue } = await import('../../queue-link.ts');
  return withQueue({ address, connectWithin, meanwhile: kind.duringOutage, scenarios }, terminal, (link) => {
    tell(`The work is shared by the queue at ${link.shown}.`);
    const serving = { folder: process.cwd(), systems, dataFolder };
    const queue = { link, serving, takeOverAfterSeconds: flags.takeOverAfter / 1_000, tell: terminal.words };
    return kind.conduct({ ...session, queue });
  });
}
