/**
 * `orrery study FILE…`: plans and runs studies, and writes their results.
 *
 * Standard output holds a line for each cell and, as the last line of each study, its counts. Exit codes: 0
 * when every run ended with measurable results, with any verdict; 20 when a run crashed, was refused or was
 * lost; 24 when one did not repeat; 26 when all failed runs were aborted; 2 when the study is not valid; 130 when it
 * was interrupted, with all finished runs in the ledger. With several studies the greatest code counts.
 */
import { join } from 'node:path';
import { isAborted } from '../../analysis/processes/lost.ts';
import { Ledger } from '../../analysis/results/ledger.ts';
import { describeResuming } from '../../analysis/results/unknown-inputs.ts';
import { isFailure } from '../../analysis/study/conduct.ts';
import { studyMeasures } from '../../analysis/study/measures/registry.ts';
import type { StudyPlan } from '../../analysis/study/plan.ts';
import type { StudySummary } from '../../analysis/study/summary.ts';
import { describeCredentialFiles } from '../../platform/credential-files.ts';
import { refuseForeignFolder, studyResults, writeFolder } from '../../report/study/files.ts';
import { writeGalleryIndex } from '../../report/study/gallery.ts';
import { galleryFiles, studyFiles } from '../../report/study/results.ts';
import { cellLines } from '../../report/study/text.ts';
import { loadSystems } from '../../scenario/needed-systems.ts';
import { createRegistry } from '../../scenario/registry.ts';
import { CommandRefused } from '../../terminal/command-refused.ts';
import { exitCodes } from '../../terminal/exit-codes.ts';
import type { StudyFlags, Surroundings } from '../../terminal/surroundings.ts';
import type { Terminal } from '../../terminal/terminal.ts';
import { studyPasteLine, type PastedStudy } from '../paste-line.ts';
import { StudySession, type Ended } from '../study-session.ts';

/** Runs the studies of the given files, one after another. */
export async function study(
  files: readonly string[],
  flags: StudyFlags,
  { terminal, engine }: Surroundings,
): Promise<number> {
  const systems = await loadSystems((await engine()).systems);
  if (flags.measures === true) {
    for (const { name, unit, about } of studyMeasures(createRegistry(systems)).values()) {
      terminal.result(`${name}${unit === '' ? '' : ` (${unit})`}: ${about}`);
    }
    terminal.result(
      "metrics.NAME: A trainer's own metric, or a figure such as metrics.auc. The last value of the run.",
    );
    return exitCodes.pass;
  }
  refuseContradictions(files, flags);
  const ledger = await Ledger.open(flags.ledger);
  try {
    const session = new StudySession(files, flags, terminal, ledger, systems);
    return flags.gallery === undefined
      ? await makeEach(files, flags, session, terminal)
      : await makeGallery(files, { ...flags, gallery: flags.gallery }, session, terminal);
  } finally {
    ledger.close();
  }
}

function refuseContradictions(files: readonly string[], { out, gallery, grid }: StudyFlags): void {
  if (files.length === 0) {
    throw new CommandRefused('no study was given: expected a file such as sims/accuracy-against-liars.yaml');
  }
  if (out !== undefined && (files.length > 1 || gallery !== undefined)) {
    throw new CommandRefused('--out names the folder of one study: leave it out for several, and with --gallery');
  }
  if (gallery !== undefined && grid === 'small') {
    throw new CommandRefused('--gallery makes both grids: leave --grid out');
  }
}

/** Writes the results of each study into a folder of its own. */
async function makeEach(
  files: readonly string[],
  flags: StudyFlags,
  session: StudySession,
  terminal: Terminal,
): Promise<number> {
  const codes: number[] = [];
  const folderOf = ({ name, grid, world }: StudyPlan): string =>
    flags.out ?? join('studies', `${name}${grid === 'small' ? '-small' : ''}${world === 'direct' ? '-direct' : ''}`);
  for (const file of files) {
    const ended = await session.conduct(file, flags.grid, (plan) => refuseForeignFolder(folderOf(plan)));
    if (ended.kind === 'done') {
      const folder = folderOf(ended.summary.plan);
      writeFolder(
        folder,
        await studyFiles({
          summary: ended.summary,
          command: studyPasteLine([file], pastedFlags(flags, ended.summary.plan)),
        }),
        studyResults,
        terminal.words,
      );
      if (flags.quiet !== true) terminal.words(`The results are in ${folder}.`);
      for (const note of await describeCredentialFiles([folder, flags.ledger])) terminal.words(note);
    }
    codes.push(endStudy(ended, terminal));
    if (terminal.interrupted.aborted) break;
  }
  return Math.max(...codes);
}

/** Writes the results of both grids of each study into one folder, with a page that lists them. */
async function makeGallery(
  files: readonly string[],
  flags: StudyFlags & { readonly gallery: string },
  session: StudySession,
  terminal: Terminal,
): Promise<number> {
  const codes: number[] = [];
  const shown: StudySummary[] = [];
  const folderOf = ({ name }: StudyPlan): string => join(flags.gallery, name);
  for (const file of files) {
    const check = (plan: StudyPlan): void => refuseForeignFolder(folderOf(plan));
    const small = await session.conduct(file, 'small', check);
    if (small.kind !== 'done') return endStudy(small, terminal);
    const full = await session.conduct(file, 'full', check);
    if (full.kind === 'done') {
      const command = studyPasteLine([file], pastedFlags(flags, full.summary.plan));
      const results = await galleryFiles({ summary: full.summary, command }, small.summary);
      writeFolder(folderOf(full.summary.plan), results, studyResults, terminal.words);
      shown.push(full.summary);
    }
    codes.push(endStudy(full, terminal));
    if (terminal.interrupted.aborted) break;
  }
  // A first page that lists only some of the studies would hide the others.
  if (shown.length === files.length) {
    writeGalleryIndex(
      flags.gallery,
      shown,
      studyPasteLine(files, { ...pastedFlags(flags), gallery: flags.gallery }),
      terminal.words,
    );
  }
  return Math.max(...codes);
}

/** The flags that affect the results. */
function pastedFlags({ grid, seeds, set, world }: StudyFlags, plan?: StudyPlan): PastedStudy {
  return { grid, set: [...set, ...(plan?.dateOverrides ?? [])], world, ...(seeds === undefined ? {} : { seeds }) };
}

/** Prints the results and the last line, and returns the exit code. */
function endStudy(ended: Ended, terminal: Terminal): number {
  switch (ended.kind) {
    case 'invalid':
      terminal.result(lastLine('-', 0, 0, 0, 0));
      return exitCodes.invalid;
    case 'interrupted': {
      const { plan, done, wallSeconds } = ended;
      const resuming = describeResuming(done > 0 && plan.runs.some(({ hasUnknownInputs }) => hasUnknownInputs));
      terminal.words(`Interrupted: ${done} of ${plan.runs.length} runs are in the ledger, and ${resuming}.`);
      terminal.result(lastLine(plan.name, plan.cells.length, done, 0, wallSeconds));
      return exitCodes.interrupted;
    }
    case 'done': {
      const { plan, failures, entries } = ended.summary;
      for (const line of cellLines(ended.summary)) terminal.result(line);
      terminal.result(lastLine(plan.name, plan.cells.length, entries.length, failures.length, ended.wallSeconds));
      if (failures.some(({ verdict }) => verdict === 'nondeterministic')) return exitCodes.nondeterministic;
      if (failures.length === 0) return exitCodes.pass;
      return entries.filter(isFailure).every(isAborted) ? exitCodes.aborted : exitCodes.fail;
    }
  }
}

/** `study=NAME cells=28 runs=140 failed=0 wall=183.201` */
function lastLine(name: string, cells: number, runs: number, failed: number, wallSeconds: number): string {
  return `study=${name} cells=${cells} runs=${runs} failed=${failed} wall=${wallSeconds.toFixed(3)}`;
}
