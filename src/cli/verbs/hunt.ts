/**
 * `orrery hunt SCENARIO…`: runs many seeds, groups the failures, and reports what was never exercised.
 *
 * Standard output has the table, or a summary if the hunt is clean, and, as its last line, the counts; with `--json`
 * one line of JSON instead. Exit codes: 0 when there was no failure; 20 when there was one; 24 when a run did not
 * repeat; 23 when there was no failure, but a required `sometimes` never held; 2 when the command is not valid; 130
 * when it was interrupted, with all finished runs in the ledger.
 */
import { dirname, resolve } from 'node:path';
import { Ledger } from '../../analysis/results/ledger.ts';
import { LedgerRefused } from '../../analysis/results/sqlite.ts';
import { printableJson } from '../../kernel/plain-words.ts';
import { FolderRefused } from '../../platform/refused.ts';
import { checkCoveragePaths, writeCoverage } from '../../report/hunt/coverage-files.ts';
import { digestLines, inertJson } from '../../report/hunt/digest-text.ts';
import { huntFiles, huntResultsKind } from '../../report/hunt/files.ts';
import { storeHuntFailure } from '../../report/hunt/latest-failure.ts';
import { defaultLedger, huntSummaryOf, storeRecentHunt } from '../../report/hunt/recent.ts';
import { huntClass, huntJson, runsOfClass, type HuntResults } from '../../report/hunt/results.ts';
import { seedsDigest } from '../../report/hunt/seeds-digest.ts';
import { huntLastLine, huntLines } from '../../report/hunt/text.ts';
import { refuseForeignFolder, writeFolder } from '../../report/study/files.ts';
import { CommandRefused } from '../../terminal/command-refused.ts';
import { exitCodes } from '../../terminal/exit-codes.ts';
import type { HuntFlags, Surroundings } from '../../terminal/surroundings.ts';
import type { Terminal } from '../../terminal/terminal.ts';
import { refuseJunit, reportInvalidToCi, reportToCi } from '../hunt-ci.ts';
import { huntWith } from '../hunt-session.ts';
import { invalidHuntLine } from '../usage-end.ts';

/** Runs a hunt in the given scenarios. */
export async function hunt(
  files: readonly string[],
  flags: HuntFlags,
  { terminal, engine }: Surroundings,
): Promise<number> {
  const { systems } = await engine();
  if (flags.out !== undefined) refuseForeignFolder(flags.out, huntResultsKind);
  if (flags.coverage !== undefined) checkCoveragePaths(flags.coverage);
  refuseJunit(flags.junit);
  let ledger: Ledger | undefined;
  try {
    ledger = await Ledger.open(flags.ledger);
    const ended = await huntWith(files, flags, terminal, { ledger, systems });
    if (ended.kind === 'invalid') {
      reportInvalidToCi(files, flags.junit);
      terminal.result(flags.json === true ? printableJson({ hunt: 'invalid' }) : invalidHuntLine);
      return exitCodes.invalid;
    }
    const { results, eachEntry } = ended;
    const digests = seedsDigest(results, flags.out);
    // The folder of --out may contain nothing but its own files.
    if (resolve(flags.out ?? '.') !== resolve(dirname(defaultLedger))) storeHuntFailure('.', results);
    if (flags.out !== undefined) {
      const { huntPage } = await import('../../report/hunt/page.ts');
      const written = new Map([...huntFiles(results, eachEntry), ['report.html', huntPage(digests)]]);
      writeFolder(flags.out, written, huntResultsKind, terminal.words);
      if (flags.quiet !== true) terminal.words(`The results are in ${flags.out}.`);
    }
    if (flags.coverage !== undefined) writeCoverage(flags.coverage, results.coverage, terminal.words);
    reportToCi(digests, flags.junit, terminal);
    const isBrief = exitCodeOf(results) === exitCodes.pass && flags.coverage === undefined;
    const lines = isBrief ? digestLines(digests) : huntLines(results);
    if (flags.json === true) terminal.result(inertJson(huntJson(results)));
    else for (const line of [...lines, huntLastLine(results)]) terminal.result(line);
    if (flags.ledger === defaultLedger) storeSummary(results, terminal);
    return exitCodeOf(results);
  } catch (error) {
    reportInvalidToCi(files, flags.junit);
    if (error instanceof LedgerRefused) throw new CommandRefused(error.message);
    throw error;
  } finally {
    ledger?.close();
  }
}

/** Only the explorer reads the summary, so a failure to write it must not change the hunt's last line or exit code. */
function storeSummary(results: HuntResults, terminal: Terminal): void {
  try {
    storeRecentHunt('.', huntSummaryOf(results));
  } catch (error) {
    if (!(error instanceof FolderRefused)) throw error;
    terminal.words(`The explorer will not list this hunt: ${error.message}`);
  }
}

function exitCodeOf(results: HuntResults): number {
  if (results.interrupted) return exitCodes.interrupted;
  if (runsOfClass(results, 'nondeterministic') > 0) return exitCodes.nondeterministic;
  const ended = huntClass(results);
  return ended === 'found' ? exitCodes.fail : ended === 'vacuous' ? exitCodes.vacuous : exitCodes.pass;
}
