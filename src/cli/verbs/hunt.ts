/**
 * `orrery hunt SCENARIO…`: plans a hunt of either kind, connects its queue, conducts it, and reports its result.
 *
 * Standard output has the findings and, as its last line, the counts; with `--json` one line of JSON instead. Exit
 * codes: 0 when there was no failure; 20 when there was one; 24 when a run did not repeat; 23 when there was no failure,
 * but something required never happened; 26 when there was no failure, but a run was aborted; 2 when the command is not
 * valid; 130 when it was interrupted.
 */
import { availableParallelism } from 'node:os';
import { planHunt } from '../../analysis/hunt/plan.ts';
import { describeCredentialFiles } from '../../platform/credential-files.ts';
import { inertJson, inertLine } from '../../report/hunt/digest-text.ts';
import { dataFoldersOf } from '../../scenario/data/data-folders.ts';
import { exitCodes } from '../../terminal/exit-codes.ts';
import type { HuntFlags, Surroundings } from '../../terminal/surroundings.ts';
import { refuseJunit, reportInvalidToCi, reportToCi } from '../hunt-ci.ts';
import type { HuntKind, HuntReport, HuntSession } from '../hunt-session.ts';
import { PacedLines } from '../paced-lines.ts';
import { queueOfHunt } from '../queue-address.ts';
import { invalidHuntLine } from '../usage-end.ts';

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
    return exitCodeOf[report.result];
  } catch (error) {
    reportInvalidToCi(files, flags.junit);
    throw error;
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
  const { set: overrides, runSeconds } = flags;
  const planned = await planHunt({ files, overrides, seeds: kind.seeds, systems, dataFolder, variables, runSeconds });
  if (planned.kind === 'refused') {
    for (const message of planned.messages) terminal.words(message);
    return undefined;
  }

  const { jobs = availableParallelism(), connectWithin } = flags;
  const tell = (sentence: string): void => {
    if (flags.quiet !== true) terminal.words(inertLine(sentence));
  };
  const names = planned.plan.scenarios.map(({ name }) => name).join(', ');
  tell(`${kind.describe(names)}, in ${jobs} ${jobs === 1 ? 'process' : 'processes'}.`);
  for (const note of planned.notes) tell(note);
  if (planned.plan.scenarios.some(({ isProject }) => isProject)) {
    tell(`A run may take ${runSeconds} s. For a slower project, use less data or raise --run-seconds.`);
  }

  const settings = {
    jobs,
    dataFolder,
    timeMsMax: runSeconds * 1_000,
    timeMsBudget: kind.minutes * 60_000,
    stopsAtFailure: flags.first === true,
    again: flags.again === true,
    signal: terminal.interrupted,
  };
  const session: HuntSession = { ...planned, settings, systems, tell, progressLines };
  if (address === undefined) return kind.conduct(session);

  const { withQueue } = await import('../queue-link.ts');
  return withQueue({ address, connectWithin, meanwhile: kind.duringOutage }, terminal, (link) => {
    tell(`The work is shared by the queue at ${link.shown}.`);
    const serving = { folder: process.cwd(), systems, dataFolder };
    const queue = { link, serving, takeOverAfterSeconds: flags.takeOverAfter / 1_000, tell: terminal.words };
    return kind.conduct({ ...session, queue });
  });
}
