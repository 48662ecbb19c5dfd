/** The end of `run` and `replay`: the report as text, the verdict as the last line, and the exit code. */
import { basename, join } from 'node:path';
import { printableJson, printableLines } from '../../../kernel/text/plain-words.ts';
import { maskKnown } from '../../../platform/masking.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { replaceFile } from '../../../platform/whole-file.ts';
import { runFiles } from '../../../run/folder/place.ts';
import type { VerdictFile } from '../../../run/folder/verdict-file.ts';
import type { RunResult } from '../../../run/result.ts';
import type { ResolvedScenario } from '../../../scenario/resolved.ts';
import { exitCodes } from '../../../terminal/exit-codes.ts';
import type { RunFlags } from '../../../terminal/surroundings.ts';
import type { Terminal } from '../../../terminal/terminal.ts';
import { hasShortSummary, summariseFailure } from '../../failure-summary.ts';
import { pasteLine } from '../../paste-line.ts';
import { summaryLines } from '../../run-summary.ts';
import { writeStyled, type StyledLine } from '../../styled-lines.ts';
import { invalidVerdict, verdictLine } from '../../verdict-line.ts';

/** The parts of the command that are needed at its end. */
export interface RunRequest {
  /** The scenario file or run folder, as the user wrote it. */
  readonly file: string;
  readonly flags: RunFlags;
  readonly terminal: Terminal;
}

/** Prints the results of a run. */
export function endRun(request: RunRequest, result: RunResult): number {
  const { flags, terminal } = request;
  const { verdict, report, disclosures = [] } = result;
  const summary = prepareSummary(request, result);
  if (flags.quiet !== true) writeStyled(terminal, summary);
  else for (const text of [report ?? [], disclosures].flat()) terminal.words(text);
  printVerdict(verdict, flags.json ?? false, terminal);
  return exitCodes[verdict.verdict];
}

/** Stores the details of a failure in the run's folder, and returns the lines for the terminal. */
function prepareSummary({ file, flags, terminal }: RunRequest, result: RunResult): StyledLine[] {
  const details = summaryLines(result, file, flags);
  if (!hasShortSummary(result)) return details;

  const detailsFile = result.folder === null ? undefined : join(result.folder, runFiles.failure);
  try {
    const text = details.map((line) => printableLines(maskKnown(line.text))).join('\n');
    if (detailsFile !== undefined) replaceFile(detailsFile, `${text.trimStart()}\n`);
  } catch (error) {
    if (!(error instanceof FolderRefused)) throw error;
    terminal.words(`The details of the failure could not be stored: ${error.message}`);
    return details;
  }
  return flags.verbose === true ? details : summariseFailure(result, flags, detailsFile);
}

/** Ends a run that could not begin; the messages give the reasons, each in one line. */
export function endInvalid(
  { file, flags, terminal }: RunRequest,
  scenario: ResolvedScenario | undefined,
  messages: readonly string[],
): number {
  for (const message of messages.slice(0, shownMessagesMax)) terminal.words(message);
  const hidden = messages.length - shownMessagesMax;
  if (hidden > 0) terminal.words(`… and ${hidden} more.`);
  const seed = scenario?.seed ?? flags.seed ?? 1;
  const world = scenario?.world ?? flags.world ?? 'sim';
  const verdict = invalidVerdict({
    scenario: scenario?.name ?? nameOf(file),
    seed,
    world,
    replay: pasteLine({ verb: 'run', scenario: file, seed, overrides: flags.set, world }),
    messages,
  });
  printVerdict(verdict, flags.json ?? false, terminal);
  return exitCodes.invalid;
}

/** Maximum number of messages on a terminal; the others are counted, and the JSON has all of them. */
const shownMessagesMax = 20;

/** A name for the verdict line when the scenario could not be read: the file's name, without spaces. */
function nameOf(file: string): string {
  return (
    basename(file)
      .replace(/\.ya?ml$/u, '')
      .replaceAll(/[^\p{L}\p{M}\p{N}_.-]+/gu, '-') || '-'
  );
}

function printVerdict(verdict: VerdictFile, json: boolean, terminal: Terminal): void {
  terminal.result(json ? printableJson(verdict) : verdictLine(verdict));
}
