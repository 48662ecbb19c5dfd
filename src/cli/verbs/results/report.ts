/**
 * `orrery report RUN`: writes the report of a finished run again; with `--compare`, a comparison of two runs.
 *
 * The paths of the written files are the results. A folder without a run, or with a truncated or changed
 * trace, is refused with exit code 2, and then nothing is written.
 */
import { existsSync } from 'node:fs';
import { writeResults } from '../../../platform/own-files.ts';
import { pageKind } from '../../../report/file-kinds.ts';
import { huntFailure } from '../../../report/hunt/latest-failure.ts';
import { namedRun } from '../../../run/folder/named-run.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { exitCodes } from '../../../terminal/exit-codes.ts';
import type { ReportFlags, Surroundings } from '../../../terminal/surroundings.ts';
import { failureArguments } from '../../latest-failure.ts';
import { readingLines } from '../../paced-lines.ts';

/** A report reads the trace twice: to check it, and to make the tables. */
const readings = ['checked', 'read'] as const;

/** The default file of a comparison. */
const comparisonFile = 'comparison.html';

/** The latest run. If there is none, the failure of the latest hunt is run to make one. */
async function defaultRun({ terminal, engine }: Surroundings): Promise<string> {
  const failure = existsSync(namedRun('latest')) ? undefined : huntFailure();
  if (failure !== undefined) {
    terminal.words(`Using the failure of the latest hunt: ${failureArguments(failure)}`);
    const { runScenario } = await import('../run/run.ts');
    const { file, seed, set } = failure;
    await runScenario(
      file,
      { seed, set, quiet: true, report: false },
      { engine, terminal: { ...terminal, result: () => {} } },
    );
  }
  return 'latest';
}

/** Writes reports and returns the exit code. Throws `FolderRefused` and `CommandRefused`. */
export async function report(
  runs: readonly string[],
  flags: ReportFlags,
  { terminal, engine }: Surroundings,
): Promise<number> {
  const [first, second, ...more] = (runs.length > 0 ? runs : [await defaultRun({ terminal, engine })]).map(namedRun);
  if (first === undefined || more.length > 0) throw new CommandRefused('report takes one run, or two with --compare');
  if (second === undefined && flags.compare === true) {
    throw new CommandRefused('--compare requires two runs, but one was given');
  }
  if (second !== undefined && flags.compare !== true) {
    throw new CommandRefused('two runs were given; add --compare to compare them');
  }
  if (flags.compare === true && (flags.svg !== undefined || flags.csv !== undefined)) {
    throw new CommandRefused('--svg and --csv require a single run; a comparison is a page');
  }
  const { systems } = await engine();
  const files = await import('../../../report/report-files.ts');
  if (second !== undefined) {
    const { comparisonOf } = await import('../../../report/comparison.ts');
    const sides = [];
    for (const folder of [first, second]) {
      const onRead = readingLines(terminal, readings);
      sides.push({ folder, material: await files.readFinishedRun(folder, systems, 'whole', onRead) });
    }
    const out = flags.out ?? comparisonFile;
    writeResults([{ path: out, kind: pageKind, content: await comparisonOf(sides[0]!, sides[1]!) }], terminal.words);
    terminal.result(out);
    return exitCodes.pass;
  }
  const written = await files.reportOnFolder({
    folder: first,
    systems,
    onRead: readingLines(terminal, readings),
    onKept: terminal.words,
    ...(flags.out === undefined ? {} : { out: flags.out }),
    ...(flags.svg === undefined ? {} : { svgFolder: flags.svg }),
    ...(flags.csv === undefined ? {} : { csvFolder: flags.csv }),
  });
  for (const path of written) terminal.result(path);
  return exitCodes.pass;
}
